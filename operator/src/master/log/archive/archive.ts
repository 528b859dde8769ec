/**
 * One master's archive (rule X1). Old blocks move from the live file into content-addressed files. A file is synced
 * before the index names it, and the same transaction drops the live rows. A crash therefore leaves at most one extra
 * file, which the next start removes. Damaged or missing blocks are fetched from a peer and verified by their
 * certificates.
 */
import { certificateFault, type Committee } from '@scs/protocol/core';
import type { Disk, StoredBlock } from '../storage/disk.ts';
import type { SqliteFile } from '../storage/sqlite-file.ts';
import {
  ArchiveError,
  type ArchivedRange,
  endsFile,
  firstHeightOf,
  isArchiveName,
  packFile,
  unpackFile,
} from './archive-file.ts';
import { type ArchiveStats, ArchiveIndex, type HeightRange } from './archive-index.ts';
import type { ArchiveStore } from './archive-store.ts';

/** The number of live blocks read at a time. */
const PAGE = 50;

export interface ArchiveOptions {
  readonly file: SqliteFile;
  readonly disk: Disk;
  readonly store: ArchiveStore;
  /** The digest of the genesis, in hex. */
  readonly genesis: string;
  readonly committee: Committee;
}

export class Archive {
  readonly #options: ArchiveOptions;
  readonly #index: ArchiveIndex;
  /** Caches the last file read, because readers go through blocks in order. */
  #cachedFile: { readonly name: string; readonly blocks: readonly StoredBlock[] } | undefined;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    this.#index = new ArchiveIndex(options.file, options.disk);
  }

  figures(): ArchiveStats {
    return this.#index.figures();
  }
  /** Returns the lowest height in the live file. */
  live(): bigint | undefined {
    return this.#index.firstLiveHeight();
  }
  ranges(): readonly ArchivedRange[] {
    return this.#index.ranges();
  }
  /** Returns the missing heights up to `upTo`, in order. */
  holes(upTo: bigint): readonly HeightRange[] {
    return this.#index.holes(upTo);
  }

  /** Returns the first gap at or after `from` that has later blocks behind it. */
  hole(from: bigint): HeightRange | undefined {
    return this.holes(this.#options.disk.last()?.height ?? 0n).find(({ last }) => last >= from);
  }

  /**
   * Archives one file of the oldest live blocks up to `upTo`. Returns false if there are too few.
   * Rejects with DiskError. If a stored block differs from its certificate, it rejects with
   * ArchiveError and moves nothing.
   */
  async move(upTo: bigint): Promise<boolean> {
    const blocks = this.#oldestLiveBlocks(upTo);
    if (blocks.length === 0) return false;
    await this.#writeFile(blocks);
    return true;
  }
  /** Returns the blocks of a full file, or fewer if the live log has a gap. */
  #oldestLiveBlocks(upTo: bigint): readonly StoredBlock[] {
    const { disk } = this.#options;
    const first = this.#index.firstLiveHeight();
    if (first === undefined) return [];
    const blocks: StoredBlock[] = [];
    let bytes = 0;
    for (let height = first; height <= upTo; height += 1n) {
      const block = disk.block(height);
      if (!block) return blocks;
      blocks.push(block);
      bytes += block.bytes.length;
      if (endsFile(height, bytes)) return blocks;
    }
    return [];
  }
  async #writeFile(blocks: readonly StoredBlock[]): Promise<void> {
    const { genesis, store } = this.#options;
    const { range, content } = await packFile(genesis, blocks);
    await store.put(range.name, content);
    const readBack = await store.get(range.name); // Read it back before the live rows are dropped.
    if (!readBack || Buffer.compare(readBack, content) !== 0)
      throw new ArchiveError('ArchiveDamaged', `${range.name} is another right after it was written`);
    this.#index.add(range);
  }

  /** Reads a range's blocks. On ArchiveError, its heights count as missing until `fill`. */
  async read(range: ArchivedRange): Promise<readonly StoredBlock[]> {
    const { name } = range;
    if (this.#cachedFile?.name === name) return this.#cachedFile.blocks;
    try {
      const content = await this.#options.store.get(name);
      if (!content) throw new ArchiveError('ArchiveMissing', `${name} is missing`);
      const { blocks } = await unpackFile(this.#options.genesis, name, content);
      this.#cachedFile = { name, blocks };
      return blocks;
    } catch (error) {
      if (error instanceof ArchiveError) this.#index.forget(range);
      throw error;
    }
  }
  /** Rereads a range's file and returns the error, if there is one. */
  async check(range: ArchivedRange): Promise<ArchiveError | undefined> {
    this.#cachedFile = undefined;
    try {
      await this.read(range);
      return undefined;
    } catch (error) {
      if (error instanceof ArchiveError) return error;
      throw error;
    }
  }

  /**
   * Yields the archived and live blocks from a height up to the first gap. Rejects with
   * ArchiveError at a damaged file.
   */
  async *blocks(from: bigint): AsyncGenerator<StoredBlock, void> {
    for (let next = from; ;) {
      const range = this.#index.at(next);
      const page = range
        ? (await this.read(range)).filter(({ height }) => height >= next)
        : this.#consecutiveLiveBlocks(next);
      for (const block of page) {
        yield block;
        next = block.height + 1n;
      }
      // An empty page is a gap, unless the archive has that height.
      if (page.length === 0 && !this.#index.at(next)) return;
    }
  }
  #consecutiveLiveBlocks(from: bigint): readonly StoredBlock[] {
    const { disk } = this.#options;
    const page = disk.blocks(from, PAGE);
    return page.filter(({ height }, i) => height === from + BigInt(i));
  }

  /**
   * Returns an archived or live block, or undefined if it is missing. Rejects with ArchiveError.
   */
  async block(height: bigint): Promise<StoredBlock | undefined> {
    const range = this.#index.at(height);
    return range ? (await this.read(range)).find((block) => block.height === height) : this.#options.disk.block(height);
  }

  /**
   * Compares the folder with the index, after a crash or a new log file. An unindexed file is
   * adopted if it fills a gap, deleted if it is redundant, and left for inspection if it is
   * unreadable. Indexed files that do not exist are marked as missing. Files above the last block
   * are left for a later call, as a master with a new volume may find a bucket full of them.
   */
  async reconcile(): Promise<{
    readonly adopted: readonly string[];
    readonly dropped: readonly string[];
    readonly missing: readonly string[];
    readonly ahead?: true;
  }> {
    const { store } = this.#options;
    const names = new Set((await store.names()).filter(isArchiveName));
    const missing = this.ranges().filter(({ name }) => !names.has(name));
    for (const range of missing) this.#index.forget(range);
    const known = new Set(this.ranges().map(({ name }) => name));
    const adopted: string[] = [];
    const dropped: string[] = [];
    const height = this.#options.disk.last()?.height ?? 0n;
    const isAhead = (name: string): boolean => firstHeightOf(name) > height;
    for (const name of names) {
      if (known.has(name) || isAhead(name)) continue;
      const fate = await this.#adopt(name);
      if (fate === 'adopted') adopted.push(name);
      if (fate === 'redundant') {
        await store.drop(name);
        dropped.push(name);
      }
    }
    const report = { adopted, dropped, missing: missing.map(({ name }) => name) };
    return [...names].some(isAhead) ? { ...report, ahead: true } : report;
  }
  async #adopt(name: string): Promise<'adopted' | 'redundant' | 'unreadable'> {
    const { store, disk, genesis } = this.#options;
    const content = await store.get(name);
    const file = content && (await unpackFile(genesis, name, content).catch(asUnreadable));
    if (!file || this.#certificateProblem(file.blocks)) return 'unreadable';
    const { first, last } = file.range;
    const fillsHole = this.holes(disk.last()?.height ?? 0n).some((hole) => hole.first <= first && last <= hole.last);
    if (fillsHole) this.#index.add(file.range);
    return fillsHole ? 'adopted' : 'redundant';
  }

  /**
   * Fills the start of a gap with one file of blocks from an untrusted peer, checking their
   * certificates. Returns the reason if it fails. Rejects with DiskError or an error from `blocks`.
   */
  async fill(hole: HeightRange, blocks: AsyncIterable<StoredBlock>): Promise<string | undefined> {
    const taken: StoredBlock[] = [];
    let bytes = 0;
    for await (const block of blocks) {
      const height = hole.first + BigInt(taken.length);
      if (block.height !== height) return `block ${block.height} came where ${height} was asked for`;
      // Check each block on arrival, because an invalid certificate can be of any size.
      const fault = this.#certificateProblem([block]);
      if (fault) return fault;
      taken.push(block);
      bytes += block.bytes.length;
      if (endsFile(height, bytes) || height === hole.last) break;
    }
    const end = taken.at(-1)?.height;
    if (end === undefined) return 'nothing came';
    // Reject short ranges, so that a peer cannot force one file per block.
    if (end !== hole.last && !endsFile(end, bytes)) return `it ended after ${taken.length} blocks`;
    try {
      await this.#writeFile(taken);
      return undefined;
    } catch (error) {
      if (error instanceof ArchiveError) return error.message;
      throw error;
    }
  }
  #certificateProblem(blocks: readonly StoredBlock[]): string | undefined {
    const { genesis, committee } = this.#options;
    for (const { height, certificate } of blocks) {
      const fault = certificateFault(certificate, genesis, committee);
      if (fault) return `the certificate of block ${height} does not hold: ${fault.code}`;
    }
    return undefined;
  }
}

const asUnreadable = (error: unknown): undefined => {
  if (!(error instanceof ArchiveError)) throw error;
  return undefined;
};
