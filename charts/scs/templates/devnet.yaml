{{- if .Values.devnet.enabled }}
{{- $g := splitList "\n" .Values.genesis | first | fromJson }}
apiVersion: v1
kind: Service
metadata:
  name: scs-devnet
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: scs-devnet }
  ports: [{ name: http, port: 8080, targetPort: http }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: scs-devnet
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  serviceName: scs-devnet
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: scs-devnet } }
  template:
    metadata:
      {{- include "scs.podMetadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-devnet")) | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "scs.placement" . | fromJson }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext: {{- include "scs.podSecurity" . | nindent 8 }}
      containers:
        - name: devnet
          image: {{ include "scs.image" (list . "devnet") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: ["--listen", "0.0.0.0:8080", "--data", "/var/lib/devnet", "--chain-id", {{ $g.chain.chainId | toString | quote }}{{ if .Values.devnet.timeTravel }}, "--allow-time-travel"{{ end }}]
          ports: [{ name: http, containerPort: 8080 }]
          startupProbe: { httpGet: { path: /v1, port: http }, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 180 }
          readinessProbe: { httpGet: { path: /v1, port: http }, periodSeconds: 3, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /v1, port: http }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }
          securityContext: {{- include "scs.containerSecurity" . | nindent 12 }}
          resources: {{ include "scs.resources" (list .Values.devnet "50m" "128Mi" "1Gi") }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/devnet }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 64Mi }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {{ include "scs.claimMetadata" (list . "scs-devnet") }}
      spec:
        volumeMode: Filesystem
        accessModes: [ReadWriteOnce]
        {{- with .Values.masters.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.devnet.storage }} } }
{{- end }}
