/** The values of a result as people and programs read them. */
import type { Constant } from '@scs/protocol/sql';
import { isMostlyNoise, type Interval } from '@scs/statistics/numbers';
import { isNumberColumn, type ResultColumn, type ResultValue, type ShownInterval } from '@scs/statistics/answer';
import type { PrintableTable } from './printable-answer.ts';

const BOOLEAN_OID = 16;
/** PostgreSQL's types date, timestamp and timestamptz. */
const DAY_OIDS = new Set([1082, 1114, 1184]);

export const isDayColumn = ({ type }: ResultColumn): boolean => DAY_OIDS.has(type);

/** PostgreSQL gives a period as a timestamp at midnight. It is shown as its day. */
export const plainText = (column: ResultColumn, text: string): string => {
  if (column.type === BOOLEAN_OID) return String(text.startsWith('t'));
  return isDayColumn(column) ? text.replace(/ 00:00:00(\+00)?$/, '') : text;
};

export const typeName = (column: ResultColumn): 'boolean' | 'date' | 'number' | 'text' => {
  if (column.type === BOOLEAN_OID) return 'boolean';
  if (isDayColumn(column)) return 'date';
  return isNumberColumn(column) ? 'number' : 'text';
};

/** Whether the value is shown with the mark of a number that is mostly noise. */
export const isMarked = ({ interval, mostlyNoise }: ResultValue): boolean =>
  mostlyNoise ?? (interval !== undefined && isMostlyNoise(interval));

/** Whether the row's cell may be empty. */
export const isFaintRow = (row: readonly ResultValue[]): boolean => row.some(({ isFaint }) => isFaint);

/**
 * Whether the whole column or this one number may be biased. Despite its name, `noiseOnly` is the
 * column's flag for a possible bias.
 */
export const mayBeBiased = (column: ResultColumn, value: ResultValue): boolean =>
  column.noiseOnly === true || value.mayBeBiased === true;

export interface Figures extends Interval {
  readonly value: number;
  readonly decimals: number;
}

const MAX_DECIMALS = 12;
/** A double's digits beyond these are artefacts, which must not decide a rounding. */
const RELIABLE_DIGITS = 15;

const writtenDecimals = (text: string): number => {
  const hasExponent = /e/i.test(text);
  return hasExponent ? Infinity : (text.split('.')[1]?.length ?? 0);
};

/** The decimals that show two digits of the half width, or else of a hundredth of the value. */
const decimalsFor = (text: string, { low, high }: Interval): number => {
  const hasWidth = Number.isFinite(high - low) && high > low;
  const precision = hasWidth ? (high - low) / 2 : Math.abs(Number(text)) / 100;
  const needed = precision > 0 ? 1 - Math.floor(Math.log10(precision)) : 0;
  const written = writtenDecimals(text);
  // A whole number without bounds, such as a rank, stays whole.
  const isWhole = (Number.isInteger(low) && Number.isInteger(high)) || (written === 0 && high - low === Infinity);
  return Math.max(0, Math.min(needed, MAX_DECIMALS, isWhole ? written : Infinity));
};

const roundTo = (number: number, decimals: number, round: (scaled: number) => number): number => {
  const scaled = Number((number * 10 ** decimals).toPrecision(RELIABLE_DIGITS));
  // Adding 0 turns -0 into 0.
  return round(scaled) / 10 ** decimals + 0;
};

/** Drops the digits that are all noise, and rounds the interval outward. */
export const figuresOf = (text: string, interval: ShownInterval): Figures => {
  const decimals = decimalsFor(text, interval.unbiased ?? interval);
  return {
    value: roundTo(Number(text), decimals, Math.round),
    low: roundTo(interval.low, decimals, Math.floor),
    high: roundTo(interval.high, decimals, Math.ceil),
    decimals,
  };
};

