/**
 * The answers to a statement's preliminary questions. They stand in a comment at its end, so the signed text alone
 * decides the plan, and is still the user's SQL.
 */
import { parseJsonAs } from '@scs/protocol/core';
import * as z from 'zod';

const Finding = z.strictObject({
  /** The cells of a subquery. A search for values has a row of bins for each sieve. */
  rows: z.array(z.array(z.string().nullable())),
  /** For a subquery of one row, the ends of each measure's confidence interval. */
  intervals: z.array(z.array(z.number().nullable())).optional(),
});
export type Finding = z.infer<typeof Finding>;

const COMMENT = /\s?\/\* found first: (\{[^*]*\}) \*\/$/;

/** The text's findings, by the ids of their questions. Empty without such a comment. */
export const findingsIn = (text: string): Readonly<Record<string, Finding>> =>
  parseJsonAs(z.record(z.string(), Finding), COMMENT.exec(text)?.[1] ?? '{}') ?? {};

export const hasFindings = (text: string): boolean => COMMENT.test(text);
export const withoutFindings = (text: string): string => text.replace(COMMENT, '');

/**
 * Adds a finding to the text's comment. Stars are escaped, so that no value of a Vault can end the
 * comment.
 */
export const textWithFinding = (text: string, id: string, finding: Finding): string => {
  const json = JSON.stringify({ ...findingsIn(text), [id]: finding });
  const escaped = json.replaceAll(/[*\p{Cc}]/gu, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return `${withoutFindings(text)} /* found first: ${escaped} */`;
};
