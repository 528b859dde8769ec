/**
 * A file that waits for its import. It holds a nonce and then the bytes in AES-256-CTR, a mode that can be read and
 * resumed at any byte. The mode hides the bytes, and does not detect changes.
 */
import { createCipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { constants, readSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { fromHex } from '@scs/protocol/core';
import { release, type FileBytes } from '@scs/ingest';
import { storageFullError } from '@scs/ingest/staging';
import type { VaultKeys } from '../keys.ts';

const NONCE_BYTES = 12;
const BLOCK_BYTES = 16;

/** The key of all such files, in hex. It outlasts a restart and a rotation of the data key, so transfers can resume. */
export const incomingKeyOf = ({ journalKey }: VaultKeys): string =>
  Buffer.from(hkdfSync('sha256', fromHex(journalKey), '', 'SCS::upload', 32)).toString('hex');

export type Chunks = AsyncIterable<Uint8Array | string>;

export class EncryptedFile implements FileBytes, AsyncDisposable {
  readonly #file: FileHandle;
  readonly #key: Uint8Array;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);
  #size = 0;

  private constructor(file: FileHandle, key: string) {
    this.#file = file;
    this.#key = fromHex(key);
  }

  /** Creates the file if it is missing. Throws StoreError if the volume is full. */
  static async open(path: string, key: string): Promise<EncryptedFile> {
    await using closing = new AsyncDisposableStack();
    const file = closing.use(await open(path, constants.O_RDWR | constants.O_CREAT, 0o600));
    const opened = new EncryptedFile(file, key);
    const { bytesRead } = await file.read({ buffer: opened.#nonce, position: 0 });
    if (bytesRead < NONCE_BYTES) await opened.truncate(0);
    else opened.#size = (await file.stat()).size - NONCE_BYTES;
    closing.move();
    return opened;
  }

  get size(): number {
    return this.#size;
  }

  /** Encrypts bytes that begin at this position, and decrypts them too. */
  #crypt(bytes: Uint8Array, position: number): Buffer {
    const counter = Buffer.concat([this.#nonce], BLOCK_BYTES);
    counter.writeUInt32BE(Math.floor(position / BLOCK_BYTES), NONCE_BYTES);
    const cipher = createCipheriv('aes-256-ctr', this.#key, counter);
    // Skip the key stream up to the position within its block.
    cipher.update(Buffer.alloc(position % BLOCK_BYTES));
    return cipher.update(bytes);
  }
  #decrypt(stored: Buffer, position: number): Buffer {
    const plain = this.#crypt(stored, position);
    release(stored);
    return plain;
  }
  #bufferFor(position: number, length: number): Buffer {
    return Buffer.allocUnsafe(position < 0 ? 0 : Math.max(0, Math.min(length, this.#size - position)));
  }

  async read(position: number, length: number): Promise<Buffer> {
    const buffer = this.#bufferFor(position, length);
    if (buffer.length === 0) return buffer;
    const { bytesRead } = await this.#file.read({ buffer, position: NONCE_BYTES + position });
    return this.#decrypt(buffer.subarray(0, bytesRead), position);
  }
  readSync(position: number, length: number): Buffer {
    const buffer = this.#bufferFor(position, length);
    const bytesRead = readSync(this.#file.fd, buffer, { position: NONCE_BYTES + position });
    return this.#decrypt(buffer.subarray(0, bytesRead), position);
  }

  /** Any failure counts as a full volume. */
  async #write(bytes: Uint8Array, position: number): Promise<void> {
    const written = await this.#file.write(bytes, 0, bytes.length, position).catch(() => undefined);
    if (written?.bytesWritten !== bytes.length) throw storageFullError();
  }
  /** Throws StoreError if the volume is full. */
  async append(chunk: Uint8Array | string): Promise<void> {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    const stored = this.#crypt(bytes, this.#size);
    await this.#write(stored, NONCE_BYTES + this.#size);
    this.#size += bytes.length;
    release(stored);
  }
  async appendAll(chunks: Chunks): Promise<void> {
    for await (const chunk of chunks) await this.append(chunk);
  }
  /**
   * Unless `size` is 0, only the same bytes may be appended again. Two texts under one key stream would reveal their
   * difference.
   */
  async truncate(size: number): Promise<void> {
    await this.#file.truncate(NONCE_BYTES + size);
    this.#size = size;
    if (size > 0) return;
    randomBytes(NONCE_BYTES).copy(this.#nonce);
    await this.#write(this.#nonce, 0);
  }
  sync(): Promise<void> {
    return this.#file.sync();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close();
  }
}
