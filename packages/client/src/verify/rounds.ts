/**
 * Checks of a training: each round, the links between rounds, and each model update (rules I1, I2).
 * A round's evidence has `next`, the sealed model for the following round, if the training goes on.
 */
import { isCanonicallyEqual, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { isTaskIdOf, sealedModelDigest, signedName, termsOf, type TaskResult } from '@scs/protocol/task';
import { computeOf, isTrainable, trainingOf, trainingStep } from '@scs/protocol/plan';
import { frozenTrainingStep } from '@scs/protocol/rules';
import { check, skipCheck, type ProofCheck } from './check.ts';
import {
  differenceProblem,
  firstProblem,
  mismatchProblem,
  verifyContextOf,
  type VerifyContext,
  type VerifyInput,
} from './context.ts';
import { verifyTask } from './verify-task.ts';

/** Says why a round is not the parent's round `number`, or does not continue from `before`. */
const linkProblem = (
  parent: Task,
  round: VerifyContext,
  number: number,
  before: VerifyContext | undefined,
): string | undefined => {
  const { name, spec } = round.record();
  const previousModel = before?.bundle.evidence.aggregate.evidence.next;
  const isOurs =
    isTaskIdOf(spec.round?.of, parent.metadata) &&
    spec.round?.number === number &&
    signedName(name, spec) === parent.metadata.name;
  const isSigned =
    isCanonicallyEqual(termsOf(spec), termsOf(parent.spec)) &&
    spec.authorization?.signature === parent.spec.authorization?.signature;
  return firstProblem(
    isOurs ? undefined : `${name} is not round ${number} of this task`,
    mismatchProblem(`the manifest of round ${number}`, isSigned),
    mismatchProblem(
      `the model that round ${number} began with`,
      spec.round?.from === (previousModel && sealedModelDigest(previousModel)),
    ),
  );
};
const roundsCheck = (parent: Task, rounds: readonly VerifyContext[]): ProofCheck =>
  check(
    'rounds',
    'recomputation',
    `the rounds are of this manifest, each began with the model that the one before left${rounds[0]?.genesis.chain ? ', and all fit maxFee' : ''}`,
    () => {
      const charged = rounds.reduce((sum, { record }) => sum + (record().charge ?? 0n), 0n);
      const stoppedBy = parent.status?.training?.stoppedBy;
      const goesOn = rounds.at(-1)?.bundle.evidence.aggregate.evidence.next !== undefined;
      return firstProblem(
        ...rounds.map((round, i) => linkProblem(parent, round, i + 1, rounds[i - 1])),
        goesOn && stoppedBy !== 'Budget' && stoppedBy !== 'Deadline'
          ? `round ${rounds.length + 1} is missing`
          : undefined,
        charged > parseSym(parent.spec.maxFee) ? 'the rounds cost more than maxFee' : undefined,
      );
    },
  );

const resultOf = (round: VerifyContext | undefined): TaskResult | undefined =>
  round?.opening.kind === 'opened' ? round.opening.result : undefined;
/** Recomputes a round's model from its sums, and says if the result has another. */
const stepProblem = (round: VerifyContext, number: number, before: VerifyContext | undefined): string | undefined => {
  const result = resultOf(round);
  const compute = computeOf(round.record().plan);
  const training = trainingOf(compute);
  if (!result || !training || compute?.output.kind !== 'vector') return `round ${number} has no result of a training`;
  // With too few subjects, neither sums nor a model are shown (S5).
  if (!result.vector?.values) return result.model && `round ${number} has a model and no sums`;
  const summed = {
    sums: result.vector.values.filter((sum) => sum !== null),
    vaults: result.vaults,
    noiseShares: result.noiseShares,
    microRho: compute.output.microRho,
  };
  const step = isTrainable(training) ? trainingStep : frozenTrainingStep;
  const model = step(training, resultOf(before)?.model, summed);
  return differenceProblem(`the model of round ${number}`, result.model ?? null, model);
};
const modelCheck = (rounds: readonly VerifyContext[]): ProofCheck => {
  const proves = "each round's model follows from its noised sums and from the model before";
  const unopened = rounds.map(({ opening }) => opening).find((opening) => opening.kind === 'skipped');
  if (unopened) return skipCheck('model', 'recomputation', proves, unopened.why);
  return check('model', 'recomputation', proves, () =>
    firstProblem(...rounds.map((round, i) => stepProblem(round, i + 1, rounds[i - 1]))),
  );
};

/**
 * `rounds` are the verified rounds, in order. Each check carries its round's number. Never throws.
 */
export const verifyTraining = (parent: Task, rounds: readonly VerifyInput[]): readonly ProofCheck[] => {
  const contexts = rounds.map(verifyContextOf);
  return [
    ...rounds.flatMap((round, i) => verifyTask(round).map((line) => ({ ...line, round: i + 1 }))),
    roundsCheck(parent, contexts),
    modelCheck(contexts),
  ];
};
