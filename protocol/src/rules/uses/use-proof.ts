/**
 * Checks a line of a Vault's log against the masters' certificate, offline
 * (docs/design/governance.md, "A Vault's audit log").
 *
 * Each line is a `VaultUse`, which describes one task that asked the Vault. Its proof is the task's
 * record, as a leaf of the state that the masters certified. The record of a task with many Vaults
 * has further leaves, called pieces.
 */
import { committeeIn, leafFault, type CertifiedLeaf, type Committee } from '../../core/certificate.ts';
import { fromHex, fromUtf8, hex, utf8 } from '../../core/encoding/bytes.ts';
import { decodeCanonical, encodeCanonical } from '../../core/encoding/canonical.ts';
import { genesisDigest, type Genesis } from '../../governance/genesis.ts';
import type { Policy } from '../../governance/policy.ts';
import { committeeOf } from '../../log/succession.ts';
import { provenPieces, taskOfLeaf } from '../../log/task-leaf.ts';
import { certifiedUse, VaultUse } from './vault-use.ts';

type ProofHeader = Omit<CertifiedLeaf, 'value' | 'pieces'> & {
  readonly pieces: readonly { readonly name: string; readonly value: string; readonly siblings: readonly string[] }[];
};

/**
 * Writes a certified leaf as two lines: its proof, and then the task's record. The record stays
 * text, so that it compresses together with the line that quotes it.
 */
export const encodeTaskProof = ({ value, pieces = [], ...leaf }: CertifiedLeaf): string => {
  const header: ProofHeader = {
    ...leaf,
    pieces: pieces.map((piece) => ({ ...piece, value: fromUtf8(piece.value), siblings: piece.siblings.map(hex) })),
  };
  return `${fromUtf8(encodeCanonical(header))}\n${fromUtf8(fromHex(value))}`;
};

const decodeTaskProof = (proof: string): CertifiedLeaf => {
  const end = proof.indexOf('\n');
  const { pieces, ...leaf } = decodeCanonical(utf8(proof.slice(0, end))) as ProofHeader;
  return {
    ...leaf,
    value: hex(utf8(proof.slice(end + 1))),
    pieces: pieces.map((piece) => ({ ...piece, value: utf8(piece.value), siblings: piece.siblings.map(fromHex) })),
  };
};

/** The fields of a line that the masters' record lacks. The Vault's journal vouches for them. */
const OWN_FIELDS: readonly string[] = ['reads', 'limit', 'computation', 'certified', 'difference'];

/** The trusted values against which all lines of one Vault's log are checked. */
interface Trust {
  readonly vault: string;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly committee: Committee;
  readonly policies: readonly Policy[];
}

/** Returns undefined if the masters certified what the line says. The proof is untrusted. */
type UseCheck = (use: VaultUse, proof: string) => string | undefined;

const signersOf = ({ certificate }: CertifiedLeaf, { genesis, committee }: Trust): Committee => {
  if (genesis.chain) return committee;
  // Use the committee of the certificate's own generation. The use did happen, even if a recovery
  // from an old backup has since discarded its block.
  return committeeIn(committee, certificate.head.generation) ?? committee;
};

const differingFields = (use: VaultUse, certified: VaultUse, checksEarnings: boolean): string[] => {
  const fields = VaultUse.keyof().options;
  const unchecked = checksEarnings ? OWN_FIELDS : [...OWN_FIELDS, 'earnings'];
  return fields
    .filter((field) => !unchecked.includes(field))
    .filter((field) => JSON.stringify(use[field]) !== JSON.stringify(certified[field]));
};

/** Verifies the leaf, derives the line again from its task, and compares the two lines. */
const useProblem = (use: VaultUse, leaf: CertifiedLeaf, trust: Trust): string | undefined => {
  const { vault, genesis, policies } = trust;
  if (leaf.key !== `task/${use.uid}`) return 'the certificate is of another task';
  const fault = leafFault(leaf, trust.genesisDigest, signersOf(leaf, trust));
  if (fault) return `the masters' certificate does not hold (${fault.code})`;
  const pieces = provenPieces(leaf, { vaults: [vault] }, leaf.pieces ?? []);
  if (!pieces) return "the certificate does not cover this Vault's part";

  const record = taskOfLeaf({ value: leaf.value, pieces });
  const shares = policies.find(({ version }) => version === record.policyVersion)?.fees.shares;
  const certified = certifiedUse(record, vault, genesis, shares);
  if (!certified) return 'the certified task did not ask this Vault';
  const differing = differingFields(use, certified, shares !== undefined);
  return differing.length === 0 ? undefined : `the masters certified another ${differing.join(', ')}`;
};

/**
 * Returns a function that checks lines of this Vault's log. `genesis` has the current masters.
 * Earnings are checked if `policies` has the task's policy.
 */
export const useChecker = (vault: string, genesis: Genesis, policies: readonly Policy[]): UseCheck => {
  const trust = { vault, genesis, genesisDigest: genesisDigest(genesis), committee: committeeOf(genesis), policies };
  return (use, proof) => {
    if (use.difference) return `the masters certified another ${Object.keys(use.difference.certified).join(', ')}`;
    try {
      // `certified` has the masters' time and budget, which may honestly differ from the Vault's.
      return useProblem({ ...use, ...use.certified }, decodeTaskProof(proof), trust);
    } catch {
      return 'the proof is damaged';
    }
  };
};
