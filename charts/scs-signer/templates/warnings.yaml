{{- $policy := print "scs-quorum-" (.Values.taskNamespace | default "unset") }}
# This policy only warns, and the signer does not rely on it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Values.taskNamespace | quote }} }
    objectSelector: {}
    resourceRules:
      - apiGroups: [scp.symphony.foundation]
        apiVersions: [v1alpha1]
        resources: [tasks]
        operations: [CREATE, UPDATE]
        scope: "*"
  matchConditions:
    - name: unsigned
      expression: "!has(object.spec.authorization) && !has(object.spec.round)"
  variables:
    - name: spec
      expression: dyn(object.spec)
    - name: quorum
      expression: variables.spec.?coordination.?quorum.orValue(0)
    - name: lastApplied
      expression: dyn(object.metadata).?annotations[?'kubectl.kubernetes.io/last-applied-configuration'].orValue('')
    # Release 8 stored its default in the object, and no apply removes a field that it never wrote.
    - name: isQuorumWritten
      expression: >-
        variables.lastApplied != '' ? variables.lastApplied.contains('"quorum":') :
        dyn(object.metadata).?managedFields.orValue([]).exists(entry, entry.?fieldsV1[?'f:spec'][?'f:coordination'][?'f:quorum'].hasValue())
  validations:
    - expression: "variables.quorum != 2 || variables.isQuorumWritten"
      message: this Task's quorum is left at 2, so its answer may lack Vaults. Set spec.coordination.quorum to all, or to 2 to accept that. A join across Vaults waits for all of them anyway, and needs no change.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Warn]
