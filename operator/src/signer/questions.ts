/**
 * Takes a question as far as it can go without waiting. A restart may come between any two writes.
 *
 *     accept -> sign and record -> send -> wait -> verify -> write the Secret
 *                      ^                             |
 *                      `---- found keys or bounds ---'
 *
 * A question is the signer's record of an unsigned Task that a user has applied. Its steps are the
 * signed Tasks that the signer sends to the masters. Early steps may find the keys of a GROUP BY or
 * contribution bounds. Only the last step, which has `answers` set, gives the answer.
 */
import { ScsError } from '@scs/client/core';
import { questionId } from '@scs/client/submit';
import { errorCode, type Clock, type ConcurrencyLimiter, type Logger } from '@scs/runtime';
import type { EventRecorder } from '../kube/events.ts';
import * as kinds from '../kube/kinds.ts';
import type { Secret } from '../kube/objects.ts';
import { ownerUid } from '../kube/owner.ts';
import { answerName, answerOf, answerSecret, ownedBy, warningsEvent } from './answer.ts';
import { costOf, QUESTION_LABEL, type AppliedTask } from './applied-task.ts';
import { findSigned, hasFailed, send, verifiedProof, type Group } from './group.ts';
import { limitRefusal } from './limits.ts';
import { nextStep } from './next-step.ts';
import { checkCreator, probePolicy, type Installation } from './policy.ts';
import type { Question, Records, Step } from './records.ts';
import { answered, progressOfError, progressOfSigned, type Progress } from './status.ts';

export interface Signer extends Installation {
  readonly group: Group;
  readonly records: Records;
  /** Questions are signed one at a time, so that two can't both take the rest of a day's limit. */
  readonly signing: ConcurrencyLimiter;
  /** The names of old, finished Tasks, which `checkInTurns` rechecks one at a time. */
  readonly finished: Set<string>;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly logger: Logger;
}

export const idOf = ({ metadata, spec }: AppliedTask): string => questionId(metadata.namespace!, metadata.name, spec);

const secretRef = ({ namespace, name }: Question): kinds.ObjectRef => ({
  kind: kinds.Secret,
  namespace,
  name: answerName(name),
});

const isAnswerTo = ({ id }: Question, secret: Secret): boolean => secret.metadata.labels?.[QUESTION_LABEL] === id;

const removeAnswer = async ({ cluster }: Signer, question: Question): Promise<void> => {
  const secret = await cluster.get<Secret>(secretRef(question));
  if (secret && isAnswerTo(question, secret)) await cluster.delete(secretRef(question), { uid: secret.metadata.uid });
};

const markSent = ({ records }: Signer, question: Question): Promise<Question> =>
  records.save({ ...question, steps: question.steps.map((step) => ({ ...step, unsent: undefined })) }, question);

/**
 * Checks that a user listed in the signer's chart created the Task, and records that. Later changes
 * of the admission policy then don't matter.
 */
const accept = async (signer: Signer, task: AppliedTask, known: Question | undefined): Promise<Question> => {
  const { namespace, name, uid: taskUid } = task.metadata;
  if (known && known.taskUid === taskUid) return known;
  // A Task from a backup may be older than the restored policy, and would fail `checkCreator`. The
  // check is skipped once the answering step is sent, because nothing more will be paid.
  const isPaid = known?.steps.some(({ answers, unsent }) => answers && unsent === undefined);
  if (!isPaid) await checkCreator(signer, task);
  const question: Question = known ?? {
    version: 1,
    id: idOf(task),
    namespace: namespace!,
    name,
    ...costOf(task),
    steps: [],
  };
  return signer.records.save({ ...question, taskUid }, known);
};

const signNext = (signer: Signer, task: AppliedTask, question: Question): Promise<Question> =>
  signer.signing.run(async () => {
    const { records, config, clock, group, logger } = signer;
    const others = (await records.all())
      .filter(({ id, steps }) => id !== question.id && steps.length > 0)
      .map(({ maxFee, epsilon, steps }) => ({ maxFee, epsilon, signedAtMs: steps.at(-1)!.signedAtMs }));
    const refusal = limitRefusal(question, others, config.limits, clock.now());
    if (refusal) throw refusal;
    await probePolicy(signer);
    const step = await nextStep(group, task, question);
    const saved = await records.save({ ...question, steps: [...question.steps, step] }, question);
    logger.info(
      { task: question.name, signed: step.name, maxFee: step.maxFee, epsilon: step.epsilon },
      'signed a Task',
    );
    return saved;
  });

