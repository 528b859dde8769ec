/**
 * The port `Disk` is a master's durable storage (rules G4, X1). It holds decided blocks with their
 * certificates, the master's own votes, the latest state and sealed blobs. Every write except
 * `append` is durable when the call returns.
 */
import type { Certificate } from '@scs/protocol/core';

export interface StoredBlock {
  readonly height: bigint;
  /** The block's canonical bytes. */
  readonly bytes: Uint8Array;
  readonly certificate: Certificate;
}
/** A vote, stored before it is signed. Ed25519 is deterministic, so the signature is not stored. */
export interface StoredVote {
  readonly generation: bigint;
  readonly height: bigint;
  readonly stateRoot: string;
  readonly block: string;
  readonly bytes: Uint8Array;
}
/**
 * A block that this master signed for the register (N8). The chain may accept it until its
 * signatures expire, and other masters may then need its bytes.
 */
export interface SignedBlock {
  readonly block: string;
  readonly height: bigint;
  /** The expiry in chain time, in seconds. */
  readonly expires: bigint;
  readonly bytes: Uint8Array;
}
export type StateChange = readonly [key: string, value: Uint8Array | undefined];
export interface StoredBlob {
  readonly task: string;
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface Disk {
  /** The last decided block. */
  last(): StoredBlock | undefined;
  block(height: bigint): StoredBlock | undefined;
  /** Returns up to `limit` blocks from a height on. */
  blocks(from: bigint, limit: number): readonly StoredBlock[];
  /** Returns the entries of the latest state. */
  entries(): Iterable<readonly [string, Uint8Array]>;
  /** Returns the state's value for the key and any values from `keepFetched`. */
  valuesOf(key: string): readonly Uint8Array[];
  /** Stages entries of a peer's state until they are appended. This write is not durable. */
  keepFetched(entries: Iterable<readonly [string, Uint8Array]>): void;
  /** Drops the staged entries that the state contains. */
  forgetFetched(): void;
  /**
   * Writes a block, its certificate and the state changes atomically, and clears the block bytes of
   * older votes. The write is durable by the next vote. This is safe because two masters have
   * stored their votes with the block's bytes: after a power loss on all of them, only this block
   * can be decided again.
   */
  append(block: StoredBlock, changes: Iterable<StateChange>): void;
  /**
   * Deletes archived blocks and their votes. No vote at or below `last` is accepted afterwards
   * (G4), because this master has a certified block above it.
   */
  truncate(first: bigint, last: bigint): void;
  /** Returns the greatest height whose votes were deleted, or 0. */
  votesBelow(): bigint;
  /** Replaces all entries, for a state rebuilt from the blocks. */
  replaceEntries(entries: Iterable<readonly [string, Uint8Array]>): void;
  vote(generation: bigint, height: bigint): StoredVote | undefined;
  /**
   * Throws DiskError `VoteExists` when another vote is stored for the same generation and height
   * (G4).
   */
  storeVote(vote: StoredVote): void;
  keepSigned(signed: SignedBlock): void;
  signed(block: string): Uint8Array | undefined;
  /** Drops signed blocks up to the decided height, and those that expired before being anchored. */
  forgetSigned(decided: bigint, register?: { readonly height: bigint; readonly seconds: bigint }): void;
  /** Stores proof that a master signed twice, for operators and for slashing. */
  storeOffence(what: { readonly master: number; readonly height: bigint; readonly proof: Uint8Array }): void;
  offences(): number;
  /** Returns up to `limit` of the oldest proofs. */
  offenceProofs(limit: number): readonly { readonly master: number; readonly proof: Uint8Array }[];
  putBlob(blob: StoredBlob): void;
  blob(task: string, name: string): Uint8Array | undefined;
  blobSizes(task: string): readonly { readonly name: string; readonly size: number }[];
  blobTasks(): readonly string[];
  /** Deletes a task's blobs whose names have the prefix, or all of them without a prefix. */
  dropBlobs(task: string, prefix?: string): void;
  /** Runs `work` atomically. If not `durable`, it becomes durable with the next durable write. */
  transaction(durable: boolean, work: () => void): void;
  close(): void;
}

export type DiskErrorCode =
  | 'DiskInUse'
  | 'DiskCorrupt'
  | 'DiskForeign'
  | 'DiskFormat'
  | 'DiskFull'
  | 'DiskFailed'
  | 'VoteExists';
const advice: { readonly [F in DiskErrorCode]: string } = {
  DiskInUse: 'Another process has the file open; a master runs once. Stop the other one.',
  DiskCorrupt:
    'The file is damaged. Move it away and start again with an empty volume: the master fetches the log from the others and votes again once it is past what it may have voted for.',
  DiskForeign: 'The file belongs to another group or another master. Mount the right volume, or an empty one.',
  DiskFormat: 'The file was written by a newer program. Run that version or later.',
  DiskFull: 'The volume is full. Enlarge it; nothing was lost.',
  DiskFailed:
    'The volume does not take writes. Fix or replace it: what was written last may be gone, and nothing more is said.',
  VoteExists: 'This master has voted at that height already and never votes twice. Two processes may share its key.',
};
export class DiskError extends Error {
  readonly code: DiskErrorCode;
  constructor(code: DiskErrorCode, detail: string, options?: ErrorOptions) {
    super(`${detail}. ${advice[code]}`, options);
    this.name = 'DiskError';
    this.code = code;
  }
}

/**
 * Wraps a system call's error. A full disk loses nothing. After any other error, written data may
 * be lost and the write is never retried.
 */
export const asDiskError = (path: string, error: unknown): unknown => {
  if (!(error instanceof Error) || error instanceof DiskError || !('code' in error)) return error;
  const full = error.code === 'ENOSPC' || error.code === 'EDQUOT';
  return new DiskError(full ? 'DiskFull' : 'DiskFailed', `${path}: ${error.message}`, { cause: error });
};
