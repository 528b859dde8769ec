{{- if .Values.networkPolicy.enabled }}
# Peers among ourselves; the public port from anywhere (mutual TLS says who); metrics to the API server and whom the values name (the kubelet's
# probes come from the node and always pass); out to peers, chain, API server, the archive's bucket, DNS.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-masters
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-master } }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-master } } }]
      ports: [{ port: 7443, protocol: TCP }]
    - ports: [{ port: 7444, protocol: TCP }]
    - from:
        {{- with .Values.networkPolicy.metricsFrom }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
        - podSelector: { matchLabels: { app.kubernetes.io/name: scs-rollout } }
        {{- range list "k8s-app" "app" }}
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
          podSelector: { matchLabels: { {{ . }}: konnectivity-agent } }
        {{- end }}
        {{- range .Values.networkPolicy.apiServerFrom }}
        - {{ toJson . }}
        {{- end }}
      ports: [{ port: 8080, protocol: TCP }]
  egress:
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-master } } }]
      ports: [{ port: 7443, protocol: TCP }, { port: 7444, protocol: TCP }]
    {{- range include "scs.remoteSeats" . | splitList "," | compact }}
    - ports: [{ port: {{ index (include "scs.addresses" $ | splitList ",") (atoi .) | splitList ":" | last }}, protocol: TCP }]
    {{- end }}
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
    {{- if .Values.devnet.enabled }}
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-devnet } } }]
      ports: [{ port: 8080, protocol: TCP }]
    {{- else if include "scs.hasChain" . }}
    {{- $ports := list }}
    {{- range splitList "," (.Values.chain.urls | default (list .Values.chain.url) | join ",") }}
    {{- $url := urlParse . }}
    {{- $ports = append $ports (regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "http" | ternary "80" "443")) }}
    {{- end }}
    {{- if .Values.chain.urlsSecret }}{{ $ports = .Values.chain.urlsSecretPorts | default (list 443) }}{{ end }}
    {{- range $ports | uniq }}
    - ports: [{ port: {{ . }}, protocol: TCP }]
    {{- end }}
    {{- end }}
    {{- with .Values.masters.archive }}
    {{- if .bucket }}
    {{- $url := urlParse (.endpoint | default "https://") }}
    - ports: [{ port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "http" | ternary "80" "443") }}, protocol: TCP }]
    {{- end }}
    {{- end }}
    {{- include "scs.commonEgress" . | nindent 4 }}
{{- if .Values.devnet.enabled }}
---
# Open to whoever settles or funds from inside the cluster; it calls nobody.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-devnet
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-devnet } }
  policyTypes: [Ingress, Egress]
  ingress: [{ ports: [{ port: 8080, protocol: TCP }] }]
{{- end }}
{{- end }}
