/**
 * Divides a Vault's pot of dividends among producers, the accounts that supplied its records (rule K6;
 * docs/design/settlement.md, "Dividend amounts"). A subject is a person in those records, and is charged when a task
 * spends some of their privacy budget. A producer's amount follows from two numbers:
 *
 * - The rate is public if the Vault has no more subjects than its public size band says. If it may
 *   have more, a noised count chooses among a few public rates.
 * - The count of the producer's charged subjects has noise that grows with how many it brought.
 */
import { concat, fromHex } from '../core/encoding/bytes.ts';
import { taggedHash } from '../core/encoding/hash.ts';
import { discreteLaplace } from '../privacy/laplace.ts';

/** One producer's contribution to an epoch's tasks. */
export interface ProducerContribution {
  readonly account: string;
  /** The number of subjects whose records it supplied, charged or not. */
  readonly brought: bigint;
  /**
   * For each task, the number of its subjects that were charged, whether or not they matched, times
   * the amount that the task set aside for this Vault. These products are added up.
   */
  readonly charged: bigint;
  /** The same sum for the charged subjects whose records were already uploaded as another's. */
  readonly again: bigint;
}
export interface DividendPot {
  /** The sum of the shares that the tasks set aside for this Vault. */
  readonly amount: bigint;
  /** The sum to divide: `amount` plus the remainder of earlier payouts. */
  readonly total: bigint;
}
export interface VaultPopulation {
  /** The maximum number of subjects in the Vault's size band. */
  readonly subjects: bigint;
  /** 32 secret bytes of this Vault and epoch. */
  readonly seed: Uint8Array;
}

/**
 * Returns the padding for the count of charged subjects: an eighth of the band's maximum, plus
 * noise. One person changes the count by one per producer, so choosing the rate has epsilon 128 /
 * `subjects` per producer. The result is clamped at zero so that the pot can't be overdrawn, which
 * the noise would otherwise cause once in 2^24 epochs.
 */
export const noisedExcess = ({ subjects, seed }: VaultPopulation): bigint => {
  const excess = subjects / 8n + discreteLaplace(seed, 0, { numerator: subjects, denominator: 128n });
  return excess > 0n ? excess : 0n;
};

/**
 * Returns noise for a producer's count of charged subjects. The scale is a 64th of the subjects it
 * brought, rounded down to a power of two. An income moves by a few percent, and epsilon for one
 * person among a thousand is an eighth. A producer with one subject gets no noise.
 */
const noiseFor = (account: string, brought: bigint, seed: Uint8Array): bigint => {
  if (brought < 2n) return 0n;
  const numerator = 2n ** BigInt(brought.toString(2).length - 1);
  const accountSeed = taggedHash('SCS::dividend-noise', concat(seed, fromHex(account.slice(2))));
  return discreteLaplace(accountSeed, 0, { numerator, denominator: 64n });
};

/**
 * Duplicates earn nothing (K4) for a producer who supplied at least this many subjects, because the
 * noise then hides one subject. With fewer, the amount would prove that the Vault holds another
 * person's records.
 */
const MIN_SUBJECTS_TO_DEDUCT_DUPLICATES = 64n;

/**
 * Returns a producer's noised claim on the pot, which is never below zero. A subject that every
 * task has charged is worth `pot.amount` points, so the noise is scaled by that factor.
 */
export const pointsOf = (
  { account, brought, charged, again }: ProducerContribution,
  pot: DividendPot,
  seed: Uint8Array,
): bigint => {
  const counted = brought >= MIN_SUBJECTS_TO_DEDUCT_DUPLICATES ? charged - again : charged;
  const points = counted + noiseFor(account, brought, seed) * pot.amount;
  return points > 0n ? points : 0n;
};

/**
 * Returns the function from a producer's points to its amount, given the points of all. For each
 * charged subject, every producer who supplied its records earns `total / (amount x subjects)` of
 * the task's share. This rate is halved until the pot covers everyone. Amounts are rounded down.
 */
export const dividendRate = (
  allPoints: bigint,
  pot: DividendPot,
  population: VaultPopulation,
): ((points: bigint) => bigint) => {
  const claimed = allPoints + noisedExcess(population) * pot.amount;
  let divisor = pot.amount * population.subjects;
  if (divisor === 0n) return () => 0n;
  while (claimed > divisor) divisor *= 2n;
  return (points) => (points * pot.total) / divisor;
};
