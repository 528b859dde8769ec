/**
 * Converts stored double votes for the contract (rule G4), skipping proofs that it would reject.
 */
import { committeeIn, decodeCanonicalAs, unlessMalformed, type Committee } from '@scs/protocol/core';
import * as z from 'zod';
import { equivocationFault, type Equivocation } from '@scs/protocol/economy';

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const Head = z.object({
  genesis: digest,
  generation: z.bigint(),
  height: z.bigint(),
  stateRoot: digest,
  block: digest,
});
const Vote = z.object({ master: z.int().min(0).max(2), signature: z.string().regex(/^[0-9a-f]{128}$/) });
/** Either a certificate or a single vote. */
const Side = z.union([z.object({ head: Head, votes: z.array(Vote) }), z.object({ head: Head, vote: Vote })]);
const Proof = z.object({ first: Side, second: Side });
type Side = z.infer<typeof Side>;

const voteIn = (side: Side, master: number): Equivocation['votes'][number] | undefined => {
  const votes = 'votes' in side ? side.votes : [side.vote];
  const vote = votes.find((v) => v.master === master);
  return vote && { head: side.head, signature: vote.signature };
};

/** Returns undefined if the bytes prove nothing against that master. */
export const equivocationIn = (
  { master, proof }: { readonly master: number; readonly proof: Uint8Array },
  genesis: string,
  committee: Committee,
): Equivocation | undefined => {
  const sides = unlessMalformed(() => decodeCanonicalAs((value) => Proof.parse(value), proof));
  if (!sides) return undefined; // An old or invalid format stays on disk for operators.
  const first = voteIn(sides.first, master);
  const second = voteIn(sides.second, master);
  if (!first || !second) return undefined;
  const found: Equivocation = { master, votes: [first, second] };
  const committeeOfVote = committeeIn(committee, first.head.generation); // A vote still counts against its author after a recovery.
  return !committeeOfVote || equivocationFault(found, genesis, committeeOfVote) ? undefined : found;
};
