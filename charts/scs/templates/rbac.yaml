{{- $root := . }}
# Projections of genesis and log (G7): cluster-scoped objects that only masters write.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-master-projection
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [proposals, policyversions, epochs, settlements, actors, domains, canonicalattributes, queryattributes]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [scp.symphony.foundation]
    resources: [proposals/status, policyversions/status, epochs/status, settlements/status, actors/status, domains/status, canonicalattributes/status, queryattributes/status]
    verbs: [get, update, patch]
  # Masters neither create nor delete these: one alone can't make up an actor, or keep one out (N4).
  - apiGroups: [scp.symphony.foundation]
    resources: [registrations]
    verbs: [get, list, watch]
  - apiGroups: [scp.symphony.foundation]
    resources: [registrations/status]
    verbs: [get, update, patch]
---
# Bind this by a ClusterRoleBinding to whoever may register, apply and leave.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-applicant
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [registrations, proposals]
    verbs: [get, list, watch, create]
  {{- include "scs.readerRules" . | nindent 2 }}
---
# In each listed submitter namespace, and nowhere else (N10).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-master-tasks
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks]
    # delete: ttlSecondsAfterFinished (T7); create: rounds of a training (I1), and the dry-run probe of the admission policy.
    verbs: [get, list, watch, create, delete]
  - apiGroups: [scp.symphony.foundation]
    resources: [challenges]
    # create: those that the masters open themselves (T3).
    verbs: [get, list, watch, create]
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks/status, challenges/status]
    verbs: [get, update, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, update, patch]
---
# Submitters: bind this in a submitter's namespace to the users who may present tasks.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-submitter
  {{- include "scs.metadata" (dict "root" . "labels" (include "scs.aggregationLabel" (list . "edit") | fromYaml)) | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks, challenges]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch]
  # What the masters say of a task, as kubectl describe and kubectl events show it. RBAC can't tell a Task's events from others.
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list, watch]
---
# Bind this cluster-wide to those who propose and vote. Only a master's signature makes a vote count.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-proposer
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [proposals]
    verbs: [create, update, patch, delete]
  {{- include "scs.readerRules" . | nindent 2 }}
---
# The group's readers may read what is public by protocol.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-public-reader
  {{- include "scs.metadata" (dict "root" . "labels" (include "scs.aggregationLabel" (list . "view") | fromYaml)) | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [proposals, policyversions, epochs, settlements, actors, domains, canonicalattributes, queryattributes]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: scs-public-reader
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: scs-public-reader }
subjects: {{ include "scs.readers" . }}
---
# The genesis is public, too, and kubectl symphony reads it here. Nothing else of this namespace is.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-genesis-reader
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [scs-genesis]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-genesis-reader
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-genesis-reader }
subjects: {{ include "scs.readers" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: scs-master-projection
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: scs-master-projection }
subjects:
  {{- range $i := include "scs.seats" $ | splitList "," }}
  - { kind: ServiceAccount, name: scs-master-{{ $i }}, namespace: {{ $root.Release.Namespace }} }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-master-events
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-master-events
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-master-events }
subjects:
  {{- range $i := include "scs.seats" $ | splitList "," }}
  - { kind: ServiceAccount, name: scs-master-{{ $i }}, namespace: {{ $root.Release.Namespace }} }
  {{- end }}
{{- range .Values.submitterNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-master-tasks
  namespace: {{ . }}
  {{- include "scs.metadata" $root | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: scs-master-tasks }
subjects:
  {{- range $i := include "scs.seats" $ | splitList "," }}
  - { kind: ServiceAccount, name: scs-master-{{ $i }}, namespace: {{ $root.Release.Namespace }} }
  {{- end }}
{{- end }}
---
# A Task has its statement, so the role view gets no Tasks. Bind this in a submitter's namespace to those who may read them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: scs-task-reader
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [tasks, challenges]
    verbs: [get, list, watch]
{{- include "scs.viewerRole" (list . "scs-viewer" "view" "vaults, slices") }}
