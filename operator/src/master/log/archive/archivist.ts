/**
 * Maintains the archive in the background (rule X1). It archives old blocks, fetches missing ones
 * and rechecks existing files. A failure here never stops the master.
 */
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import { DiskError, type StoredBlock } from '../storage/disk.ts';
import type { Archive } from './archive.ts';
import type { HeightRange } from './archive-index.ts';

/** Another master, which may have blocks that are missing here. */
export interface HistoryPeer {
  readonly index: number;
  /** Yields some blocks from a height on. Rejects if the peer is unreachable or has none. */
  history(from: bigint, signal: AbortSignal): AsyncIterable<StoredBlock>;
}
export interface ArchivistOptions {
  readonly archive: Archive;
  readonly peers: readonly HistoryPeer[];
  /** Blocks up to this height may be archived, because they are not sent to anybody any more. */
  readonly upTo: () => bigint;
  /** The height of the last decided block. */
  readonly height: () => bigint;
  readonly clock: Clock;
  readonly logger: Logger;
}

const EVERY_MS = 5_000;
/** One file is rechecked per minute. */
const TICKS_PER_CHECK = 12;
const FILES_PER_TICK = 8;
const PEER_MS = 30_000;

export class Archivist {
  readonly #options: ArchivistOptions;
  #ticks = 0;
  /** The first height of the file that was checked last. */
  #checked = 0n;
  #reconciled = false;
  /** Selects the next gap and the peer to ask for it. */
  #tries = 0;
  #missing = 0;

  constructor(options: ArchivistOptions) {
    this.#options = options;
  }

  /** Returns the number of missing blocks as of the last tick. */
  missing(): number {
    return this.#missing;
  }
  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      await clock.sleep(EVERY_MS, signal);
      if (signal.aborted) return;
      try {
        await this.tick(signal);
      } catch (error) {
        logger.error(errorFields(error), 'the archive could not be kept; the log stays as it is');
      }
    }
  }

  /** Runs one maintenance pass. Rejects with DiskError or ArchiveError. */
  async tick(signal: AbortSignal): Promise<void> {
    const { archive, height } = this.#options;
    if (!this.#reconciled) await this.#reconcile();
    for (let files = 0; files < FILES_PER_TICK && !signal.aborted; files += 1)
      if (!(await archive.move(this.#options.upTo()))) break;
    this.#ticks += 1;
    if (this.#ticks % TICKS_PER_CHECK === 0) await this.#checkNextFile();
    let holes = archive.holes(height());
    for (let files = 0; files < FILES_PER_TICK && !signal.aborted && (await this.#fetch(holes, signal)); files += 1)
      holes = archive.holes(height());
    this.#missing = holes.reduce((sum, { first, last }) => sum + Number(last - first) + 1, 0);
    // A bucket that was away may have answered "not found" to all three masters.
    if (holes.length > 0 && this.#ticks % TICKS_PER_CHECK === 0) await this.#reconcile();
  }

  async #reconcile(): Promise<void> {
    const found = await this.#options.archive.reconcile();
    this.#reconciled = !found.ahead;
    for (const name of found.missing) this.#warnMissing('ArchiveMissing', name);
    if (found.adopted.length + found.dropped.length > 0)
      this.#options.logger.info(found, 'files of the archive that the log did not name');
  }
  #warnMissing(code: string, detail: string): void {
    this.#options.logger.warn({ code }, `the archive lacks a file, and asks the other masters for it: ${detail}`);
  }

  /** Checks the files round-robin. */
  async #checkNextFile(): Promise<void> {
    const ranges = this.#options.archive.ranges();
    const next = ranges.find(({ first }) => first > this.#checked) ?? ranges[0];
    if (!next) return;
    this.#checked = next.first;
    const fault = await this.#options.archive.check(next);
    if (fault) this.#warnMissing(fault.code, fault.message);
  }

  /** Fetches one file of one gap from one peer. Returns true on success. */
  async #fetch(holes: readonly HeightRange[], signal: AbortSignal): Promise<boolean> {
    const { peers, logger } = this.#options;
    const peer = peers[this.#tries % Math.max(1, peers.length)];
    const hole = holes[Math.floor(this.#tries / Math.max(1, peers.length)) % Math.max(1, holes.length)];
    if (!peer || !hole) return false;
    const why = await this.#ask(peer, hole, signal).catch((error: unknown) => {
      if (error instanceof DiskError) throw error;
      return error instanceof Error ? error.message : String(error);
    });
    if (why === undefined) return true;
    this.#tries += 1;
    logger.info(
      { from: peer.index, height: Number(hole.first), why },
      'blocks that are missing here did not come from that master',
    );
    return false;
  }
  #ask(peer: HistoryPeer, hole: HeightRange, signal: AbortSignal): Promise<string | undefined> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(PEER_MS)]);
    return this.#options.archive.fill(hole, peer.history(hole.first, limit));
  }
}
