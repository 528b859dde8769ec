/** Reads input that may be malformed. A parser's message may quote secrets, so it is dropped. */
import type * as z from 'zod';

/** Returns undefined if `decode` throws. The caller reports what it expected. */
export const unlessMalformed = <T>(decode: () => T): T | undefined => {
  try {
    return decode();
  } catch {
    return undefined;
  }
};

/** Returns undefined unless the text is JSON that fits the schema. */
export const parseJsonAs = <T>(schema: z.ZodType<T>, text: string): T | undefined =>
  unlessMalformed(() => schema.parse(JSON.parse(text)));
