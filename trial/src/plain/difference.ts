/** Holds SCS's result without noise against that of plain SQL. */
import { OTHER_KEY } from '@scs/client/planner';
import type { Row as PlainRow } from '@scs/client/postgres';
import type { StatementResult } from '@scs/client/sql';
import { byKey, counterparts, type Row } from '../comparison.ts';

/** SCS computes fractions with nine places, and squares of them add up the error. */
const TOLERANCE = 1e-6;

export const isOfOthers = (row: Row): boolean => row.some(({ text }) => text === OTHER_KEY);

const byNumbers = (a: Row, b: Row): number =>
  a.map(({ text }, i) => Number(text) - Number(b[i]!.text)).find(Boolean) ?? 0;

/** Both engines write an interval like "3 days -04:30:00.5". */
const daysIn = (interval: string): number => {
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /(-?)(\d+):(\d+):([\d.]+)/.exec(interval) ?? [];
  const time = (Number(hours) + Number(minutes) / 60 + Number(seconds) / 3600) / 24;
  return Number(/(-?\d+) day/.exec(interval)?.[1] ?? 0) + (sign ? -time : time);
};

/** Gives plain rows the columns of `own`, and its order where no key tells rows apart. */
export const shapedLike = (own: StatementResult, plain: readonly PlainRow[]): StatementResult => {
  const names = own.columns.map(({ name }) => name);
  // SCS adds a column such as p[2] for each element of an array of percentiles, and p[days]
  // for an interval.
  const elements = names.map((name) => (names.length === plain[0]?.length ? null : /^(.*)\[(\d+|days)\]$/.exec(name)));
  const given = [...names.keys()].filter((i) => !elements[i]);
  const rows = plain.map((row) =>
    elements.map((element, i) => {
      const text = row[given.indexOf(element ? names.lastIndexOf(element[1]!, i) : i)] ?? null;
      if (element?.[2] === 'days') return { text: text && String(daysIn(text)) };
      return { text: element ? (text?.slice(1, -1).split(',')[Number(element[2]) - 1] ?? null) : text };
    }),
  );
  const ownGroups = byKey(own);
  const ordered = [...byKey({ ...own, rows })].flatMap(([key, group]) => {
    const ours = ownGroups.get(key);
    if (ours?.length !== group.length) return group;
    const [ranked, theirs] = [ours.toSorted(byNumbers), group.toSorted(byNumbers)];
    return ours.map((row) => theirs[ranked.indexOf(row)]!);
  });
  return { ...own, rows: ordered };
};

const shown = (text: string | null): string =>
  text === null ? 'NULL' : Number(text).toLocaleString('en', { maximumSignificantDigits: 8 });

/**
 * The largest difference, which continues "SCS would ...". `findsAll` is false if SCS shows only
 * the commonest values of a free text.
 */
export const differenceOf = (own: StatementResult, plain: StatementResult, findsAll: boolean): string | undefined => {
  const { columns } = own;
  const pairs = counterparts(own, plain);
  const keyOf = (row: Row): string => {
    const keys = row.filter((_, i) => !columns[i]!.noised).map(({ text }) => text ?? 'NULL');
    return keys.length > 0 ? ` for (${keys.join(', ')})` : '';
  };
  const numbers = [...pairs].flatMap(([row, plainRow]) =>
    row.map(({ text }, i) => {
      const [ours, truth] = [Number(text), Number(plainRow[i]!.text)];
      return { row, plainRow, i, gap: Math.abs(ours - truth) / Math.max(1, Math.abs(truth)) };
    }),
  );
  const [worst] = numbers.filter(({ gap }) => gap > TOLERANCE).toSorted((a, b) => b.gap - a.gap);
  if (worst) {
    const { row, plainRow, i } = worst;
    return `give ${shown(row[i]!.text)} as ${columns[i]!.name}${keyOf(row)}, where plain SQL gives ${shown(plainRow[i]!.text)}`;
  }
  const matched = new Set([...pairs].flat());
  // A row about nobody is always suppressed.
  const isAlone = (row: Row): boolean =>
    !matched.has(row) && row.some(({ text }, i) => columns[i]!.noised && Number(text) !== 0);
  const lacking = findsAll ? plain.rows.find(isAlone) : undefined;
  if (lacking) return `lack plain SQL's row${keyOf(lacking)}`;
  const extra = own.rows.find((row) => isAlone(row) && !isOfOthers(row));
  return extra && `give a row${keyOf(extra)} that plain SQL lacks`;
};
