/** Converts certified leaves to the form used in statuses and result files (rule N6). */
import { encodeCanonical, entryDigest, fromUtf8, type CertifiedLeaf } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';

export type StatusProof = NonNullable<NonNullable<Task['status']>['proof']>;
/**
 * The longest record that a status holds, in hex digits. The proof of a larger record is available
 * from the result's ConfigMap and from the masters.
 */
const MAX_HEX = 65_536;

export const proofOf = (leaf: CertifiedLeaf): StatusProof | undefined => {
  if (leaf.value.length > MAX_HEX) return undefined;
  const { genesis, generation, height, stateRoot, block } = leaf.certificate.head;
  return {
    key: leaf.key,
    value: leaf.value,
    siblings: [...leaf.siblings],
    head: { genesis, generation: generation.toString(), height: height.toString(), stateRoot, block },
    votes: leaf.certificate.votes.map(({ master, signature }) => ({ master, signature })),
  };
};

/**
 * Returns a proof that has only the record's digest. A task's record is about ten kilobytes and
 * would swamp `kubectl describe`. The full record is in the result's ConfigMap (`task.leaf`) and in
 * the log.
 */
export const shortProofOf = (leaf: CertifiedLeaf): StatusProof | undefined => {
  const proof = proofOf({ ...leaf, value: '' });
  return proof && { ...proof, digest: entryDigest(leaf.value) };
};

/** Returns the text of a `.leaf` file. */
export const leafFile = (leaf: CertifiedLeaf): string => fromUtf8(encodeCanonical(leaf));

/** Returns the `proof` field to spread into a status, or nothing if there is no leaf. */
export const proofField = (leaf: CertifiedLeaf | undefined) => {
  const proof = leaf && proofOf(leaf);
  return proof ? { proof } : {};
};
