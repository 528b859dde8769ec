/** The port `ArchiveStore` keeps files of the archive. A folder and a bucket implement it. */
import { mkdirSync } from 'node:fs';
import { open, opendir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorCode } from '@scs/runtime';
import { asDiskError } from '../storage/disk.ts';

export interface ArchiveStore {
  /** Writes a file atomically and durably. Rejects with DiskError. */
  put(name: string, content: Uint8Array): Promise<void>;
  get(name: string): Promise<Uint8Array | undefined>;
  /** Lists the complete files, ordered by name. */
  names(): Promise<readonly string[]>;
  drop(name: string): Promise<void>;
}

const DRAFT = '.new';
const syncFolder = async (folder: string): Promise<void> => {
  await using handle = await open(folder, 'r');
  await handle.sync();
};

class Folder implements ArchiveStore {
  readonly #folder: string;
  #prepared: Promise<void> | undefined;
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Creates the folder, and removes the drafts that a crash has left. */
  async #prepare(): Promise<void> {
    mkdirSync(this.#folder, { recursive: true });
    await syncFolder(dirname(this.#folder));
    for await (const { name } of await opendir(this.#folder))
      if (name.endsWith(DRAFT)) await rm(join(this.#folder, name), { force: true });
  }
  /** Runs `work` once the folder is prepared. A failed preparation is repeated by the next call. */
  async #whenPrepared<T>(work: () => Promise<T>): Promise<T> {
    try {
      this.#prepared ??= this.#prepare().catch((error: unknown) => {
        this.#prepared = undefined;
        throw error;
      });
      await this.#prepared;
      return await work();
    } catch (error) {
      throw asDiskError(this.#folder, error);
    }
  }
  put(name: string, content: Uint8Array): Promise<void> {
    return this.#whenPrepared(async () => {
      const path = join(this.#folder, name);
      await writeFile(path + DRAFT, content, { flush: true });
      await rename(path + DRAFT, path);
      await syncFolder(this.#folder);
    });
  }
  get(name: string): Promise<Uint8Array | undefined> {
    return this.#whenPrepared(() =>
      readFile(join(this.#folder, name)).catch((error: unknown) => {
        if (errorCode(error) === 'ENOENT') return undefined;
        throw error;
      }),
    );
  }
  names(): Promise<readonly string[]> {
    return this.#whenPrepared(async () =>
      (await readdir(this.#folder)).filter((name) => !name.endsWith(DRAFT)).toSorted(),
    );
  }
  drop(name: string): Promise<void> {
    return this.#whenPrepared(() => rm(join(this.#folder, name), { force: true }));
  }
}
/** The folder is created on first use. */
export const folderStore = (folder: string): ArchiveStore => new Folder(folder);
