{{- /* In the masters' cluster, chart scs owns the definition. */}}
{{- if and .Values.installCrds .Values.group.kubeconfigSecret }}
{{- $crd := .Files.Get "files/tasks.yaml" | fromYaml }}
{{- $annotations := merge (dict "helm.sh/resource-policy" "keep") ($crd.metadata.annotations | default dict) }}
{{- $_ := set $crd.metadata "annotations" $annotations }}
{{ toYaml $crd }}
{{- end }}
