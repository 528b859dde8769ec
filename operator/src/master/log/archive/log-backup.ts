/**
 * A master's backup is a copy of all its blocks in its bucket (rule X1; docs/design/agreement.md, "Backups"). The
 * objects have the archive's format, and are named by their first height. The last one is written again as it grows.
 * Each group has its own folders, because a later one may get the same bucket. So does each generation of its masters,
 * because a recovery can abandon blocks.
 */
import { equalBytes, type Committee } from '@scs/protocol/core';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { StoredBlock } from '../storage/disk.ts';
import type { Archive } from './archive.ts';
import { ArchiveError, endsFile, nameOf, packFile, unpackFile } from './archive-file.ts';
import { MAX_FILE_BYTES, PAUSE_MS, type Bucket } from './bucket-store.ts';

export interface LogBackupOptions {
  readonly archive: Pick<Archive, 'block' | 'blocks' | 'hole'>;
  readonly bucketAt: (prefix: string) => Bucket;
  /** The digest of the genesis, in hex. */
  readonly genesis: string;
  readonly committee: Committee;
}

/** The object that takes the next block. It ends at `last`, which is below `first` while it is empty. */
interface OpenObject {
  readonly first: bigint;
  readonly last: bigint;
}

const BEGUN_ANEW =
  'the masters began anew, and the bucket has an earlier log of this group. To go on with that log, start them on empty volumes with masters.restore. To give it up, set another masters.archive.prefix';

const objectName = (first: bigint): string => String(first).padStart(16, '0');

const isFull = (blocks: readonly StoredBlock[]): boolean =>
  endsFile(
    blocks.at(-1)!.height,
    blocks.reduce((sum, { bytes }) => sum + bytes.length, 0),
  );

const openObjectAfter = (blocks: readonly StoredBlock[]): OpenObject => {
  const last = blocks.at(-1)!.height;
  return { first: isFull(blocks) ? last + 1n : blocks[0]!.height, last };
};

const firstHeights = async (bucket: Bucket): Promise<readonly bigint[]> =>
  (await Array.fromAsync(bucket.list())).flatMap(({ name }) => (/^\d{16}$/.test(name) ? BigInt(name) : []));

export class LogBackup {
  readonly #options: LogBackupOptions;
  readonly #bucket: Bucket;
  #open: OpenObject | undefined;
  #isBehind = false;

  constructor(options: LogBackupOptions) {
    this.#options = options;
    this.#bucket = this.#bucketOf(options.committee.generation);
  }

  #bucketOf(generation: bigint): Bucket {
    const { bucketAt, genesis } = this.#options;
    return bucketAt(`backup-${genesis.slice(0, 16)}-${generation}/`);
  }
  async #read(bucket: Bucket, first: bigint): Promise<readonly StoredBlock[]> {
    const content = await bucket.get(objectName(first), MAX_FILE_BYTES);
    return (await unpackFile(this.#options.genesis, nameOf(first, content), content)).blocks;
  }

  /** Returns 1 if the last attempt has left blocks out of the bucket. */
  unsent(): number {
    return Number(this.#isBehind);
  }

  /** Returns undefined for a damaged object. */
  #tryRead(first: bigint): Promise<readonly StoredBlock[] | undefined> {
    return this.#read(this.#bucket, first).catch((error: unknown) => {
      if (!(error instanceof ArchiveError)) throw error;
      return undefined;
    });
  }

  /** Returns undefined until this master has block 1. Rejects if the backup begins with another. */
  async #findOpenObject(): Promise<OpenObject | undefined> {
    const own = await this.#options.archive.block(1n);
    if (!own) return undefined;
    const firsts = await firstHeights(this.#bucket);
    const stored = firsts[0] === 1n ? (await this.#tryRead(1n))?.[0] : undefined;
    if (stored && !equalBytes(stored.bytes, own.bytes)) throw new Error(BEGUN_ANEW);
    const first = firsts.at(-1);
    if (first === undefined) return { first: 1n, last: 0n };
    const blocks = await this.#tryRead(first);
    return blocks ? openObjectAfter(blocks) : { first, last: first - 1n };
  }

  async #blocksOfObject(first: bigint): Promise<readonly StoredBlock[]> {
    const blocks: StoredBlock[] = [];
    for await (const block of this.#options.archive.blocks(first)) {
      blocks.push(block);
      if (isFull(blocks)) break;
    }
    return blocks;
  }

  /** Sends the blocks that the bucket lacks. Rejects if it can't, or if the bucket has another log. */
  async send(signal: AbortSignal): Promise<void> {
    const { archive, genesis } = this.#options;
    try {
      this.#open ??= await this.#findOpenObject();
      while (!signal.aborted && this.#open && (await archive.block(this.#open.last + 1n))) {
        const { first, last }: OpenObject = this.#open;
        const blocks = await this.#blocksOfObject(first);
        // A master that still fetches older blocks must not shorten its backup.
        if ((blocks.at(-1)?.height ?? 0n) <= last) break;
        await this.#bucket.put(objectName(first), [(await packFile(genesis, blocks)).content]);
        this.#open = openObjectAfter(blocks);
        if (!isFull(blocks)) break;
      }
      this.#isBehind = archive.hole((this.#open?.last ?? 0n) + 1n) !== undefined;
    } catch (error) {
      this.#isBehind = true;
      throw error;
    }
  }

  /** Runs until the signal aborts. */
  async run({ clock, logger }: { clock: Clock; logger: Logger }, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let pauseMs: number = PAUSE_MS.sent;
      try {
        await this.send(signal);
      } catch (error) {
        pauseMs = PAUSE_MS.failed;
        logger.error(errorFields(error), 'the newest blocks are not backed up');
      }
      await clock.sleep(pauseMs, signal);
    }
  }

  /**
   * Yields the stored blocks above a height, one object at a time. Their certificates are not checked. The previous
   * generation's folder comes first, because a new generation takes a while to fill its own.
   */
  async *blocksAbove(height: bigint): AsyncGenerator<readonly StoredBlock[], void> {
    const { generation, former = [] } = this.#options.committee;
    let tip = height;
    for (const folder of [...former.slice(-1), { generation, last: undefined }]) {
      const bucket = this.#bucketOf(folder.generation);
      const firsts = await firstHeights(bucket);
      for (const [i, first] of firsts.entries()) {
        const next = firsts[i + 1];
        if (next !== undefined && next <= tip + 1n) continue;
        const stored = await this.#read(bucket, first);
        const blocks = stored.filter((block) => block.height > tip && block.height <= (folder.last ?? block.height));
        tip = blocks.at(-1)?.height ?? tip;
        yield blocks;
      }
    }
  }
}
