/** The folder in which uploads, downloads and copies wait for their import. Each file in it is encrypted. */
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServedFile } from '@scs/ingest';
import { EncryptedFile, type Chunks } from './encrypted-file.ts';
import type { FileServer } from './file-server.ts';

export interface IncomingFile extends ServedFile, AsyncDisposable {
  readonly content: EncryptedFile;
}
interface Opening {
  /** The file stays on the volume when it is disposed. */
  readonly isKept?: boolean;
  /** DuckDB may write the file. */
  readonly isWritable?: boolean;
}

export class Incoming {
  readonly folder: string;
  readonly #key: string;
  readonly #server: FileServer;

  constructor(folder: string, key: string, server: FileServer) {
    this.folder = folder;
    this.#key = key;
    this.#server = server;
  }

  /** Opens or creates a file of the folder. Disposing removes it. Throws StoreError if the volume is full. */
  async open(name: string, { isKept = false, isWritable = false }: Opening = {}): Promise<IncomingFile> {
    const path = join(this.folder, name);
    await using closing = new AsyncDisposableStack();
    if (!isKept) closing.defer(() => rm(path, { force: true }));
    const content = closing.use(await EncryptedFile.open(path, this.#key));
    const { url } = closing.use(this.#server.serve(content, isWritable));
    const opened = closing.move();
    return {
      url,
      content,
      get size() {
        return content.size;
      },
      read: (position, length) => content.read(position, length),
      [Symbol.asyncDispose]: () => opened.disposeAsync(),
    };
  }

  /** Stores the chunks as a new file. */
  async write(chunks: Chunks): Promise<IncomingFile> {
    await using closing = new AsyncDisposableStack();
    const file = closing.use(await this.open(randomUUID()));
    await file.content.appendAll(chunks);
    closing.move();
    return file;
  }
}
