/**
 * A journal's copy in a bucket (rule B8). Each append is one object, named by its first sequence
 * and created only if absent. Two Vaults therefore cannot both write the same sequence: the second
 * is rejected and catches up. Some stores ignore that condition, so the copy tests it first.
 */
import { concat, utf8 } from '@scs/protocol/core';
import { CloudError, type Bucket } from '@scs/runtime/cloud';
import { bucketAttachments } from './attachment-files.ts';
import { EMPTY_JOURNAL_HEAD, type JournalEntry, type JournalHead } from './chain.ts';
import {
  JournalError,
  SPARE_KEYS,
  type AttachmentFiles,
  type EntrySeal,
  type JournalCopy,
  type SpareKeyFile,
} from './copy.ts';
import {
  segmentFirstSequence,
  segmentName,
  encodeJournalRecord,
  parseJournalRecords,
  type RawRecord,
} from './records.ts';

const FOLDER = 'journal/';
/** Each object of entries has a leading zero, so this prefix lists none of the attachments. */
const ENTRIES = `${FOLDER}0`;
const PROBE = `${FOLDER}probe`;
const MAX_OBJECT_BYTES = 1024 ** 3;
const MAX_KEY_BYTES = 64 * 1024;

interface BucketTail {
  readonly head: JournalHead;
  /** The first sequence of the last object. */
  readonly first: bigint;
}

export class BucketCopy implements JournalCopy, SpareKeyFile {
  readonly attachments: AttachmentFiles;
  readonly #bucket: Bucket;
  readonly #seal: EntrySeal;
  #tail: BucketTail | undefined;
  #isProbed = false;
  constructor(bucket: Bucket, seal: EntrySeal) {
    this.#bucket = bucket;
    this.#seal = seal;
    this.attachments = bucketAttachments(bucket);
  }

  async head(): Promise<JournalHead> {
    return this.#withJournalErrors(async () => {
      if (!this.#isProbed) await this.#probe();
      const known = this.#tail;
      // The listing includes the last known object, to detect a copy that was deleted or replaced.
      const listed = await this.#listFirstSequences(known && known.first - 1n);
      const last = listed.at(-1);
      if (known && listed[0] !== known.first)
        throw new JournalError('JournalUnavailable', "the journal's copy has vanished");
      if (last === undefined) return EMPTY_JOURNAL_HEAD;
      if (last !== known?.first) {
        const { sequence, head } = (await this.#records(last)).at(-1)!;
        this.#tail = { head: { sequence, head }, first: last };
      }
      return this.#tail!.head;
    });
  }

  async append(after: JournalHead, entries: readonly JournalEntry[]): Promise<void> {
    if (entries.length === 0) return;
    const copyHead = await this.head();
    if (copyHead.sequence !== after.sequence || copyHead.head !== after.head) throw movedError(copyHead, after);
    const first = entries[0]!.sequence;
    const last = entries.at(-1)!;
    // Clear the cached tail, so that the next call lists the bucket if this write fails.
    this.#tail = undefined;
    await this.#withJournalErrors(async () => {
      const body = Uint8Array.from(concat(...entries.map((entry) => encodeJournalRecord(entry, this.#seal))));
      await this.#bucket.putNew(FOLDER + segmentName(first), body).catch((error: unknown) => {
        throw isConflict(error) ? movedError(copyHead, after) : error;
      });
    });
    this.#tail = { head: { sequence: last.sequence, head: last.head }, first };
  }

  async *read(sequence: bigint): AsyncGenerator<JournalEntry, void> {
    const objects = await this.#withJournalErrors(() => this.#listFirstSequences());
    for (const [i, first] of objects.entries()) {
      const next = objects[i + 1];
      const hasLaterEntries = next === undefined || next > sequence + 1n;
      if (!hasLaterEntries) continue;
      const records = await this.#withJournalErrors(() => this.#records(first));
      for (const { sealed, ...at } of records) if (at.sequence > sequence) yield this.#seal.open(at, sealed);
    }
  }

  readSpareKeys(): Promise<string | undefined> {
    return this.#withJournalErrors(async () => {
      const bytes = await this.#bucket.get(FOLDER + SPARE_KEYS, MAX_KEY_BYTES).catch((error: unknown) => {
        if (error instanceof CloudError && error.code === 'CloudMissing') return undefined;
        throw error;
      });
      return bytes && Buffer.from(bytes).toString();
    });
  }

  writeSpareKeys(text: string): Promise<void> {
    return this.#withJournalErrors(() => this.#bucket.put(FOLDER + SPARE_KEYS, [utf8(text)]));
  }

  /** Creates one object twice. A store that allows this could acknowledge two entries, and keep one. */
  async #probe(): Promise<void> {
    const isRefused = (): Promise<boolean> =>
      this.#bucket.putNew(PROBE, utf8('probe')).then(
        () => false,
        (error: unknown) => isConflict(error) || Promise.reject(error),
      );
    this.#isProbed = (await isRefused()) || (await isRefused());
    if (!this.#isProbed)
      throw new JournalError(
        'JournalUnavailable',
        'spec.journal: this store ignores If-None-Match, so it could lose a revocation. Name another store, or a volume',
      );
  }

  /** Lists the first sequences of the objects, optionally only those after `after`. */
  async #listFirstSequences(after?: bigint): Promise<readonly bigint[]> {
    const sequences: bigint[] = [];
    const from = after === undefined ? '' : FOLDER + segmentName(after);
    for await (const { name } of this.#bucket.list(ENTRIES, from)) {
      const first = segmentFirstSequence(name.slice(FOLDER.length));
      if (first !== undefined) sequences.push(first);
    }
    return sequences;
  }
  /** Returns an object's records, of which there is at least one. */
  async #records(first: bigint): Promise<readonly RawRecord[]> {
    const bytes = Buffer.from(await this.#bucket.get(FOLDER + segmentName(first), MAX_OBJECT_BYTES));
    const { records, completeBytes } = parseJournalRecords(bytes);
    if (records[0]?.sequence !== first || completeBytes !== bytes.length)
      throw new JournalError(
        'JournalDamaged',
        `object ${segmentName(first)} of the journal's copy is not what was stored`,
      );
    return records;
  }
  async #withJournalErrors<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof JournalError) throw error;
      const why = error instanceof CloudError ? error.message : "the journal's bucket can't be read or written";
      throw new JournalError('JournalUnavailable', `spec.journal: ${why}; nothing takes effect without it`, error);
    }
  }
}

const isConflict = (error: unknown): boolean => error instanceof CloudError && error.code === 'CloudConflict';

const movedError = (copyHead: JournalHead, vaultHead: JournalHead): JournalError =>
  new JournalError(
    'JournalMoved',
    `the journal's copy stands at ${copyHead.sequence} or further, the Vault at ${vaultHead.sequence}`,
  );
