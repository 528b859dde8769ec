/** Compares SCS's result without noise with that of plain SQL. */
import { OTHER_KEY } from '@scs/client/planner';
import type { Row as PlainRow } from '@scs/client/postgres';
import type { StatementResult } from '@scs/client/sql';
import { BOOLEAN_OID, byKey, counterparts, type Row } from '../comparison.ts';

/** SCS computes fractions with nine places, and squares of them add up the error. */
const TOLERANCE = 1e-6;
/** The types boolean, text and varchar. */
const LABEL_OIDS: ReadonlySet<number> = new Set([BOOLEAN_OID, 25, 1043]);

type Column = StatementResult['columns'][number];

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
    const theirs = group.toSorted(byNumbers);
    const ofSameRank = new Map(ours.toSorted(byNumbers).map((row, rank) => [row, theirs[rank]!]));
    return ours.map((row) => ofSameRank.get(row)!);
  });
  return { ...own, rows: ordered };
};

const displayText = (text: string | null, { type }: Column): string => {
  if (text === null) return 'NULL';
  if (type === BOOLEAN_OID) return String(text.startsWith('t'));
  return Number.isNaN(Number(text)) ? text : Number(text).toLocaleString('en', { maximumSignificantDigits: 8 });
};

/** The relative difference of two numbers. Another boolean or label counts as 1. */
const gapOf = (ours: string | null, truth: string | null, column: Column): number =>
  LABEL_OIDS.has(column.type) || /^(NaN|-?Infinity)$/.test(truth ?? '')
    ? Number(displayText(ours, column) !== displayText(truth, column))
    : Math.abs(Number(ours) - Number(truth)) / Math.max(1, Math.abs(Number(truth)));

/**
 * The largest difference, which continues "SCS would ...". `findsAll` is false if SCS shows only
 * the commonest values of a free text.
 */
export const differenceOf = (
  scsResult: StatementResult,
  plain: StatementResult,
  findsAll: boolean,
  {
    engine = 'plain SQL',
    tolerance = TOLERANCE,
  }: { readonly engine?: string; readonly tolerance?: number | undefined } = {},
): string | undefined => {
  const { columns } = scsResult;
  const pairs = counterparts(scsResult, plain);
  const keyOf = (row: Row): string => {
    const keys = row.filter((_, i) => !columns[i]!.noised).map(({ text }) => text ?? 'NULL');
    return keys.length > 0 ? ` for (${keys.join(', ')})` : '';
  };
  const values = [...pairs].flatMap(([row, plainRow]) =>
    row.map(({ text }, i) => ({ row, plainRow, i, gap: gapOf(text, plainRow[i]!.text, columns[i]!) })),
  );
  const [worst] = values.filter(({ gap }) => gap > tolerance).toSorted((a, b) => b.gap - a.gap);
  if (worst) {
    const { row, plainRow, i } = worst;
    const column = columns[i]!;
    return `give ${displayText(row[i]!.text, column)} as ${column.name}${keyOf(row)}, where ${engine} gives ${displayText(plainRow[i]!.text, column)}`;
  }
  const matched = new Set([...pairs].flat());
  // A row about nobody is always suppressed.
  const isUnmatched = (row: Row): boolean =>
    !matched.has(row) && row.some(({ text }, i) => columns[i]!.noised && Number(text) !== 0);
  const lacking = findsAll ? plain.rows.find(isUnmatched) : undefined;
  if (lacking) return `lack ${engine}'s row${keyOf(lacking)}`;
  const extra = scsResult.rows.find((row) => isUnmatched(row) && !isOfOthers(row));
  return extra && `give a row${keyOf(extra)} that ${engine} lacks`;
};
