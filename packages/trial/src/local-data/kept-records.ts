/** Keeps loaded files between the questions of one Python `trial`. */
import { addAbortListener } from 'node:events';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ScsError } from '@scs/client/errors';
import { listFilesRecursively } from '@scs/ingest/staging';
import { isDatabaseUrl } from '../postgres/address.ts';
import { recordsFor, type FileOptions, type FileRecords } from './file-records.ts';
import { Mentions } from '../names/mentions.ts';

interface Load {
  /** The options and the state of the files. */
  readonly version: string;
  readonly mentions: Mentions;
  readonly records: FileRecords;
  readonly stop: AbortController;
}

/**
 * The most idle loads to keep. One load does not serve every statement: for example, a column of
 * people's names is loaded only if the statement names it.
 */
const MAX_LOADS = 3;

/** The size and times of each file at a path. Errors are ignored, since loading reports them. */
const stampsOf = async (path: string): Promise<unknown[]> => {
  const paths = (await listFilesRecursively(path).catch(() => [''])).map((name) => join(path, name));
  const stats = await Promise.all(paths.map((one) => stat(one).catch(() => undefined)));
  return stats.map((one, i) => [paths[i], one?.size, one?.mtimeMs, one?.ctimeMs]);
};

/**
 * Loads all tables, since later questions are unknown. If that fails with an ScsError, it tries
 * again with `isSelective`, which loads only what this statement needs.
 */
const load = async (options: FileOptions, version: string, isSelective = false): Promise<Load> => {
  const stop = new AbortController();
  using _ = options.signal && addAbortListener(options.signal, () => stop.abort());
  const mentions = new Mentions(options.statement, isSelective);
  try {
    return { version, mentions, stop, records: await recordsFor(mentions, { ...options, signal: stop.signal }) };
  } catch (cause) {
    if (isSelective || stop.signal.aborted || !(cause instanceof ScsError)) throw cause;
    return load(options, version, true);
  }
};

export class KeptRecords implements Disposable {
  /** The loads that no question is using, the latest first. */
  readonly #idle: Load[] = [];
  #isClosed = false;

  /** Like `fileRecords`. Closing the records hands them back. */
  async open(options: FileOptions): Promise<FileRecords> {
    const { statement = '', signal, ...reading } = options;
    const version = JSON.stringify([reading, await Promise.all(options.data.map(stampsOf))]);
    // An idle load is reused if its files are unchanged and this statement would read them alike.
    const place = this.#idle.findIndex((one) => one.version === version && one.mentions.holdFor(statement));
    // A database may be far larger than the tables that are asked.
    const isSelective = options.data.some(isDatabaseUrl);
    const lent = place < 0 ? await load(options, version, isSelective) : this.#idle.splice(place, 1)[0]!;
    const listening = signal && addAbortListener(signal, () => lent.stop.abort());
    const handBack = (): void => {
      listening?.[Symbol.dispose]();
      if (this.#isClosed || lent.stop.signal.aborted) lent.records[Symbol.dispose]();
      else this.#idle.unshift(lent);
      this.#closeFrom(MAX_LOADS);
    };
    return { ...lent.records, [Symbol.dispose]: handBack };
  }

  #closeFrom(place: number): void {
    for (const { records } of this.#idle.splice(place)) records[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#closeFrom(0);
  }
}
