/**
 * Finds numbers that probably stand for a missing value. Surveys and registers write codes such as
 * -99 or 999, which parse like any other number.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import { rowsOf, type CountedValue } from './profile.ts';
import { settingText } from './settings.ts';

/** Matches the usual codes: -1 to -9, 7 to 9, and numbers such as 97, 999, -77, 888 and 99.9. */
const CODE = /^(-\d|[789]|-?(9+[6-9]|7{2,}|8{2,}|9{2,}\.9+))$/;
/**
 * A number stands apart if it lies so many steps outside the range of the usual numbers, which are
 * those that don't match `CODE`. A step is the average distance between neighbouring usual numbers.
 */
const MIN_STEPS = 3;
/** Limits on a suspect's rows, as multiples of the rows that a usual number has on average. */
const RARE_BELOW = 0.1;
const FREQUENT_ABOVE = 2;

export interface CountedNumber {
  readonly number: number;
  readonly rows: number;
}

export const mayBeCode = (number: number): boolean => CODE.test(String(number));

/**
 * On a scale from 1 to 5, a 99 is a code. A 7 is too near, and widens the scale instead. `between` counts the
 * values that `numbers` leaves out, which must lie between its ends.
 */
export const codesAmong = <N extends CountedNumber>(
  numbers: readonly N[],
  between = { different: 0, rows: 0 },
): N[] => {
  const { suspects = [], usual = [] } = Object.groupBy(numbers, ({ number }) =>
    mayBeCode(number) ? 'suspects' : 'usual',
  );
  const distinct = new Set(usual.map(({ number }) => number));
  if (distinct.size < 2) return [];
  let most = Math.max(...distinct);
  let least = Math.min(...distinct);
  const step = (most - least) / (distinct.size + between.different - 1);
  const averageRows = (rowsOf(usual) + between.rows) / (distinct.size + between.different);

  const codes: N[] = [];
  for (const suspect of suspects.toSorted((a, b) => Math.abs(a.number) - Math.abs(b.number))) {
    const { number, rows } = suspect;
    const gap = Math.max(least - number, number - most);
    const frequency = rows / averageRows;
    if (gap >= MIN_STEPS * step) {
      const isVeryFar = gap > most - least;
      const isCommon = rows > 1 && frequency >= RARE_BELOW;
      if (isVeryFar || isCommon) codes.push(suspect);
    } else if (number < 0 && least >= 0 && frequency > FREQUENT_ABOVE) {
      // A frequent negative number is a code where no other is negative.
      codes.push(suspect);
    } else {
      // The number belongs to the scale, which may run on to 9, or down to -3.
      least = Math.min(least, number);
      most = Math.max(most, number);
    }
  }
  return codes;
};

export const codesText = (cells: readonly string[], rows: number, things = 'numbers'): string =>
  `has ${cells.join(' and ')} in ${rows === 1 ? '1 row' : `${rows} rows`}, apart from its other ${things}`;

/** Names the numbers that look like codes and stand apart. It continues "column x ...". */
export const missingCodeNotes = (
  { name, heading }: { readonly name: string; readonly heading: string },
  numbers: readonly (CountedValue & CountedNumber)[],
): readonly Note[] => {
  const codes = codesAmong(numbers);
  if (codes.length === 0) return [];
  const missing = [...new Set(codes.map(({ value }) => value))];
  return [
    noteOf(
      'missing-codes',
      `${codesText(missing, rowsOf(codes))}; if that means "missing", give the mapping ${settingText(name, heading, { missing })}`,
    ),
  ];
};
