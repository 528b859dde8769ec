{{/* The genesis, parsed; fails with advice when it is absent or asks for what the values forbid. */}}
{{- define "scs.genesis" -}}
{{- /* `helm lint` goes on after a fail, so the other checks must not run without a genesis. */ -}}
{{- if .Values.genesis }}{{ include "scs.valuesFitGenesis" . }}{{ else }}{{ fail "genesis is required: --set-file genesis=genesis.bin (kubectl symphony group genesis build)" }}{{ end -}}
{{- end -}}

{{- define "scs.valuesFitGenesis" -}}
{{- $g := splitList "\n" .Values.genesis | first | fromJson -}}
{{- if or (hasKey $g "Error") (not (dig "enclave" "kind" "" $g)) }}{{ fail "genesis is not a genesis file: give the bytes that kubectl symphony group genesis build wrote" }}{{ end -}}
{{- if and (eq $g.enclave.kind "simulated") (not $g.profile) (not .Values.simulation) }}{{ fail "the genesis says simulated enclaves, which protect nothing from whoever runs the machines. Set simulation=true to accept that, for development only" }}{{ end -}}
{{- $nodes := or .Values.chain.urls .Values.chain.urlsSecret .Values.chain.url .Values.devnet.enabled -}}
{{- if and (not $g.chain) (or $nodes .Values.chain.register .Values.chain.apiKeySecret) }}{{ fail "the genesis names no chain. Leave out the values chain and devnet" }}{{ end -}}
{{- if and $g.chain (not $nodes) }}{{ fail "chain.urls is required (Aptos fullnodes for masters 0, 1 and 2, ending in /v1), or devnet.enabled=true for development" }}{{ end -}}
{{- if and .Values.chain.urlsSecret (or .Values.chain.urls .Values.chain.url .Values.devnet.enabled) }}{{ fail "chain.urlsSecret stands beside chain.urls, chain.url or devnet.enabled. Leave out all but one" }}{{ end -}}
{{- if and .Values.chain.urls (ne (len .Values.chain.urls) 3) }}{{ fail (printf "chain.urls has %d entries: give three, for masters 0, 1 and 2" (len .Values.chain.urls)) }}{{ end -}}
{{- if and (eq (toString ($g.chain).chainId) "1") (not $g.profile) }}{{ include "scs.ownNodes" . }}{{ end -}}
{{- with include "scs.devnetProblem" . }}{{ fail . }}{{ end -}}
{{- if not (or .Values.submitterNamespaces (include "scs.remoteSeats" .)) }}{{ fail "submitterNamespaces is required: the namespaces whose Tasks the masters serve, at least one" }}{{ end -}}
{{- range $a := $g.actors }}
{{- $ns := dig "enterprise" "namespace" "" $a }}
{{- if and $ns (has $ns $.Values.submitterNamespaces) }}{{ fail (printf "submitterNamespaces lists %s, which the genesis gives to enterprise %s: masters get no right in an enterprise's namespace. Let submitters use another" $ns $a.name) }}{{ end }}
{{- end -}}
{{- if and (.Values.proxy).urlSecret (not .Values.proxy.url) }}{{ fail "proxy.urlSecret needs proxy.url too, without the password: the NetworkPolicies open its port" }}{{ end -}}
{{- $bucket := (.Values.masters.archive).bucket -}}
{{- if not (or $bucket .Values.simulation .Values.devnet.enabled (eq (toString .Values.masters.requireBackup) "false")) }}{{ fail "the masters have no backup, so the group would be lost with their volumes. Set masters.archive.bucket and masters.archive.region (docs/operate/backups.md), or opt out with masters.requireBackup=false" }}{{ end -}}
{{- if and .Values.masters.restore (not $bucket) }}{{ fail "masters.restore needs masters.archive.bucket, which has the backup" }}{{ end -}}
{{- include "scs.cluster" . -}}
{{- if has .Release.Namespace .Values.submitterNamespaces }}{{ fail (printf "submitterNamespaces lists %s, where the masters' keys are. Let submitters use another" .Release.Namespace) }}{{ end -}}
{{- end -}}

{{/*
What the values name and the cluster lacks: said before anything is made, since Helm would leave half a release behind. Without a server
to ask (`helm template`) even kube-system isn't found, and nothing is said.
*/}}
{{- define "scs.cluster" -}}
{{- if lookup "v1" "Namespace" "" "kube-system" -}}
{{- range .Values.submitterNamespaces }}
{{- if not (lookup "v1" "Namespace" "" .) }}{{ fail (printf "submitterNamespaces lists %s, which the cluster lacks: kubectl create namespace %s" . .) }}{{ end }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if the genesis names a chain. */}}
{{- define "scs.hasChain" -}}
{{- if (splitList "\n" .Values.genesis | first | fromJson).chain }}true{{ end -}}
{{- end -}}

