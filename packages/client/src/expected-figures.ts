/** Reads the figures of `--expect`, which the forecasts of a fit and of a lift assume. */
import { mention, msg } from '@scs/protocol/core';
import type { AskOptions } from './api/options.ts';
import { UsageError } from './errors.ts';

export type Expectations = NonNullable<AskOptions['expect']>;

const MAX_PEOPLE = 1e9;

/** Each text is NAME=VALUE. Throws UsageError. */
export const expectationsIn = (texts: readonly string[]): Expectations =>
  Object.fromEntries(
    texts.map((text) => {
      const at = text.lastIndexOf('=');
      if (at < 1) throw new UsageError(msg`${mention('expect')} takes NAME=VALUE, as in people=5000, and not ${text}.`);
      return [text.slice(0, at).trim(), text.slice(at + 1)];
    }),
  );

export const givenFor = (expected: Expectations, name: string): string | undefined =>
  Object.hasOwn(expected, name) ? String(expected[name]).trim() : undefined;

/** Throws UsageError. */
export const peopleIn = (expected: Expectations): number | undefined => {
  if (expected['people'] === undefined) return undefined;
  // The forecast itself prints 20,000.
  const people = Number(String(expected['people']).replaceAll(/,(?=\d{3}\b)/g, ''));
  if (Number.isInteger(people) && people > 0 && people <= MAX_PEOPLE) return people;
  throw new UsageError(msg`${mention('expect')} people takes a whole number, as in people=5000.`);
};

/** Throws UsageError. */
export const shareOf = (expected: Expectations, name: string): number | undefined => {
  const text = givenFor(expected, name);
  if (text === undefined) return undefined;
  const share = text.endsWith('%') ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (share > 0 && share < 1) return share;
  throw new UsageError(msg`${mention('expect')} ${name} takes a share between 0 and 100%, as in ${name}=7%.`);
};

/** Parses MEAN+-DEVIATION. */
export const meanAndDeviation = (text: string): { mean: number; deviation: number } | undefined => {
  const [mean = Number.NaN, deviation = Number.NaN, ...more] = text.split(/\+-|±/).map(Number);
  return more.length === 0 && Number.isFinite(mean + deviation) && deviation > 0 ? { mean, deviation } : undefined;
};
