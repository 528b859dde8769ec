/**
 * Turns an anchored block into a certificate by fetching its bytes and exchanging votes (G4, N7).
 */
import { digest, type Certificate, type CertificateVote, type Head } from '@scs/protocol/core';
import type { Disk } from './storage/disk.ts';
import type { VoteReply, Peer } from './peers.ts';
import type { AnchoredBlock } from './register.ts';
import type { Replica } from './replica.ts';
import type { CommandFault } from './rules-port.ts';
import type { VotePool } from './vote-pool.ts';

export interface VotingOptions {
  readonly replica: Replica;
  readonly disk: Disk;
  readonly votes: VotePool;
  readonly peers: readonly Peer[];
}
/** `lacking` means that the block's bytes or the second vote are still missing. */
export type VotingOutcome =
  | { readonly kind: 'decided' | 'lacking' }
  | { readonly kind: 'refused'; readonly fault: CommandFault };

/** Throws DiskError, including `VoteExists`, or ReplicaError if this master must halt. */
export const voteFor = async (o: VotingOptions, anchored: AnchoredBlock): Promise<VotingOutcome> => {
  const { replica, votes, peers } = o;
  const isDecided = (): boolean => replica.height() >= anchored.height;
  const bytes = await fetchBody(o, anchored);
  if (isDecided()) return { kind: 'decided' };
  if (!bytes) return { kind: 'lacking' };
  const evaluation = replica.evaluate(bytes);
  if (!evaluation.ok) return { kind: 'refused', fault: evaluation.fault };
  const { head } = evaluation.evaluated;
  const decide = (certificate: Certificate | undefined): void => {
    if (certificate && !isDecided()) replica.decide(bytes, certificate);
  };
  // An earlier attempt sent this master's vote, and peers also get it in reply to theirs.
  if (votes.own(head.height)) decide(votes.certificate(head));
  if (isDecided()) return { kind: 'decided' };
  const vote = votes.cast(evaluation.evaluated);
  // Send the vote even if it completes the certificate here, because peers may need it.
  const asked = peers.map(async (peer) => {
    const reply = await sendVote(peer, head, vote);
    if (reply?.vote) votes.add(head, reply.vote);
    const theirs = reply?.certificate;
    if (theirs?.head.block === head.block && votes.verifyCertificate(theirs)) decide(theirs);
  });
  let allAnswered = false;
  const allReplies = Promise.all(asked).then(() => void (allAnswered = true));
  for (;;) {
    const next = votes.next();
    decide(votes.certificate(head));
    if (isDecided()) return { kind: 'decided' };
    if (allAnswered) return { kind: 'lacking' };
    await Promise.race([allReplies, next]); // A silent peer must not delay the other two masters.
  }
};
/** Returns undefined if the peer is unreachable. */
const sendVote = (peer: Peer, head: Head, vote: CertificateVote): Promise<VoteReply | undefined> =>
  peer.vote(head, vote).catch(() => undefined);

/**
 * Gets the block's bytes from disk or a peer. Both signers have them, and one at least is honest.
 */
const fetchBody = async (
  { disk, peers }: VotingOptions,
  { block, height, expires }: AnchoredBlock,
): Promise<Uint8Array | undefined> => {
  const own = disk.signed(block);
  if (own) return own;
  const asked = peers.map(async (peer) => {
    const bytes = await peer.body(block);
    if (!bytes || digest('block', bytes) !== block) throw new Error('it does not have the block');
    return bytes;
  });
  const bytes = await Promise.any(asked).catch(() => undefined);
  if (bytes) disk.keepSigned({ block, height, expires, bytes });
  return bytes;
};
