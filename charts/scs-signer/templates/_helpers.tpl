{{- define "signer.check" -}}
{{- if not .Values.genesis }}{{ fail "genesis is required: --set-file genesis=genesis.bin" }}{{ end -}}
{{- $genesis := splitList "\n" .Values.genesis | first | fromJson -}}
{{- if not (dig "enclave" "kind" "" $genesis) }}{{ fail "genesis is not a genesis file" }}{{ end -}}
{{- if not (or .Values.users .Values.groups) -}}
{{- fail "users or groups must say who may ask: --set 'users={NAME}'. kubectl auth whoami shows your name" -}}
{{- end -}}
{{- if has (include "signer.user" .) .Values.users -}}
{{- fail "users names the signer itself, which tests its policy by being refused. Remove it" -}}
{{- end -}}
{{- range list "system:authenticated" "system:serviceaccounts" (printf "system:serviceaccounts:%s" .Release.Namespace) -}}
{{- if has . $.Values.groups -}}
{{- fail (printf "the group %s includes the signer itself, which tests its policy by being refused. List a narrower group, or users" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "signer.user" -}}
system:serviceaccount:{{ .Release.Namespace }}:scs-signer
{{- end -}}

{{- define "signer.taskNamespace" -}}
{{ .Values.taskNamespace | default .Release.Namespace }}
{{- end -}}

{{- define "signer.groupNamespace" -}}
{{ .Values.group.namespace | default (include "signer.taskNamespace" .) }}
{{- end -}}

{{/* Two releases can't own one object, so this name also keeps a second signer away from the same Tasks. */}}
{{- define "signer.policy" -}}
scs-signer-{{ include "signer.taskNamespace" . }}
{{- end -}}

{{/* Helm would print a million from a file of values as 1e+06. */}}
{{- define "signer.decimal" -}}
{{ toJson . | trimAll "\"" | quote }}
{{- end -}}

{{- define "signer.image" -}}
{{- with .Values.image -}}
{{- if and .registry (not (contains "/" .signer)) }}{{ trimSuffix "/" .registry }}/{{ end }}{{ .signer }}
{{- end -}}
{{- end -}}
