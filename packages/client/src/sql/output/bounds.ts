/** Names the bounds of clipped numbers in the user's terms, and warns where they may mislead. */
import { noteOf, type Note } from '@scs/protocol/core';
import type { ResultColumn, ShownValue, StatedBound, StatementResult } from '@scs/statistics/answer';
import { NOTABLE } from '@scs/statistics/tuning';
import { formatRoughly } from '@scs/statistics/numbers';
import { peopleText } from './clipping-notes.ts';
import { distinctNames } from './values.ts';

const listed = (texts: readonly string[]): string => [...new Set(texts)].join(' and ');
const counted = (number: number, thing: string): string =>
  `${formatRoughly(number)} ${thing}${number === 1 ? '' : 's'}`;

const amountText = ({ sum, unit, divisor }: StatedBound, norm: number): string => {
  if (unit === 'rows') return counted(norm, 'row');
  // A person in n cells has the norm sqrt(n).
  if (unit === 'people') return counted(norm ** 2, 'cell');
  const label = divisor === 1 ? sum : sum.replace(` * ${divisor})`, ')');
  return `${formatRoughly(norm / divisor)}${unit === undefined ? '' : ` ${unit}`} in ${label}`;
};

/** Such as "clipped at 4 rows a person, counting at most 30 rows a person". */
export const boundPhrase = ({ bounds = [] }: ResultColumn): string => {
  const clipping = bounds.filter(({ isLimit }) => !isLimit).map((one) => amountText(one, one.bound));
  const limits = bounds.flatMap(({ unit, limit }) => (limit ? limit[unit === 'rows' ? 'norm' : 'rows'] : []));
  return [
    ...(clipping.length > 0 ? [`clipped at ${listed(clipping)} a person`] : []),
    ...(limits.length > 0 ? [`counting at most ${counted(Math.max(...limits), 'row')} a person`] : []),
  ].join(', ');
};

const widthOf = ({ interval }: ShownValue): number => {
  const { low = 0, high = 0 } = interval?.unbiased ?? interval ?? {};
  return high - low;
};

/** Whether the clipped values say far more than the estimates, in half of the rows or more. */
export const showsClipped = ({ rows }: StatementResult, column: number): boolean => {
  const values = rows.map((row) => row[column]!).filter(({ clipped }) => clipped);
  const wider = values.filter((value) => widthOf(value) > NOTABLE.wider * widthOf(value.clipped!));
  return wider.length > 0 && 2 * wider.length >= values.length;
};

export const CLIPPED_COLUMN =
  'A column "clipped" counts each person only up to the bound. Its interval rests on no model.';

/**
 * Returns a line for each bound, with the columns that have it. Most sums have such a line, so it
 * is no note, which programs would raise as a warning.
 */
export const boundLines = ({ columns, rows }: StatementResult): string[] => {
  const named = distinctNames(columns)
    .map((name, i) => ({ name, phrase: boundPhrase(columns[i]!) }))
    .filter(({ phrase }, i) => phrase !== '' && rows.some((row) => row[i]!.text !== null));
  return [...Map.groupBy(named, ({ phrase }) => phrase)].map(
    ([phrase, sharing]) => `${sharing.map(({ name }) => name).join(', ')}: ${phrase}.`,
  );
};

/** Warns of bounds far below a table's declared limit, and of people above its `maxRows`. */
export const limitNotes = ({ columns, scaledDown, cells, suppressed }: StatementResult): Note[] => {
  const bounds = suppressed.length < cells ? columns.flatMap((column) => column.bounds ?? []) : [];
  const far = Map.groupBy(
    bounds.filter(({ isFarBelowLimit }) => isFarBelowLimit),
    ({ sum }) => sum,
  );
  const notes = [...far].map(([sum, [first]]) => {
    const { norm } = first!.limit!;
    return noteOf(
      'bound-far-below-limit',
      `The total may be higher: the table allows a person ${amountText(first!, norm)}, far above the bound, and noise can hide a few such people. --bound "${sum}=${Math.ceil(norm)}" counts them, with more noise.`,
      { columns: [sum] },
    );
  });
  if (!scaledDown || !bounds.some(({ isExceeded }) => isExceeded)) return notes;
  return [
    ...notes,
    noteOf(
      'max-rows-exceeded',
      `${peopleText(scaledDown)} have more rows than the table declares, and count only in part. To count them in full, raise its maxRows.`,
      { columns: bounds.filter(({ isExceeded }) => isExceeded).map(({ sum }) => sum) },
    ),
  ];
};
