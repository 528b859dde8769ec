/**
 * The status of an unsigned Task, with the conditions that kstatus reads for Helm and Flux. The
 * signer answers such a Task with one or more signed Tasks, its steps, and relays their progress.
 */
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task, TaskStatus } from '@scs/protocol/resources';
import { shownCoverage } from '@scs/protocol/task';
import { rfc3339 } from '../kube/conditions.ts';
import { cutUtf8 } from '../kube/text.ts';
import { ASK_AGAIN, idOf, timingOf, type AppliedTask, type WrittenCost } from './applied-task.ts';
import type { Observed, Sighting } from './gather.ts';
import type { LaterImports } from './later-imports.ts';
import type { VerifiedAnswer } from './masters/masters.ts';
import { PHASES, type Conditions, type Progress } from './progress.ts';
import { isRecordOf, type Step } from './records.ts';
import { nextRunOf, timetableOf } from './schedule/timetable.ts';
import { answerName, holdsAnswerOf, type Source } from './secret.ts';
import { microRhoOf, paidSteps } from './spending/ledger.ts';
import { shareText } from './spending/limits.ts';

const MAX_MESSAGE_BYTES = 2048;

type Fee = NonNullable<TaskStatus['fee']>;

/** The fee of the whole run, with the Tasks that found its keys and bounds. */
const feeOfRun = ({ maxFee }: WrittenCost, step: Step, fee: Omit<Fee, 'maximum'>): Fee => {
  const plusEarlierCharges = (amount: string | undefined): string | undefined =>
    amount && formatSym(parseSym(amount) + parseSym(step.chargedBefore));
  return {
    maximum: maxFee ?? step.quote?.maxFee ?? plusEarlierCharges(step.maxFee)!,
    locked: fee.locked,
    quoted: step.answers ? plusEarlierCharges(fee.quoted) : undefined,
    charged: plusEarlierCharges(fee.charged),
  };
};

const relayedFields = ({ metadata, status }: Task): TaskStatus => {
  const { state, vaults, coverage, training } = status ?? {};
  return {
    // Users wait for this state, so only a final answer has it.
    state: state === 'completed' ? undefined : state,
    vaults,
    coverage,
    training,
    signer: { task: metadata.name, namespace: metadata.namespace },
  };
};

const sharesOf = ({ record, step }: Source, { microRho, budget: now }: VerifiedAnswer): TaskStatus['budget'] => {
  const whole = (step.budget ?? now)?.whole;
  // The steps that prepared a superseded answer are no longer known.
  if (!whole || step !== record.steps.at(-1)) return step.answer?.status.budget;
  const used = microRhoOf(record.steps.slice(0, -1)) + microRho;
  // The masters may not yet show this step's charge.
  const left = now && shareText(Math.max(0, Math.min(now.left, (step.budget?.left ?? Infinity) - microRho)), whole);
  return { used: shareText(used, whole), left: step.answer?.status.budget?.left ?? left };
};

/** The fields that a Task shows for as long as it has this answer. */
export const answerFields = (source: Source, verified: VerifiedAnswer): TaskStatus => ({
  ...relayedFields(verified.signed),
  fee: verified.signed.status?.fee && feeOfRun(source.record, source.step, verified.signed.status.fee),
  state: verified.isFinal ? 'completed' : 'awaiting_settlement',
  coverage: verified.coverage && shownCoverage(verified.coverage),
  budget: sharesOf(source, verified),
});

/** The cost of a run so far. A step counts with its plan's charge, unless it is proved free. */
const costFields = ({ record, step, signed }: Sighting): Pick<TaskStatus, 'fee' | 'budget'> => {
  const { answer, failure, budget } = step;
  if (answer && !failure) return { fee: answer.status.fee, budget: answer.status.budget };
  const charged = failure?.isFree ? '0' : failure?.charged;
  const fee = feeOfRun(record, step, signed?.status?.fee ?? { locked: '0', charged });
  if (!budget?.whole) return { fee };
  const left = Math.max(0, budget.left - (failure?.isFree ? 0 : microRhoOf([step])));
  return {
    fee,
    budget: { used: shareText(microRhoOf(paidSteps(record)), budget.whole), left: shareText(left, budget.whole) },
  };
};

