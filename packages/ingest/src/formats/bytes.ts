/** Reads the bytes of a file, wherever it lies. */
import { open } from 'node:fs/promises';

export interface FileBytes {
  readonly size: number;
  /** Returns fewer bytes only at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
}
/** A file whose bytes no path gives, because it is encrypted on its disk. DuckDB reads it at `url`. */
export interface ServedFile extends FileBytes {
  readonly url: string;
}
export type FilePlace = string | ServedFile;

/** A served file stays open when the result is disposed, because it belongs to the caller. */
export const openBytes = async (place: FilePlace): Promise<FileBytes & AsyncDisposable> => {
  if (typeof place !== 'string')
    return { size: place.size, read: place.read.bind(place), [Symbol.asyncDispose]: () => Promise.resolve() };
  await using closing = new AsyncDisposableStack();
  const file = closing.use(await open(place));
  const { size } = await file.stat();
  closing.move();
  const read: FileBytes['read'] = async (position, length) => {
    const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - position)));
    const { bytesRead } = await file.read({ buffer, position: Math.max(0, position) });
    return buffer.subarray(0, bytesRead);
  };
  return { size, read, [Symbol.asyncDispose]: () => file.close() };
};

/**
 * Frees the memory of bytes that nobody else holds. Left to the garbage collector, the pieces of a large file cause a
 * full collection every few dozen megabytes, which costs more than their decryption.
 */
export const release = ({ buffer, length }: Uint8Array): void => {
  // A small Buffer shares its memory with others.
  if (length >= Buffer.poolSize && buffer instanceof ArrayBuffer) buffer.transfer(0);
};

/** Yields the bytes from `start` up to `end`, which is excluded. */
export const piecesOf = async function* (
  file: FileBytes,
  pieceBytes: number,
  start = 0,
  end = file.size,
): AsyncGenerator<Buffer, void> {
  for (let position = start; position < end; position += pieceBytes)
    yield await file.read(position, Math.min(pieceBytes, end - position));
};
