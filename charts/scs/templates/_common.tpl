{{/* All three charts share this file. */}}

{{/*
The labels and annotations of an object. SCS's own win over the values, because selectors need them.
Context: the root, or a dict of `root` and further `labels` and `annotations`.
*/}}
{{- define "scs.metadata" -}}
{{- $root := .root | default . -}}
{{- $labels := deepCopy ($root.Values.commonLabels | default dict) -}}
{{- $annotations := deepCopy ($root.Values.commonAnnotations | default dict) -}}
{{- if .isPod -}}
{{- $labels = mergeOverwrite $labels ($root.Values.podLabels | default dict) -}}
{{- $annotations = mergeOverwrite $annotations ($root.Values.podAnnotations | default dict) -}}
{{- end -}}
labels: {{- mergeOverwrite $labels (include "scs.chartLabels" $root | fromYaml) (.labels | default dict) | toYaml | nindent 2 }}
{{- with mergeOverwrite $annotations (.annotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The same for a pod. Context: such a dict. */}}
{{- define "scs.podMetadata" -}}
{{- include "scs.metadata" (set . "isPod" true) -}}
{{- end -}}

{{- define "scs.chartLabels" -}}
app.kubernetes.io/part-of: symphony
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end -}}

{{/* The entries of a dict that are not empty, in JSON. */}}
{{- define "scs.nonEmpty" -}}
{{- $set := dict -}}
{{- range $name, $value := . }}{{ if $value }}{{ $_ := set $set $name $value }}{{ end }}{{ end -}}
{{- toJson $set -}}
{{- end -}}

{{/* The value of SCS_METADATA, which a program adds to the objects that it makes. */}}
{{- define "scs.inherited" -}}
{{- include "scs.nonEmpty" (pick .Values "commonLabels" "commonAnnotations" "podLabels" "podAnnotations") | quote -}}
{{- end -}}

{{/* The fields of a pod that the values set, in JSON. */}}
{{- define "scs.placementValues" -}}
{{- include "scs.nonEmpty" (pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "affinity" "topologySpreadConstraints") -}}
{{- end -}}

{{/* The same for one program, whose pods a constraint without a selector spreads. Context: a list of the root and the program's name. */}}
{{- define "scs.placementOf" -}}
{{- $set := include "scs.placementValues" (first .) | fromJson -}}
{{- range $set.topologySpreadConstraints -}}
{{- if not (hasKey . "labelSelector") }}{{ $_ := set . "labelSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (last $))) }}{{ end -}}
{{- end -}}
{{- toJson $set -}}
{{- end -}}

{{/* The same for an auxiliary pod. A rule that keeps three masters apart would leave it no node among three, so it gets only the rules on nodes. */}}
{{- define "scs.placement" -}}
{{- $set := omit (include "scs.placementValues" . | fromJson) "affinity" "topologySpreadConstraints" -}}
{{- with (.Values.affinity).nodeAffinity }}{{ $_ := set $set "affinity" (dict "nodeAffinity" .) }}{{ end -}}
{{- toJson $set -}}
{{- end -}}

{{/* The servers of the cluster's DNS, as NetworkPolicy peers in JSON. */}}
{{- define "scs.dns" -}}
{{- if .Values.networkPolicy.dns }}{{ toJson .Values.networkPolicy.dns }}
{{- else if .Values.openshift }}[{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "openshift-dns"}}}]
{{- else }}[{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}}, "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}]
{{- end }}
{{- end -}}

