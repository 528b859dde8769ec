/**
 * The BCS layouts that `contracts/scs/sources/settlement.move` reads (rules P3, P5, E3). A batch is
 * the state leaf `batch/<number>`, and a committee is the leaf `committee/<generation>`.
 */
import { bcs } from '@mysten/bcs';
import { Address, Bytes32, U64 } from '../core/encoding/bcs.ts';
import { hex } from '../core/encoding/bytes.ts';
import { sha3, taggedHash } from '../core/encoding/hash.ts';

/** Base units of SYM (10^-8). */
export interface Transfer {
  readonly account: string;
  readonly amount: bigint;
}
export interface Batch {
  readonly number: bigint;
  readonly epoch: bigint;
  readonly tasksRoot: string;
  readonly taskCount: bigint;
  /** Amounts taken from escrows. Addresses are unique and ascending. */
  readonly debits: readonly Transfer[];
  /** Amounts added to actors' claimable balances. Addresses are unique and ascending. */
  readonly credits: readonly Transfer[];
  /** Amounts for the dividend pot and the treasury: debits = credits + dividends + treasury. */
  readonly dividends: bigint;
  readonly treasury: bigint;
}
/** One settled task, which anyone can prove against `tasksRoot`. */
export interface SettlementLeaf {
  readonly envelope: string;
  readonly submitter: string;
  readonly quote: bigint;
  readonly charge: bigint;
  readonly refund: bigint;
  readonly evidence: string;
}

export const TransferBcs = bcs.struct('Transfer', { account: Address, amount: U64 });
export const BatchBcs = bcs.struct('Batch', {
  number: U64,
  epoch: U64,
  tasksRoot: Bytes32,
  taskCount: U64,
  debits: bcs.vector(TransferBcs),
  credits: bcs.vector(TransferBcs),
  dividends: U64,
  treasury: U64,
});
export const SettlementLeafBcs = bcs.struct('SettlementLeaf', {
  envelope: Bytes32,
  submitter: Address,
  quote: U64,
  charge: U64,
  refund: U64,
  evidence: Bytes32,
});
export const CommitteeBcs = bcs.struct('Committee', { generation: U64, keys: bcs.vector(Bytes32) });

export const encodeBatch = (batch: Batch): Uint8Array => BatchBcs.serialize(batch).toBytes();
export const decodeBatch = (bytes: Uint8Array): Batch => BatchBcs.parse(bytes);
export const encodeSettlementLeaf = (leaf: SettlementLeaf): Uint8Array => SettlementLeafBcs.serialize(leaf).toBytes();
export const encodeCommittee = (c: { generation: bigint; keys: readonly string[] }): Uint8Array =>
  CommitteeBcs.serialize({ generation: c.generation, keys: [...c.keys] }).toBytes();

/** The number of the first batch. The contract accepts only consecutive numbers (P4). */
export const FIRST_BATCH = 1n;

export const batchKey = (number: bigint): string => `batch/${number}`;
export const committeeKey = (generation: bigint): string => `committee/${generation}`;

/**
 * Returns the Merkle root of an ordered list (RFC 6962, section 2.1, with SHA3-256). A leaf is
 * H(0x00 || bytes), and a node is H(0x01 || l || r). The list is split at the largest power of two
 * below its length. The empty list has the hash of no bytes.
 */
export const listRoot = (leaves: readonly Uint8Array[]): Uint8Array => {
  if (leaves.length === 0) return sha3();
  if (leaves.length === 1) return sha3(Uint8Array.of(0), leaves[0]!);
  const split = splitOf(leaves.length);
  return sha3(Uint8Array.of(1), listRoot(leaves.slice(0, split)), listRoot(leaves.slice(split)));
};

/** Returns the siblings from the leaf upwards (RFC 6962, section 2.1.1). */
export const listPath = (index: number, leaves: readonly Uint8Array[]): Uint8Array[] => {
  if (leaves.length <= 1) return [];
  const split = splitOf(leaves.length);
  return index < split
    ? [...listPath(index, leaves.slice(0, split)), listRoot(leaves.slice(split))]
    : [...listPath(index - split, leaves.slice(split)), listRoot(leaves.slice(0, split))];
};

/**
 * Returns the root that a leaf and its path lead to, or undefined if the path has the wrong length
 * for the count.
 */
export const rootFromPath = (
  index: number,
  count: number,
  leaf: Uint8Array,
  path: readonly Uint8Array[],
): Uint8Array | undefined => {
  if (index < 0 || index >= count) return undefined;
  if (count === 1) return path.length === 0 ? sha3(Uint8Array.of(0), leaf) : undefined;
  const sibling = path.at(-1);
  if (!sibling || sibling.length !== 32) return undefined;
  const split = splitOf(count);
  const left = index < split;
  const below = left
    ? rootFromPath(index, split, leaf, path.slice(0, -1))
    : rootFromPath(index - split, count - split, leaf, path.slice(0, -1));
  if (!below) return undefined;
  return left ? sha3(Uint8Array.of(1), below, sibling) : sha3(Uint8Array.of(1), sibling, below);
};

const splitOf = (count: number): number => 2 ** (31 - Math.clz32(count - 1));

/**
 * Returns the evidence digest of a settlement leaf. The leaf's charge and refund can be public,
 * because neither depends on the contents of records (K1).
 */
export const evidenceDigest = (bytes: Uint8Array): string => hex(taggedHash('SCS::evidence', bytes));
