{{- if (.Values.dashboard).enabled }}
{{- $source := dict "type" "prometheus" "uid" "${source}" }}
{{- $panels := list }}
{{- range $i, $panel := .Files.Get "files/panels.yaml" | fromYamlArray }}
{{- $target := dict "refId" "A" "legendFormat" .legend "expr" (replace "HERE" (printf "namespace=%q" $.Release.Namespace) .expr) }}
{{- $place := dict "w" 12 "h" 8 "x" (mul 12 (mod $i 2)) "y" (mul 8 (div $i 2)) }}
{{- $fields := dict "defaults" (dict "unit" .unit) "overrides" list }}
{{- $panels = append $panels (dict "id" (add1 $i) "type" "timeseries" "title" .title "datasource" $source "gridPos" $place "fieldConfig" $fields "targets" (list $target)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: scs-dashboard
  {{- include "scs.metadata" (dict "root" . "labels" .Values.dashboard.labels) | nindent 2 }}
data:
  scs-{{ .Release.Namespace }}.json: |
    {
      "uid": "scs-{{ sha256sum .Release.Namespace | trunc 12 }}",
      "title": "SCS Vaults in {{ .Release.Namespace }}",
      "schemaVersion": 39,
      "time": { "from": "now-6h", "to": "now" },
      "templating": { "list": [{ "name": "source", "type": "datasource", "query": "prometheus" }] },
      "panels": {{ toJson $panels }}
    }
{{- end }}
