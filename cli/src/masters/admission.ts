/** Reads from the masters' metrics whose Tasks they don't admit. */
import type { MasterMetricValues } from './metrics.ts';

export interface AdmissionProblem {
  readonly name: string;
  /** A heading of docs/troubleshooting.md. */
  readonly reason: string;
  readonly message: string;
}

/** The alert TasksNotAdmitted has the same limit. */
const MAX_WAIT_SECONDS = 120;
const NAMESPACE_CONDITION = /^scs_namespace_condition\{submitter_namespace="([-a-z0-9]+)",code="(\w+)"\}$/;
const ADVICE: Readonly<Record<string, string>> = {
  AdmissionPolicyUnproven: 'The masters are still checking it.',
  AdmissionPolicyMissing: 'Run helm upgrade with admission.enabled=true.',
  AdmissionProbeRefused: "Exempt the masters' dry run, the Task scs-admission-probe, from its policies.",
  NamespaceUnavailable:
    "If it was deleted, remove it from the chart's submitterNamespaces. Otherwise helm upgrade restores the masters' rights there.",
};

export const admissionProblems = (group: readonly MasterMetricValues[]): AdmissionProblem[] => {
  const answered = group.filter((figures) => figures !== undefined);
  const problems = [...new Set(answered.flatMap((figures) => [...figures.keys()]))].flatMap((series) => {
    const [, namespace, reason] = NAMESPACE_CONDITION.exec(series) ?? [];
    if (reason === undefined) return [];
    const count = answered.filter((figures) => figures.has(series)).length;
    const who = count === 1 ? 'One master admits' : 'The masters admit';
    const message = `${who} no Task from namespace ${namespace}. ${ADVICE[reason] ?? "See the masters' logs."}`;
    return [{ name: `namespace/${namespace}`, reason, message }];
  });
  const seconds = Math.min(...answered.map((figures) => figures.get('scs_admission_wait_seconds') ?? 0));
  if (answered.length === 0 || seconds <= MAX_WAIT_SECONDS) return problems;
  const message = `A Task has waited ${Math.floor(seconds / 60)} minutes for its admission. kubectl get tasks -A shows the reason.`;
  return [...problems, { name: 'Tasks', reason: 'TasksNotAdmitted', message }];
};
