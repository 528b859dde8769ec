{{- if .Values.alerts.enabled }}
{{- $runbook := .Values.alerts.runbookUrl | default "docs/troubleshooting.md" }}
{{- $remote := include "scs.remoteSeats" . | replace "," "|" }}
{{- $seats := include "scs.seats" . | splitList "," | len }}
# Without it no alert below has a figure to look at.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: scs-masters
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  selector: { matchLabels: { app.kubernetes.io/name: scs-master } }
  podMetricsEndpoints: [{ port: health, path: /metrics }]
---
# Each alert's runbook is the heading of that name in docs/troubleshooting.md.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: scs-masters
  {{- include "scs.metadata" (dict "root" . "labels" .Values.alerts.labels) | nindent 2 }}
spec:
  groups:
    - name: scs-masters
      rules:
        - alert: MastersReadOnly
          expr: min(scs_group_read_only) == 1 or max(increase(scs_log_height[5m])) == 0 and max(scs_log_pending_commands) > 0 or absent(scs_log_height)
          for: 2m
          labels: { severity: critical }
          annotations:
            summary: Nothing is decided{{ if $remote }} for this cluster{{ end }}. Two masters must be up, hear each other and reach the {{ if include "scs.hasChain" . }}chain{{ else }}API server{{ end }}.
            runbook_url: "{{ $runbook }}#mastersreadonly"
        - alert: TasksNotAdmitted
          expr: min(scs_admission_wait_seconds) > 120
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: A Task has waited minutes for its admission. Its status says why.
            runbook_url: "{{ $runbook }}#tasksnotadmitted"
        - alert: NamespaceNotServed
          expr: max by (submitter_namespace, code) (scs_namespace_condition) == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The masters admit no Task from a submitter's namespace. The labels name it and the cause.
            runbook_url: "{{ $runbook }}#namespacenotserved"
        - alert: ReconcileFailing
          expr: scs_reconcile_failing_seconds{queue="projection"} > 300
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A master keeps failing to write an object, whose status may be out of date. Its log says why.
            runbook_url: "{{ $runbook }}#reconcilefailing"
        - alert: CertificateExpiring
          expr: scs_tls_certificate_remaining_seconds < 90 * 86400
          labels: { severity: warning }
          annotations:
            summary: A master's TLS certificate has less than 90 days left.
            runbook_url: "{{ $runbook }}#certificateexpiring"
        - alert: MasterAway
          expr: count by (namespace) (scs_log_height) < {{ $seats }} or absent(scs_log_height)
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A master of this cluster reports no metrics. With one more lost, nothing is decided.
            runbook_url: "{{ $runbook }}#masteraway"
        {{- if $remote }}
        - alert: RemoteSeatDown
          expr: max by (peer) (scs_peer_condition{peer=~"{{ $remote }}",code!~"fine|ClockWrong|GasUsedUp"}) == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: The master of another cluster does not answer, or takes no part. Tell its operator, and don't restart yours.
            runbook_url: "{{ $runbook }}#remoteseatdown"
        {{- end }}
        # A master that is down has an alert of its own, so this one needs a sign of life: somebody hears it, or it reports links.
        - alert: MasterLinkDown
          expr: max by (namespace, from, to) (scs_master_link{state!="heard"}) and on (namespace, to) (scs_master_link{state="heard"} or label_replace(max by (namespace, from) (scs_master_link), "to", "$1", "from", "(.*)"))
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: One master does not hear another that runs. If the third is lost or restarted, nothing is decided.
            runbook_url: "{{ $runbook }}#masterlinkdown"
        - alert: MasterHalted
          expr: scs_log_halted == 1
          labels: { severity: critical }
          annotations:
            summary: A master takes no part any more. Its log says why.
            runbook_url: "{{ $runbook }}#masterhalted"
        - alert: MasterVotedTwice
          expr: scs_offences > 0
          labels: { severity: critical }
          annotations:
            summary: There is proof that a master signed two blocks at one height (G4).
            runbook_url: "{{ $runbook }}#mastervotedtwice"
        {{- if include "scs.hasChain" . }}
        - alert: RecoveryOpen
          expr: max(scs_recovery_ripens_timestamp_seconds) > 0
          labels: { severity: critical }
          annotations:
            summary: The recovery keys are replacing the masters. If the operators did not do this, tell all members to withdraw.
            runbook_url: "{{ $runbook }}#recoveryopen"
        - alert: RecoveryKeysChanged
          expr: max(scs_recovery_key_rotations) > min(min_over_time((scs_recovery_key_rotations >= 0)[1d:1m]))
          labels: { severity: warning }
          annotations:
            summary: The recovery keys have named successors. Make sure that their holders did this.
            runbook_url: "{{ $runbook }}#recoverykeyschanged"
        - alert: ContractsUnsafe
          expr: max by (fault) (scs_contracts_fault) == 1
          labels: { severity: warning }
          annotations:
            summary: The published contracts can be changed, or differ from the genesis. Nobody should pay into them.
            runbook_url: "{{ $runbook }}#contractsunsafe"
        - alert: GasLow
          expr: scs_gas_balance >= 0 and scs_gas_balance < scs_gas_low_below
          labels: { severity: warning }
          annotations:
            summary: A master's gas account is nearly empty. Fund it, or batches stop landing.
            runbook_url: "{{ $runbook }}#gaslow"
        # The balance is -1 until a master has read it, which would look like a steep fall.
        - alert: GasDraining
          expr: predict_linear((scs_gas_balance >= 0)[1h:1m], 86400) < 0
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: At the rate of the last hour, a master's gas account will be empty within a day.
            runbook_url: "{{ $runbook }}#gasdraining"
        - alert: SettlementStuck
          expr: scs_settlement_stuck == 1
          for: 2m
          labels: { severity: critical }
          annotations:
            summary: Something can't land on the chain until somebody acts. The masters' logs say what and why.
            runbook_url: "{{ $runbook }}#settlementstuck"
        - alert: ChainAway
          expr: time() - max(scs_chain_read_timestamp_seconds) > 240
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: No master has read the settlement chain for minutes. Paid tasks soon wait.
            runbook_url: "{{ $runbook }}#chainaway"
        - alert: GasPriceAboveCeiling
          expr: scs_agreement_condition{code="GasPriceAboveCeiling"} == 1
          for: 2m
          labels: { severity: warning }
          annotations:
            summary: A master's last block did not run at the highest gas price that it may offer.
            runbook_url: "{{ $runbook }}#gaspriceaboveceiling"
        - alert: ChainNodeUnfit
          expr: scs_agreement_condition{code=~"ChainAway|ChainNodeBehind|ChainNodeLies|ChainReadsOtherwise|OrderMissing"} == 1
          for: 2m
          labels: { severity: warning }
          annotations:
            summary: A master has no chain node that it can go by, so it signs nothing. With one more such master nothing is decided.
            runbook_url: "{{ $runbook }}#chainnodeunfit"
        {{- else }}
        - alert: RegisterUnfit
          expr: scs_agreement_condition{code=~"RegisterAway|RegisterUnguarded|RegisterRefused|RegisterBehind|LogBehind"} == 1
          for: 2m
          labels: { severity: critical }
          annotations:
            summary: A master can't go by the register that orders the log, so it signs nothing.
            runbook_url: "{{ $runbook }}#registerunfit"
        {{- end }}
        - alert: MasterCutOff
          expr: scs_agreement_condition{code="PeersAway"} == 1
          for: 1m
          labels: { severity: critical }
          annotations:
            summary: A master hears no other one. Alone it decides nothing.
            runbook_url: "{{ $runbook }}#mastercutoff"
        - alert: ClockWrong
          expr: scs_agreement_condition{code="ClockWrong"} == 1{{ if $remote }} or scs_peer_clock_skew_seconds != 0{{ end }}
          for: 2m
          labels: { severity: warning }
          annotations:
            summary: A master's clock differs from the others', so they may refuse each other's blocks.
            runbook_url: "{{ $runbook }}#clockwrong"
        - alert: ArchiveIncomplete
          expr: scs_archive_missing_blocks + scs_archive_missing_folds > 0
          for: 1h
          labels: { severity: warning }
          annotations:
            summary: A master lacks decided blocks or forgotten records, and no other one gave them. While nobody has them, they can't be replayed or proven (X1, T9).
            runbook_url: "{{ $runbook }}#archiveincomplete"
        - alert: ArchiveNotSent
          expr: scs_archive_unsent_files > 0
          for: 1h
          labels: { severity: warning }
          annotations:
            summary: A master can't write to its bucket, so its backup is old and its archive fills its volume.
            runbook_url: "{{ $runbook }}#archivenotsent"
        - alert: MasterVolumeFilling
          expr: kubelet_volume_stats_available_bytes{namespace="{{ .Release.Namespace }}"} / kubelet_volume_stats_capacity_bytes < 0.15
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: Less than 15 % of a volume in the masters' namespace is free.
            runbook_url: "{{ $runbook }}#mastervolumefilling"
        - alert: MasterBehind
          expr: scs_agreement_peer_lag > 64
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: A master is many blocks behind another one.
            runbook_url: "{{ $runbook }}#masterbehind"
{{- end }}
