{{- if .Values.networkPolicy.enabled }}
{{- /* On hardware, a warm pod makes the start report even if none waits for tasks. */}}
{{- $hasWarmPods := or (.Values.slices.warm).least (include "enterprise.onHardware" .) }}
# Slices and aggregators: nothing comes in, but tasks for warm pods (below); out to the masters, the Vaults of this namespace and DNS only (A2).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-slices
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-slice } }
  policyTypes: [Ingress, Egress]
  egress:
    {{- if include "enterprise.isDirect" . }}
    - ports: {{- include "enterprise.masterPorts" . | nindent 8 }}
      to: {{ include "enterprise.masterPeers" . }}
    {{- end }}
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-vault } } }]
      ports: [{ port: 7445, protocol: TCP }]
    {{- include "scs.commonEgress" . | nindent 4 }}
    {{- range concat (.Values.networkPolicy.registry | default list) (.Values.networkPolicy.segments | default list) }}
    - {{ toJson . }}
    {{- end }}
---
{{- with .Values.networkPolicy.joins }}
# Joiners run in the aggregators' pods, and fetch large rows from the buckets of other enterprises' Vaults (J3).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-joiners
  {{- include "scs.metadata" $ | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-slice, app.kubernetes.io/component: aggregator } }
  policyTypes: [Egress]
  egress: {{ toJson . }}
---
{{- end }}
{{- if $hasWarmPods }}
# Warm pods: the agent of this namespace tells them their tasks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-warm-slices
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-slice, scp.symphony.foundation/warm: "true" } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-agent } } }]
      ports: [{ port: 7446, protocol: TCP }]
---
{{- end }}
# The agent: nothing comes in; out to the API server, the masters, its Vaults, its warm pods and DNS only.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-agent
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-agent } }
  policyTypes: [Ingress, Egress]
  egress:
    - ports: {{- include "enterprise.masterPorts" . | nindent 8 }}
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
    {{- if ((.Values.hardware).collateral).renew }}
    {{- $url := .Values.hardware.collateral.mirror | default "https://" | urlParse }}
    # AMD's and Intel's services, or their mirror.
    - ports: [{ port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "http" | ternary 80 443) }}, protocol: TCP }]
    {{- end }}
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-vault } } }]
      ports: [{ port: 7445, protocol: TCP }]
    {{- if $hasWarmPods }}
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-slice, scp.symphony.foundation/warm: "true" } } }]
      ports: [{ port: 7446, protocol: TCP }]
    {{- end }}
    {{- include "scs.commonEgress" . | nindent 4 }}
{{- end }}
