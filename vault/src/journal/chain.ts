/**
 * The journal (rule B8) is a hash chain of every change to the ledger, consents, records and
 * outputs. Each entry has a random nonce, so the head reveals nothing. An entry holds everything
 * that is needed to redo its change, except the records themselves.
 *
 * This folder has the chain and its copies outside the volume, and knows no database. The store
 * writes and replays the entries, in `store/journaling`.
 */
import { createHash, randomBytes } from 'node:crypto';
import { encodeCanonical, fromHex, hex, taggedHash } from '@scs/protocol/core';

export interface JournalHead {
  readonly sequence: bigint;
  /** A digest in hex. */
  readonly head: string;
}
export interface JournalEntry extends JournalHead {
  /** Prevents the head from revealing the entry. */
  readonly nonce: Uint8Array;
  /** The entry's canonical encoding. */
  readonly entry: Uint8Array;
}
export type JournalKind =
  | 'lost'
  | 'succession'
  | 'records'
  | 'same-records'
  | 'undo'
  | 'waive'
  | 'consents'
  | 'consent'
  | 'bases'
  | 'covered'
  | 'subject-key'
  | 'document'
  | 'attachment'
  | 'verdicts'
  | 'erase'
  | 'awaited-erasure'
  | 'aliases'
  | 'twins'
  | 'due-reads'
  | 'refused-delivery'
  | 'cohort'
  | 'reserve'
  | 'open'
  | 'refresh'
  | 'output'
  | 'join'
  | 'request'
  | 'key-changes'
  | 'terms'
  | 'use'
  | 'incidents'
  | 'commit'
  | 'release'
  | 'replenish'
  | 'offer'
  | 'batch'
  | 'activate'
  | 'wallet-owner'
  | 'wallets'
  | 'hold-end'
  | 'accruals'
  | 'dividends';

export const EMPTY_JOURNAL_HEAD: JournalHead = { sequence: 0n, head: '0'.repeat(64) };

export const nextHead = (before: string, nonce: Uint8Array, entry: Uint8Array): string =>
  hex(taggedHash('SCS::journal', fromHex(before), nonce, entry));

/** Builds the entry that follows a head, from its canonical encoding. */
export const chained = (before: JournalHead, entry: Uint8Array): JournalEntry => {
  const nonce = Uint8Array.from(randomBytes(32));
  return { sequence: before.sequence + 1n, head: nextHead(before.head, nonce, entry), nonce, entry };
};
/** Builds the entry that follows a head. */
export const entryAfter = (before: JournalHead, kind: JournalKind, content: object): JournalEntry =>
  chained(before, encodeCanonical({ kind, ...content }));

/**
 * Blinds a head for a statement with the given number. Without the key, nobody can tell whether two
 * statements carry the same head.
 */
export const blindedHead = ({ sequence, head }: JournalHead, key: string): string =>
  createHash('sha256').update(`${key} ${sequence} ${head}`).digest('hex');
