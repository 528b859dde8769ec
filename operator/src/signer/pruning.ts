/** Deletes the signed Tasks of superseded runs and tries, once they are no longer kept and nothing can change them. */
import { ignoring } from '@scs/client/core';
import type { Task } from '@scs/protocol/resources';
import type { SignerContext } from './context.ts';
import { hasFailed } from './masters/group.ts';
import type { QuestionRecord, Step } from './records.ts';

const hasEnded = async ({ masters }: SignerContext, step: Step, signed: Task): Promise<boolean> => {
  if (step.answer?.isFinal) return true;
  if (hasFailed(signed)) return (await masters.failure(signed)) !== undefined;
  if (signed.status?.state !== 'completed') return false;
  return (await masters.isFinal(step).catch(ignoring('ResultUnverified', 'NoResult'))) === true;
};

export const prune = async (context: SignerContext, record: QuestionRecord): Promise<void> => {
  const { masters, records, clock } = context;
  const { superseded = [], steps } = record;
  if (steps.some(({ unsent }) => unsent !== undefined)) return;
  // The Secret goes back to the last good answer if a challenge overturns the new one.
  const needsFallback = !steps.at(-1)?.answer?.isFinal;
  const ofAnswers = new Set(
    superseded.flatMap(({ answer, parts }) => (answer && parts?.earlier) ?? []).map(({ name }) => name),
  );
  const pruned = new Set<Step>();
  for (const step of superseded) {
    if (clock.now() < (step.keptUntilMs ?? 0)) continue;
    if (needsFallback && (step.answer || ofAnswers.has(step.name))) continue;
    const signed = await masters.find(step);
    if (signed && !(await hasEnded(context, step, signed))) continue;
    if (signed) await masters.delete(signed);
    pruned.add(step);
  }
  if (pruned.size > 0)
    await records.save({ ...record, superseded: superseded.filter((step) => !pruned.has(step)) }, record);
};
