{{- if .Values.installCrds }}
{{- range $path, $bytes := .Files.Glob "files/crds/*.yaml" }}
{{- $crd := $bytes | toString | fromYaml }}
{{- $annotations := merge (dict "helm.sh/resource-policy" "keep") ($crd.metadata.annotations | default dict) ($.Values.commonAnnotations | default dict) }}
{{- $_ := merge $crd.metadata.labels ($.Values.commonLabels | default dict) }}
{{- $_ := set $crd.metadata "annotations" $annotations }}
{{- if and (eq $crd.spec.names.kind "Task") (not (include "scs.hasChain" $)) }}
{{- range $version := $crd.spec.versions }}
{{- $columns := list }}
{{- range .additionalPrinterColumns }}{{ if not (has .name (list "Fee" "Settlement")) }}{{ $columns = append $columns . }}{{ end }}{{ end }}
{{- $_ := set $version "additionalPrinterColumns" $columns }}
{{- end }}
{{- end }}
---
{{ $crd | toYaml }}
{{- end }}
{{- end }}
