/** A master's Prometheus metrics of Tasks, and of the namespaces that they come from. */
import type { Registry } from 'prom-client';
import type { TaskState } from '@scs/protocol/resources';
import { instrumentsOf } from '../kube/metrics.ts';
import type { AdmissionProbe } from './admission-probe.ts';
import type { CandidateCollector } from './candidate-collector.ts';
import type { AnchoredLog } from './log/anchored-log.ts';
import type { TaskIndex } from './task-index.ts';

export interface TaskMetricSources {
  readonly log: Pick<AnchoredLog, 'onDecided' | 'isCurrent'>;
  readonly tasks: Pick<TaskIndex, 'counts'>;
  readonly probe: Pick<AdmissionProbe, 'problems'>;
  readonly proposer: Pick<CandidateCollector, 'waiting' | 'longestWaitMs'>;
}

const DURATION_SECONDS = [1, 2, 5, 10, 30, 60, 120, 300, 900, 3_600, 14_400];
/** A submitter's wait ends with the first of these states. */
const OUTCOMES: Partial<Record<TaskState, string>> = {
  awaiting_settlement: 'result',
  rejected: 'rejected',
  timed_out: 'timed_out',
};

export const taskMetrics = (registry: Registry, { log, tasks, probe, proposer }: TaskMetricSources): void => {
  const { gauge, histogram } = instrumentsOf(registry);
  gauge('scs_tasks', 'Tasks by state.', ['state'], (series) => {
    for (const [state, uids] of tasks.counts()) series.set({ state }, uids.size);
  });
  gauge('scs_tasks_waiting', 'Task objects that are not in the log yet.', [], (series) =>
    series.set(proposer.waiting()),
  );
  gauge(
    'scs_admission_wait_seconds',
    "The longest wait of a Task for its admission, unless it waits behind its namespace's Tasks.",
    [],
    (series) => series.set(proposer.longestWaitMs() / 1000),
  );
  // Prometheus gives the label `namespace` to the namespace of the pod.
  gauge(
    'scs_namespace_condition',
    "1 for why a submitter namespace's Tasks are not admitted.",
    ['submitter_namespace', 'code'],
    (series) => {
      series.reset();
      for (const [namespace, { reason }] of probe.problems())
        series.set({ submitter_namespace: namespace, code: reason }, 1);
    },
  );
  const durations = histogram(
    'scs_task_duration_seconds',
    "From a Task's admission to its result or failure.",
    ['outcome'],
    DURATION_SECONDS,
  );
  for (const outcome of Object.values(OUTCOMES)) durations.zero({ outcome });
  log.onDecided(({ block, state, touched }) => {
    if (!log.isCurrent()) return;
    for (const key of touched.filter((one) => one.startsWith('task/'))) {
      const history = state.head(key.slice('task/'.length))?.history ?? [];
      const end = history.find((entry) => entry.state in OUTCOMES);
      if (end?.height === block.height)
        durations.observe({ outcome: OUTCOMES[end.state]! }, (end.time - history[0]!.time) / 1000);
    }
  });
};