{{/* The egress rules that every pod has: DNS, and the proxy. Only an enterprise's pods hold records, so only they need its address. */}}
{{- define "scs.commonEgress" -}}
{{- $port := .Values.openshift | default false | ternary 5353 53 -}}
- to: {{ include "scs.dns" . }}
  ports: [{ port: {{ $port }}, protocol: UDP }, { port: {{ $port }}, protocol: TCP }]
{{- with (.Values.proxy).url }}
- ports: [{ port: {{ splitList ":" . | last }}, protocol: TCP }]
  {{- if eq $.Chart.Name "scs-enterprise" }}
  to: {{ include "enterprise.proxyPeers" $ }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The NetworkPolicy of a program that calls only API servers. Context: a list of the root and the program's name. */}}
{{- define "scs.apiClientPolicy" -}}
{{- $root := first . -}}
{{- if $root.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ last . }}
  {{- include "scs.metadata" $root | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: {{ last . }} } }
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        {{- range $root.Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
    {{- include "scs.commonEgress" $root | nindent 4 }}
{{- end }}
{{- end -}}

{{/*
The label that adds a ClusterRole's rights to a built-in role, or nothing if the values forbid that. Kubernetes adds view to edit, and edit to
admin. Context: a list of the root and the built-in role.
*/}}
{{- define "scs.aggregationLabel" -}}
{{- if ne (toString (first .).Values.aggregateClusterRoles) "false" }}rbac.authorization.k8s.io/aggregate-to-{{ last . }}: "true"{{ end -}}
{{- end -}}

{{/* Lets a built-in role read resources. Context: a list of the root, the ClusterRole's name, the built-in role and the resources. */}}
{{- define "scs.viewerRole" -}}
{{- $labels := include "scs.aggregationLabel" (list (first .) (index . 2)) | fromYaml }}
{{- if $labels }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ index . 1 }}
  {{- include "scs.metadata" (dict "root" (first .) "labels" $labels) | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [{{ last . }}]
    verbs: [get, list, watch]
{{- end }}
{{- end -}}

{{/* The metadata of a StatefulSet's claim in JSON. Kubernetes refuses a change, so an installed one stays. Context: a list of the root and its name. */}}
{{- define "scs.claimMetadata" -}}
{{- $root := first . -}}
{{- $metadata := dict "name" "data" "labels" $root.Values.commonLabels "annotations" $root.Values.commonAnnotations -}}
{{- with lookup "apps/v1" "StatefulSet" $root.Release.Namespace (last .) }}{{ $metadata = (first .spec.volumeClaimTemplates).metadata }}{{ end -}}
{{- include "scs.nonEmpty" $metadata -}}
{{- end -}}

{{/* Resources in JSON. An upgrade with --reuse-values brings no new defaults, and a quota may demand these. Context: a list of the values' section, and the default CPU, memory and memory limit. */}}
{{- define "scs.resources" -}}
{{- $defaults := dict "requests" (dict "cpu" (index . 1) "memory" (index . 2)) "limits" (dict "memory" (index . 3)) -}}
{{- (first . | default dict).resources | default $defaults | toJson -}}
{{- end -}}

{{/*
Refuses to delete a Vault that owes people, or its namespace (K6). A finalizer could not, because a namespace's deletion
takes the Vault's pod and volumes anyway. Context: a list of the root and the namespace, which is empty for all.
*/}}
{{- define "scs.deletionGuard" -}}
{{- $root := first . }}
{{- $only := last . }}
{{- $allowed := "scp.symphony.foundation/allow-deletion" }}
{{- $targets := list
  (dict "resource" "vaults" "group" "scp.symphony.foundation" "version" "v1alpha1" "vault" "oldObject" "namespace" "namespaceObject")
  (dict "resource" "namespaces" "group" "" "version" "v1" "vault" "params" "namespace" "oldObject") }}
{{- range $targets }}
{{- $name := print "scs-keep-owing-" .resource (ternary "" (print "-" $only) (empty $only)) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  {{- include "scs.metadata" $root | nindent 2 }}
spec:
  # A missing definition of Vaults must not keep every namespace.
  failurePolicy: Ignore
  {{- if eq .vault "params" }}
  paramKind: { apiVersion: scp.symphony.foundation/v1alpha1, kind: Vault }
  {{- end }}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {{ if $only }}{ matchLabels: { kubernetes.io/metadata.name: {{ quote $only }} } }{{ else }}{}{{ end }}
    objectSelector: {}
    resourceRules:
      - apiGroups: [{{ quote .group }}]
        apiVersions: [{{ .version }}]
        resources: [{{ .resource }}]
        operations: [DELETE]
        scope: "*"
  variables:
    - name: vault
      expression: dyn({{ .vault }})
    - name: owes
      expression: variables.vault.?status.?owed.orValue('0') != '0' || variables.vault.?status.?hasProofs.orValue(false)
    - name: isAllowed
      expression: >-
        [variables.vault, dyn({{ .namespace }})].exists(one, one.metadata.?annotations[?'{{ $allowed }}'].orValue('') == 'true')
    - name: place
      expression: variables.vault.metadata.name + ' -n ' + variables.vault.metadata.namespace
  validations:
    - expression: "!variables.owes || variables.isAllowed"
      messageExpression: >-
        'Vault ' + variables.vault.metadata.namespace + '/' + variables.vault.metadata.name + ' owes SYM, and nobody else has the proofs. ' +
        (variables.vault.?status.?state.orValue('') == 'Retired' ?
        'Save them with kubectl symphony vault payouts ' + variables.place + ' --proofs > proofs.jsonl, and then run' :
        'Set its spec.retired, and wait until it is Retired. Only if it can never run again, give its debts up') +
        ': kubectl annotate vault ' + variables.place + ' {{ $allowed }}=true'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  {{- include "scs.metadata" $root | nindent 2 }}
spec:
  policyName: {{ $name }}
  {{- if eq .vault "params" }}
  # Without a namespace, this selects the Vaults of the one that is to be deleted.
  paramRef: { selector: {}, parameterNotFoundAction: Allow }
  {{- end }}
  validationActions: [Deny]
{{- end }}
{{- end -}}
