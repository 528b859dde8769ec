{{- if .Values.admission.enabled }}
{{- $stamp := include "scs.stamp" . }}
{{- $isSigned := "[request.operation == 'DELETE' ? oldObject : object].all(task, has(task.spec.authorization) || has(task.spec.round))" }}
# An unsigned Task needs no stamp. The masters leave it alone, and the chart scs-signer says who may create it.
# N5: a signed Task names the Kubernetes user who presents it. What counts for money is the actor's signature.
{{- if ne $stamp "none" }}
apiVersion: admissionregistration.k8s.io/{{ $stamp }}
kind: MutatingAdmissionPolicy
metadata:
  name: scs-stamp-submitter
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints: {{- include "scs.matching" (list "scp.symphony.foundation" "v1alpha1" "tasks" "CREATE") | nindent 4 }}
  matchConditions:
    - name: signed
      expression: {{ quote $isSigned }}
    - name: not-stamped
      expression: "!has(object.metadata.annotations) || !('scp.symphony.foundation/submitted-by' in object.metadata.annotations)"
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >
          Object{metadata: Object.metadata{annotations: {"scp.symphony.foundation/submitted-by": request.userInfo.username}}}
---
apiVersion: admissionregistration.k8s.io/{{ $stamp }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: scs-stamp-submitter
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-stamp-submitter
---
{{- end }}
# Whether the API server writes the name or the submitter does: only the submitter's own is taken, and it stays.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: scs-check-stamp
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints: {{- include "scs.matching" (list "scp.symphony.foundation" "v1alpha1" "tasks" "CREATE, UPDATE") | nindent 4 }}
  variables:
    - name: stamp
      expression: "has(object.metadata.annotations) && 'scp.symphony.foundation/submitted-by' in object.metadata.annotations ? object.metadata.annotations['scp.symphony.foundation/submitted-by'] : ''"
    - name: oldStamp
      expression: "oldObject != null && has(oldObject.metadata.annotations) && 'scp.symphony.foundation/submitted-by' in oldObject.metadata.annotations ? oldObject.metadata.annotations['scp.symphony.foundation/submitted-by'] : ''"
    # Masters up to 0.7 test this policy with an unsigned Task of this name, and admit nothing unless it is refused.
    - name: needsStamp
      expression: "{{ $isSigned }} || request.name == 'scs-admission-probe'"
  validations:
    - expression: "request.operation != 'CREATE' || variables.stamp == request.userInfo.username || (variables.stamp == '' && !variables.needsStamp)"
      messageExpression: "'annotation scp.symphony.foundation/submitted-by must name who submits the Task: write ' + request.userInfo.username + ', or use kubectl symphony submit, which writes it.'"
      reason: Forbidden
    - expression: "request.operation != 'UPDATE' || variables.stamp == variables.oldStamp"
      message: annotation scp.symphony.foundation/submitted-by can't be changed
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: scs-check-stamp
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-check-stamp
  validationActions: [Deny]
---
# A Task that names a registered actor may be presented only by that actor's Kubernetes users, and nobody else ends it:
# deleting a Task cancels it and deletes its result. The users stand here as the genesis and admission.presenters list
# them, so no object that a master can write decides who is let in (docs/design/lifecycle.md, "Admission"). They come in
# parts of twenty actors, because an expression may have 100,000 characters.
# Whoever may delete the namespace may delete what is in it: administrators, and Kubernetes' own controllers.
{{- $users := list }}
{{- $genesis := splitList "\n" .Values.genesis | first | fromJson }}
{{- /* From version 6 on actors amend their users, so a copy of the genesis would go stale. */}}
{{- if lt (int $genesis.protocolVersion) 6 }}
{{- range $genesis.actors }}
{{- if .kubernetesUsers }}{{ $users = append $users . }}{{ end }}
{{- end }}
{{- end }}
{{- $users = concat $users (.Values.admission.presenters | default list) }}
{{- $parts := chunk 20 $users }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: scs-check-presenter
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints: {{- include "scs.matching" (list "scp.symphony.foundation" "v1alpha1" "tasks" "CREATE, UPDATE, DELETE") | nindent 4 }}
  matchConditions:
    - name: signed
      expression: {{ quote $isSigned }}
    - name: not-a-master
      expression: {{ printf "!(request.userInfo.username in %s)" (include "scs.masterUsers" .) | quote }}
  variables:
    {{- range $i, $part := $parts }}
    {{- $map := dict }}
    {{- range $part }}{{ $_ := set $map .address .kubernetesUsers }}{{ end }}
    - name: users{{ $i }}
      expression: {{ $map | toJson | toJson }}
    {{- end }}
    - name: task
      expression: "request.operation == 'DELETE' ? oldObject : object"
    - name: users
      expression: >-
        [{{ range $i, $_ := $parts }}{{ if $i }}, {{ end }}variables.users{{ $i }}{{ end }}]
        .filter(part, variables.task.spec.submitter in part).map(part, part[variables.task.spec.submitter])
    # The last list counts, so admission.presenters replaces the genesis.
    - name: isListed
      expression: >-
        size(variables.users) > 0 && variables.users[size(variables.users) - 1].exists(user, user == request.userInfo.username ||
        (user.matches('[/:][*]$') && request.userInfo.username.startsWith(user.substring(0, size(user) - 1))))
    - name: stamp
      expression: "variables.task.metadata.?annotations[?'scp.symphony.foundation/submitted-by'].orValue('')"
    # AWS generates a new name for each session of a role, so a later session counts as the presenter.
    - name: isPresenter
      expression: >-
        variables.isListed || variables.stamp == request.userInfo.username ||
        (variables.stamp.matches(':assumed-role/[^/]+/([a-zA-Z-]*[0-9]{10,}|i-[0-9a-f]{17})$') &&
        request.userInfo.username.startsWith(variables.stamp.substring(0, variables.stamp.lastIndexOf('/') + 1))) ||
        authorizer.group('').resource('namespaces').namespace(request.namespace).name(request.namespace).check('delete').allowed()
  validations:
    - expression: "request.operation != 'CREATE' || size(variables.users) == 0 || variables.isListed"
      messageExpression: "'user ' + request.userInfo.username + ' may not present tasks of actor ' + object.spec.submitter + '. Use one of the users registered for it, or your own actor in spec.submitter. If its users were amended, the operator lists them in the chart value admission.presenters.'"
      reason: Forbidden
    - expression: "request.operation != 'DELETE' || variables.isPresenter"
      messageExpression: "'user ' + request.userInfo.username + ' may not delete this Task: that would cancel it, and delete its result. Ask who presented it, another user of its actor, or whoever may delete the namespace.'"
      reason: Forbidden
    # The garbage collector deletes what has an owner that is gone.
    - expression: "request.operation != 'UPDATE' || object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences || variables.isPresenter"
      messageExpression: "'user ' + request.userInfo.username + ' may not change the owners of this Task: it would be deleted with them.'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: scs-check-presenter
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-check-presenter
  validationActions: [Deny]
---
# The masters refuse an amendment from a user whom the actor has removed, so the name in it must be true.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: scs-check-amendment
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints: {{- include "scs.matching" (list "scp.symphony.foundation" "v1alpha1" "registrations" "CREATE, UPDATE") | nindent 4 }}
  validations:
    - expression: >-
        (oldObject != null && object.spec == oldObject.spec) ||
        object.spec.?amend.?presenter.orValue(request.userInfo.username) == request.userInfo.username
      messageExpression: "'spec.amend.presenter must be your own user name, ' + request.userInfo.username + '. kubectl symphony group amend writes it.'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: scs-check-amendment
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-check-amendment
  validationActions: [Deny]
---
# Only a change of the sources is judged, so the owner of an older Vault can still end an access at once.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: scs-check-sources
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints: {{- include "scs.matching" (list "scp.symphony.foundation" "v1alpha1" "vaults" "CREATE, UPDATE") | nindent 4 }}
  matchConditions:
    - name: has-sources
      expression: "has(object.spec.sources)"
  variables:
    - name: before
      expression: "request.operation == 'UPDATE' && has(oldObject.spec.sources) ? oldObject.spec.sources : []"
    - name: records
      expression: "object.spec.sources.filter(s, has(s.domain))"
  validations:
    - expression: >-
        object.spec.sources.all(s, s in variables.before ||
        !has(s.consents) || !has(s.path) || s.format in ['delta', 'iceberg'] || s.path.endsWith('/') || (has(s.whole) && s.whole))
      message: "a source of consents names a single file, and revocations are lost if that is overwritten before it is read. Give each file of changes its own name in a folder, whose path ends in /, or set whole: true if the file always has all decisions."
      reason: Invalid
    # A change that only takes usages away passes, because its refusal would keep an ended basis in force.
    - expression: >-
        variables.records.all(s, !has(s.grant) || variables.records.all(o, has(o.grant) && s.grant.all(u, u in o.grant))) ||
        variables.records.all(s, variables.before.exists(b, has(b.domain) && b.domain == s.domain &&
        ((has(s.name) && has(b.name) && b.name == s.name) || (has(s.path) && has(b.path) && b.path == s.path)) &&
        (!has(s.grant) || (has(b.grant) && s.grant.all(u, u in b.grant)))))
      message: "the sources of records differ in their grant. A Task reads all records of a person, so one source's legal basis would open the records of another. Give each source of records the same grant with its own basis, or give each grant its own Vault."
      reason: Invalid
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: scs-check-sources
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  policyName: scs-check-sources
  validationActions: [Deny]
{{- if not (splitList "\n" .Values.genesis | first | fromJson).profile }}
{{- include "scs.deletionGuard" (list . "") }}
{{- end }}
{{- end }}
