/** Turns the bytes of a user's file into text. It never guesses an encoding. */
import { TextDecoder } from 'node:util';

const MARKED_ENCODINGS = ['utf-8', 'utf-16le', 'utf-16be'];
const MARK_BYTES = 3;

/** Returns the encoding in which the bytes begin with a byte order mark, if any. */
const markedEncoding = (start: Uint8Array): string | undefined =>
  MARKED_ENCODINGS.find((encoding) =>
    new TextDecoder(encoding, { ignoreBOM: true }).decode(start.subarray(0, MARK_BYTES)).startsWith('\ufeff'),
  );

/**
 * Returns the decoder for a file that begins with `start`: by its byte order mark, else by the
 * `given` encoding, else for UTF-8. The decoder drops the mark, and throws TypeError at an invalid
 * byte. Throws RangeError if there is no such encoding.
 */
export const strictDecoder = (start: Uint8Array, given = 'utf-8'): TextDecoder =>
  new TextDecoder(markedEncoding(start) ?? given, { fatal: true });
