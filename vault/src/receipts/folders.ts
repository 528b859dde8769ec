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
const EVERY_MS = 600_000;
const RETRY_MS = 15_000;
const PROGRESS_MS = 2_000;
/** The limit on skipped files per folder that are reported by name, with the reason. */
const MAX_NAMED = 20;
const HIDDEN = /(^|\/)(\.|Thumbs\.db$|desktop\.ini$|$)/;
const OUTCOMES = {
  kept: 'kept',
  read: 'to be checked by their person',
  document: 'kept as documents',
  left: 'left out',
} as const;

const filesOf = async ({ path, s3 }: Folder, locations: SourceLocations): Promise<readonly File[]> => {
  const files: File[] = [];
  if (s3) {
    const bucket = locations.bucket(s3);
    const prefix = path.replace(/\/?$/, '/');
    for await (const { name, bytes } of bucket.list(prefix)) {
      const read = async () =>
        bytes === 0 ? new Uint8Array() : bucket.range(name, 0, bytes - 1, (await bucket.stat(name)).etag);
      files.push({ name: name.slice(prefix.length), bytes, read });
    }
    return files;
  }
  const { folder } = locations;
  if (folder === undefined) throw new ImportError('FileMissing', 'spec.receipts.folders needs spec.importVolumeClaim');
  const root = await resolveWithin(folder, path);
  for (const name of await listFilesRecursively(root)) {
    const stats = await stat(join(root, name)).catch(() => undefined);
    if (stats?.isFile())
      files.push({
        name,
        bytes: stats.size,
        read: async () => readFile(await resolveWithin(folder, join(path, name))),
      });
  }
  return files;
};

export class ReceiptFolders {
  readonly #options: ReceiptFoldersOptions;
  readonly #watchers = new Set<Progress>();
  /** The reasons why files could not be parsed. Each is tried once per start. */
  readonly #unreadable = new Map<string, string>();
  #pass: Promise<void> | undefined;
  #signal: AbortSignal | undefined;

  constructor(options: ReceiptFoldersOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal;
    while (!signal.aborted)
      try {
        await this.read(() => undefined);
        await sleep(EVERY_MS, signal);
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
    this.#pass ??= this.#readAll().finally(() => (this.#pass = undefined));
    await this.#pass.finally(() => this.#watchers.delete(progress));
  }

  /** A failing folder does not block the others. */
  async #readAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const folder of this.#options.spec.folders)
      await this.#readFolder(folder).catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  async #readFolder(folder: Folder): Promise<void> {
    const { store, places: locations, spec } = this.#options;
    const say: Progress = (line) => this.#watchers.forEach((watcher) => watcher(`${folder.path}: ${line}`));
    say('looking for files');
    const visible = (await filesOf(folder, locations)).filter(({ name }) => !HIDDEN.test(name));
    const known = new Set((await store.database.read((sql) => sql.rows('FROM receipt_files'))).map(({ file }) => file));
    const files = visible.filter((file) => !known.has(this.#keyOf(folder, file)));
    say(`${visible.length} files, ${visible.length - files.length} of them read before`);

    const counts = new Map<keyof typeof OUTCOMES, number>();
    const began = performance.now();
    let done = 0;
    const summary = (): string =>
      [
        `${done} of ${files.length}`,
        ...[...counts].map(([outcomeName, count]) => `${count} ${OUTCOMES[outcomeName]}`),
      ].join(', ');
    const minutesLeft = (): number => Math.ceil(((performance.now() - began) * (files.length - done)) / done / 60_000);
    using _progress = setInterval(
      () => say(done === 0 ? summary() : `${summary()}; about ${minutesLeft()} min to go`),
      PROGRESS_MS,
    );
    const queue = files.values();
    const work = async (): Promise<void> => {
      for (const file of queue) {
        this.#signal?.throwIfAborted();
        const { outcome, why } = await this.#importFile(folder, file);
        const count = (counts.get(outcome) ?? 0) + 1;
        counts.set(outcome, count);
        done++;
        if (why !== undefined && count <= MAX_NAMED) say(`left out: ${JSON.stringify(file.name)}: ${why}`);
      }
    };
    // One extra worker keeps the readers busy while a receipt is stored.
    const ends = await Promise.allSettled(Array.from({ length: spec.readers + 1 }, work));
    const failed = ends.find((end) => end.status === 'rejected');
    say(`${failed ? 'stopped' : 'done'}: ${summary()}`);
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

  async #importFile(
    folder: Folder,
    file: File,
  ): Promise<{ readonly outcome: keyof typeof OUTCOMES; readonly why?: string }> {
    const { store, receipts, enterprise } = this.#options;
    const leftOut = (why: string) => ({ outcome: 'left', why }) as const;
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
      const code = errorCode(error);
      if (['EACCES', 'FileMissing', 'CloudMissing'].includes(code))
        return leftOut(`The Vault can't open it (${code}).`);
      if (!(error instanceof RequestRefused)) throw error;
      if (code === 'PictureUnreadable' || code === 'ReaderFailed') this.#unreadable.set(key, error.detail);
      else if (code !== 'ConsentMissing' && code !== 'TooManyDocuments') throw error;
      return leftOut(error.detail);
    }
  }
}
