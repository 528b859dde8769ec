/**
 * The policy's rewards and required bonds, in base units of SYM (rules G1, G3, N3, K4 to K7). A
 * policy without them uses `DEFAULT_ECONOMY`, which requires no bonds.
 */
import * as z from 'zod';
import { Sym } from '../core/schemas.ts';

const basisPoints = z.int().min(0).max(10_000);
const sumsToWhole = (all: Record<string, number>): boolean => Object.values(all).reduce((a, b) => a + b, 0) === 10_000;
const WHOLE = 'must sum to 10000 basis points';

/** The criteria by which a record is scored, each from 0 to 10,000 (K4). */
export const qualities = ['parsability', 'completeness', 'freshness', 'nonDuplication', 'demand'] as const;
export type QualityCriterion = (typeof qualities)[number];

export const Economy = z.strictObject({
  /**
   * The required stakes (G3). Below its stake, a master gets no node rewards, an enterprise serves
   * no task, and a producer is paid half.
   */
  stakes: z.strictObject({ master: Sym, enterprise: Sym, producer: Sym }),
  /** The division of minted SYM between masters and the enterprises that ran slices (K7). */
  nodeRewards: z.strictObject({ masters: basisPoints, enterprises: basisPoints }).refine(sumsToWhole, WHOLE),
  dividends: z.strictObject({
    /**
     * A Vault of size band i has at most 2^subjectBits[i] subjects (K6). Bands beyond the list use
     * its last entry.
     */
    subjectBits: z.array(z.int().min(4).max(24)).min(1).max(32),
    /** The time during which a root can be claimed. */
    claimSeconds: z
      .bigint()
      .min(3600n)
      .max(10n * 31_536_000n),
    /** The payout period. It is one epoch by default, and wherever producers need a stake. */
    payoutMs: z
      .int()
      .min(100)
      .max(366 * 86_400_000)
      .exactOptional(),
  }),
  /** The share of an unaffiliated payer's fee that enterprises earn as credits (N3). */
  creditBasisPoints: z.int().min(0).max(9_999),
  /** The pot per epoch, the cap per producer, and the weights of the scores (K4). */
  quality: z.strictObject({
    pot: Sym,
    cap: Sym,
    /** Each Vault rewards at most this many of a person's receipts in seven days. */
    receiptsPerWeek: z.int().min(1).max(10_000).exactOptional(),
    weights: z
      .strictObject({
        parsability: basisPoints,
        completeness: basisPoints,
        freshness: basisPoints,
        nonDuplication: basisPoints,
        demand: basisPoints,
      })
      .refine(sumsToWhole, WHOLE),
  }),
});
export type Economy = z.infer<typeof Economy>;

export const DEFAULT_ECONOMY: Economy = {
  stakes: { master: 0n, enterprise: 0n, producer: 0n },
  nodeRewards: { masters: 4000, enterprises: 6000 },
  dividends: { subjectBits: [10, 14, 17, 20], claimSeconds: 31_536_000n },
  creditBasisPoints: 1000,
  quality: {
    pot: 0n,
    cap: 0n,
    weights: { parsability: 3000, completeness: 2500, freshness: 1500, nonDuplication: 2000, demand: 1000 },
  },
};
export const economyOf = (policy: { readonly economy?: Economy | undefined }): Economy =>
  policy.economy ?? DEFAULT_ECONOMY;

/**
 * Returns the end of the payout period that `time` lies in, or undefined if each epoch is paid out
 * alone. Periods count from the genesis. A required stake rules them out, because a root has one
 * time since which its producers must have been staked (K5).
 */
export const payoutPeriodEnd = (
  { dividends: { payoutMs }, stakes }: Economy,
  genesisTime: number,
  time: number,
): number | undefined =>
  payoutMs === undefined || stakes.producer > 0n ? undefined : time - ((time - genesisTime) % payoutMs) + payoutMs;
