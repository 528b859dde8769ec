{{- if (.Values.alerts).enabled }}
{{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.metricsFrom) }}
{{- fail "alerts.enabled needs networkPolicy.metricsFrom: name your Prometheus as a NetworkPolicy peer, or it can't read the signer" }}
{{- end }}
{{- $runbook := .Values.alerts.runbookUrl | default "docs/troubleshooting.md" }}
{{- $here := printf "namespace=%q" .Release.Namespace }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: scs-signer
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  selector: { matchLabels: { app.kubernetes.io/name: scs-signer } }
  podMetricsEndpoints: [{ port: health, path: /metrics }]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: scs-signer
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  groups:
    - name: scs-signer
      rules:
        # A signer that is down shows no report as late.
        - alert: ReportLate
          expr: >-
            scs_signer_report_late_seconds{ {{- $here }}} > 3600 or scs_signer_report_stalled{ {{- $here }}} == 1
            or absent(up{ {{- $here }},container="signer"} == 1)
          for: 5m
          labels: { severity: warning, namespace: {{ .Release.Namespace | quote }} }
          annotations:
            summary: A scheduled report is stalled or over an hour late, or the signer is down. The label task names the report.
            runbook_url: "{{ $runbook }}#reportlate"
        # A wait goes on across a restart of the signer, whose new pod has other labels.
        - alert: TaskStalled
          expr: max by (namespace, task) (last_over_time(scs_signer_task_waiting{ {{- $here }},awaits="person"}[5m]))
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: A Task without a schedule is stalled, and needs a person. The label task names it.
            runbook_url: "{{ $runbook }}#taskstalled"
        - alert: TaskQueued
          expr: max by (namespace, task) (last_over_time(scs_signer_task_waiting{ {{- $here }},awaits="turn"}[5m]))
          for: 30m
          labels: { severity: warning }
          annotations:
            summary: A Task without a schedule has waited half an hour for the signer or the masters. The label task names it.
            runbook_url: "{{ $runbook }}#taskqueued"
        # A Task may rightly wait 24 hours for the signer's daily limit.
        - alert: TaskOverdue
          expr: max by (namespace, task) (last_over_time(scs_signer_task_waiting{ {{- $here }},awaits=~"budget|run"}[5m]))
          for: 25h
          labels: { severity: warning }
          annotations:
            summary: A Task without a schedule has waited over a day for budget or for its run. The label task names it.
            runbook_url: "{{ $runbook }}#taskoverdue"
        - alert: ReconcileFailing
          expr: scs_reconcile_failing_seconds{ {{- $here }},queue="signer"} > 300
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The signer keeps failing at a Task, whose status may be out of date. Its log says why.
            runbook_url: "{{ $runbook }}#reconcilefailing"
{{- end }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.metricsFrom }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-signer-metrics
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-signer } }
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson .Values.networkPolicy.metricsFrom }}
      ports: [{ port: 8081, protocol: TCP }]
{{- end }}
