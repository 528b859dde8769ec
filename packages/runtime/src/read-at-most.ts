/** Reads a whole stream into memory. Throws `tooLarge()` as soon as it exceeds `limit` bytes. */
export const readAtMost = async (
  stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  limit: number,
  tooLarge = (): Error => new RangeError(`there are more than ${limit} bytes`),
): Promise<Buffer<ArrayBuffer>> => {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > limit) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
};
