/** Checks what the page sends. */
import * as z from 'zod';
import { parseWithSchema } from '@scs/client/core';

export const kubeName = z.string().regex(/^[a-z0-9][-a-z0-9.]{0,252}$/, 'takes small letters, digits, dashes and dots');
export const Named = z.object({ namespace: kubeName, name: kubeName });

/** Parses a request's body. Throws ScsError. */
export const request = <T>(schema: z.ZodType<T>, input: unknown): T =>
  parseWithSchema(schema, input, 'The request', 'RequestInvalid');
