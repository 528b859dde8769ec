/** The small files in which tables and jobs keep their logs. They are read into memory. */
import { gunzipSync } from 'node:zlib';
import { strictDecoder } from '@scs/runtime';
import { isGzip } from '../../formats/text.ts';
import { ImportError } from '../../import-error.ts';

export const MAX_LOG_BYTES = 64 * 1024 ** 2;
const unreadable = (name: string): ImportError =>
  new ImportError('TableUnreadable', `${name} is cut short or damaged, or is still being written`);

export const unpackedText = (name: string, bytes: Uint8Array): string => {
  try {
    const unpacked = isGzip(bytes) ? gunzipSync(bytes, { maxOutputLength: MAX_LOG_BYTES }) : bytes;
    return strictDecoder(unpacked).decode(unpacked);
  } catch {
    throw unreadable(name);
  }
};
/** Throws ImportError TableUnreadable, without quoting the text. */
export const parseLog = <T>(name: string, text: string, schema: { readonly parse: (value: unknown) => T }): T => {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw unreadable(name);
  }
};
