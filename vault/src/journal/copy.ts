/**
 * The journal's copy outside the volume (rule B8). Each entry is written there, encrypted, before
 * it takes effect. The copy is authoritative: a database that is behind it catches up before it
 * serves.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { concat, fromHex, utf8 } from '@scs/protocol/core';
import { CodedError } from '@scs/runtime';
import type { JournalEntry, JournalHead } from './chain.ts';

export class JournalError extends CodedError<
  'JournalUnavailable' | 'JournalMoved' | 'JournalDamaged' | 'JournalForked' | 'JournalLost'
> {}

/**
 * The enterprise chooses the copy's location. Only one Vault writes to it at a time. Every method
 * throws JournalError.
 */
export interface JournalCopy {
  /** Returns the head of the last durable entry. */
  head(): Promise<JournalHead>;
  /**
   * Appends durably. A crash may leave only the first few entries. Throws JournalMoved if `after`
   * is not the head.
   */
  append(after: JournalHead, entries: readonly JournalEntry[]): Promise<void>;
  /** Yields the entries after `sequence`, in order. */
  read(sequence: bigint): AsyncIterable<JournalEntry>;
  readonly attachments: AttachmentFiles;
}

/** The files of `attachment-files.ts`, by their decimal IDs. Every method throws JournalError. */
export interface AttachmentFiles {
  /** Writes atomically and durably. */
  put(id: string, sealed: Uint8Array): Promise<void>;
  get(id: string): Promise<Uint8Array | undefined>;
  /** A missing file is no error. */
  remove(id: string): Promise<void>;
  list(): Promise<readonly string[]>;
  hasRoom(): Promise<boolean>;
}

/** The file of the Vault's wrapped keys, beside the copy. Both methods throw JournalError. */
export interface SpareKeyFile {
  readSpareKeys(): Promise<string | undefined>;
  writeSpareKeys(text: string): Promise<void>;
}
export const SPARE_KEYS = 'spare-keys.json';

/**
 * Seals a Vault's entries with its journal key (hex), binding each to its position in the chain.
 */
export class EntrySeal {
  readonly #key: Uint8Array;
  readonly #vault: string;
  constructor(journalKey: string, vault: string) {
    this.#key = fromHex(journalKey);
    this.#vault = vault;
  }
  #associatedData({ sequence, head }: JournalHead): Uint8Array {
    return utf8(`${this.#vault}|${sequence}|${head}`);
  }
  /**
   * Returns the IV (12 bytes), the encrypted nonce (32 bytes) and entry, and the GCM tag (16
   * bytes).
   */
  seal(entry: JournalEntry): Uint8Array {
    const iv = randomBytes(12);
    const cipher = createCipheriv('aes-256-gcm', this.#key, iv).setAAD(this.#associatedData(entry));
    return concat(iv, cipher.update(concat(entry.nonce, entry.entry)), cipher.final(), cipher.getAuthTag());
  }
  /** Throws JournalDamaged if the key, Vault or position is wrong, or the bytes were altered. */
  open(at: JournalHead, sealed: Uint8Array): JournalEntry {
    try {
      const decipher = createDecipheriv('aes-256-gcm', this.#key, sealed.subarray(0, 12)).setAAD(
        this.#associatedData(at),
      );
      decipher.setAuthTag(sealed.subarray(-16));
      const plain = concat(decipher.update(sealed.subarray(12, -16)), decipher.final());
      return { ...at, nonce: plain.slice(0, 32), entry: plain.slice(32) };
    } catch (error) {
      throw new JournalError(
        'JournalDamaged',
        `entry ${at.sequence} of the journal's copy does not open: another key or Vault, or altered`,
        error,
      );
    }
  }
}
