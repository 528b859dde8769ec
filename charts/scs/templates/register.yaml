{{- if not (include "scs.hasChain" .) }}
{{- $group := splitList "\n" .Values.genesis | first | sha256sum }}
{{- $next := include "scs.register" . | trimPrefix "scs-register-" | add1 | printf "scs-register-%d" }}
{{- if eq $group (lookup "v1" "ConfigMap" .Release.Namespace $next | dig "metadata" "annotations" "scp.symphony.foundation/group" "") }}
{{- fail "a later generation of these masters is installed. Give its genesis file, which masters recover finish or masters replace finish wrote: --set-file genesis=FILE" }}
{{- end }}
# N2: without a chain, this ConfigMap orders the masters' log (docs/design/agreement.md). The masters write its data.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "scs.register" . }}
  # The masters' volumes outlast an uninstall, and are of no use without it.
  {{- $annotations := dict "scp.symphony.foundation/group" $group "helm.sh/resource-policy" "keep" }}
  {{- $_ := set $annotations "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" }}
  {{- $_ = set $annotations "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
  {{- include "scs.metadata" (dict "root" . "annotations" $annotations) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-master-register
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "scs.register" . }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-master-register
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-master-register }
subjects:
  {{- range $i := until 3 }}
  - { kind: ServiceAccount, name: scs-master-{{ $i }}, namespace: {{ $.Release.Namespace }} }
  {{- end }}
---
# One liar could fork the log without this policy, so admission.enabled does not turn it off.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: scs-register
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints: {{- include "scs.matching" (list "" "v1" "configmaps" "UPDATE") | nindent 4 }}
  matchConditions:
    - name: a-register
      expression: "request.namespace == '{{ .Release.Namespace }}' && request.name.startsWith('scs-register-')"
  variables:
    - name: isMaster
      expression: {{ printf "request.userInfo.username in %s" (include "scs.masterUsers" .) | quote }}
    - name: index
      expression: request.userInfo.username.substring(size(request.userInfo.username) - 1)
    - name: slot
      expression: "'master-' + variables.index"
    - name: before
      expression: oldObject.?data.orValue({})
    - name: after
      expression: object.?data.orValue({})
  validations:
    - expression: variables.isMaster || variables.after == variables.before
      message: only masters change the register's data
      reason: Forbidden
    - expression: >-
        !variables.isMaster || (
        variables.before.all(key, key in variables.after) &&
        variables.after.all(key, key in [variables.slot, 'writers'] || variables.before[?key] == variables.after[?key]) &&
        size(variables.after[?variables.slot].orValue('')) <= 1024)
      message: a master writes only its own slot, of at most 1024 characters
      reason: Forbidden
    - expression: >-
        !variables.isMaster ||
        variables.after[?'writers'].orValue('') == variables.before[?'writers'].orValue('').replace(variables.index, '') + variables.index
      message: a master that writes moves itself to the end of writers
      reason: Forbidden
    # An owner would let the garbage collector delete the register, and `immutable` would freeze it.
    - expression: >-
        !variables.isMaster || (!has(object.immutable) && !has(object.binaryData)
        {{- range list "ownerReferences" "finalizers" "generateName" }} &&
        object.metadata.?{{ . }} == oldObject.metadata.?{{ . }}
        {{- end }})
      message: a master changes only the register's data
      reason: Forbidden
    # A webhook's labels and annotations arrive as part of a master's write. By these keys, a liar could make a tool delete the register.
    {{- $guarded := "(helm[.]sh|argoproj[.]io|fluxcd[.]io|symphony[.]foundation)/|^app[.]kubernetes[.]io/(managed-by|instance)$|[/-](ttl|expires)$" }}
    {{- range list "labels" "annotations" }}
    - expression: >-
        !variables.isMaster || (
        size(object.metadata.?{{ . }}.orValue({})) <= 100 &&
        oldObject.metadata.?{{ . }}.orValue({}).all(key, key in object.metadata.?{{ . }}.orValue({})) &&
        object.metadata.?{{ . }}.orValue({}).all(key, !key.matches('{{ $guarded }}') ||
        object.metadata.?{{ . }}[?key] == oldObject.metadata.?{{ . }}[?key]))
      message: a master keeps the register's {{ . }}, at most 100, and sets none that deployment or cleanup tools obey
      reason: Forbidden
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: scs-register
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-register
  validationActions: [Deny]
{{- end }}
