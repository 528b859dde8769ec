/**
 * Quotes the schedules that are applied, and wait for their first run. Without them, the first report of one sync would
 * take a share as if it were alone.
 */
import { Delay, isShownStalled, namesBudget, timingOf, type AppliedTask } from '../applied-task.ts';
import type { SignerContext } from '../context.ts';
import { newRecord } from '../decide.ts';
import type { RunQuote } from '../masters/next-step.ts';
import { authorRefusal } from '../policy.ts';
import type { QuestionRecord } from '../records.ts';
import type { Quoted } from './shares.ts';
import { timingProblem } from './timetable.ts';

export const quotedFrom = (task: AppliedTask, record: QuestionRecord, { microRho, budget }: RunQuote): Quoted => ({
  record,
  demand: { microRho, isNamed: namesBudget(task), whole: budget.whole },
  budget,
});

/** A named budget that found no room may never fit, and would lower the other shares for nothing. */
const mayRun = (task: AppliedTask): boolean => {
  const timing = timingOf(task);
  const isTooLarge = namesBudget(task) && task.status?.reason === 'ScheduleLimitReached';
  return timing.schedule !== undefined && !timingProblem(timing) && !isShownStalled(task) && !isTooLarge;
};

/** A schedule that can't run takes no room, and its own turn will say why. One that only waits for a Vault does. */
const tryQuote = async (context: SignerContext, task: AppliedTask): Promise<Quoted | undefined> => {
  try {
    if (await authorRefusal(context, task)) return undefined;
    const record = { ...newRecord(task), ...timingOf(task), taskUid: task.metadata.uid };
    // A question that comes back goes on from its own record.
    if ((await context.records.all()).some(({ id, steps }) => id === record.id && steps.length > 0)) return undefined;
    const quote = await context.masters.quote(task, record);
    const isRefused = quote.obstacle !== undefined && !(quote.obstacle instanceof Delay);
    return isRefused ? undefined : quotedFrom(task, record, quote);
  } catch {
    // Its error would otherwise show in the status of the Task that has the turn.
    context.signal.throwIfAborted();
    return undefined;
  }
};

/** A Task whose quote failed is quoted again once it waits for something else. */
const versionOf = ({ metadata, status }: AppliedTask): string =>
  `${metadata.uid} ${metadata.generation} ${status?.reason}`;

/** A sync may still be applying Tasks, so this goes on until no further one has arrived during the quotes. */
export const quoteNewcomers = async (context: SignerContext, beside: AppliedTask): Promise<Quoted[]> => {
  const { tasks, records, newcomers } = context;
  const begun = (await records.all()).filter(({ steps }) => steps.length > 0);
  const counted = new Set([beside.metadata.uid, ...begun.map(({ taskUid }) => taskUid)]);
  const waiting = (): AppliedTask[] => tasks().filter((task) => !counted.has(task.metadata.uid) && mayRun(task));
  const nextUnquoted = (): AppliedTask | undefined => waiting().find((task) => !newcomers.has(versionOf(task)));
  for (let task = nextUnquoted(); task; task = nextUnquoted())
    newcomers.set(versionOf(task), await tryQuote(context, task));

  const versions = new Set(waiting().map(versionOf));
  for (const version of newcomers.keys()) if (!versions.has(version)) newcomers.delete(version);
  return [...newcomers.values()].filter((quoted) => quoted !== undefined);
};
