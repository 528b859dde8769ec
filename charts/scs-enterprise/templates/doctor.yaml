# `helm test` runs `kubectl symphony doctor` in a pod. Its rights are not hooks, or Helm would print its log for each.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scs-doctor
  {{- include "scs.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-doctor
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, serviceaccounts, events]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [scs-genesis]
    verbs: [get]
  - apiGroups: [scp.symphony.foundation]
    resources: [vaults]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-doctor
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-doctor }
subjects:
  - { kind: ServiceAccount, name: scs-doctor, namespace: {{ .Release.Namespace }} }
---
# It stays until the next test, for its log.
apiVersion: v1
kind: Pod
metadata:
  name: scs-doctor
  # Doctor examines the pods that are part of symphony, and must not find itself starting.
  {{- $labels := dict "app.kubernetes.io/name" "scs-doctor" "app.kubernetes.io/part-of" "symphony-test" "sidecar.istio.io/inject" "false" }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- include "scs.podMetadata" (dict "root" . "labels" $labels "annotations" $hook) | nindent 2 }}
spec:
  serviceAccountName: scs-doctor
  enableServiceLinks: false
  restartPolicy: Never
  {{- with include "scs.placement" . | fromJson }}{{ toYaml . | nindent 2 }}{{ end }}
  securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: doctor
      image: {{ include "scs-enterprise.image" (list . "plugin") | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: [doctor, --namespace, {{ .Release.Namespace | quote }}]
      securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
      resources: {{ include "scs.resources" (list .Values.doctor "20m" "128Mi" "512Mi") }}
{{- include "scs.apiClientPolicy" (list . "scs-doctor") }}
