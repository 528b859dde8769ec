/** Keeps the folder of sealed segments in step with the database. */
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex } from '@scs/protocol/core';
import { SEGMENT_TAG_BYTES } from '@scs/protocol/task';
import type { Database } from '../database/database.ts';
import { Mutex } from '../database/mutex.ts';
import { openSealed, sealedName, sealedPath } from './sealed-file.ts';
import { allSegments, type StoredSegment } from './segment-rows.ts';

/** One call of `scrub` reads about this much. */
const SCRUB_BYTES = 32 * 1024 ** 2;
const BEFORE_ALL_IDS = -1n;

/** Takes the segments after an ID until they reach `SCRUB_BYTES`. The last one may exceed that. */
const nextToScrub = (segments: readonly StoredSegment[], afterId: bigint): StoredSegment[] => {
  const due: StoredSegment[] = [];
  let bytes = 0;
  for (const segment of segments) {
    if (bytes >= SCRUB_BYTES) break;
    if (segment.id <= afterId) continue;
    due.push(segment);
    bytes += segment.bytes;
  }
  return due;
};

/** Whether a system error is one that says nothing about the file's own state. */
const isTransient = (error: unknown): boolean =>
  error instanceof Error && 'syscall' in error && 'code' in error && error.code !== 'ENOENT' && error.code !== 'EIO';

export class SegmentFiles {
  readonly #database: Database;
  readonly #folder: string;
  /** The files that are being written, and have no entry yet. */
  readonly #unsaved = new Set<string>();
  readonly #turns = new Mutex();
  /** The number of `keeping` calls under way. */
  #keepers = 0;
  #scrubbedUpTo = BEFORE_ALL_IDS;
  constructor(database: Database, folder: string) {
    this.#database = database;
    this.#folder = folder;
  }

  /** No sweep removes a file that `work` has announced, until `work` ends. */
  async writing<T>(work: (announce: (id: bigint) => void) => Promise<T>): Promise<T> {
    const names: string[] = [];
    try {
      return await work((id) => {
        names.push(sealedName(id));
        this.#unsaved.add(sealedName(id));
      });
    } finally {
      for (const name of names) this.#unsaved.delete(name);
    }
  }
  /** No file is removed while `work` runs. */
  async keeping<T>(work: () => Promise<T>): Promise<T> {
    this.#keepers++;
    try {
      return await work();
    } finally {
      this.#keepers--;
    }
  }

  /** Removes the files that have no entry, and returns the segments that have no file. */
  sweep(): Promise<readonly bigint[]> {
    return this.#turns.run(async () => {
      // A file is unsaved from before it exists until after it has an entry, hence this order.
      const files = new Set(await readdir(this.#folder));
      const unsaved = new Set(this.#unsaved);
      const segments = await this.#database.read(allSegments, 'segments');
      const orphans = files.difference(unsaved).difference(new Set(segments.map(({ id }) => sealedName(id))));
      if (this.#keepers === 0) for (const name of orphans) await rm(join(this.#folder, name), { force: true });
      const unlisted = segments.filter(({ id }) => !files.has(sealedName(id)));
      return this.#failing(unlisted, (segment) => this.#checkSize(segment));
    });
  }
  /** Reads the next few segments in turn, and returns those that are damaged. */
  scrub(): Promise<readonly bigint[]> {
    return this.#turns.run(async () => {
      const segments = await this.#database.read(allSegments, 'segments');
      const due = nextToScrub(segments, this.#scrubbedUpTo);
      const last = due.at(-1);
      const isRoundOver = last === undefined || last === segments.at(-1);
      this.#scrubbedUpTo = isRoundOver ? BEFORE_ALL_IDS : last.id;
      return this.damagedAmong(due);
    });
  }
  damagedAmong(segments: readonly StoredSegment[]): Promise<readonly bigint[]> {
    return this.#failing(segments, async (segment) => {
      await this.#checkSize(segment);
      // Decrypting to the end verifies the file's authentication tag.
      for await (const _ of openSealed({ ...segment, key: fromHex(segment.key) }, this.#folder));
    });
  }

  async #checkSize({ id, bytes }: StoredSegment): Promise<void> {
    if ((await stat(sealedPath(this.#folder, id))).size !== bytes + SEGMENT_TAG_BYTES)
      throw new RangeError('the segment has another size');
  }
  async #failing(
    segments: readonly StoredSegment[],
    check: (segment: StoredSegment) => Promise<void>,
  ): Promise<bigint[]> {
    const failing: bigint[] = [];
    for (const segment of segments)
      await check(segment).catch((error: unknown) => {
        if (isTransient(error)) throw error;
        failing.push(segment.id);
      });
    return failing;
  }
}
