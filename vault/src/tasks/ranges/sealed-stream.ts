/** Seals a header and a file to an enclave, in chunks whose sizes tell little (rules A2, B4). */
import { paddedFileSize } from '@scs/protocol/core';
import { encodeSliceInput, envelopeAad, SLICE_CHUNK_BYTES, type SliceInput } from '@scs/protocol/task';
import { sealContext } from '@scs/proto';

export interface SealedPart {
  /** The encapsulated HPKE key. It is empty after the first part. */
  readonly enc: Uint8Array;
  readonly ciphertext: Uint8Array;
  readonly last: boolean;
}
type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const zeroedChunk = (bytesLeft: number): Uint8Array => new Uint8Array(Math.min(bytesLeft, SLICE_CHUNK_BYTES));

/**
 * Pads `length` bytes with zeros, and cuts them into full chunks, which hides where a file ends.
 */
export const paddedChunks = async function* (parts: Bytes, length: number): AsyncGenerator<Uint8Array, void> {
  let left = paddedFileSize(length);
  let chunk = zeroedChunk(left);
  let filled = 0;
  for await (const bytes of parts) {
    let at = 0;
    while (at < bytes.length) {
      if (left === 0) throw new RangeError('a file is longer than its entry says');
      const part = bytes.subarray(at, at + chunk.length - filled);
      chunk.set(part, filled);
      at += part.length;
      filled += part.length;
      if (filled < chunk.length) continue;
      yield chunk;
      left -= filled;
      chunk = zeroedChunk(left);
      filled = 0;
    }
  }
  // The padding is the rest of the current chunk, and then chunks of zeros.
  while (left > 0) {
    yield chunk;
    left -= chunk.length;
    chunk = zeroedChunk(left);
  }
};

/** Seals the header and then the file under one HPKE context that is bound to the envelope. */
export const sealStream = async function* (
  { sealKey, envelope }: { readonly sealKey: string; readonly envelope: string },
  header: Uint8Array,
  file?: { readonly parts: Bytes; readonly length: number },
): AsyncGenerator<SealedPart, void> {
  const context = await sealContext(sealKey, 'slice-input');
  const aad = envelopeAad(envelope);
  yield { enc: context.enc, ciphertext: await context.seal(header, aad), last: !file };
  if (!file) return;
  let left = paddedFileSize(file.length);
  for await (const chunk of paddedChunks(file.parts, file.length)) {
    left -= chunk.length;
    yield { enc: new Uint8Array(), ciphertext: await context.seal(chunk, aad), last: left === 0 };
  }
};

export const sealInput = (sealKey: string, input: SliceInput, file?: Uint8Array): AsyncGenerator<SealedPart, void> =>
  sealStream(
    { sealKey, envelope: input.envelope },
    encodeSliceInput(input),
    file && { parts: [file], length: file.length },
  );
