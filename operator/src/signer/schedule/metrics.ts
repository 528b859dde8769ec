/** The figures behind the chart's alert. A report is a Task with a schedule. */
import { Gauge, type Registry } from 'prom-client';
import { isShownStalled, timingOf, type AppliedTask } from '../applied-task.ts';
import type { SignerContext } from '../context.ts';
import type { QuestionRecord } from '../records.ts';

const conditionOf = ({ status }: AppliedTask, wanted: string) =>
  status?.conditions?.find(({ type }) => type === wanted);

/** A report stays Ready while its next run is under way, so its record says since when that run lacks an answer. */
const owedSinceMs = (task: AppliedTask, records: readonly QuestionRecord[]): number => {
  const ready = conditionOf(task, 'Ready');
  const { question, nextRunAt } = task.status?.signer ?? {};
  if (!ready || !question) return Date.parse(task.metadata.creationTimestamp!);
  if (ready.status !== 'True') return Date.parse(ready.lastTransitionTime);
  const { steps = [] } = records.find(({ id }) => id === question) ?? {};
  if (steps[0] && !steps.at(-1)!.answer) return steps[0].signedAtMs;
  return nextRunAt === undefined ? Infinity : Date.parse(nextRunAt);
};

export const reportMetrics = (
  registry: Registry,
  tasks: () => readonly AppliedTask[],
  { records, clock }: Pick<SignerContext, 'records' | 'clock'>,
): void => {
  const add = (
    name: string,
    help: string,
    valueOf: (task: AppliedTask, all: readonly QuestionRecord[]) => number,
  ): void => {
    const collect = async (): Promise<void> => {
      const all = await records.all();
      gauge.reset();
      for (const task of tasks().filter((one) => timingOf(one).schedule !== undefined))
        gauge.set({ task: task.metadata.name }, valueOf(task, all));
    };
    const gauge: Gauge<'task'> = new Gauge({ name, help, labelNames: ['task'], registers: [registry], collect });
  };
  add('scs_signer_report_stalled', 'Whether a report needs a person.', (task) => Number(isShownStalled(task)));
  add('scs_signer_report_late_seconds', "How long a report's answer has been due.", (task, all) =>
    Math.max(0, (clock.now() - owedSinceMs(task, all)) / 1000),
  );
};
