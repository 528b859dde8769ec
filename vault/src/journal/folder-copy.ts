/**
 * A journal's copy in a folder on a separate volume (rule B8). Segment files are named by their
 * first sequence. Each append is flushed before it returns. A record that a crash left incomplete
 * was never acknowledged, and is truncated.
 */
import { existsSync } from 'node:fs';
import { open, readdir, readFile, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { concat } from '@scs/protocol/core';
import { writeDurably } from '../durable-file.ts';
import { folderAttachments } from './attachment-files.ts';
import { EMPTY_JOURNAL_HEAD, type JournalEntry, type JournalHead } from './chain.ts';
import {
  JournalError,
  SPARE_KEYS,
  type AttachmentFiles,
  type EntrySeal,
  type JournalCopy,
  type SpareKeyFile,
} from './copy.ts';
import { segmentFirstSequence, segmentName, encodeJournalRecord, parseJournalRecords } from './records.ts';

const SEGMENT_BYTES = 8 * 1024 * 1024;

interface Segment {
  readonly name: string;
  readonly first: bigint;
}
/** The end of the copy: its head, and the name and size of its last segment. */
interface FolderTail {
  readonly head: JournalHead;
  /** Undefined while the copy is empty. */
  readonly segment: string | undefined;
  readonly bytes: number;
}
/** Syncs a file or folder to disk, after appending `bytes` if they are given. */
const flush = async (path: string, bytes?: Uint8Array): Promise<void> => {
  await using file = await open(path, bytes ? 'a' : 'r', 0o600);
  if (bytes) await file.appendFile(bytes);
  await file.sync();
};

const lastHeadOf = (records: readonly JournalHead[]): JournalHead | undefined => {
  const last = records.at(-1);
  return last && { sequence: last.sequence, head: last.head };
};

export class FolderCopy implements JournalCopy, SpareKeyFile {
  readonly attachments: AttachmentFiles;
  readonly #folder: string;
  readonly #seal: EntrySeal;
  #tail: FolderTail | undefined;
  constructor(folder: string, seal: EntrySeal) {
    this.#folder = folder;
    this.#seal = seal;
    this.attachments = folderAttachments(folder);
  }

  async head(): Promise<JournalHead> {
    return (await this.#readTail()).head;
  }

  async append(after: JournalHead, entries: readonly JournalEntry[]): Promise<void> {
    if (entries.length === 0) return;
    const tail = await this.#readTail();
    if (tail.head.sequence !== after.sequence || tail.head.head !== after.head)
      throw new JournalError(
        'JournalMoved',
        `the journal's copy stands at ${tail.head.sequence}, the Vault at ${after.sequence}`,
      );
    const startsSegment = tail.segment === undefined || tail.bytes >= SEGMENT_BYTES;
    const segment = startsSegment ? segmentName(entries[0]!.sequence) : tail.segment;
    const bytes = concat(...entries.map((entry) => encodeJournalRecord(entry, this.#seal)));
    // Clear the cached tail, so that the next call reads the disk if this write fails.
    this.#tail = undefined;
    await this.#withJournalErrors(async () => {
      await flush(join(this.#folder, segment), bytes);
      if (startsSegment) await flush(this.#folder);
    });
    const { sequence, head } = entries.at(-1)!;
    this.#tail = { head: { sequence, head }, segment, bytes: (startsSegment ? 0 : tail.bytes) + bytes.length };
  }

  async *read(sequence: bigint): AsyncGenerator<JournalEntry, void> {
    const segments = await this.#withJournalErrors(() => this.#segments());
    for (const [i, { name }] of segments.entries()) {
      const next = segments[i + 1];
      const hasLaterEntries = !next || next.first > sequence + 1n;
      if (!hasLaterEntries) continue;
      const { records, completeBytes } = parseJournalRecords(
        await this.#withJournalErrors(() => readFile(join(this.#folder, name))),
      );
      if (next && records.at(-1)?.sequence !== next.first - 1n)
        throw new JournalError(
          'JournalDamaged',
          `segment ${name} of the journal's copy ends too early, after ${completeBytes} bytes`,
        );
      for (const { sealed, ...at } of records) if (at.sequence > sequence) yield this.#seal.open(at, sealed);
    }
  }

  readSpareKeys(): Promise<string | undefined> {
    const path = join(this.#folder, SPARE_KEYS);
    return this.#withJournalErrors(async () => (existsSync(path) ? readFile(path, 'utf8') : undefined));
  }

  writeSpareKeys(text: string): Promise<void> {
    return this.#withJournalErrors(() => writeDurably(join(this.#folder, SPARE_KEYS), text));
  }

  /** Removes the copy, oldest segment first, so that a crash never leaves an earlier head. */
  clear(): Promise<void> {
    return this.#withJournalErrors(async () => {
      await rm(join(this.#folder, SPARE_KEYS), { force: true });
      for (const { name } of await this.#segments()) await rm(join(this.#folder, name));
      for (const id of await this.attachments.list()) await this.attachments.remove(id);
      await flush(this.#folder);
      this.#tail = undefined;
    });
  }

  /** Returns the cached tail if the disk still matches it. Another writer may have appended. */
  async #readTail(): Promise<FolderTail> {
    return this.#withJournalErrors(async () => {
      const last = (await this.#segments()).at(-1);
      if (!last) {
        if (this.#tail?.segment !== undefined)
          throw new JournalError('JournalUnavailable', "the journal's copy has vanished");
        this.#tail = { head: EMPTY_JOURNAL_HEAD, segment: undefined, bytes: 0 };
        return this.#tail;
      }
      const path = join(this.#folder, last.name);
      const { size } = await stat(path);
      if (this.#tail?.segment === last.name && this.#tail.bytes === size) return this.#tail;
      const { records, completeBytes } = parseJournalRecords(await readFile(path));
      if (completeBytes < size) await truncate(path, completeBytes);
      // Another process may have died before its flush.
      await flush(path);
      const head = lastHeadOf(records) ?? (await this.#headBefore(last));
      this.#tail = { head, segment: last.name, bytes: completeBytes };
      return this.#tail;
    });
  }
  /** Finds the head in the earlier segments, when a crash has left the last without a record. */
  async #headBefore(last: Segment): Promise<JournalHead> {
    const earlier = (await this.#segments()).filter(({ first }) => first < last.first);
    let head = EMPTY_JOURNAL_HEAD;
    for (const { name } of earlier) {
      const { records } = parseJournalRecords(await readFile(join(this.#folder, name)));
      head = lastHeadOf(records) ?? head;
    }
    return head;
  }
  async #segments(): Promise<readonly Segment[]> {
    return (await readdir(this.#folder)).toSorted().flatMap((name) => {
      const first = segmentFirstSequence(name);
      return first === undefined ? [] : [{ name, first }];
    });
  }
  async #withJournalErrors<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof JournalError) throw error;
      throw new JournalError(
        'JournalUnavailable',
        "the journal's copy can't be read or written; nothing takes effect without it",
        error,
      );
    }
  }
}
