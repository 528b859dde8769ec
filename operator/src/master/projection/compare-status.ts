/** Compares the statuses in the API server with what the masters decided. */
import { hash } from 'node:crypto';
import { digestFault, entryDigest, type CertifiedDigest, type Committee } from '@scs/protocol/core';
import { BoundedMap } from '@scs/runtime';
import { sameJson } from '../../kube/same-json.ts';
import type { StatusProof } from './results/proof.ts';

export { sameJson };

interface Status {
  readonly proof?: StatusProof | undefined;
  readonly conditions?: readonly { readonly type: string }[] | undefined;
}

/** Drops the proof, which is compared separately, and sorts the conditions by type. */
const comparablePart = (status: Status): object => {
  const { proof: _proof, conditions = [], ...rest } = status;
  return { ...rest, conditions: conditions.toSorted((a, b) => (a.type < b.type ? -1 : 1)) };
};

/**
 * Returns the SHA3-256 digest of the entry that a proof covers, or undefined if the proof's value
 * and digest disagree.
 */
export const provedEntryDigest = ({ value, digest }: StatusProof): string | undefined => {
  if (value === '') return digest;
  const own = entryDigest(value);
  return digest === undefined || digest === own ? own : undefined;
};
export const leafOf = ({ key, siblings, head, votes }: StatusProof, digest: string): CertifiedDigest => ({
  key,
  digest,
  siblings,
  certificate: { head: { ...head, generation: BigInt(head.generation), height: BigInt(head.height) }, votes },
});

/** Accepts any valid proof of the same entry, because the root and paths change with each block. */
const isEquivalentProof = (
  found: StatusProof | undefined,
  wanted: StatusProof | undefined,
  genesis: string,
  committee: Committee,
): boolean => {
  if (!found || !wanted) return found === wanted;
  const entry = provedEntryDigest(found);
  return (
    entry !== undefined &&
    found.key === wanted.key &&
    (found.value !== '' || wanted.value === '') &&
    entry === provedEntryDigest(wanted) &&
    verifyProofCached(found, entry, genesis, committee)
  );
};

/** Digests of recently verified proofs. The same object is checked many times. */
const verifiedProofs = new BoundedMap<string, true>(4_096);
const verifyProofCached = (proof: StatusProof, entry: string, genesis: string, committee: Committee): boolean => {
  const digest = hash('sha256', JSON.stringify([genesis, committee.keys, proof]));
  if (verifiedProofs.has(digest)) return true;
  if (digestFault(leafOf(proof, entry), genesis, committee) !== undefined) return false;
  verifiedProofs.set(digest, true);
  return true;
};

/** Returns whether two statuses are equal, allowing for an older proof that is still valid. */
export const sameStatus = (found: Status | undefined, wanted: Status, genesis: string, committee: Committee): boolean =>
  found !== undefined &&
  sameJson(comparablePart(found), comparablePart(wanted)) &&
  isEquivalentProof(found.proof, wanted.proof, genesis, committee);
