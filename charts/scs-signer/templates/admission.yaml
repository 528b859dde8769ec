{{- $policy := include "signer.policy" . }}
# The signer pays for every unsigned Task in its namespace, and RBAC can't tell those from signed ones.
# It accepts only Tasks and edits that are younger than the last change of these specs, so change them rarely.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Values.taskNamespace | quote }} }
    objectSelector: {}
    resourceRules:
      - apiGroups: [scp.symphony.foundation]
        apiVersions: [v1alpha1]
        resources: [tasks, tasks/status]
        operations: [CREATE, UPDATE, DELETE]
        scope: "*"
  matchConditions:
    - name: unsigned
      expression: "[object, oldObject].exists(task, task != null && !has(task.spec.authorization) && !has(task.spec.round))"
    # Masters test their own policy with this dry run, and admit no Task while another policy refuses it.
    - name: not-the-masters-probe
      expression: "!(request.?dryRun.orValue(false) && request.?name.orValue('') == 'scs-admission-probe')"
  variables:
    - name: isListedUser
      expression: {{ printf "request.userInfo.username in %s" (.Values.users | default list | sortAlpha | toJson) | toJson }}
    - name: isInListedGroup
      expression: {{ printf "request.userInfo.?groups.orValue([]).exists(name, name in %s)" (.Values.groups | default list | sortAlpha | toJson) | toJson }}
    - name: isListed
      expression: variables.isListedUser || variables.isInListedGroup
    - name: isSigner
      expression: request.userInfo.username == '{{ include "signer.user" . }}'
    - name: isStatus
      expression: request.?subResource.orValue('') == 'status'
    # This includes the garbage collector and the namespace controller.
    - name: mayDeleteNamespace
      expression: authorizer.group('').resource('namespaces').namespace(request.namespace).name(request.namespace).check('delete').allowed()
  validations:
    - expression: request.operation != 'CREATE' || variables.isListed
      messageExpression: >-
        'user ' + request.userInfo.username + ' may not create unsigned Tasks here, because the signer would pay for them.
        Add the user to the value users of chart scs-signer, or sign with your own key: kubectl symphony submit -f FILE'
      reason: Forbidden
    - expression: request.operation != 'UPDATE' || object.metadata.generation == oldObject.metadata.generation || variables.isListed
      messageExpression: >-
        'user ' + request.userInfo.username + ' may not edit the spec of unsigned Tasks here, because the signer would pay for it.
        Add the user to the value users of chart scs-signer.'
      reason: Forbidden
    - expression: "!variables.isStatus || variables.isSigner"
      message: only the signer writes the status of an unsigned Task
      reason: Forbidden
    - expression: request.operation == 'CREATE' || variables.isListed || variables.isSigner || variables.mayDeleteNamespace
      messageExpression: >-
        'user ' + request.userInfo.username + ' may not change or delete unsigned Tasks here.
        Ask one of the users that chart scs-signer lists, or whoever may delete the namespace.'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
