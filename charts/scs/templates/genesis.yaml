{{- include "scs.genesis" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: scs-genesis
  {{- include "scs.metadata" . | nindent 2 }}
data:
  genesis.bin: {{ .Values.genesis | toJson }}
