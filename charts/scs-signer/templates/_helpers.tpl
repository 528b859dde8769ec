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
{{- include "signer.checkApart" . -}}
{{- end -}}

{{/* RBAC can't tell answers from other Secrets, so their readers would have the key. A signer without its records would pay again. */}}
{{- define "signer.checkApart" -}}
{{- $tasks := .Values.taskNamespace -}}
{{- $move := "docs/operate/upgrade-notes.md, \"Move a signer away from its answers\"" -}}
{{- if or (not $tasks) (eq $tasks .Release.Namespace) -}}
{{- $step := ternary (print "Leave the Tasks where they are, and move the signer: " $move) "Create one for Tasks and answers, and name it" .Release.IsUpgrade -}}
{{- fail (printf "taskNamespace must be another namespace than %s, or whoever reads answers can read the key. %s" .Release.Namespace $step) -}}
{{- else -}}
{{- range (lookup "v1" "Secret" $tasks "").items -}}
{{- if or (eq .metadata.name $.Values.keySecret) (eq .type "scp.symphony.foundation/question") -}}
{{- fail (printf "taskNamespace %s has Secret %s, which is a signer's key or record. Move those first: %s" $tasks .metadata.name $move) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "signer.user" -}}
system:serviceaccount:{{ .Release.Namespace }}:scs-signer
{{- end -}}

{{- define "signer.groupNamespace" -}}
{{ .Values.group.namespace | default .Values.taskNamespace }}
{{- end -}}

{{/* Two releases can't own one object, so this name also keeps a second signer away from the same Tasks. */}}
{{- define "signer.policy" -}}
{{- /* `helm lint` goes on without a taskNamespace, and needs a valid name. */ -}}
scs-signer-{{ .Values.taskNamespace | default "unset" }}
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
