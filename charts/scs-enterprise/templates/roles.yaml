{{- /* Kubernetes lets an installer grant only the rights that it has. */}}
{{- $mayExec := .Values.ownersExec }}
{{- if eq (toString $mayExec) "auto" }}
{{- $installed := lookup "rbac.authorization.k8s.io/v1" "Role" .Release.Namespace "scs-vault-owner" }}
{{- $mayExec = or .Values.owners (contains "pods/exec" (toJson $installed.rules)) }}
{{- end }}
# A Vault's manifest decides who may use the records, so no right to change it goes to the roles edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-vault-owner
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [vaults]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [scp.symphony.foundation]
    resources: [slices]
    verbs: [get, list, watch]
  {{- if $mayExec }}
  # The commands under `kubectl symphony vault` run in the Vault's pod.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
  {{- end }}
  # The rest is for `kubectl symphony doctor` and its advice.
  - apiGroups: [""]
    resources: [pods, pods/log, persistentvolumeclaims, serviceaccounts, events]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [scs-genesis]
    verbs: [get]
{{- with .Values.owners }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-vault-owner
  {{- include "scs.metadata" $ | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-vault-owner }
subjects:
  {{- range . }}
  - {{ eq .kind "ServiceAccount" | ternary . (merge (dict "apiGroup" "rbac.authorization.k8s.io") .) | toJson }}
  {{- end }}
{{- end }}
{{- /* In the masters' cluster their chart has this role, and an enterprise may have no rights beyond its namespace. */}}
{{- if not (regexMatch "\\.svc[.:]" (first .Values.masters)) }}
{{- include "scs.viewerRole" (list . (print "scs-viewer-" .Release.Namespace) "view" "vaults, slices") }}
{{- end }}
