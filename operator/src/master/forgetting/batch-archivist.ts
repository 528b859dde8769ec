/**
 * Maintains the archive batches in the background (rule T9). It writes their files, fetches missing
 * ones and rechecks the others in turns. A failure here never stops the master.
 */
import type { State } from '@scs/protocol/log';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import { DiskError } from '../log/storage/disk.ts';
import type { ArchiveBatchId } from './batch-file.ts';
import type { ArchiveBatches } from './archive-batches.ts';

export interface BatchPeer {
  readonly index: number;
  /** Returns the file of an archive batch, or undefined if the peer lacks it. */
  archiveBatch(number: number): Promise<Uint8Array | undefined>;
}
export interface BatchArchivistOptions {
  readonly archiveBatches: ArchiveBatches;
  readonly peers: readonly BatchPeer[];
  readonly state: () => State;
  readonly clock: Clock;
  readonly logger: Logger;
}

const EVERY_MS = 5_000;
/** One file is rechecked in ten minutes, as each of its tasks costs calls to the API server. */
const TICKS_PER_CHECK = 120;

const repeatWhileProgressing = async (step: () => Promise<boolean>, signal: AbortSignal): Promise<void> => {
  let hasProgressed = true;
  while (hasProgressed && !signal.aborted) hasProgressed = await step();
};

export class BatchArchivist {
  readonly #options: BatchArchivistOptions;
  #ticks = 0;
  #lastCheckedBatch = 0;
  constructor(options: BatchArchivistOptions) {
    this.#options = options;
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      await this.tick(signal).catch((error: unknown) =>
        logger.error(errorFields(error), 'the forgotten records could not be kept'),
      );
      await clock.sleep(EVERY_MS, signal);
    }
  }

  /** Runs one maintenance pass. Rejects with the errors of the disk and the store. */
  async tick(signal: AbortSignal): Promise<void> {
    const { archiveBatches } = this.#options;
    await repeatWhileProgressing(() => archiveBatches.fileNext(), signal);
    await repeatWhileProgressing(() => this.#fetchOne(), signal);
    this.#ticks += 1;
    if (this.#ticks % TICKS_PER_CHECK === 0)
      this.#lastCheckedBatch = await archiveBatches.recheck(this.#lastCheckedBatch);
  }

  async #fetchOne(): Promise<boolean> {
    const { archiveBatches, peers, state } = this.#options;
    for (const id of archiveBatches.wanted(state())) {
      // A master with a new volume may find its predecessor's files in the bucket.
      if (await this.#tryFetch(id, () => archiveBatches.content(id.number))) return true;
      for (const peer of peers)
        if (await this.#tryFetch(id, () => peer.archiveBatch(id.number), peer.index)) return true;
    }
    return false;
  }

  /** Returns whether the batch came. `from` is a peer's index, or undefined for our own store. */
  async #tryFetch(id: ArchiveBatchId, ask: () => Promise<Uint8Array | undefined>, from?: number): Promise<boolean> {
    const { archiveBatches, logger } = this.#options;
    try {
      const content = await ask();
      if (!content) return false;
      const isStored = from === undefined;
      await archiveBatches.fill(id, content, isStored);
      return true;
    } catch (error) {
      if (error instanceof DiskError) throw error;
      logger.info(
        { from, archiveBatch: id.number, ...errorFields(error) },
        'an archive batch that is missing here did not come',
      );
      return false;
    }
  }
}
