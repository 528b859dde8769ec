/**
 * Deletes signed Tasks. A paid Task is the only copy of its answer, noised sums, proof and fee. So it goes only at the
 * end of a lifetime that the submitter has set, and only once it is settled.
 */
import { ignoring } from '@scs/client/core';
import type { Task } from '@scs/protocol/resources';
import { ttlMsOf, type AppliedTask } from './applied-task.ts';
import type { SignerContext } from './context.ts';
import { hasFailed } from './masters/group.ts';
import type { QuestionRecord, Step } from './records.ts';
import { allSteps } from './steps.ts';

/** A lifetime that is set late may find thousands of runs, which must not hold up a worker. */
const MAX_EXPIRED_AT_ONCE = 200;

/** One master's status is not enough, because a deletion would cancel a Task that still runs. */
const isSettled = async ({ masters }: SignerContext, signed: Task): Promise<boolean> => {
  if (hasFailed(signed)) return (await masters.failure(signed)) !== undefined;
  if (signed.status?.state !== 'completed') return false;
  const step = { name: signed.metadata.name, signature: signed.spec.authorization?.signature ?? '' };
  return (await masters.isFinal(step).catch(ignoring('ResultUnverified', 'NoResult'))) === true;
};

/** Deletes the settled steps of a Task whose own lifetime is over. */
export const deleteSteps = async (context: SignerContext, own: readonly QuestionRecord[]): Promise<void> => {
  for (const step of own.flatMap(allSteps)) {
    const signed = await context.masters.find(step);
    if (signed && (step.answer?.isFinal || (await isSettled(context, signed)))) await context.masters.delete(signed);
  }
};

const endedAtMs = ({ metadata, status }: Task): number =>
  Math.max(Date.parse(metadata.creationTimestamp!), Date.parse(status?.history?.at(-1)?.time ?? '') || 0);

/** Deletes the runs of a schedule that have outlived its TTL, unless a record still needs them. */
const deleteExpired = async (context: SignerContext, ttlMs: number, records: readonly QuestionRecord[]) => {
  const { masters, clock } = context;
  const needed = new Set(records.flatMap(allSteps).map(({ name }) => name));
  let left = MAX_EXPIRED_AT_ONCE;
  for (const record of records)
    for (const signed of await masters.runs(record)) {
      const isExpired = !needed.has(signed.metadata.name) && endedAtMs(signed) + ttlMs <= clock.now();
      if (!isExpired || !(await isSettled(context, signed))) continue;
      await masters.delete(signed);
      if (--left === 0) return;
    }
};

/** Deletes a try that has failed at no cost. Returns false while the step may still turn out to be one. */
const deleteIfFree = async ({ masters }: SignerContext, step: Step): Promise<boolean> => {
  const signed = step.answer?.isFinal ? undefined : await masters.find(step);
  if (!signed) return true;
  if (!hasFailed(signed)) return signed.status?.state === 'completed';
  const failure = await masters.failure(signed, step.firstUid);
  if (failure?.isFree) await masters.delete(signed);
  return failure !== undefined;
};

/** Takes the superseded steps that have ended out of the record. */
export const prune = async (context: SignerContext, task: AppliedTask, record: QuestionRecord): Promise<void> => {
  const { superseded = [], steps } = record;
  if (steps.some(({ unsent }) => unsent !== undefined)) return;
  // The Secret goes back to the last good answer if a challenge overturns the new one.
  const needsFallback = !steps.at(-1)?.answer?.isFinal;
  const ofAnswers = new Set(
    superseded.flatMap(({ answer, parts }) => (answer && parts?.earlier) ?? []).map(({ name }) => name),
  );
  const kept: Step[] = [];
  for (const step of superseded) {
    const isFallback = needsFallback && (step.answer || ofAnswers.has(step.name));
    if (isFallback || !(await deleteIfFree(context, step))) kept.push(step);
  }
  if (kept.length === superseded.length) return;
  await context.records.save({ ...record, superseded: kept }, record);
  const ttlMs = ttlMsOf(task);
  if (task.spec['schedule'] === undefined || ttlMs === Infinity) return;
  const named = (await context.records.all()).filter(
    ({ name, namespace }) => name === record.name && namespace === record.namespace,
  );
  await deleteExpired(context, ttlMs, named);
};
