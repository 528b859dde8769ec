{{- define "enterprise.genesis" -}}
{{- /* `helm lint` goes on after a fail, so the other checks must not run without a genesis. */ -}}
{{- if .Values.genesis }}{{ include "enterprise.valuesFitGenesis" . }}{{ else }}{{ fail "genesis is required: --set-file genesis=genesis.bin" }}{{ end -}}
{{- end -}}

{{- define "enterprise.valuesFitGenesis" -}}
{{- $g := splitList "\n" .Values.genesis | first | fromJson -}}
{{- if or (hasKey $g "Error") (not (dig "enclave" "kind" "" $g)) }}{{ fail "genesis is not a genesis file" }}{{ end -}}
{{- if and (eq $g.enclave.kind "simulated") (not $g.profile) (not .Values.simulation) }}{{ fail "the genesis says simulated enclaves, which protect nothing from whoever runs the machines. Set simulation=true to accept that, for development only" }}{{ end -}}
{{- if and (ne $g.enclave.kind "simulated") (not .Values.runtimeClassName) }}{{ fail "runtimeClassName is required: slices run in SEV-SNP or TDX guests (kata-qemu-snp, kata-qemu-tdx)" }}{{ end -}}
{{- if and (ne $g.enclave.kind "simulated") (semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version) }}{{ fail (printf "enclaves on hardware need Kubernetes 1.34 or later, and this is %s. With helm template, give --kube-version" .Capabilities.KubeVersion.Version) }}{{ end -}}
{{- if and (.Values.proxy).urlSecret (not .Values.proxy.url) }}{{ fail "proxy.urlSecret needs proxy.url too, without the password: the NetworkPolicies open its port" }}{{ end -}}
{{- /* The old agent stops before the new one starts, so a missing key must stop the upgrade here. */ -}}
{{- with (lookup "v1" "Secret" .Release.Namespace "scs-agent-keys").data }}{{ if not (hasKey . "agent.key") }}{{ fail "Secret scs-agent-keys has no agent.key. Give the agent a key of its own: docs/reference/operations.md, \"Rotate the agent's key\"" }}{{ end }}{{ end -}}
{{- if ne (len .Values.masters) 3 }}{{ fail "masters needs three host:port entries" }}{{ end -}}
{{- end -}}

{{/* Not empty if the genesis asks for enclaves on hardware. */}}
{{- define "enterprise.onHardware" -}}
{{- if splitList "\n" .Values.genesis | first | fromJson | dig "enclave" "kind" "" | eq "hardware" }}true{{ end -}}
{{- end -}}

{{/* The masters' ports, each once, as NetworkPolicy ports. */}}
{{- define "enterprise.masterPorts" -}}
{{- $ports := list -}}
{{- range .Values.masters }}{{ $ports = append $ports (splitList ":" . | last) }}{{ end -}}
{{- range uniq $ports }}
- { port: {{ . }}, protocol: TCP }
{{- end -}}
{{- end -}}

{{/* Not empty if pods reach some master without the proxy. gRPC takes each exception as an ending. */}}
{{- define "enterprise.isDirect" -}}
{{- if (.Values.proxy).url -}}
{{- range $ending := include "enterprise.noProxy" . | splitList "," -}}
{{- range $.Values.masters }}{{ if regexReplaceAll ":[0-9]+$" . "" | hasSuffix $ending }}true{{ end }}{{ end -}}
{{- end -}}
{{- else }}true{{ end -}}
{{- end -}}

