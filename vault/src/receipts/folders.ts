/**
 * Scans an enterprise's picture folders (rule T1), and parses each file below `<path>/<subject>/`
 * once. An interrupted scan resumes with the remaining files.
 */
import { createHmac } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ReceiptsSpec } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { errorCode, sleep, type Logger } from '@scs/runtime';
import { listFilesRecursively } from '@scs/ingest/staging';
import type { Progress } from '../import/import.ts';
import type { SourceLocations } from '../import/readers/reader.ts';
import { resolveWithin } from '../import/readers/volume.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import { MAX_DOCUMENT_BYTES, MAX_NAME_LENGTH, wasWithdrawn } from '../store/subjects/documents.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { Receipts } from './receipts.ts';

type Folder = ReceiptsSpec['folders'][number];
interface File {
  /** The path relative to the folder. */
  readonly name: string;
  readonly bytes: number;
  readonly read: () => Promise<Uint8Array>;
}
export interface ReceiptFoldersOptions {
  readonly store: VaultStore;
  readonly receipts: Receipts;
  readonly spec: ReceiptsSpec;
  readonly enterprise: string;
  readonly places: SourceLocations;
  readonly log: Logger;
}
const SCAN_INTERVAL_MS = 600_000;
const RETRY_MS = 15_000;
const PROGRESS_MS = 2_000;
/** The limit on skipped files per folder that are reported by name, with the reason. */
const MAX_NAMED = 20;
/** Matches dot files, dot folders, Windows' own files, and a folder's name (a final slash). */
const HIDDEN = /(^|\/)(\.|Thumbs\.db$|desktop\.ini$|$)/;
const OUTCOMES = {
  kept: 'kept',
  read: 'to be checked by their person',
  document: 'kept as documents',
  left: 'left out',
} as const;
type Outcome = keyof typeof OUTCOMES;

interface FileResult {
  readonly outcome: Outcome;
  /** The reason why the file was left out. */
  readonly why?: string;
}
const leftOut = (why: string): FileResult => ({ outcome: 'left', why });

const filesInBucket = async (bucket: ReturnType<SourceLocations['bucket']>, path: string): Promise<File[]> => {
  const files: File[] = [];
  const prefix = path.endsWith('/') ? path : `${path}/`;
  for await (const { name, bytes } of bucket.list(prefix)) {
    const read = async (): Promise<Uint8Array> => {
      if (bytes === 0) return new Uint8Array();
      const { etag } = await bucket.stat(name);
      return bucket.range(name, 0, bytes - 1, etag);
    };
    files.push({ name: name.slice(prefix.length), bytes, read });
  }
  return files;
};

const filesOnVolume = async (volume: string | undefined, path: string): Promise<File[]> => {
  if (volume === undefined) throw new ImportError('FileMissing', 'spec.receipts.folders needs spec.importVolumeClaim');
  const files: File[] = [];
  const root = await resolveWithin(volume, path);
  for (const name of await listFilesRecursively(root)) {
    const stats = await stat(join(root, name)).catch(() => undefined);
    if (!stats?.isFile()) continue;
    const read = async (): Promise<Uint8Array> => readFile(await resolveWithin(volume, join(path, name)));
    files.push({ name, bytes: stats.size, read });
  }
  return files;
};

const filesOf = ({ path, s3 }: Folder, locations: SourceLocations): Promise<readonly File[]> =>
  s3 ? filesInBucket(locations.bucket(s3), path) : filesOnVolume(locations.folder, path);

/** Counts the outcomes of one folder's files, for the progress lines. */
class ScanTally {
  readonly #total: number;
  readonly #beganMs = performance.now();
  readonly #counts = new Map<Outcome, number>();
  #done = 0;

  constructor(total: number) {
    this.#total = total;
  }

  add(outcome: Outcome): void {
    this.#counts.set(outcome, this.countOf(outcome) + 1);
    this.#done++;
  }

  countOf(outcome: Outcome): number {
    return this.#counts.get(outcome) ?? 0;
  }

