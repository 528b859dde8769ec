/** Checks what the analyst typed, and words each fault by its field's label on the page. */
import * as z from 'zod';
import { UsageError } from '@scs/client/core';
import type { ApiProblem } from './api.ts';
import { rejectionText } from './plain-words.ts';
import { request } from './requests.ts';

const NAME =
  'takes small letters, digits and dashes, and begins and ends with a letter or digit. It has up to 63 characters.';
export const typedName = z
  .string()
  .max(63)
  .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);

const RECORDS = '"Matching records, at least" is a whole number, such as 3.';
const DAYS = 'Choose two days, such as 2017-03-01 and 2017-06-01.';

/** By the last key of the path at which a schema reports the fault. */
export const FIELD_RULES = {
  namespace: `"Namespace" ${NAME}`,
  name: `"Name" ${NAME}`,
  maxFee: 'Write the highest fee as a number, such as 7.5.',
  budget: 'The budget is a percentage above 0 and up to 100, such as 2.5.',
  within: "The accuracy is a share such as 2%, or a number above 0 in the column's unit, such as 100.",
  questions: '"Questions to come" is a whole number, such as 200.',
  quorum: '"Fewest Vaults" is a whole number, or all.',
  minimumResultCardinality: '"Smallest group" is a whole number from 1 to 1,000,000.',
  expiresSeconds: 'Vaults keep an audience for 1 to 90 days.',
  atLeast: RECORDS,
  most: RECORDS,
  from: DAYS,
  until: DAYS,
  first: DAYS,
  last: DAYS,
} as const;
const RULES = new Map<unknown, string>(Object.entries(FIELD_RULES));

/** Like `request`, but throws UsageError if a field that the user types is at fault. */
export const typedInput = <T>(schema: z.ZodType<T>, input: unknown): T => {
  const rules = schema.safeParse(input).error?.issues.flatMap(({ path }) => RULES.get(path.at(-1)) ?? []) ?? [];
  if (rules.length > 0) throw new UsageError([...new Set(rules)].join(' '));
  return request(schema, input);
};

const LABELS: readonly (readonly [inManifest: RegExp, inForm: string])[] = [
  [/(spec\.)?maxFee/g, '"Highest fee"'],
  [/spec\.coordination\.quorum.*"all"/, '"Fewest Vaults", or leave it empty'],
  [/spec\.usage/, '"Purpose"'],
];

/** The masters' refusals name the fields of a manifest, which the form's user has never seen. */
export const inFormWords = ({ code, message }: ApiProblem): ApiProblem => ({
  code,
  message: rejectionText(LABELS.reduce((text, [field, label]) => text.replace(field, label), message)),
});
