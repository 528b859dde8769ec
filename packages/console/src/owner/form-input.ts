/** Checks what the owners' page sends, and says in the page's own words what to correct. */
import type * as z from 'zod';
import { ScsError } from '@scs/client/core';

const A_DAY = 'Give a day with a year of four digits.';
const oneLine = (field: string): string =>
  `Write the ${field} as one line of plain text, without invisible characters.`;
const ADVICE: Readonly<Record<string, string>> = {
  reason: oneLine('reason'),
  text: oneLine('text'),
  code: oneLine('code'),
  since: A_DAY,
  until: A_DAY,
  column: 'No column has such a long name.',
  parameters: 'Allow other values for at most 16 columns.',
};

/** Throws ScsError. */
export const formInput = <T>(schema: z.ZodType<T>, input: unknown): T => {
  const { data, error } = schema.safeParse(input);
  if (!error) return data;
  const field = error.issues[0]?.path.findLast((part) => typeof part === 'string') ?? '';
  throw new ScsError('RequestInvalid', ADVICE[field] ?? 'The page sent something unexpected. Reload it.');
};
