/**
 * Resumable uploads. If the sender gives a file's digest, the bytes received so far survive a
 * broken connection and a restart of the Vault, and the repeated command sends only the rest.
 *
 * The file with those bytes is called the kept part. The digest reveals any damage. The part is
 * removed when its import ends, by any erasure, or after a day.
 */
import { createHash } from 'node:crypto';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ImportError, MAX_FILE_BYTES, piecesOf, release } from '@scs/ingest';
import { isStorageFull } from '../store/database/disk-space.ts';
import { UPLOAD_PREFIX } from '../store/database/files.ts';
import { EncryptedFile } from '../store/incoming/encrypted-file.ts';

export interface Upload {
  /** The SHA-256 of the whole file, in hex. */
  readonly digest: string;
  readonly bytes: number;
}
export interface KeptUpload extends Upload {
  /** The path of the kept part. */
  readonly part: string;
  readonly key: string;
}
const KEPT_MS = 24 * 3_600_000;
const PROGRESS_MS = 10_000;
const CHUNK_BYTES = 1024 ** 2;

const appendInput = async (
  kept: EncryptedFile,
  bytes: number,
  input: AsyncIterable<Uint8Array>,
  say: (line: string) => void,
): Promise<void> => {
  say(`resume at ${kept.size}`);
  say(kept.size === 0 ? 'receiving the file' : `going on: ${kept.size} of ${bytes} bytes arrived before`);
  using _progress = setInterval(() => say(`received ${kept.size} of ${bytes} bytes`), PROGRESS_MS);
  for await (const chunk of input) {
    if (kept.size > bytes) break;
    await kept.append(chunk);
  }
};

/** Returns the SHA-256 of the copied bytes, in hex. */
const copyTo = async (output: EncryptedFile, kept: EncryptedFile): Promise<string> => {
  const hash = createHash('sha256');
  for await (const piece of piecesOf(kept, CHUNK_BYTES)) {
    hash.update(piece);
    await output.append(piece);
    release(piece);
  }
  return hash.digest('hex');
};

/**
 * Says `resume at N`, on which the sender begins its input at that byte. Throws ImportError or
 * StoreError unless `output` has the whole file afterwards.
 */
export const receiveUpload = async (
  output: EncryptedFile,
  { digest, bytes, part, key }: KeptUpload,
  input: AsyncIterable<Uint8Array>,
  say: (line: string) => void,
): Promise<void> => {
  if (bytes > MAX_FILE_BYTES)
    throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
  try {
    // The part is read through this handle alone, so an erasure does not stop a running command.
    await using kept = await EncryptedFile.open(part, key);
    await appendInput(kept, bytes, input, say);
    if (kept.size < bytes)
      throw new ImportError(
        'FormatInvalid',
        `${kept.size} of ${bytes} bytes arrived, so nothing was stored; run the same command again, and it goes on from there`,
      );
    if ((await copyTo(output, kept)) === digest) return;
  } catch (error) {
    if (isStorageFull(error)) await rm(part, { force: true });
    throw error;
  }
  await rm(part, { force: true });
  throw new ImportError('FileChanged', 'the file was changed or damaged while it was sent; import it again');
};

export const removeAbandonedUploads = async (folder: string, now: number): Promise<void> => {
  for (const name of (await readdir(folder)).filter((file) => file.startsWith(UPLOAD_PREFIX))) {
    const path = join(folder, name);
    const found = await stat(path).catch(() => undefined);
    if (found && found.mtimeMs < now - KEPT_MS) await rm(path, { force: true });
  }
};
