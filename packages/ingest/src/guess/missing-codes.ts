/** Surveys and registers write a missing number as -99 or 999, which parses like any other. */
import { noteOf, type Note } from '@scs/protocol/core';
import { rowsOf, type CountedValue } from './profile.ts';
import { settingText } from './settings.ts';

/** Matches the usual codes: -1 to -9, 7 to 9, and numbers such as 97, 999, -77, 888 and 99.9. */
const CODE = /^(-\d|[789]|-?(9+[6-9]|7{2,}|8{2,}|9{2,}\.9+))$/;
/** A code lies at least this many of the usual steps away from the other numbers. */
const MIN_STEPS = 3;

/** Names the numbers that look like codes and stand apart. It continues "column x ...". */
export const missingCodeNotes = (
  { name, heading }: { readonly name: string; readonly heading: string },
  numbers: readonly (CountedValue & { readonly number: number })[],
): readonly Note[] => {
  const { suspects = [], usual = [] } = Object.groupBy(numbers, ({ number }) =>
    CODE.test(String(number)) ? 'suspects' : 'usual',
  );
  const distinct = new Set(usual.map(({ number }) => number));
  if (distinct.size < 2) return [];
  let most = Math.max(...distinct);
  let least = Math.min(...distinct);
  const step = (most - least) / (distinct.size - 1);
  const codes = suspects
    .toSorted((a, b) => Math.abs(a.number) - Math.abs(b.number))
    .filter(({ number, rows }) => {
      const gap = Math.max(least - number, number - most);
      // The suspect's rows, relative to those of an average usual number.
      const frequency = rows / (rowsOf(usual) / distinct.size);
      // A distant number is a code if it is very far away, or not rare.
      if (gap >= MIN_STEPS * step) return gap > most - least || (rows > 1 && frequency >= 0.1);
      // So is a frequent negative number where no other is negative.
      if (number < 0 && least >= 0 && frequency > 2) return true;
      // The number belongs to the scale, which may run on to 9, or down to -3.
      least = Math.min(least, number);
      most = Math.max(most, number);
      return false;
    });
  if (codes.length === 0) return [];
  const missing = [...new Set(codes.map(({ value }) => value))];
  return [
    noteOf(
      'missing-codes',
      `has ${missing.join(' and ')} in ${rowsOf(codes)} rows, apart from its other numbers; if that means "missing", give the mapping ${settingText(name, heading, { missing })}`,
    ),
  ];
};
