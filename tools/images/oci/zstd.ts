/**
 * The layers' compressor. Voters approve an image by its digest, so the same layer must give the same bytes on every
 * processor. The Zstandard in the pinned Node does. Node's gzip is Chromium's zlib, which chooses its code by the
 * processor's features, and promises no equal output.
 */
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';

/** From level 5 on, Zstandard searches with vector instructions, and its output has differed between platforms. */
const LEVEL = 3;
const OUTPUT_CHUNK_BYTES = 1 << 20;

/** Names all that the output depends on, for caches. */
export const COMPRESSOR = `zstd-${process.versions['zstd']}-${LEVEL}`;

/** Takes the whole input at once. How a stream's last chunk is compressed depends on when that chunk arrives. */
export const compress = (bytes: Buffer): Promise<Buffer> =>
  promisify(zstdCompress)(bytes, {
    chunkSize: OUTPUT_CHUNK_BYTES,
    params: { [constants.ZSTD_c_compressionLevel]: LEVEL },
  });
