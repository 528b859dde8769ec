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

const TICK_MS = 5_000;
/** One file is rechecked per minute. */
const TICKS_PER_CHECK = 12;
const FILES_PER_TICK = 8;
const PEER_TIMEOUT_MS = 30_000;

export class Archivist {
  readonly #options: ArchivistOptions;
  #ticks = 0;
  /** The first height of the file that was checked last. */
  #lastChecked = 0n;
  #reconciled = false;
  /** Selects the next hole and the peer to ask for it. */
  #failedFetches = 0;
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
      await clock.sleep(TICK_MS, signal);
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
    if (!this.#reconciled) await this.#reconcile();
    await this.#archiveOldBlocks(signal);
    this.#ticks += 1;
    if (this.#isCheckDue()) await this.#checkNextFile();
    const holes = await this.#fillHoles(signal);
    this.#missing = holes.reduce((sum, { first, last }) => sum + Number(last - first) + 1, 0);
    // During an outage, a bucket may have answered "not found" to all three masters. No peer can
    // fill the resulting holes, so look for the files again.
    if (holes.length > 0 && this.#isCheckDue()) await this.#reconcile();
  }

  #isCheckDue(): boolean {
    return this.#ticks % TICKS_PER_CHECK === 0;
  }

  async #archiveOldBlocks(signal: AbortSignal): Promise<void> {
    for (let files = 0; files < FILES_PER_TICK && !signal.aborted; files += 1) {
      const hasMoved = await this.#options.archive.move(this.#options.upTo());
      if (!hasMoved) return;
    }
  }

  /** A hole is a range of missing blocks. Returns the holes that remain. */
  async #fillHoles(signal: AbortSignal): Promise<readonly HeightRange[]> {
    const { archive, height } = this.#options;
    let holes = archive.holes(height());
    for (let files = 0; files < FILES_PER_TICK && !signal.aborted; files += 1) {
      const hasFetched = await this.#fetch(holes, signal);
      if (!hasFetched) break;
      holes = archive.holes(height());
    }
    return holes;
  }

  /** Compares the archive's files with its index. This repeats while files are ahead of the log. */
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
    const next = ranges.find(({ first }) => first > this.#lastChecked) ?? ranges[0];
    if (!next) return;
    this.#lastChecked = next.first;
    const fault = await this.#options.archive.check(next);
    if (fault) this.#warnMissing(fault.code, fault.message);
  }

  /** Fetches one file of one hole from one peer. Returns true on success. */
  async #fetch(holes: readonly HeightRange[], signal: AbortSignal): Promise<boolean> {
    const { peers, logger } = this.#options;
    if (peers.length === 0 || holes.length === 0) return false;
    // Each failure moves on to the next peer, and a round of failures to the next hole.
    const failedRounds = Math.floor(this.#failedFetches / peers.length);
    const peer = peers[this.#failedFetches % peers.length]!;
    const hole = holes[failedRounds % holes.length]!;
    const why = await this.#ask(peer, hole, signal).catch((error: unknown) => {
      if (error instanceof DiskError) throw error;
      return error instanceof Error ? error.message : String(error);
    });
    if (why === undefined) return true;
    this.#failedFetches += 1;
    logger.info(
      { from: peer.index, height: Number(hole.first), why },
      'blocks that are missing here did not come from that master',
    );
    return false;
  }

  /** Resolves with the reason why the peer's blocks were not taken, or undefined if they were. */
  #ask(peer: HistoryPeer, hole: HeightRange, signal: AbortSignal): Promise<string | undefined> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(PEER_TIMEOUT_MS)]);
    return this.#options.archive.fill(hole, peer.history(hole.first, limit));
  }
}
