/**
 * A file that comes with its digest outlives a broken connection and a restart of the Vault, so
 * that the same command sends only the rest. It is removed when its import ends, or after a day.
 */
import { createHash } from 'node:crypto';
import { constants, createReadStream } from 'node:fs';
import { open, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ImportError, MAX_FILE_BYTES } from '@scs/ingest';
import { storageFullError } from '../store/database/disk-space.ts';
import { UPLOAD_PREFIX } from '../store/database/files.ts';

export interface Upload {
  /** The SHA-256 of the whole file, in hex. */
  readonly digest: string;
  readonly bytes: number;
}
const KEPT_MS = 24 * 3_600_000;
const PROGRESS_MS = 10_000;

const digestOf = async (path: string): Promise<string> => {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  return hash.digest('hex');
};

/**
 * Says `resume at N`, on which the sender begins its input at that byte. Throws ImportError or
 * StoreError unless the whole file is there afterwards.
 */
export const receiveUpload = async (
  path: string,
  { digest, bytes }: Upload,
  input: AsyncIterable<Uint8Array>,
  say: (line: string) => void,
): Promise<void> => {
  if (bytes > MAX_FILE_BYTES)
    throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
  await using file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  let { size } = await file.stat();
  say(`resume at ${size}`);
  say(size === 0 ? 'receiving the file' : `going on: ${size} of ${bytes} bytes arrived before`);
  using _progress = setInterval(() => say(`received ${size} of ${bytes} bytes`), PROGRESS_MS);
  for await (const chunk of input) {
    if (size > bytes) break;
    const { bytesWritten } = await file.write(chunk, 0, chunk.length, size).catch(() => ({ bytesWritten: -1 }));
    if (bytesWritten < chunk.length) {
      await rm(path, { force: true });
      throw storageFullError();
    }
    size += bytesWritten;
  }
  if (size < bytes)
    throw new ImportError(
      'FormatInvalid',
      `${size} of ${bytes} bytes arrived, so nothing was stored; run the same command again, and it goes on from there`,
    );
  if ((await digestOf(path)) === digest) return;
  await rm(path, { force: true });
  throw new ImportError('FileChanged', 'the file was changed or damaged while it was sent; import it again');
};

/** A repeated command may find the first one's import still running, on the same file. */
const users = new Map<string, number>();
/** Keeps a file in `incoming` until its last user is done, and then removes it. */
export const useIncoming = (path: string): AsyncDisposable => {
  users.set(path, (users.get(path) ?? 0) + 1);
  return {
    [Symbol.asyncDispose]: async () => {
      const others = (users.get(path) ?? 1) - 1;
      if (others > 0) return void users.set(path, others);
      users.delete(path);
      await rm(path, { force: true });
    },
  };
};

export const removeAbandonedUploads = async (folder: string, now: number): Promise<void> => {
  for (const name of (await readdir(folder)).filter((file) => file.startsWith(UPLOAD_PREFIX))) {
    const path = join(folder, name);
    const found = await stat(path).catch(() => undefined);
    if (found && found.mtimeMs < now - KEPT_MS && !users.has(path)) await rm(path, { force: true });
  }
};
