/** The budget that begun runs still need. It counts as spent, so that no run pays for a first step and then waits. */
import { Delay, isShownStalled, type AppliedTask } from '../applied-task.ts';
import { isRecordOf, type Budget, type QuestionRecord } from '../records.ts';
import { nextRunOf } from '../schedule/timetable.ts';
import { isStale } from '../steps.ts';
import { microRhoOf, paidSteps } from './ledger.ts';
import { shareOfBudget, shareText } from './limits.ts';

export interface Hold {
  readonly record: QuestionRecord;
  readonly usage: string;
  /** The part of the run's quote that is not signed yet. */
  readonly microRho: number;
}

const holdOf = (record: QuestionRecord): Hold[] => {
  const paid = paidSteps(record);
  const { quote, budget, failure } = paid.at(-1) ?? {};
  if (!quote || !budget || failure) return [];
  return [{ record, usage: budget.usage, microRho: Math.max(0, quote.microRho - microRhoOf(paid)) }];
};

/** The record keeps such a run until the next one is signed, which may wait for the renewal. */
const givesWayToNextRun = (record: QuestionRecord, nowMs: number): boolean => {
  const last = record.steps.at(-1)!;
  return (nextRunOf(record, nowMs) ?? Infinity) <= nowMs && (last.failure !== undefined || isStale(last, nowMs));
};

/** A run holds nothing once its Task is edited, deleted or stalled, because it may never go on. */
export const holdsOf = (records: readonly QuestionRecord[], tasks: readonly AppliedTask[], nowMs: number): Hold[] =>
  records
    .flatMap(holdOf)
    .filter(({ record }) => !givesWayToNextRun(record, nowMs))
    .filter(({ record }) => tasks.some((task) => isRecordOf(task, record) && !isShownStalled(task)));

const MAX_NAMED = 5;

export const taskList = (records: readonly QuestionRecord[]): string => {
  const named = records.slice(0, MAX_NAMED).map(({ name }) => `task/${name}`);
  const more = records.length > MAX_NAMED ? ` and ${records.length - MAX_NAMED} more` : '';
  return `${named.join(', ')}${more}`;
};

/** Keeps a question out of what begun runs need. `budget` is already without the holds. */
export const holdRefusal = (microRho: number, holds: readonly Hold[], budget: Budget): Delay | undefined => {
  if (holds.length === 0 || microRho <= budget.left) return undefined;
  const free = shareText(budget.left, budget.whole);
  const held = shareText(microRhoOf(holds), budget.whole);
  const holders = taskList(holds.map(({ record }) => record));
  const answers = holds.length === 1 ? 'has its answer' : 'have their answers';
  return new Delay(
    'BudgetHeldBack',
    `This takes ${shareOfBudget(microRho, budget)}, and ${free} is free. Another ${held} is held back until ${holders} ${answers}.`,
  );
};
