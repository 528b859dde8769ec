{{- $tasks := .Values.taskNamespace }}
{{- $policy := include "signer.policy" . }}
{{- $signer := list (dict "kind" "ServiceAccount" "name" "scs-signer" "namespace" .Release.Namespace) | toJson }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scs-signer
  {{- include "scs.metadata" . | nindent 2 }}
---
# The signer records each question in a Secret, and never deletes a record.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-signer-records
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-signer-records
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-signer-records }
subjects: {{ $signer }}
---
# The applied Tasks, and their answers.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-signer-answers
  namespace: {{ $tasks | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks]
    # create, update: the dry runs that test the policy; delete: ttlSecondsAfterFinished.
    verbs: [get, list, watch, create, update, delete]
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks/status]
    verbs: [update]
  - apiGroups: [""]
    resources: [secrets]
    # list, watch: an edited answer is written again at once.
    verbs: [get, list, watch, create, update, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-signer-answers
  namespace: {{ $tasks | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-signer-answers }
subjects: {{ $signer }}
---
# The signer checks since when its policy has been in force.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    resourceNames: [{{ $policy }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $policy }} }
subjects: {{ $signer }}
---
# The listed users get no right to Secrets here, because RBAC can't tell answers from other Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-signer-users
  namespace: {{ $tasks | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-signer-users
  namespace: {{ $tasks | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-signer-users }
subjects:
  {{- range .Values.users }}
  - { apiGroup: rbac.authorization.k8s.io, kind: User, name: {{ toJson . }} }
  {{- end }}
  {{- range .Values.groups }}
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ toJson . }} }
  {{- end }}
{{- if not .Values.group.kubeconfigSecret }}
---
# The signed Tasks, and their encrypted results.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-submit-for-{{ $tasks }}
  namespace: {{ include "signer.groupNamespace" . | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks]
    verbs: [get, list, create, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-submit-for-{{ $tasks }}
  namespace: {{ include "signer.groupNamespace" . | quote }}
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-submit-for-{{ $tasks }} }
subjects: {{ $signer }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: scs-public-reader-for-{{ $tasks }}
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: scs-public-reader }
subjects: {{ $signer }}
{{- end }}
