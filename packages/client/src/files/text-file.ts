/** Reads text files in UTF-8, or in UTF-16 with a byte order mark. Other encodings are rejected. */
import { readFile, writeFile } from 'node:fs/promises';
import { strictDecoder } from '@scs/runtime';
import { messageOf, ScsError } from '../errors.ts';

/** Strips the byte order mark. Throws ScsError if the bytes are not text in these encodings. */
export const decodeText = (bytes: Uint8Array, file: string): string => {
  try {
    return strictDecoder(bytes).decode(bytes);
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    throw new ScsError('EncodingUnknown', `${file} is not in UTF-8: save it with that encoding.`);
  }
};

export const isErrno = (cause: unknown, code: string): boolean =>
  cause instanceof Error && 'code' in cause && cause.code === code;

/** Returns the error for an unreadable file. `what` describes the expected content. */
export const fileReadError = (cause: unknown, path: string, what: string): unknown => {
  if (cause instanceof ScsError) return cause;
  if (isErrno(cause, 'ENOENT')) return new ScsError('FileMissing', `There is no ${path} (${what} was expected).`);
  if (isErrno(cause, 'EISDIR')) return new ScsError('FileUnreadable', `${path} is a folder; ${what} was expected.`);
  return cause instanceof Error && 'code' in cause
    ? new ScsError('FileUnreadable', `${path} can't be read: ${cause.message}`)
    : cause;
};

/** `what` describes the expected content, for messages. Throws ScsError. */
export const readText = async (path: string, what: string): Promise<string> => {
  try {
    return decodeText(await readFile(path), path);
  } catch (cause) {
    throw fileReadError(cause, path, what);
  }
};

export const fileWriteError = (cause: unknown, path: string): ScsError =>
  new ScsError('FileUnwritable', `${path} can't be written: ${messageOf(cause)}`);

/** Writes a file that the user named. Throws ScsError. */
export const writeOutput = (path: string, content: string | Uint8Array): Promise<void> =>
  writeFile(path, content).catch((cause: unknown) => Promise.reject(fileWriteError(cause, path)));
