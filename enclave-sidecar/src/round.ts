/**
 * The extra steps of a task that is one round of a training (rules I2, S5). A slice decrypts the
 * model that the round starts from. The aggregator updates that model from the noised sums, and
 * seals it for the next round. `outcomeOf` also builds the result of a sum outside a training.
 */
import { decodeRecord } from '@scs/protocol/log';
import {
  acceptsModel,
  computeOf,
  isTrainable,
  noiseSharesOf,
  roundedSums,
  trainingOf,
  trainingStep,
  vectorOf,
  type ModelState,
  type Plan,
  type PlanTraining,
} from '@scs/protocol/plan';
import {
  sealedModelDigest,
  withQuantileRanges,
  type CountableInput,
  type DispatchedTask,
  type SealedModel,
  type SlicePayload,
  type TaskResult,
} from '@scs/protocol/task';
import { combine, isSuppressed } from './combine.ts';
import { EnclaveFault } from './fault.ts';
import { readLeaf } from './read-leaf.ts';
import { openModel, sealModel, type ModelKeys } from './sealed-model.ts';
import type { EnclaveSession } from './session.ts';

/** Throws EnclaveFault PlanUnfit for a removed kind, which masters of a frozen version still dispatch. */
const trainingToRun = (plan: Plan): PlanTraining | undefined => {
  const training = trainingOf(computeOf(plan));
  if (!training || isTrainable(training)) return training;
  throw new EnclaveFault('PlanUnfit', 'This kind of training is removed.');
};

/**
 * Returns the model that the task starts from, or undefined if it has none or the session ends.
 * Throws EnclaveFault ModelUnfit.
 */
const modelBefore = async (session: EnclaveSession, plan: Plan, keys: ModelKeys): Promise<ModelState | undefined> => {
  const round = session.view.latest?.spec.round;
  // The digest comes from the plan, because the Vault has checked the plan. A replay with another
  // model would add the same noise, and so reveal the difference between two exact sums.
  const modelDigest = computeOf(plan)?.round?.parameters;
  if (modelDigest === undefined) return undefined;
  if (!round) throw new EnclaveFault('ModelUnfit', 'The plan starts from a model, and the task is no round.');
  // A master that lags still has the model of an earlier round.
  const matchingModel = (value: string): SealedModel | undefined => {
    const sealed = decodeRecord('model', value);
    return sealedModelDigest(sealed) === modelDigest ? sealed : undefined;
  };
  // The model lies under the training's uid (`round.of`), where each round overwrites it. For a
  // review, the masters keep a copy under the reviewed task's uid.
  const storedUnder = session.role === 'review' ? session.task : round.of;
  const sealed = await readLeaf(session, `model/${storedUnder}`, matchingModel);
  return sealed && openModel(sealed, round, keys);
};

/**
 * Returns the model parameters that the executor needs. Throws EnclaveFault ModelUnfit, whose
 * message quotes none of them, and throws once the session's signal has aborted.
 */
export const parametersOf = async (
  session: EnclaveSession,
  { vault, plan, modelKey }: Pick<CountableInput, 'vault' | 'plan' | 'modelKey'>,
): Promise<number[]> => {
  const model = await modelBefore(session, plan, new Map(modelKey ? [[vault, modelKey]] : []));
  session.signal.throwIfAborted();
  const parameters = model?.parameters ?? [];
  const training = trainingToRun(plan);
  if (!training || acceptsModel(training, computeOf(plan)?.round?.index ?? 0, parameters)) return parameters;
  throw new EnclaveFault('ModelUnfit', 'The aggregator handed on a model that no round of this training can give.');
};

export interface AggregateOutcome {
  readonly result: TaskResult;
  /** The model after a round, even if the result suppresses it. */
  readonly model?: ModelState;
  /** The same model, sealed for the next round if there is one. */
  readonly next?: SealedModel;
}

/** Collects the model keys that the slices sent with their outputs. */
const modelKeysOf = (payloads: readonly Omit<SlicePayload, 'output'>[]): ModelKeys => {
  const keys = new Map<string, string>();
  for (const { evidence: signed, modelKey } of payloads) {
    if (modelKey) keys.set(signed.evidence.vault, modelKey);
  }
  return keys;
};

/**
 * Builds a task's result from the sums of the `survivors`, the Vaults whose outputs were added. For
 * a round it also updates the model, which uses only noised sums and so costs no budget. Returns
 * undefined if the session aborts.
 */
export const outcomeOf = async (
  session: EnclaveSession,
  { envelope, plan, quantileRanges, survivors = [], spec: { round } }: DispatchedTask,
  unroundedSums: readonly bigint[],
  payloads: readonly Omit<SlicePayload, 'output'>[],
): Promise<AggregateOutcome | undefined> => {
  const training = trainingToRun(plan);
  const vector = vectorOf(plan);
  const vaults = payloads.length;
  const sums = roundedSums(plan, unroundedSums);
  const noiseShares = noiseSharesOf(plan, survivors);
  const resultOf = (numbers: readonly bigint[]): TaskResult => combine(envelope, plan, numbers, vaults, noiseShares);
  if (quantileRanges) return { result: withQuantileRanges(resultOf(sums), plan, sums) };
  if (!round || !training || !vector) return { result: resultOf(sums) };

  const keys = modelKeysOf(payloads);
  const before = await modelBefore(session, plan, keys);
  if (session.signal.aborted) return undefined;
  const model = trainingStep(training, before, { sums, vaults, noiseShares, microRho: vector.microRho });
  // The output of a round has no count of its own, and `combine` expects one before the vector.
  const count = BigInt(model.subjects.all);
  const result = resultOf([count, ...sums]);
  if (isSuppressed(count, plan)) return { result, model };
  const hasNextRound = !model.stop && round.number < training.rounds;
  const outcome = { result: { ...result, model }, model };
  if (!hasNextRound) return outcome;
  const nextRound = { of: round.of, number: round.number + 1 };
  return { ...outcome, next: sealModel(model, nextRound, keys) };
};