{{/* Where the masters are, as NetworkPolicy peers in JSON. A policy can't follow an outside name, and a rule without peers allows any address. */}}
{{- define "enterprise.masterPeers" -}}
{{- $pods := dict "matchLabels" (dict "app.kubernetes.io/name" "scs-master") -}}
{{- $peers := list -}}
{{- $named := false -}}
{{- range .Values.masters -}}
{{- $host := regexReplaceAll ":[0-9]+$" . "" -}}
{{- if regexMatch "^scs-master-[0-2]\\.[^.]+\\.svc(\\.cluster\\.local\\.?)?$" $host -}}
{{- $namespace := dict "matchLabels" (dict "kubernetes.io/metadata.name" (index (splitList "." $host) 1)) -}}
{{- $peers = append $peers (dict "namespaceSelector" $namespace "podSelector" $pods) -}}
{{- else if regexMatch "^([0-9.]+|\\[.*\\])$" $host -}}
{{- $block := dict "cidr" (printf "%s/%d" (trimAll "[]" $host) (hasPrefix "[" $host | ternary 128 32)) -}}
{{- /* Within the masters' cluster, a policy sees the pod behind a Service's address. */ -}}
{{- $peers = concat $peers (list (dict "ipBlock" $block) (dict "namespaceSelector" dict "podSelector" $pods)) -}}
{{- else -}}
{{- $named = true -}}
{{- end -}}
{{- end -}}
{{- if and $named (not .Values.networkPolicy.masters) }}{{ fail "networkPolicy.masters is required, because masters has DNS names, which a NetworkPolicy can't follow. Slices hold records, and would reach the masters' port at any address. List the masters' IP addresses, as in networkPolicy: { masters: [{ ipBlock: { cidr: 192.0.2.1/32 } }] }, or set proxy.url" }}{{ end -}}
{{- .Values.networkPolicy.masters | default (uniq $peers) | toJson -}}
{{- end -}}

{{/* Where the proxy is, as NetworkPolicy peers in JSON. */}}
{{- define "enterprise.proxyPeers" -}}
{{- $host := regexReplaceAll "^http://|:[0-9]+$" .Values.proxy.url "" -}}
{{- if .Values.networkPolicy.proxy }}{{ toJson .Values.networkPolicy.proxy }}
{{- else if regexMatch "^[0-9.]+$" $host }}[{"ipBlock": {"cidr": "{{ $host }}/32"}}]
{{- else }}{{ fail "networkPolicy.proxy is required, because proxy.url has a DNS name, which a NetworkPolicy can't follow. Slices hold records, and would reach the proxy's port at any address. List the proxy's IP addresses, as in networkPolicy: { proxy: [{ ipBlock: { cidr: 192.0.2.3/32 } }] }, or select its pods if it runs in this cluster" }}
{{- end }}
{{- end -}}

{{- define "enterprise.noProxy" -}}
{{ concat (list ".svc" ".cluster.local" "localhost") (.Values.proxy.except | default list) | join "," }}
{{- end -}}

{{/* gRPC reads these in lower case only, and Node's own clients only when they are told to. */}}
{{- define "enterprise.proxyEnv" -}}
- name: https_proxy
  {{- with .Values.proxy.urlSecret }}
  valueFrom: { secretKeyRef: { name: {{ . | quote }}, key: url } }
  {{- else }}
  value: {{ .Values.proxy.url | quote }}
  {{- end }}
- { name: no_proxy, value: {{ include "enterprise.noProxy" . | quote }} }
- { name: NODE_USE_ENV_PROXY, value: "1" }
{{- end -}}

{{/* The full name of an image, from a list of the root and the image's key in the values. */}}
{{- define "scs-enterprise.image" -}}
{{- $images := (first .).Values.image -}}
{{- $name := get $images (last .) -}}
{{- if and $images.registry (not (contains "/" $name)) }}{{ trimSuffix "/" $images.registry }}/{{ end }}{{ $name }}
{{- end -}}

{{/* The resources that the values set for the agent's pods, in JSON. The agent checks the CPU limit too, since a LimitRange can add one. */}}
{{- define "enterprise.resources" -}}
{{- $slices := .Values.slices -}}
{{- with ((($slices.executor).resources).limits).cpu -}}
{{- $cores := divf (toString . | trimSuffix "m") (toString . | hasSuffix "m" | ternary 1000 1) -}}
{{- if lt $cores 2.0 }}{{ fail (printf "slices.executor.resources.limits.cpu is %v, and must be at least 2. The executor runs two threads. If they are throttled, they can outlast the timing padding, and an answer's time then reveals something of the records. To reserve less, lower requests.cpu" .) }}{{ end -}}
{{- end -}}
{{- include "scs.nonEmpty" (dict "vault" (.Values.vaults).resources "executor" ($slices.executor).resources "sidecar" ($slices.sidecar).resources) -}}
{{- end -}}
