{{- if ne (toString .Values.masters.restartOnUpgrade) "false" }}
{{- $mark := include "scs.rollout" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [scs-master-0, scs-master-1, scs-master-2]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [scs-master-0-0, scs-master-1-0, scs-master-2-0]
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-rollout }
subjects:
  - { kind: ServiceAccount, name: scs-rollout, namespace: {{ .Release.Namespace }} }
---
# Restarts the masters one at a time (N1). Other values give another name, so each upgrade has its own Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: scs-rollout-{{ $mark }}
  {{- include "scs.metadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-rollout")) | nindent 2 }}
spec:
  backoffLimit: 100
  template:
    metadata:
      # A mesh's proxy would keep the pod from ending.
      {{- include "scs.podMetadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-rollout" "sidecar.istio.io/inject" "false")) | nindent 6 }}
    spec:
      serviceAccountName: scs-rollout
      enableServiceLinks: false
      restartPolicy: OnFailure
      {{- with include "scs.placement" . | fromJson }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext: {{- include "scs.podSecurity" . | nindent 8 }}
      containers:
        - name: rollout
          image: {{ include "scs.image" (list . "master") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [rollout, {{ .Release.Namespace | quote }}, {{ $mark | quote }}]
          securityContext: {{- include "scs.containerSecurity" . | nindent 12 }}
          resources: {{ (.Values.rollout).resources | default dict | toJson }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-rollout } }
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
{{- end }}
{{- end }}
