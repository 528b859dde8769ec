/** The reconciler's port to the masters' cluster, and to the submitter's keys. */
import { certifiedPolicy } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { importCountsOf, readImportCounts, type ImportCount } from '@scs/client/results';
import type { TaskProof } from '@scs/client/tasks';
import { tablesUsed } from '@scs/protocol/plan';
import type { Task } from '@scs/protocol/resources';
import { coverageFrom, coverageOf, type Coverage, type TaskRecord } from '@scs/protocol/task';
import type { AppliedTask } from '../applied-task.ts';
import type { Budget, Failure, QuestionRecord, Step } from '../records.ts';
import { answerOf, type Answer } from './answer.ts';
import { readBudget } from './budget.ts';
import { certifiedCancellation, certifiedFailure, isFinal, recordsOf } from './certified.ts';
import { findSigned, hasFailed, send, verifiedProof, type GroupClient, type SignedName } from './group.ts';
import { listRuns, nextStep, quoteOf, type RunQuote } from './next-step.ts';
import { holdersOf } from './parts.ts';

export interface VerifiedAnswer {
  readonly answer: Answer;
  /** The Task as it was verified. */
  readonly signed: Task;
  /** These three follow from certified records. */
  readonly isFinal: boolean;
  readonly coverage: Coverage | undefined;
  readonly microRho: number;
  readonly imports?: NonNullable<Step['answer']>['imports'];
  /** The budget now, if the masters show it. */
  readonly budget: Budget | undefined;
}

/** Each verb throws ScsError. */
export interface Masters {
  quote(task: AppliedTask, record: QuestionRecord): Promise<RunQuote>;
  /**
   * Plans and signs the question's next Task. This costs nothing until the Task is sent. If the recorded steps hold the
   * whole answer, it returns one of them as the answering step. A first step may add to the `former` Tasks.
   */
  sign(task: AppliedTask, record: QuestionRecord, former?: readonly SignedName[]): Promise<Step>;
  /** Creates the step's Task from its JSON. It may be repeated. Returns a new object's uid. */
  send(step: Step, json: string): Promise<string | undefined>;
  /** Returns the step's Task. Its status is the word of a single master. */
  find(step: Step): Promise<Task | undefined>;
  /** Lists the signed Tasks of all the question's runs. The newest may be missing. */
  runs(record: QuestionRecord): Promise<readonly Task[]>;
  /** Returns the Task's failure, if that is certified. */
  failure(signed: Task, firstUid?: string): Promise<Failure | undefined>;
  /** Returns the failure of a step whose Task is gone, if its cancellation is certified. */
  cancellation(step: SignedName): Promise<Failure | undefined>;
  /** Verifies the step's result, and opens it. */
  answer(step: Step): Promise<VerifiedAnswer>;
  /** Whether it is certified that this Task's result can no longer change. */
  isFinal(step: SignedName): Promise<boolean>;
  /** The present import counts of these Domains' Vaults. They are the word of a single master. */
  importCounts(domains: readonly string[]): Promise<readonly ImportCount[]>;
  /** The masters cancel a Task that is deleted while it runs. */
  delete(signed: Task): Promise<void>;
}

/** An answer is delivered even if the budget can't be read. */
const budgetAfter = async (group: GroupClient, { spec, plan, parts }: TaskRecord): Promise<Budget | undefined> => {
  try {
    const { policy } = await certifiedPolicy(group.settings, group.genesis);
    return await readBudget(group, spec, { plan: plan!, policy }, parts);
  } catch (error) {
    if (error instanceof ScsError) return undefined;
    throw error;
  }
};

const proofsOf = (group: GroupClient, step: Step): Promise<TaskProof[]> =>
  Promise.all(holdersOf(step).map((holder) => verifiedProof(group, holder)));

const areFinal = async (group: GroupClient, proofs: readonly TaskProof[]): Promise<boolean> =>
  (await Promise.all(proofs.map((proof) => isFinal(group, proof)))).every(Boolean);

/** An import between a fit's rounds is missing from the first, so that one counts. */
const importsOf = (proofs: readonly TaskProof[]): VerifiedAnswer['imports'] => {
  const records = proofs.map((proof) => recordsOf(proof)[0]!);
  const domains = records.flatMap(({ plan, parts }) =>
    parts.flatMap(({ vault }) => tablesUsed(plan!, vault).slice(0, 1)),
  );
  return { domains: [...new Set(domains)], importCounts: records.flatMap(importCountsOf) };
};

const verifiedAnswer = async (group: GroupClient, step: Step): Promise<VerifiedAnswer> => {
  const proofs = await proofsOf(group, step);
  const proof = proofs.at(-1)!;
  const records = recordsOf(proof);
  const last = records.at(-1)!;
  const verified = {
    answer: await answerOf(group, step, ...proofs),
    signed: proof.training?.parent ?? proof.task,
    isFinal: await areFinal(group, proofs),
    coverage: coverageOf(last),
    imports: importsOf(proofs),
    microRho: records.reduce((sum, { plan }) => sum + Number(plan!.microRho), 0),
    budget: step.answer ? undefined : await budgetAfter(group, last),
  };
  if (!step.parts) return verified;
  const { answered, missing } = step.parts;
  const unsupplied = proofs.flatMap((one) => coverageOf(recordsOf(one)[0]!)?.unsupplied ?? []);
  return {
    ...verified,
    // The last Task's counts of Vaults are not those of the answer.
    signed: { ...proof.task, status: { ...proof.task.status, vaults: undefined } },
    coverage: coverageFrom(answered, missing, unsupplied),
    microRho: step.microRho,
  };
};

/** Returns the Task of a part that has failed, or else the step's own. */
const findWorst = async (group: GroupClient, step: Step): Promise<Task | undefined> => {
  const tasks = await Promise.all(holdersOf(step).map((holder) => findSigned(group, holder)));
  return tasks.find((task) => task && hasFailed(task)) ?? tasks.at(-1);
};

export const mastersOf = (group: GroupClient): Masters => ({
  quote: (task, record) => quoteOf(group, task, record),
  sign: (task, record, former) => nextStep(group, task, record, former),
  send: (step, json) => send(group, step, json),
  find: (step) => findWorst(group, step),
  runs: (record) => listRuns(group, record),
  failure: (signed, firstUid) => certifiedFailure(group, signed, firstUid),
  cancellation: (step) => certifiedCancellation(group, step),
  answer: (step) => verifiedAnswer(group, step),
  isFinal: async (step) => isFinal(group, await verifiedProof(group, step)),
  importCounts: (domains) => readImportCounts(group.kube, domains),
  delete: (signed) => group.kube.deleteTask(signed),
});
