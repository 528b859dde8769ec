/**
 * The state of challenges (rules H1 to H5). A challenge has its own record and asks for one review
 * of each disputed step. The reviews are stored in the task's record, which agents, Vaults and
 * enclaves watch.
 */
import * as z from 'zod';
import { Attestation } from '../attestation/attestation.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { someOf } from '../core/lists.ts';
import { SignedChips } from '../governance/membership.ts';
import type { ChallengeSpec, ChallengeState, ChallengeStatus } from '../resources/challenge.ts';
import { Address, DigestHex, PublicKey } from '../core/schemas.ts';

/** The steps that are not a Vault's slice: the proof in a sealed result, and a joiner's work. */
export const AGGREGATION = 'aggregation';
export const JOIN = 'join';

/** The possible findings when a fresh enclave replays a slice. */
const replayFindings = [
  'ReplayMatches',
  'ReplayDiffers',
  'ReplayUnstable',
  'ReleaseDiffers',
  'InputsWithheld',
] as const;
export const proofFindings = ['ProofHolds', 'ProofFails', 'DisclosureUnfit'] as const;
const ReviewFinding = z.enum([...replayFindings, ...proofFindings, 'ReviewMissed', 'ReviewLapsed']);
export type ReviewFinding = z.infer<typeof ReviewFinding>;

/** The only output of a review's enclave, which signs it. */
export const ReplayReport = z.strictObject({
  task: z.string().max(64),
  vault: z.string().max(128),
  finding: z.enum(replayFindings),
});
export type ReplayReport = z.infer<typeof ReplayReport>;

export const Review = z.strictObject({
  challenge: DigestHex,
  /** A Vault's `namespace/name`, `AGGREGATION` or `JOIN`. */
  step: z.string().max(128),
  /** The enterprise that is responsible for the step. */
  enterprise: Address,
  /** The enterprise that replays a join. */
  host: Address.exactOptional(),
  /** A review has two periods to finish. It is `running` in the first, `overdue` in the second. */
  stage: z.enum(['waiting', 'running', 'overdue', 'ended']),
  /** The log time at which its waiting ends, or at which the masters next check its time left. */
  deadline: z.int().min(0),
  /** The time that a running review still has after `deadline`, in milliseconds. */
  remainingMs: z.int().min(0).exactOptional(),
  /** The enclave that is replaying the slice. */
  enclave: z
    .strictObject({
      signKey: PublicKey,
      sealKey: PublicKey,
      attestation: Attestation,
      signedChips: SignedChips.exactOptional(),
    })
    .exactOptional(),
  /** The policy version and log time against which its attestation was verified. */
  judged: z.strictObject({ policyVersion: z.int().min(1), time: z.int().min(0) }).exactOptional(),
  /** The seal keys of earlier enclaves. */
  formerEnclaves: z.array(PublicKey).exactOptional(),
  /** In a join, a slice's review keeps running after its finding, to send the joiner rows (J4). */
  finding: ReviewFinding.exactOptional(),
  /**
   * The share of the fee that the enterprise lost by not answering. It is recorded in only one of
   * that enterprise's reviews.
   */
  forfeitedShare: z.bigint().min(0n).exactOptional(),
});
export type Review = z.infer<typeof Review>;

export const isRunning = ({ stage }: Review): boolean => stage === 'running' || stage === 'overdue';
export const runningReview = (
  { reviews }: { readonly reviews?: readonly Review[] },
  step: string,
): Review | undefined => reviews?.find((review) => review.step === step && isRunning(review));

/**
 * The running review whose enclave has this subject: a Vault, or the enterprise that replays a
 * join.
 */
export const reviewAt = ({ reviews }: { readonly reviews?: readonly Review[] }, subject: string): Review | undefined =>
  reviews?.find((review) => (review.host ?? review.step) === subject && isRunning(review));

/** Names a step in a sentence. */
export const stepName = (step: string): string => (step === JOIN ? 'the joiner' : step);

/**
 * Whether the Vault failed to provide a replay. This is its enterprise's fault, but proves nothing
 * about the result.
 */
export const isUnanswered = ({ finding }: Review): boolean =>
  finding === 'InputsWithheld' || finding === 'ReviewMissed';

const MAX_NAMED_VAULTS = 5;
/** The sentence to show beside a result that stands although a review went unanswered. */
export const unansweredWarning = (reviews: readonly Review[] = []): string | undefined => {
  const vaults = [...new Set(reviews.filter(isUnanswered).map(({ step }) => stepName(step)))];
  const hasLapsed = reviews.some(({ step, finding }) => step === JOIN && finding === 'ReviewLapsed');
  if (vaults.length === 0)
    return hasLapsed ? 'Unconfirmed: a challenge could not replay the join, so the result may be wrong.' : undefined;
  const named = someOf(vaults, MAX_NAMED_VAULTS);
  return `Unconfirmed: ${named} did not answer a challenge, so the result may be wrong. That share of the fee is not charged.`;
};

export interface NamedChallenge {
  readonly namespace: string;
  readonly name: string;
  readonly spec: ChallengeSpec;
}
/** Returns the fields that the challenger signs. */
export const challengeTerms = ({ namespace, name, spec: signed }: NamedChallenge): NamedChallenge => {
  const { signature: _, ...spec } = signed;
  return { namespace, name, spec };
};
/** A challenge is identified by its signed fields, so submitting it again has no effect. */
export const challengeId = (challenge: NamedChallenge): string =>
  digest('challenge', encodeCanonical(challengeTerms(challenge)));

export interface ChallengeStep {
  readonly state: ChallengeState;
  readonly reason: string;
  readonly message: string;
}
export interface ChallengeRecord extends NamedChallenge {
  readonly id: string;
  readonly state: ChallengeState;
  readonly history: readonly (ChallengeStep & { readonly time: number })[];
  /** A refused challenge has no bond, nor has one that the masters opened. */
  readonly bond?: {
    readonly account: string;
    readonly amount: bigint;
    readonly state: NonNullable<ChallengeStatus['bondState']>;
  };
}