  /** For example: "12 of 40, 10 kept, 2 left out". */
  summary(): string {
    const outcomes = [...this.#counts].map(([outcome, count]) => `${count} ${OUTCOMES[outcome]}`);
    return [`${this.#done} of ${this.#total}`, ...outcomes].join(', ');
  }

  summaryWithTimeLeft(): string {
    if (this.#done === 0) return this.summary();
    const elapsedMs = performance.now() - this.#beganMs;
    const leftMs = (elapsedMs * (this.#total - this.#done)) / this.#done;
    return `${this.summary()}; about ${Math.ceil(leftMs / 60_000)} min to go`;
  }
}

export class ReceiptFolders {
  readonly #options: ReceiptFoldersOptions;
  readonly #watchers = new Set<Progress>();
  /** The reasons why files could not be parsed. Each is tried once per start. */
  readonly #unreadable = new Map<string, string>();
  #scan: Promise<void> | undefined;
  #signal: AbortSignal | undefined;

  constructor(options: ReceiptFoldersOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal;
    while (!signal.aborted)
      try {
        await this.read(() => undefined);
        await sleep(SCAN_INTERVAL_MS, signal);
      } catch (error) {
        this.#options.log.warn({ code: errorCode(error) }, 'the folders of receipts are not read; trying again');
        await sleep(RETRY_MS, signal);
      }
  }

  /**
   * Starts a scan, or follows the running one. Its progress lines name people. Throws
   * RequestRefused, ImportError and CloudError.
   */
  async read(progress: Progress): Promise<void> {
    this.#watchers.add(progress);
    this.#scan ??= this.#readAll().finally(() => (this.#scan = undefined));
    await this.#scan.finally(() => this.#watchers.delete(progress));
  }

  /** A failing folder does not block the others. */
  async #readAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const folder of this.#options.spec.folders)
      await this.#readFolder(folder).catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  async #readFolder(folder: Folder): Promise<void> {
    const { store, places: locations } = this.#options;
    const say: Progress = (line) => this.#watchers.forEach((watcher) => watcher(`${folder.path}: ${line}`));
    say('looking for files');
    const visible = (await filesOf(folder, locations)).filter(({ name }) => !HIDDEN.test(name));
    const knownRows = await store.database.read((sql) => sql.rows('FROM receipt_files'));
    const known = new Set(knownRows.map(({ file }) => file));
    const files = visible.filter((file) => !known.has(this.#keyOf(folder, file)));
    say(`${visible.length} files, ${visible.length - files.length} of them read before`);
    await this.#importFiles(folder, files, say);
  }

  async #importFiles(folder: Folder, files: readonly File[], say: Progress): Promise<void> {
    const tally = new ScanTally(files.length);
    using _progress = setInterval(() => say(tally.summaryWithTimeLeft()), PROGRESS_MS);
    // The workers share one iterator, so each file goes to one of them.
    const queue = files.values();
    const work = async (): Promise<void> => {
      for (const file of queue) {
        this.#signal?.throwIfAborted();
        const { outcome, why } = await this.#importFile(folder, file);
        tally.add(outcome);
        if (why !== undefined && tally.countOf(outcome) <= MAX_NAMED)
          say(`left out: ${JSON.stringify(file.name)}: ${why}`);
      }
    };
    // One extra worker keeps the readers busy while a receipt is stored.
    const workers = Array.from({ length: this.#options.spec.readers + 1 }, work);
    const failed = (await Promise.allSettled(workers)).find((worker) => worker.status === 'rejected');
    say(`${failed ? 'stopped' : 'done'}: ${tally.summary()}`);
    if (failed) throw failed.reason;
  }

  /**
   * Identifies a file by a hash. The hash is keyed, because it outlives the erasure of the person
   * whom the file's path names.
   */
  #keyOf({ path, s3 }: Folder, { name, bytes }: File): string {
    const file = JSON.stringify([s3?.bucket, s3?.prefix, path, name, bytes]);
    return createHmac('sha256', this.#options.store.keys.subjectKey).update(file).digest('hex').slice(0, 32);
  }

  async #importFile(folder: Folder, file: File): Promise<FileResult> {
    const { store, receipts, enterprise } = this.#options;
    const [subject = '', ...pathBelow] = file.name.split('/');
    const key = this.#keyOf(folder, file);
    const name = pathBelow.at(-1)?.slice(-MAX_NAME_LENGTH);
    if (name === undefined)
      return leftOut('It belongs to nobody. Put it into a folder that is named after its subject.');
    if (file.bytes > MAX_DOCUMENT_BYTES) return leftOut(`It has more than ${MAX_DOCUMENT_BYTES / 1024 ** 2} MiB.`);
    if (this.#unreadable.has(key)) return leftOut(this.#unreadable.get(key)!);
    try {
      await receipts.requireConsent(subject);
      const upload = { subject, name, content: await file.read(), producer: folder.producer ?? enterprise };
      const receipt = (await wasWithdrawn(store, subject, upload.content)) ? undefined : await receipts.add(upload);
      await store.database.write((sql) => sql.append('receipt_files', [[key]]));
      return receipt ? { outcome: receipt.state } : leftOut('It was removed or erased here before.');
    } catch (error) {
      return this.#leaveOutOrThrow(key, error);
    }
  }

  /** Leaves a file out for an error of that file or its person. Any other error is thrown again. */
  #leaveOutOrThrow(key: string, error: unknown): FileResult {
    const code = errorCode(error);
    if (['EACCES', 'FileMissing', 'FileUnreadable', 'CloudMissing'].includes(code))
      return leftOut(`The Vault can't open it (${code}).`);
    if (!(error instanceof RequestRefused)) throw error;
    if (code === 'PictureUnreadable' || code === 'ReaderFailed') {
      this.#unreadable.set(key, error.detail);
      return leftOut(error.detail);
    }
    if (['ConsentMissing', 'TooManyDocuments', 'VaultRetired'].includes(code)) return leftOut(error.detail);
    throw error;
  }
}
