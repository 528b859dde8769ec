/**
 * Streams the lines of a log with a length limit, since a log is untrusted and may exceed memory.
 */
import { MAX_BLOCK_BYTES } from '@scs/protocol/log';
import { ScsError } from '@scs/client/core';

/** A line holds a block and its certificate. */
export const MAX_LINE_BYTES = MAX_BLOCK_BYTES + 64 * 1024;
const NEWLINE = 0x0a;

const unended = new WeakSet<Uint8Array>();
/** Checks whether a line of `logLines` begins as JSON does, and the input ended within it. */
export const isCutOff = (line: Uint8Array): boolean => unended.has(line) && line[0] === '{'.charCodeAt(0);

/** Throws ScsError `LogMalformed` on a longer line. The last line needs no newline. */
export const logLines = async function* (chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let parts: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    let from = 0;
    for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, from)) {
      yield Buffer.concat([...parts, chunk.subarray(from, at)]);
      [parts, size, from] = [[], 0, at + 1];
    }
    const rest = chunk.subarray(from);
    size += rest.length;
    if (size > MAX_LINE_BYTES)
      throw new ScsError('LogMalformed', `A line is longer than ${MAX_LINE_BYTES} bytes: that is no log.`);
    if (rest.length > 0) parts.push(rest);
  }
  if (size === 0) return;
  const last = Buffer.concat(parts);
  unended.add(last);
  yield last;
};