{{/* The ConfigMap that orders the log of a group without a chain. The genesis file's second line has a link for each later generation. */}}
{{- define "scs.register" -}}
scs-register-{{ splitList "\n" .Values.genesis | rest | join "" | default "[]" | fromJsonArray | len }}
{{- end -}}

{{/* The seats of this cluster, with commas between them. */}}
{{- define "scs.seats" -}}
{{ .Values.masters.seats | default (until 3) | sortAlpha | join "," }}
{{- end -}}

{{/* The seats of other clusters, with commas between them. Empty if this cluster has all three. */}}
{{- define "scs.remoteSeats" -}}
{{- $remote := list "0" "1" "2" -}}
{{- range include "scs.seats" . | splitList "," }}{{ $remote = without $remote . }}{{ end -}}
{{ join "," $remote }}
{{- end -}}

{{/* A name for each seat of this cluster, as a list in JSON. Context: a list of the root and the names' format. */}}
{{- define "scs.seatNames" -}}
{{- $names := list -}}
{{- range include "scs.seats" (first .) | splitList "," }}{{ $names = append $names (printf (last $) .) }}{{ end -}}
{{ toJson $names }}
{{- end -}}

{{/* Where a master of this cluster reaches each of the three, in index order. */}}
{{- define "scs.peers" -}}
{{- $list := list -}}
{{- range $i := until 3 }}
{{- $address := printf "scs-master-%d.%s.svc:7443" $i $.Release.Namespace }}
{{- if contains (toString $i) (include "scs.remoteSeats" $) }}{{ $address = index (include "scs.addresses" $ | splitList ",") $i }}{{ end }}
{{- $list = append $list $address }}
{{- end -}}
{{ join "," $list }}
{{- end -}}

{{/* masters.addresses, with commas between them. */}}
{{- define "scs.addresses" -}}
{{- $addresses := .Values.masters.addresses | default list -}}
{{- if and (include "scs.remoteSeats" .) (not (include "scs.hasChain" .)) .Values.genesis }}{{ fail "the genesis names no chain, so its three masters share one cluster. Leave out masters.seats" }}{{ end -}}
{{- if and (or $addresses (include "scs.remoteSeats" .)) (ne (len $addresses) 3) }}{{ fail (printf "masters.addresses has %d entries: give three, at which other clusters reach masters 0, 1 and 2" (len $addresses)) }}{{ end -}}
{{ join "," $addresses }}
{{- end -}}

{{/* The fault of devnet.enabled, if it has one. */}}
{{- define "scs.devnetProblem" -}}
{{- if .Values.devnet.enabled -}}
{{- if or .Values.chain.urls .Values.chain.url -}}
devnet.enabled=true stands beside {{ .Values.chain.urls | empty | ternary "chain.url" "chain.urls" }}, and the masters would settle on the devnet. Leave out one of the two
{{- else if not .Values.simulation -}}
devnet.enabled=true without simulation=true: the devnet is no real chain and is for development only. Set chain.urls, or simulation=true for development
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The masters as the API server names them, as a list in CEL. */}}
{{- define "scs.masterUsers" -}}
{{- $list := list -}}
{{- range $i := include "scs.seats" $ | splitList "," }}{{ $list = append $list (printf "'system:serviceaccount:%s:scs-master-%s'" $.Release.Namespace $i) }}{{ end -}}
[{{ join ", " $list }}]
{{- end -}}

{{/* URLs of the chain nodes of one master, with a comma between two. Context: dict root master. */}}
{{- define "scs.chain" -}}
{{- $values := .root.Values -}}
{{- if $values.devnet.enabled }}{{ printf "http://scs-devnet.%s.svc:8080/v1" .root.Release.Namespace }}
{{- else if $values.chain.urls }}{{ index $values.chain.urls .master }}
{{- else }}{{ $values.chain.url }}
{{- end }}
{{- end -}}

{{/* Fails if two masters of this cluster have the same chain nodes. The chart can't read those of chain.urlsSecret. */}}
{{- define "scs.ownNodes" -}}
{{- $nodes := list -}}
{{- range include "scs.seats" . | splitList "," }}{{ $nodes = append $nodes (include "scs.chain" (dict "root" $ "master" (atoi .))) }}{{ end -}}
{{- if lt (compact $nodes | uniq | len) (compact $nodes | len) }}{{ fail "two masters share a chain node on mainnet. Its provider could stop the group, and together with one lying master make the others decide differently. Give each master a node of another provider in chain.urls" }}{{ end -}}
{{- end -}}

