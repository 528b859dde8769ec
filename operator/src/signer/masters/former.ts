/** Finds the Tasks of the question that an edit has replaced, so that a raised budget buys only the difference. */
import { ScsError } from '@scs/client/core';
import { addsToOf } from '@scs/client/sql';
import type { TaskProof } from '@scs/client/tasks';
import type { Task } from '@scs/protocol/resources';
import type { QuestionRecord, Step } from '../records.ts';
import { isWrongProof, verifiedProof, type GroupClient, type SignedName } from './group.ts';

export interface FormerTask extends SignedName {
  readonly proof: TaskProof;
}

export const signedNamesOf = (tasks: readonly SignedName[]): SignedName[] =>
  tasks.map(({ name, signature }) => ({ name, signature }));

const signedAtMs = ({ steps }: QuestionRecord): number => steps[0]?.signedAtMs ?? 0;

/**
 * The Tasks of the last other question under this name, and those that it added to. The oldest comes first. Each run of
 * a schedule is a new measurement, and may be pruned, so a schedule neither adds nor is added to.
 */
export const formerTasksOf = (question: QuestionRecord, records: readonly QuestionRecord[]): SignedName[] => {
  const { id, namespace, name, schedule } = question;
  const others = records.filter((other) => other.id !== id && other.namespace === namespace && other.name === name);
  const last = others.toSorted((a, b) => signedAtMs(a) - signedAtMs(b)).at(-1);
  if (!last || (schedule ?? last.schedule) !== undefined || last.steps.some(({ failure }) => failure)) return [];
  return signedNamesOf([...(last.steps[0]?.former ?? []), ...last.steps]);
};

/**
 * A new run does without the `candidates` unless it can use all of them. A run that has begun keeps those of its first
 * step. Throws ScsError.
 */
export const verifiedFormer = async (
  group: GroupClient,
  { steps: [first] }: QuestionRecord,
  candidates: readonly SignedName[],
): Promise<FormerTask[]> => {
  const former: FormerTask[] = [];
  try {
    for (const task of first ? (first.former ?? []) : candidates) {
      const proof = await verifiedProof(group, task);
      if (!first && (await isWrongProof(group, proof))) return [];
      former.push({ ...task, proof });
    }
    return former;
  } catch (error) {
    if (error instanceof ScsError && (!first || error.code === 'SignedTaskGone')) return [];
    throw error;
  }
};

/** The former Tasks whose numbers the answer of this one holds too. */
export const addedToBy = (task: Task, former: readonly FormerTask[]): Step['addsTo'] => {
  const names = addsToOf(task);
  return names && signedNamesOf(former.filter(({ name }) => names.includes(name)));
};