/** Rounds the clipped number, to which no estimate of the clipping's loss was added back. */
export const clippedFigures = ({ clipped }: ResultValue): Figures | undefined =>
  clipped?.interval && clipped.text !== null ? figuresOf(clipped.text, clipped.interval) : undefined;

/** Two columns may have one name. Later ones get the first number that gives an unused name. */
export const distinctNames = (columns: readonly ResultColumn[]): string[] => {
  const names = columns.map(({ name }) => name);
  for (const [i, name] of names.entries()) {
    if (names.indexOf(name) === i) continue;
    let number = 2;
    while (names.includes(`${name}_${number}`)) number++;
    names[i] = `${name}_${number}`;
  }
  return names;
};

export interface ShownRow {
  readonly values: readonly ResultValue[];
  readonly suppressed: boolean;
}

/** The index of the column of days, if the result is a series whose rows are its cells. */
export const seriesColumn = ({ groupBy, result: { columns } }: PrintableTable): number | undefined => {
  const showsAllKeys = groupBy?.every(({ key }) => columns.some((column) => column.key === key));
  const days = [...columns.keys()].filter((i) => columns[i]!.key !== undefined && isDayColumn(columns[i]!));
  return showsAllKeys ? days.at(-1) : undefined;
};

/** This text sorts after every date, so that NULL comes last. */
const AFTER_ALL_DAYS = '~';

const sortedByDay = (rows: readonly ShownRow[], dayColumn: number): ShownRow[] => {
  const dayOf = ({ values }: ShownRow): string =>
    values[dayColumn]!.text?.slice(0, 'YYYY-MM-DD'.length) ?? AFTER_ALL_DAYS;
  return rows.toSorted((a, b) => (dayOf(a) < dayOf(b) ? -1 : 1));
};

/** The row of a suppressed period, which has nothing but its day. */
const gapRow = (columns: readonly ResultColumn[], day: Constant): ShownRow => ({
  values: columns.map((column) => ({ text: column.key === undefined || day === null ? null : String(day) })),
  suppressed: true,
});

/** The rows of a result. A series in order of time also shows its suppressed cells, as gaps. */
export const shownRows = (table: PrintableTable): ShownRow[] => {
  const { columns, rows, suppressed, cells } = table.result;
  const shown = rows.map((values) => ({ values, suppressed: false }));
  if (cells === 1 && suppressed.length === 1) return rows.map((values) => ({ values, suppressed: true }));
  const day = seriesColumn(table);
  const hasEveryCell = rows.length + suppressed.length === cells;
  if (day === undefined || table.groupBy?.length !== 1 || !hasEveryCell) return shown;
  const isInOrderOfTime = sortedByDay(shown, day).every((row, i) => row === shown[i]);
  if (!isInOrderOfTime) return shown;
  const gaps = suppressed.map(([key]) => gapRow(columns, key ?? null));
  return sortedByDay([...shown, ...gaps], day);
};

/** As `shownRows`, with one row for the suppressed periods at each end of a series. */
export const withFoldedEnds = (table: PrintableTable): ShownRow[] => {
  const rows = shownRows(table);
  const day = seriesColumn(table);
  if (day === undefined) return rows;
  const dated = rows.filter(({ values }) => values[day]!.text !== null);
  if (!dated.some(({ suppressed }) => suppressed)) return rows;
  const undated = rows.slice(dated.length);
  const folded = (gaps: readonly ShownRow[], label: string): readonly ShownRow[] =>
    gaps.length > 1
      ? [{ values: gaps[0]!.values.with(day, { text: `${gaps.length} ${label}` }), suppressed: true }]
      : gaps;
  const first = dated.findIndex(({ suppressed }) => !suppressed);
  if (first < 0) return [...folded(dated, 'periods'), ...undated];
  const end = dated.findLastIndex(({ suppressed }) => !suppressed) + 1;
  return [
    ...folded(dated.slice(0, first), 'earlier'),
    ...dated.slice(first, end),
    ...folded(dated.slice(end), 'later'),
    ...undated,
  ];
};