{{- define "scs.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end -}}
{{- define "scs.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.openshift }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
seccompProfile: { type: RuntimeDefault }
{{- end -}}

{{/*
Version of MutatingAdmissionPolicy that the API server offers, or "none". `helm template` knows no server, which shows in the want of
v1/Pod: there the Kubernetes version decides (--kube-version).
*/}}
{{- define "scs.stamp" -}}
{{- $group := "admissionregistration.k8s.io" -}}
{{- $offered := .Capabilities.APIVersions -}}
{{- $asked := .Values.admission.stamp | default "auto" -}}
{{- if ne $asked "auto" }}{{ $asked }}
{{- else if $offered.Has (printf "%s/v1/MutatingAdmissionPolicy" $group) }}v1
{{- else if $offered.Has (printf "%s/v1beta1/MutatingAdmissionPolicy" $group) }}v1beta1
{{- else if and (not ($offered.Has "v1/Pod")) (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version) }}v1
{{- else }}none
{{- end }}
{{- end -}}

{{- define "scs.noProxy" -}}
{{ concat (list ".svc" ".cluster.local" "localhost") (.Values.proxy.except | default list) | join "," }}
{{- end -}}

{{/* gRPC reads these in lower case only, and Node's own clients only when they are told to. */}}
{{- define "scs.proxyEnv" -}}
- name: https_proxy
  {{- with .Values.proxy.urlSecret }}
  valueFrom: { secretKeyRef: { name: {{ . | quote }}, key: url } }
  {{- else }}
  value: {{ .Values.proxy.url | quote }}
  {{- end }}
- { name: no_proxy, value: {{ include "scs.noProxy" . | quote }} }
- { name: NODE_USE_ENV_PROXY, value: "1" }
{{- end -}}

{{/*
The rules of an admission policy with all that the API server would add. It stores them as one value, so Argo CD would take a default for drift.
Context: a list of the API group, its version, the resource and the operations.
*/}}
{{- define "scs.matching" -}}
matchPolicy: Equivalent
namespaceSelector: {}
objectSelector: {}
resourceRules:
  - { apiGroups: [{{ index . 0 | quote }}], apiVersions: [{{ index . 1 }}], resources: [{{ index . 2 }}], operations: [{{ index . 3 }}], scope: "*" }
{{- end -}}

{{/* The full name of an image, from a list of the root and the image's key in the values. */}}
{{- define "scs.image" -}}
{{- $images := (first .).Values.image -}}
{{- $name := get $images (last .) -}}
{{- if and $images.registry (not (contains "/" $name)) }}{{ trimSuffix "/" $images.registry }}/{{ end }}{{ $name }}
{{- end -}}

{{/* Tells this upgrade from the one before, and is the same at each rendering. */}}
{{- define "scs.rollout" -}}
{{- list .Chart.Version .Chart.AppVersion .Values | toJson | sha256sum | trunc 10 -}}
{{- end -}}

{{/* The rights of scs-public-reader and scs-genesis-reader, for roles whose holders need not be listed as readers. */}}
{{- define "scs.readerRules" -}}
- apiGroups: [scp.symphony.foundation]
  resources: [proposals, policyversions, epochs, settlements, actors, domains, canonicalattributes, queryattributes]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [scs-genesis]
  verbs: [get]
{{- end -}}

{{/* The group's readers, as RBAC subjects in JSON. */}}
{{- define "scs.readers" -}}
{{- $g := splitList "\n" .Values.genesis | first | fromJson -}}
{{- $readers := .Values.readers | default list | deepCopy -}}
{{- range concat ($g.actors | default list) (.Values.admission.presenters | default list) }}
{{- range .kubernetesUsers }}{{ $readers = append $readers (dict "kind" "User" "name" .) }}{{ end }}
{{- end -}}
{{- range .Values.submitterNamespaces }}{{ $readers = append $readers (dict "kind" "Group" "name" (printf "system:serviceaccounts:%s" .)) }}{{ end -}}
{{- range $readers }}{{ if ne .kind "ServiceAccount" }}{{ $_ := set . "apiGroup" "rbac.authorization.k8s.io" }}{{ end }}{{ end -}}
{{- uniq $readers | toJson -}}
{{- end -}}
