# The dashboard, in reading order. HERE stands for the release's namespace.
- title: Vaults that serve
  expr: scs_vault_ready{HERE}
  legend: '{{pod}}'
  unit: bool_yes_no
- title: Answers, duties and upkeep in an hour
  expr: sum by (what) (increase(scs_vault_tasks_total{HERE}[1h]))
  legend: '{{what}}'
  unit: short
- title: Calls
  expr: sum by (method, code) (rate(scs_vault_calls_total{HERE}[5m]))
  legend: '{{method}} {{code}}'
  unit: reqps
- title: Durable steps, 90 %
  expr: histogram_quantile(0.9, sum by (le, step) (rate(scs_vault_step_seconds_bucket{HERE}[5m])))
  legend: '{{step}}'
  unit: s
- title: Volumes in use
  expr: kubelet_volume_stats_used_bytes{HERE} / kubelet_volume_stats_capacity_bytes
  legend: '{{persistentvolumeclaim}}'
  unit: percentunit
- title: Memory
  expr: process_resident_memory_bytes{HERE}
  legend: '{{pod}}'
  unit: bytes
