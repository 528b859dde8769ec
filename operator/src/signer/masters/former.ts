/** Finds the Tasks of the question that an edit has replaced, so that a raised budget buys only the difference. */
import { isOutage } from '@scs/client/cluster';
import { ignoring, ScsError } from '@scs/client/core';
import { addsToOf } from '@scs/client/sql';
import type { TaskProof } from '@scs/client/tasks';
import type { Task } from '@scs/protocol/resources';
import { Delay } from '../applied-task.ts';
import type { QuestionRecord, Step } from '../records.ts';
import { findSigned, hasFailed, isWrongProof, verifiedProof, type GroupClient, type SignedName } from './group.ts';

export interface FormerTask extends SignedName {
  readonly proof: TaskProof;
}

export const signedNamesOf = (tasks: readonly SignedName[]): SignedName[] =>
  tasks.map(({ name, signature }) => ({ name, signature }));

const signedAtMs = ({ steps }: QuestionRecord): number => steps[0]?.signedAtMs ?? 0;

/** A question's own Tasks that have not failed, after those that it added to. */
const tasksOf = ({ steps }: QuestionRecord): SignedName[] =>
  signedNamesOf([...(steps[0]?.former ?? []), ...steps.filter(({ failure }) => !failure)]);

/**
 * The Tasks of the last other question under this name that has any. The oldest comes first. Each run of a schedule is a
 * new measurement, and may be pruned, so a schedule neither adds nor is added to.
 */
export const formerTasksOf = (question: QuestionRecord, records: readonly QuestionRecord[]): SignedName[] => {
  const { id, namespace, name, schedule } = question;
  const others = records.filter((other) => other.id !== id && other.namespace === namespace && other.name === name);
  const last = others.toSorted((a, b) => signedAtMs(a) - signedAtMs(b)).findLast((one) => tasksOf(one).length > 0);
  return last && (schedule ?? last.schedule) === undefined ? tasksOf(last) : [];
};

/** A wait for owners keeps its reason, so that no alert fires for it. */
export const waitingFor = ({ metadata, status }: Task): Delay =>
  new Delay(
    status?.reason === 'WaitingForOwners' ? 'WaitingForOwners' : 'WaitingForEarlierRun',
    `task/${metadata.name} is under way with the earlier budget. Once it has its result, the signer buys the difference. ${status?.message ?? ''}`.trimEnd(),
  );

/**
 * The candidates with a verified result, and those that may still get one. Throws ScsError in an outage, which says
 * nothing of a result and must not cost a whole budget.
 */
export const readCandidates = async (
  group: GroupClient,
  candidates: readonly SignedName[],
): Promise<{ former: FormerTask[]; running: Task[] }> => {
  const former: FormerTask[] = [];
  const running: Task[] = [];
  for (const task of candidates)
    try {
      const signed = await findSigned(group, task);
      if (signed && !signed.status?.result && !hasFailed(signed)) {
        running.push(signed);
        continue;
      }
      const proof = await verifiedProof(group, task);
      if (await isWrongProof(group, proof)) return { former: [], running: [] };
      former.push({ ...task, proof });
    } catch (error) {
      if (!(error instanceof ScsError) || isOutage(error)) throw error;
    }
  return { former, running };
};

/** A run that has begun keeps the former Tasks of its first step. Throws ScsError. */
export const recordedFormer = async (group: GroupClient, { former = [] }: Step): Promise<FormerTask[]> => {
  const verified = former.map(async (task) => ({ ...task, proof: await verifiedProof(group, task) }));
  return (await Promise.all(verified).catch(ignoring('SignedTaskGone'))) ?? [];
};

/** The former Tasks whose numbers the answer of this one holds too. */
export const addedToBy = (task: Task, former: readonly FormerTask[]): Step['addsTo'] => {
  const names = addsToOf(task);
  return names && signedNamesOf(former.filter(({ name }) => names.includes(name)));
};
