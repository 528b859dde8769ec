{{- if (.Values.alerts).enabled }}
{{- $runbook := .Values.alerts.runbookUrl | default "docs/troubleshooting.md" }}
{{- $here := printf "namespace=%q" .Release.Namespace }}
# Slices are not read: nothing may come in to them.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: scs-enterprise
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  selector:
    matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [scs-agent, scs-vault, scs-sponsor] }]
  podMetricsEndpoints: [{ port: health, path: /metrics }]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: scs-enterprise
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  groups:
    - name: scs-enterprise
      rules:
        - alert: AgentDown
          expr: absent(up{ {{- $here }},container="agent"} == 1)
          for: 5m
          labels: { severity: critical, namespace: {{ .Release.Namespace | quote }} }
          annotations:
            summary: The agent does not answer, so no slice starts.
            runbook_url: "{{ $runbook }}#agentdown"
        - alert: VaultDown
          expr: scs_vault_ready{ {{- $here }}} == 0 or up{ {{- $here }},container="vault"} == 0
          for: 5m
          labels: { severity: critical }
          annotations:
            summary: A Vault serves no tasks.
            runbook_url: "{{ $runbook }}#vaultdown"
        - alert: VaultBlocked
          expr: scs_vault_condition{ {{- $here }},condition=~"ManifestApplied|EnclavesStart|EnclavesAccepted",status="False"} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A part of a Vault's manifest has no effect, or its enclaves don't start or would be refused. The label reason says why.
            runbook_url: "{{ $runbook }}#vaultblocked"
        - alert: ReconcileFailing
          expr: scs_reconcile_failing_seconds{ {{- $here }},queue="agent"} > 300
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The agent keeps failing at a Vault or a slice, whose status may be out of date. Its log says why.
            runbook_url: "{{ $runbook }}#reconcilefailing"
        - alert: CertificateExpiring
          expr: scs_tls_certificate_remaining_seconds{ {{- $here }}} < 90 * 86400
          labels: { severity: warning }
          annotations:
            summary: The TLS certificate of the agent and its pods, or the sponsor's, has less than 90 days left.
            runbook_url: "{{ $runbook }}#certificateexpiring"
        - alert: CollateralExpiring
          expr: scs_collateral_expiry_timestamp_seconds{ {{- $here }}} - time() < 7 * 86400
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: A file of ConfigMap scs-collateral expires within a week. After that, the masters refuse the enclaves that need it.
            runbook_url: "{{ $runbook }}#collateralexpiring"
        - alert: FirmwareUpdateDue
          expr: scs_vault_condition{ {{- $here }},condition="EnclavesAccepted",reason="FirmwareUpdateDue"} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: Intel's newest evaluation would make the masters refuse a node. The Vault's condition EnclavesAccepted names it.
            runbook_url: "{{ $runbook }}#firmwareupdatedue"
        {{- $failed := printf "scs_vault_tasks_total{%s,what=~\"backup failed|keys failed\"}" $here }}
        # The counter begins with the first failure, which increase() does not see.
        - alert: VaultUpkeepFails
          expr: increase({{ $failed }}[1h]) > 0 or ({{ $failed }} unless {{ $failed }} offset 1h)
          labels: { severity: warning }
          annotations:
            summary: A Vault could not make a backup or renew its keys.
            runbook_url: "{{ $runbook }}#vaultupkeepfails"
        - alert: VaultSourceLate
          expr: scs_vault_source_late{ {{- $here }}} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A Vault's source was not read when it was due, or has brought nothing new in time.
            runbook_url: "{{ $runbook }}#vaultsourcelate"
        - alert: VaultConsentsUnread
          expr: scs_vault_consents_overdue_timestamp_seconds{ {{- $here }}} > time()
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: A Vault can't read its consents, and will stop taking new Tasks.
            runbook_url: "{{ $runbook }}#vaultconsentsunread"
        - alert: VaultConsentsOverdue
          expr: scs_vault_consents_overdue_timestamp_seconds{ {{- $here }}} <= time()
          for: 5m
          labels: { severity: critical }
          annotations:
            summary: A Vault takes no new Task, because its consents are overdue.
            runbook_url: "{{ $runbook }}#vaultconsentsoverdue"
        - alert: VaultSourceDiffers
          expr: scs_vault_source_differs{ {{- $here }}} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A Vault's records differ from their source, and the Vault can't repair that by itself.
            runbook_url: "{{ $runbook }}#vaultsourcediffers"
        - alert: VaultErasureWaiting
          expr: scs_vault_erasure_waiting{ {{- $here }}} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: Records under a near spelling of an erased ID wait for the owner's decision.
            runbook_url: "{{ $runbook }}#vaulterasurewaiting"
        - alert: VaultRequestWaiting
          expr: scs_vault_waiting_requests{ {{- $here }}} > 0
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A submitter's statement waits for approval.
            runbook_url: "{{ $runbook }}#vaultrequestwaiting"
        - alert: VaultTableChangeWaiting
          expr: scs_vault_table_change_waiting{ {{- $here }}} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The group has changed its tables, and the Vault's owner has not accepted that.
            runbook_url: "{{ $runbook }}#vaulttablechangewaiting"
        - alert: VaultPolicyChangeWaiting
          expr: scs_vault_policy_change_waiting{ {{- $here }}} == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The group has raised its privacy limit or allowed other enclaves, and the Vault's owner has not accepted that.
            runbook_url: "{{ $runbook }}#vaultpolicychangewaiting"
        - alert: RecoveryOpen
          expr: max(scs_vault_condition{ {{- $here }},reason="RecoveryOpen"}) == 1
          labels: { severity: critical }
          annotations:
            summary: The recovery keys are replacing the group's masters. If nobody announced this, withdraw deposits and stakes.
            runbook_url: "{{ $runbook }}#recoveryopen"
        - alert: VaultSubmitterSuspended
          expr: scs_vault_suspended_submitters{ {{- $here }}} > 0
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: A Task failed or overran while it read records, and its submitter is suspended.
            runbook_url: "{{ $runbook }}#vaultsubmittersuspended"
        - alert: VaultLogDiffers
          expr: scs_vault_log_differences{ {{- $here }}} > 0
          for: 1m
          labels: { severity: critical }
          annotations:
            summary: The masters have certified something else about a Task than the Vault's journal says.
            runbook_url: "{{ $runbook }}#vaultlogdiffers"
        {{- if (.Values.sponsor).enabled }}
        - alert: SponsorLow
          expr: scs_sponsor_balance_apt{ {{- $here }}} < scs_sponsor_daily_limit_apt
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The sponsor's account holds less APT than it may spend in a day.
            runbook_url: "{{ $runbook }}#sponsorlow"
        - alert: SponsorNearLimit
          expr: scs_sponsor_spent_apt{ {{- $here }}} > 0.8 * scs_sponsor_daily_limit_apt
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The sponsor has spent over 80 % of its daily limit, at which people can't collect.
            runbook_url: "{{ $runbook }}#sponsornearlimit"
        - alert: SponsorAway
          expr: absent(scs_sponsor_balance_apt{ {{- $here }}})
          for: 10m
          labels: { severity: warning, namespace: {{ .Release.Namespace | quote }} }
          annotations:
            summary: The sponsor is down, or can't read the chain.
            runbook_url: "{{ $runbook }}#sponsoraway"
        {{- end }}
        # A manifest can give the claims of journal and backups any name, so this watches the whole namespace.
        - alert: VaultVolumeFilling
          expr: kubelet_volume_stats_available_bytes{ {{- $here }}} / kubelet_volume_stats_capacity_bytes < 0.15
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: Less than 15 % of a volume is free, such as a Vault's data, journal or backups.
            runbook_url: "{{ $runbook }}#vaultvolumefilling"
{{- if .Values.networkPolicy.enabled }}
{{- if not .Values.networkPolicy.metricsFrom }}{{ fail "alerts.enabled needs networkPolicy.metricsFrom: name your Prometheus as a NetworkPolicy peer, or it can't read agent and Vaults" }}{{ end }}
{{- end }}
{{- end }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.metricsFrom }}
{{- range list "scs-agent" "scs-vault" (and (.Values.sponsor).enabled "scs-sponsor") | compact }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ . }}-metrics
  {{- include "scs.metadata" $ | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: {{ . }} } }
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $.Values.networkPolicy.metricsFrom }}
      ports: [{ port: 8080, protocol: TCP }]
{{- end }}
{{- end }}
