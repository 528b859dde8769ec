/** The port `Peer` is another master. Calls end in bounded time, and may fail or return lies. */
import type { AnchorStatement } from '@scs/protocol/log';
import type { Certificate, CertificateVote, Head, MerklePart } from '@scs/protocol/core';
import type { StoredBlock } from './storage/disk.ts';

export interface BlockProposal {
  readonly statement: AnchorStatement;
  readonly signature: string;
  /**
   * The block's canonical bytes. They are empty if the statement begins a new generation of
   * masters, because it then names a block that is already certified.
   */
  readonly bytes: Uint8Array;
}
export type SignResult =
  | { readonly ok: true; readonly signature: string }
  /** `command` is the index of the command that the peer objects to. */
  | { readonly ok: false; readonly code: string; readonly message: string; readonly command?: number };

/** A master's vote or certificate for the requested height. */
export interface VoteReply {
  readonly vote?: CertificateVote;
  readonly certificate?: Certificate;
}

/** A master's progress. */
export interface PeerTip {
  /** The certificate of its last decided block. */
  readonly certificate: Certificate | undefined;
  /** The master's clock, in milliseconds. */
  readonly time: number;
  /** The code of what hinders the master. It is empty if nothing does. */
  readonly condition: string;
  /** Whether it hears each of the other two. */
  readonly links: readonly { readonly to: number; readonly state: string }[];
}

export interface Peer {
  readonly index: number;
  /** Forwards waiting commands as canonical bytes, so that the next proposer can include them. */
  bring(commands: readonly Uint8Array[]): Promise<void>;
  /** Asks for the second signature. */
  sign(proposal: BlockProposal): Promise<SignResult>;
  /** Sends a decide vote. The peer replies with its own vote or the certificate. */
  vote(head: Head, vote: CertificateVote): Promise<VoteReply>;
  /** Returns the bytes of a block that the peer has signed but not decided. */
  body(digest: string): Promise<Uint8Array | undefined>;
  last(): Promise<PeerTip>;
  /** Returns the last decided block. The peer keeps its state while `part` is called. */
  snapshot(): Promise<StoredBlock | undefined>;
  /**
   * Returns a subtree of the snapshot's state, as its entries or as the hashes of its two halves.
   * `prefix` has the leading bits of the subtree's hashed keys, such as "01".
   */
  part(height: bigint, prefix: string): Promise<MerklePart | undefined>;
  /** Yields some certified blocks from a height on. */
  history(from: bigint, signal: AbortSignal): AsyncIterable<StoredBlock>;
}

/** The server side of `Peer`. TLS authenticates `from`. */
export interface PeerHandlers {
  bring(from: number, commands: readonly Uint8Array[]): void;
  sign(from: number, proposal: BlockProposal): Promise<SignResult>;
  vote(from: number, head: Head, vote: CertificateVote): VoteReply;
  body(digest: string): Uint8Array | undefined;
  last(): PeerTip;
  snapshot(from: number): StoredBlock | undefined;
  part(from: number, height: bigint, prefix: string): MerklePart | undefined;
}