/** The facts that a Task shows in every phase. */
export interface Account extends Pick<TaskStatus, 'fee' | 'budget' | 'share'> {
  readonly question: string;
  /** The time of the answer in the Secret. */
  readonly askedAtMs?: number | undefined;
  readonly laterImports?: LaterImports | undefined;
  readonly nextRunMs?: number | undefined;
}

export const accountOf = ({ task, record, refusal, last, good, secret }: Observed, nowMs: number): Account => ({
  ...(last && costFields(last)),
  question: record?.id ?? idOf(task),
  askedAtMs: good && holdsAnswerOf(good.step, secret) ? good.step.signedAtMs : undefined,
  nextRunMs:
    record && isRecordOf(task, record) && !refusal && timetableOf(timingOf(task))
      ? nextRunOf(record, nowMs)
      : undefined,
});

const timeOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Date.parse(text));

/** A Task goes on showing its facts until its records are read, unless its question has changed. */
const shownAccount = (task: AppliedTask): Account => {
  const question = idOf(task);
  const { fee, budget, share, signer } = task.status ?? {};
  if (signer?.question !== question) return { question };
  const { askedAt, laterImports, nextRunAt } = signer;
  return { question, fee, budget, share, askedAtMs: timeOf(askedAt), laterImports, nextRunMs: timeOf(nextRunAt) };
};

/** A schedule needs no edit to go on, and an edit would pay for its period again. */
const messageOf = ({ phase, message }: Progress, { nextRunMs, share, laterImports }: Account): string => {
  const again = nextRunMs === undefined ? ASK_AGAIN : `The schedule asks again at ${rfc3339(nextRunMs)}.`;
  const outdated = phase === 'Ready' && laterImports === 'Some' && `Vaults have imported records since. ${again}`;
  return [message.replace(ASK_AGAIN, again), outdated, share?.warning].filter(Boolean).join(' ');
};

/** Builds one condition for each phase. An unchanged one keeps its time of transition. */
const conditionsOf = (task: AppliedTask, { phase, reason, message }: Progress, nowMs: number): Conditions => {
  const observedGeneration = task.metadata.generation;
  return PHASES.map((type) => {
    const status = type === phase ? 'True' : 'False';
    const unchanged = task.status?.conditions?.find(
      (old) => old.type === type && old.status === status && old.observedGeneration === observedGeneration,
    );
    const lastTransitionTime = unchanged?.lastTransitionTime ?? rfc3339(nowMs);
    // Tools read the message of Ready. `kubectl describe` would repeat it for each other condition.
    const text = type === 'Ready' || type === phase ? message : '';
    return { type, status, reason, message: text, observedGeneration, lastTransitionTime } as const;
  });
};

/** `account` is undefined until the Task's records are read. */
export const statusOf = (
  task: AppliedTask,
  progress: Progress,
  account: Account | undefined,
  nowMs: number,
): TaskStatus => {
  const { generation: observedGeneration, name } = task.metadata;
  const { phase, reason, latest, retryAtMs } = progress;
  const known = account ?? shownAccount(task);
  const { question, askedAtMs, fee, budget, share } = known;
  const message = cutUtf8(messageOf(progress, known), MAX_MESSAGE_BYTES);
  const shown = task.status?.signer?.question === question ? task.status : {};
  const fields = progress.fields ?? {
    ...(latest ? relayedFields(latest.signed) : { signer: shown.signer }),
    fee,
    budget,
  };
  const nextRunMs = retryAtMs ?? known.nextRunMs;
  const signer = {
    ...fields.signer,
    question,
    secret: phase === 'Ready' ? answerName(name) : undefined,
    askedAt: askedAtMs === undefined ? undefined : rfc3339(askedAtMs),
    laterImports: known.laterImports,
    nextRunAt: nextRunMs === undefined ? undefined : rfc3339(nextRunMs),
  };
  const conditions = conditionsOf(task, { phase, reason, message }, nowMs);
  return { ...fields, share, observedGeneration, reason, message, signer, conditions };
};
