/** Collects the two signatures with which a generation's order begins in the register. */
import type { Committee } from '@scs/protocol/core';
import { isAnchored, signAnchor } from '@scs/protocol/log';
import type { BlockProposal, Peer } from '../peers.ts';
import type { AnchoredBlock } from '../register.ts';

interface Signers {
  readonly index: number;
  /** The seed of this master's durable key, in hex. */
  readonly seed: string;
  readonly peers: readonly Peer[];
}

/** Returns undefined if every peer refuses or is unreachable. The log's next step asks again. */
export const signBeginning = async (
  { peers, seed, index }: Signers,
  committee: Committee,
  statement: BlockProposal['statement'],
): Promise<AnchoredBlock | undefined> => {
  const own = signAnchor(seed, index, 'begin', statement);
  const proposal: BlockProposal = { statement, signature: own.signature, bytes: new Uint8Array() };
  for (const peer of peers) {
    const answer = await peer.sign(proposal).catch(() => undefined);
    if (!answer?.ok) continue;
    const signatures = [own, { master: peer.index, signature: answer.signature }].toSorted(
      (a, b) => a.master - b.master,
    );
    if (isAnchored(committee.keys, 'begin', statement, signatures)) return { ...statement, signatures };
  }
  return undefined;
};
