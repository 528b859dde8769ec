/**
 * Resumable uploads. If the sender gives a file's digest, the bytes received so far survive a
 * broken connection and a restart of the Vault, and the repeated command sends only the rest.
 *
 * The file with those bytes is called the kept part. It holds a nonce and then the bytes in
 * AES-256-CTR, a mode that can resume at any byte. The digest reveals any damage. The part is
 * removed when its import ends, by any erasure, or after a day.
 */
import { createCipheriv, createHash, hkdfSync, randomBytes, type Cipheriv } from 'node:crypto';
import { constants } from 'node:fs';
import { open, readdir, rm, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex } from '@scs/protocol/core';
import { ImportError, MAX_FILE_BYTES } from '@scs/ingest';
import { storageFullError } from '@scs/ingest/staging';
import { UPLOAD_PREFIX } from '../store/database/files.ts';
import type { VaultKeys } from '../store/keys.ts';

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
const NONCE_BYTES = 12;
const BLOCK_BYTES = 16;
const CHUNK_BYTES = 1024 ** 2;

/** The key of all kept parts, in hex. It stays the same when the data key is rotated. */
export const uploadKeyOf = ({ journalKey }: VaultKeys): string =>
  Buffer.from(hkdfSync('sha256', fromHex(journalKey), '', 'SCS::upload', 32)).toString('hex');

/** Encrypts a file from this byte on, and decrypts it too. */
const cipherAt = (key: string, nonce: Uint8Array, position: number): Cipheriv => {
  const counter = Buffer.concat([nonce], BLOCK_BYTES);
  counter.writeUInt32BE(Math.floor(position / BLOCK_BYTES), NONCE_BYTES);
  const cipher = createCipheriv('aes-256-ctr', fromHex(key), counter);
  // Skip the key stream up to the position within its block.
  cipher.update(Buffer.alloc(position % BLOCK_BYTES));
  return cipher;
};

/** Writes a whole chunk. Any failure counts as a full volume, and removes the kept `part`. */
const writeChunk = async (file: FileHandle, chunk: Uint8Array, position: number, part: string): Promise<void> => {
  const written = await file.write(chunk, 0, chunk.length, position).catch(() => undefined);
  if (written?.bytesWritten === chunk.length) return;
  await rm(part, { force: true });
  throw storageFullError();
};

/** Returns the nonce with which the kept part begins. A new part gets one first. */
const ensureNonce = async (kept: FileHandle, part: string): Promise<Uint8Array> => {
  if ((await kept.stat()).size < NONCE_BYTES) await writeChunk(kept, randomBytes(NONCE_BYTES), 0, part);
  const { buffer } = await kept.read(Buffer.alloc(NONCE_BYTES), 0, NONCE_BYTES, 0);
  return buffer;
};

interface OpenUpload extends KeptUpload {
  readonly kept: FileHandle;
  readonly nonce: Uint8Array;
}

/** Encrypts the input onto the end of the kept part. Returns how many bytes have arrived in all. */
const appendInput = async (
  { bytes, part, key, kept, nonce }: OpenUpload,
  input: AsyncIterable<Uint8Array>,
  say: (line: string) => void,
): Promise<number> => {
  let size = (await kept.stat()).size - NONCE_BYTES;
  say(`resume at ${size}`);
  say(size === 0 ? 'receiving the file' : `going on: ${size} of ${bytes} bytes arrived before`);
  using _progress = setInterval(() => say(`received ${size} of ${bytes} bytes`), PROGRESS_MS);
  const cipher = cipherAt(key, nonce, size);
  for await (const chunk of input) {
    if (size > bytes) break;
    await writeChunk(kept, cipher.update(chunk), NONCE_BYTES + size, part);
    size += chunk.length;
  }
  return size;
};

/** Decrypts the kept part's `size` bytes to `output`, and returns their SHA-256 in hex. */
const decryptTo = async (output: FileHandle, { part, key, kept, nonce }: OpenUpload, size: number): Promise<string> => {
  const decipher = cipherAt(key, nonce, 0);
  const hash = createHash('sha256');
  const buffer = Buffer.alloc(CHUNK_BYTES);
  for (let position = 0; position < size; position += CHUNK_BYTES) {
    const { bytesRead } = await kept.read(buffer, 0, CHUNK_BYTES, NONCE_BYTES + position);
    const chunk = decipher.update(buffer.subarray(0, bytesRead));
    hash.update(chunk);
    await writeChunk(output, chunk, position, part);
  }
  return hash.digest('hex');
};

/**
 * Says `resume at N`, on which the sender begins its input at that byte. Throws ImportError or
 * StoreError unless the whole file is at `path` afterwards, decrypted for its import.
 */
export const receiveUpload = async (
  path: string,
  upload: KeptUpload,
  input: AsyncIterable<Uint8Array>,
  say: (line: string) => void,
): Promise<void> => {
  const { digest, bytes, part } = upload;
  if (bytes > MAX_FILE_BYTES)
    throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
  // The part is read through this handle alone, so an erasure does not stop a running command.
  await using kept = await open(part, constants.O_RDWR | constants.O_CREAT, 0o600);
  const opened: OpenUpload = { ...upload, kept, nonce: await ensureNonce(kept, part) };
  const size = await appendInput(opened, input, say);
  if (size < bytes)
    throw new ImportError(
      'FormatInvalid',
      `${size} of ${bytes} bytes arrived, so nothing was stored; run the same command again, and it goes on from there`,
    );
  await using output = await open(path, 'w', 0o600);
  const receivedDigest = await decryptTo(output, opened, size);
  if (receivedDigest === digest) return;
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
