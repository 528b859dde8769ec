{{- /* In the masters' cluster their chart has these policies. A pilot's Vault never owes anything. */}}
{{- $isPilot := (splitList "\n" .Values.genesis | first | fromJson).profile }}
{{- if and (ne (toString .Values.deletionGuard) "false") (not $isPilot) (not (regexMatch "\\.svc[.:]" (first .Values.masters))) }}
{{- include "scs.deletionGuard" (list . .Release.Namespace) }}
{{- end }}
