{{- if .Values.gateways }}
{{- $domain := required "gateways needs publicDomain, under which the routes name the masters" .Values.publicDomain }}
{{- if not .Values.gatewayAdmits }}
{{- fail "a Gateway exposes this cluster's API server and the masters, whose memory a stranger can fill with connections. A TLSRoute can't limit addresses. Let only the members' addresses reach the Gateway, and set gatewayAdmits=members. To accept the risk, set gatewayAdmits=everybody (docs/operate/clusters.md)" }}
{{- end }}
{{- /* TLSRoute has v1 from Gateway API 1.5 on. */}}
{{- $offered := .Capabilities.APIVersions }}
{{- $isOld := and ($offered.Has "gateway.networking.k8s.io/v1alpha2/TLSRoute") (not ($offered.Has "gateway.networking.k8s.io/v1/TLSRoute")) }}
{{- /* Few API servers have the public name in their certificate, so members may ask for the one that all have. */}}
{{- $routes := list (dict "name" "scs-api" "namespace" "default" "service" "kubernetes" "port" 443 "hosts" (list (print "api." $domain) "kubernetes.default.svc")) }}
{{- range $i := include "scs.seats" $ | splitList "," }}
{{- $name := printf "scs-master-%s" $i }}
{{- $routes = append $routes (dict "name" $name "namespace" $.Release.Namespace "service" $name "port" 7444 "hosts" (list (printf "master-%s.%s" $i $domain))) }}
{{- end }}
{{- range $routes }}
---
apiVersion: gateway.networking.k8s.io/{{ $isOld | ternary "v1alpha2" "v1" }}
kind: TLSRoute
metadata:
  name: {{ .name }}
  namespace: {{ .namespace }}
  {{- include "scs.metadata" $ | nindent 2 }}
spec:
  parentRefs:
    {{- range $.Values.gateways }}
    - {{ merge (dict) . (dict "group" "gateway.networking.k8s.io" "kind" "Gateway") | toJson }}
    {{- end }}
  hostnames: {{ toJson .hosts }}
  rules:
    - backendRefs: [{ group: "", kind: Service, name: {{ .service }}, port: {{ .port }}, weight: 1 }]
{{- end }}
{{- end }}
