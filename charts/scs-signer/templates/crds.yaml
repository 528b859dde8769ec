{{- /* In the masters' cluster, chart scs owns the definition. */}}
{{- if and .Values.installCrds .Values.group.kubeconfigSecret }}
{{- $crd := .Files.Get "files/tasks.yaml" | fromYaml }}
{{- $annotations := merge (dict "helm.sh/resource-policy" "keep") ($crd.metadata.annotations | default dict) ($.Values.commonAnnotations | default dict) }}
{{- $_ := merge $crd.metadata.labels ($.Values.commonLabels | default dict) }}
{{- $_ := set $crd.metadata "annotations" $annotations }}
{{ toYaml $crd }}
{{- include "scs.viewerRole" (list . "scs-task-viewer" "edit" "tasks") }}
{{- end }}
