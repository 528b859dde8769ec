/** Checks a line of a Vault's log against the masters' certificate, offline (ADR 0120). */
import { committeeIn, leafFault, type CertifiedLeaf } from '../../core/certificate.ts';
import { fromHex, fromUtf8, hex, utf8 } from '../../core/encoding/bytes.ts';
import { decodeCanonical, encodeCanonical } from '../../core/encoding/canonical.ts';
import { genesisDigest, type Genesis } from '../../governance/genesis.ts';
import type { Policy } from '../../governance/policy.ts';
import { committeeOf } from '../../log/succession.ts';
import { provenPieces, taskOfLeaf } from '../../log/task-leaf.ts';
import { certifiedUse, VaultUse } from './vault-use.ts';

type Envelope = Omit<CertifiedLeaf, 'value' | 'pieces'> & {
  readonly pieces: readonly { readonly name: string; readonly value: string; readonly siblings: readonly string[] }[];
};

/**
 * Writes a certified leaf as two lines: its proof, and then the task's record. The record stays
 * text, so that it compresses together with the line that quotes it.
 */
export const encodeTaskProof = ({ value, pieces = [], ...leaf }: CertifiedLeaf): string => {
  const envelope: Envelope = {
    ...leaf,
    pieces: pieces.map((piece) => ({ ...piece, value: fromUtf8(piece.value), siblings: piece.siblings.map(hex) })),
  };
  return `${fromUtf8(encodeCanonical(envelope))}\n${fromUtf8(fromHex(value))}`;
};

const decodeTaskProof = (proof: string): CertifiedLeaf => {
  const end = proof.indexOf('\n');
  const { pieces, ...leaf } = decodeCanonical(utf8(proof.slice(0, end))) as Envelope;
  return {
    ...leaf,
    value: hex(utf8(proof.slice(end + 1))),
    pieces: pieces.map((piece) => ({ ...piece, value: utf8(piece.value), siblings: piece.siblings.map(fromHex) })),
  };
};

/** The masters' record does not have these. The Vault's journal vouches for them. */
const OWN_FIELDS: readonly string[] = ['reads', 'limit', 'computation', 'certified', 'difference'];

/**
 * Returns a function that checks lines of this Vault's log. `genesis` has the current masters.
 * Earnings are checked if `policies` has the task's policy.
 */
export const useChecker = (vault: string, genesis: Genesis, policies: readonly Policy[]) => {
  const group = genesisDigest(genesis);
  const committee = committeeOf(genesis);

  const problemOf = (use: VaultUse, leaf: CertifiedLeaf): string | undefined => {
    if (leaf.key !== `task/${use.uid}`) return 'the certificate is of another task';
    // A use has happened, even if a recovery from an old backup has since given up its block.
    const signers = genesis.chain ? committee : (committeeIn(committee, leaf.certificate.head.generation) ?? committee);
    const fault = leafFault(leaf, group, signers);
    if (fault) return `the masters' certificate does not hold (${fault.code})`;
    const pieces = provenPieces(leaf, { vaults: [vault] }, leaf.pieces ?? []);
    if (!pieces) return "the certificate does not cover this Vault's part";
    const record = taskOfLeaf({ value: leaf.value, pieces });
    const shares = policies.find(({ version }) => version === record.policyVersion)?.fees.shares;
    const certified = certifiedUse(record, vault, genesis, shares);
    if (!certified) return 'the certified task did not ask this Vault';
    const differing = VaultUse.keyof()
      .options.filter((field) => !OWN_FIELDS.includes(field) && (field !== 'earnings' || shares))
      .filter((field) => JSON.stringify(use[field]) !== JSON.stringify(certified[field]));
    return differing.length === 0 ? undefined : `the masters certified another ${differing.join(', ')}`;
  };

  /** Returns undefined if the masters certified what the line says. The proof is untrusted. */
  return (use: VaultUse, proof: string): string | undefined => {
    if (use.difference) return `the masters certified another ${Object.keys(use.difference.certified).join(', ')}`;
    try {
      return problemOf({ ...use, ...use.certified }, decodeTaskProof(proof));
    } catch {
      return 'the proof is damaged';
    }
  };
};
