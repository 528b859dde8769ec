# The dashboard, in reading order. HERE stands for the release's namespace.
- title: Tasks
  expr: max by (state) (scs_tasks{HERE})
  legend: '{{state}}'
  unit: short
- title: Time to a Task's result, 90 %
  expr: histogram_quantile(0.9, sum by (le) (rate(scs_task_duration_seconds_bucket{HERE,outcome="result"}[1h])))
  legend: 'duration'
  unit: s
- title: Conditions of the agreement
  expr: scs_agreement_condition{HERE} == 1
  legend: '{{pod}} {{code}}'
  unit: short
- title: Height of the log
  expr: scs_log_height{HERE}
  legend: '{{pod}}'
  unit: none
- title: Commands that wait
  expr: scs_log_pending_commands{HERE}
  legend: '{{pod}}'
  unit: short
- title: Time to decide a block, 90 %
  expr: histogram_quantile(0.9, sum by (le, pod) (rate(scs_round_seconds_bucket{HERE}[5m])))
  legend: '{{pod}}'
  unit: s
- title: Age of the last reading of the chain
  needsChain: true
  expr: time() - max(scs_chain_read_timestamp_seconds{HERE} > 0)
  legend: 'age'
  unit: s
- title: Gas in APT
  needsChain: true
  expr: (scs_gas_balance{HERE} >= 0) / 1e8
  legend: '{{pod}}'
  unit: short
- title: Memory
  expr: process_resident_memory_bytes{HERE}
  legend: '{{pod}}'
  unit: bytes
