{{- include "signer.check" . }}
# The genesis is public, but masters may change ConfigMaps in a submitter's namespace.
apiVersion: v1
kind: Secret
metadata:
  name: scs-signer-genesis
  {{- include "scs.metadata" . | nindent 2 }}
data:
  genesis.bin: {{ b64enc .Values.genesis | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: scs-signer
  {{- include "scs.metadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-signer")) | nindent 2 }}
spec:
  # Two signers at once could each spend what is left of the day's limit.
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app.kubernetes.io/name: scs-signer } }
  template:
    metadata:
      # A changed policy replaces the pod, so that `helm upgrade --wait` lasts until the policy is in force.
      {{- $policy := include (print .Template.BasePath "/admission.yaml") . }}
      {{- $digests := dict "scp.symphony.foundation/genesis-digest" (sha256sum .Values.genesis) "scp.symphony.foundation/policy-digest" (sha256sum $policy) }}
      {{- include "scs.podMetadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-signer") "annotations" $digests) | nindent 6 }}
    spec:
      serviceAccountName: scs-signer
      enableServiceLinks: false
      {{- with include "scs.placementOf" (list . "scs-signer") | fromJson }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.openshift }}
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        {{- end }}
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: signer
          image: {{ include "signer.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - { name: SCS_NAMESPACE, value: {{ .Release.Namespace | quote }} }
            - { name: SCS_TASK_NAMESPACE, value: {{ .Values.taskNamespace | quote }} }
            - { name: SCS_GROUP_NAMESPACE, value: {{ include "signer.groupNamespace" . | quote }} }
            {{- if .Values.group.kubeconfigSecret }}
            - { name: SCS_GROUP_KUBECONFIG, value: /etc/scs/group/kubeconfig }
            {{- end }}
            - { name: SCS_KEYS, value: /etc/scs/keys }
            - { name: SCS_GENESIS, value: /etc/scs/genesis/genesis.bin }
            - { name: SCS_POLICY, value: {{ include "signer.policy" . }} }
            - { name: SCS_MAX_FEE_PER_TASK, value: {{ include "signer.decimal" .Values.limits.feePerTask }} }
            - { name: SCS_MAX_FEE_PER_DAY, value: {{ include "signer.decimal" .Values.limits.feePerDay }} }
            - { name: SCS_MAX_EPSILON_PER_TASK, value: {{ include "signer.decimal" .Values.limits.epsilonPerTask }} }
            {{- if not (has (toJson .Values.limits.epsilonPerDay) (list "null" "\"\"")) }}
            - { name: SCS_MAX_EPSILON_PER_DAY, value: {{ include "signer.decimal" .Values.limits.epsilonPerDay }} }
            {{- end }}
            - { name: SCS_SCHEDULED_PERCENT, value: {{ dig "scheduledPercent" 50 .Values.limits | quote }} }
            - { name: SCS_METADATA, value: {{ include "scs.inherited" . }} }
            - { name: SCS_LOG_LEVEL, value: {{ .Values.logLevel | quote }} }
          ports: [{ name: health, containerPort: 8081 }]
          startupProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 3, timeoutSeconds: 5 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: genesis, mountPath: /etc/scs/genesis, readOnly: true }
            - { name: keys, mountPath: /etc/scs/keys, readOnly: true }
            {{- if .Values.group.kubeconfigSecret }}
            - { name: group, mountPath: /etc/scs/group, readOnly: true }
            {{- end }}
      volumes:
        - name: genesis
          secret: { secretName: scs-signer-genesis }
        - name: keys
          secret: { secretName: {{ .Values.keySecret | quote }}, defaultMode: 288 }
        {{- with .Values.group.kubeconfigSecret }}
        - name: group
          secret: { secretName: {{ . | quote }}, defaultMode: 288 }
        {{- end }}
{{- include "scs.apiClientPolicy" (list . "scs-signer") }}