/** `secret` is the question's own answer, if one was written before. */
interface Asked {
  readonly task: AppliedTask;
  readonly question: Question;
  readonly secret: Secret | undefined;
}

const deliver = async (
  { cluster, group, events }: Signer,
  { task, question, secret }: Asked,
  step: Step,
): Promise<Progress> => {
  const proof = await verifiedProof(group, step);
  const answer = await answerOf(group, step, proof);
  const written = answerSecret(task, question.id, answer, secret);
  await (secret ? cluster.replace(written) : cluster.create(written));
  if (answer.warnings.length > 0) events.record(warningsEvent(task, answer));
  return { ...answered(task), latest: { step, signed: proof.training?.parent ?? proof.task } };
};

/** Signs, sends or delivers the question's last step, and repeats until it has to wait. */
const pursue = async (signer: Signer, asked: Asked): Promise<Progress> => {
  const { task, question } = asked;
  const continueAfter = async (saving: Promise<Question>): Promise<Progress> =>
    pursue(signer, { ...asked, question: await saving });
  const step = question.steps.at(-1);
  if (!step) return continueAfter(signNext(signer, task, question));
  if (step.unsent !== undefined) {
    await send(signer.group, step, step.unsent);
    return continueAfter(markSent(signer, question));
  }
  const signed = await findSigned(signer.group, step);
  if (!signed)
    throw new ScsError(
      'SignedTaskGone',
      `This question was asked as task/${step.name}, which was cancelled or deleted. The signer never pays twice. To ask again, apply the Task under a new name.`,
    );
  if (hasFailed(signed) || !signed.status?.result) return progressOfSigned(step, signed);
  if (!step.answers) return continueAfter(signNext(signer, task, question));
  return deliver(signer, asked, step).catch((error: unknown) => ({
    ...progressOfError(error),
    latest: { step, signed },
  }));
};

/**
 * Checks a delivered answer again. A delivered answer is provisional until its Task completes,
 * since a challenge may overturn it.
 */
const review = async (signer: Signer, asked: Asked, step: Step): Promise<Progress> => {
  const { task, question } = asked;
  if (task.status?.state === 'completed') return answered(task);
  const signed = await findSigned(signer.group, step);
  if (!signed) return answered(task);
  if (hasFailed(signed)) {
    await removeAnswer(signer, question);
    return progressOfSigned(step, signed);
  }
  return signed.status?.state === 'completed'
    ? deliver(signer, asked, step)
    : { ...answered(task), latest: { step, signed } };
};

/**
 * Advances the Task's question as far as possible. `known` is the record of the Task's question.
 * Throws whatever keeps the question from going on.
 */
export const advance = async (signer: Signer, task: AppliedTask, known: Question | undefined): Promise<Progress> => {
  const question = await accept(signer, task, known);
  const secret = await signer.cluster.get<Secret>(secretRef(question));
  if (secret && !isAnswerTo(question, secret))
    throw new ScsError(
      'SecretTaken',
      `Secret ${secret.metadata.name} exists, and is not this Task's answer. Delete it, or give the Task another name.`,
    );
  const asked = { task, question, secret };
  const step = question.steps.at(-1);
  if (!secret || !step?.answers) return pursue(signer, asked);
  // The Task was created again or restored, and the garbage collector would take its answer.
  if (ownerUid(secret) !== task.metadata.uid) {
    await signer.cluster.replace(ownedBy(task, secret));
    return advance(signer, task, question);
  }
  return review(signer, asked, step).catch((error: unknown) => {
    signer.logger.warn(
      { task: question.name, code: errorCode(error) },
      'a delivered answer could not be checked again',
    );
    return answered(task);
  });
};

/** Cancels what a deleted Task started. Finished Tasks stay, in case the question comes back. */
export const abandon = async (signer: Signer, question: Question): Promise<void> => {
  const { group, records } = signer;
  await removeAnswer(signer, question);
  const step = question.steps.at(-1);
  const signed = step && (await findSigned(group, step));
  const current = signed && step.unsent !== undefined ? await markSent(signer, question) : question;
  if (signed && !signed.status?.result && !hasFailed(signed)) await group.kube.deleteTask(signed);
  await records.save({ ...current, taskUid: undefined }, current);
};
