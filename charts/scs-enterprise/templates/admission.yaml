{{- /* In the masters' cluster their chart has these policies. A pilot's Vault never owes anything. */}}
{{- $isPilot := (splitList "\n" .Values.genesis | first | fromJson).profile }}
{{- if and (ne (toString .Values.deletionGuard) "false") (not $isPilot) (not (regexMatch "\\.svc[.:]" (first .Values.masters))) }}
{{- include "the guard of Vaults that owe people needs the right to make admission policies. Without it, set deletionGuard=false" . }}
{{- include "scs.deletionGuard" (list . .Release.Namespace) }}
{{- end }}

{{- /* A template can't catch a refused lookup, but Helm's error quotes the template's name. */}}
{{- define "the guard of Vaults that owe people needs the right to make admission policies. Without it, set deletionGuard=false" }}
{{- $_ := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" (print "scs-keep-owing-vaults-" .Release.Namespace) }}
{{- end }}
