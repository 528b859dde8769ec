/**
 * A training and its rounds (rules I1, I2). The parent is a task that asks no Vault. Each round is
 * an ordinary task, with the parent's terms and signature, and with `spec.round` beside them.
 */
import * as z from 'zod';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { Hex32 } from '../core/schemas.ts';
import { MAX_ROUNDS } from '../plan/models/spec.ts';
import type { ModelState } from '../plan/models/state.ts';
import type { TaskSpec } from '../resources/task.ts';
import { MAX_REPEATS, TrainingRound, stopRules } from '../resources/train.ts';
import { WIDEST_SUM } from '../core/size-class.ts';

const vaultName = z.string().min(3).max(128);
const base64 = z.string().regex(/^[A-Za-z0-9+/]+={0,2}$/);

/** A pilot's training that meets an outage has this long from its start. */
export const MAX_OUTAGE_MS = 7 * 86_400_000;

/** The training state in a parent's record, set when it is resolved. */
export const Training = z.strictObject({
  /**
   * The most that each round may cost, in base units of SYM. There is one for each planned round.
   */
  quotes: z.array(z.bigint()).min(1).max(MAX_ROUNDS),
  /** The Vaults that the next round may ask: those that have delivered in every round. */
  vaults: z.array(vaultName).max(1000),
  /** A round runs until it has a charge. It has a sealed result if it was verified. */
  rounds: z
    .array(
      z.strictObject({
        uid: TrainingRound.shape.of,
        name: z.string().max(63),
        charge: z.bigint().exactOptional(),
        sealedResult: Hex32.exactOptional(),
      }),
    )
    .max(MAX_ROUNDS),
  /** The tries of rounds that an outage ended. They are not among `rounds`. */
  interrupted: z
    .array(
      z.strictObject({
        name: z.string().max(63),
        number: TrainingRound.shape.number,
        charge: z.bigint(),
        spentBudget: z.boolean(),
      }),
    )
    .max(MAX_REPEATS)
    .exactOptional(),
  /**
   * Set from an outage until the round is repeated. `missedBy` lists the Vaults that missed the
   * round, and `away` those of them that have not reported back.
   */
  outage: z
    .strictObject({ missedBy: z.array(vaultName).max(1000), away: z.array(vaultName).max(1000) })
    .exactOptional(),
  /** The number of rounds whose batch is not yet on the chain. */
  unsettled: z.int().min(0),
  /** Digest of the sealed model that the next round starts from. */
  from: Hex32.exactOptional(),
  stoppedBy: z.enum(stopRules).exactOptional(),
});
export type Training = z.infer<typeof Training>;

export const chargeOfRounds = ({ rounds, interrupted = [] }: Training): bigint =>
  [...rounds, ...interrupted].reduce((sum, { charge = 0n }) => sum + charge, 0n);

/**
 * The model between two rounds, encrypted; and its key, encrypted for each Vault that delivered.
 */
export const SealedModel = z.strictObject({
  model: base64.max(200_000),
  keys: z
    .array(z.strictObject({ vault: vaultName, key: base64.length(80) }))
    .min(1)
    .max(1000),
});
export type SealedModel = z.infer<typeof SealedModel>;
export const sealedModelDigest = (sealed: SealedModel): string => digest('sealed-model', encodeCanonical(sealed));

/** The maximum size in bytes of a model's counts, quality and findings. */
const MAX_MODEL_METADATA_BYTES = 5_000;
/**
 * Returns the value to whose size a model is padded, so that the size depends only on the plan
 * (M5).
 */
export const widestModel = ({ parameters, memory }: ModelState): object => [
  parameters.map(() => -2_147_483_647),
  memory.map(() => WIDEST_SUM),
  ' '.repeat(MAX_MODEL_METADATA_BYTES),
];

/**
 * Returns a name such as `model-round-02`. With two digits, a list by name has the rounds in order.
 */
export const roundName = (parent: string, number: number, repeat?: number): string => {
  const name = `${parent}-round-${String(number).padStart(2, '0')}`;
  return repeat === undefined ? name : `${name}-${String(repeat).padStart(6, '0')}`;
};
/** Removes the six hex digits that end the name of a repeat, or of a round whose name was taken. */
export const withoutNameSuffix = (name: string): string => name.replace(/-[0-9a-f]{6}$/, '');
export const MAX_PARENT_NAME = 63 - '-round-01-123abc'.length;

/** The name under which the actor signed the task: for a round, that of its parent. */
export const signedName = (name: string, { round }: Pick<TaskSpec, 'round'>): string =>
  round ? withoutNameSuffix(name).slice(0, -roundName('', round.number).length) : name;

/** A round has no TTL of its own, because it is deleted with its parent. */
export const roundSpec = (
  { ttlSecondsAfterFinished: _ttl, module: _module, ...spec }: TaskSpec,
  round: TrainingRound,
): TaskSpec => ({
  ...spec,
  round,
});
