/** Computes with days written as 2017-03-01. The page compiles this file too, so it imports no code. */
import type { Period } from './api-sql.ts';

const DAY_MS = 86_400_000;

export const daysAfter = (day: string, days: number): string =>
  new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);

export const daysIn = ({ first, last }: Period): number =>
  Math.max(0, (Date.parse(last) - Date.parse(first)) / DAY_MS + 1);

/**
 * From the first day that any of these Vaults says it covers to the last. Only what Vaults publish is used, because
 * the day of a record would tell about its person.
 */
export const coveredBy = (vaults: readonly { readonly period?: Period | undefined }[]): Period | undefined => {
  const days = vaults.flatMap(({ period }) => (period ? [period.first, period.last] : [])).toSorted();
  return days.length > 0 ? { first: days[0]!, last: days.at(-1)! } : undefined;
};
