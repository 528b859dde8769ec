/**
 * Finds the dimensions of a chart: the columns without noise that tell a table's rows apart. For
 * sales by month and region, the month is the key along the axis, and each region is a group.
 */
import type { AnswerColumn, AnswerTable, AnswerValue } from '../../src/api-sql.ts';
import { keyWriter } from './values.ts';

export interface Dimension {
  readonly column: AnswerColumn;
  /** Bands are texts that name ranges of numbers, such as "5 to 20". */
  readonly scale: 'time' | 'number' | 'bands' | 'names';
  /** The distinct labels, in the order in which they are drawn. */
  readonly labels: readonly string[];
  /** Each row's label, and its place if the axis is one of numbers or of time. */
  readonly ofRows: readonly { readonly label: string; readonly place: number | undefined }[];
}

const MONTH_OR_DAY = /^\d{4}-(0[1-9]|1[0-2])(-\d\d)?$/;

const BAND_FORMS = [
  /\d\D{0,2}(\bto\b|_to_|-|–)\D{0,2}\d/i, // "5 to 20", "$5-$20"
  /^(under|below|less|up.to|over|above|more|[<>≤≥]).*\d/i, // "under 5"
  /\d\w?(\+| (and|or) (over|more))$/i, // "65+", "10k or more"
  /^\d+$/, // "7"
];
const isBand = (label: string): boolean => BAND_FORMS.some((form) => form.test(label));
const areBands = (labels: readonly string[]): boolean =>
  labels.length >= 3 && labels.filter(isBand).length > labels.length / 2;

const NUMBER_AND_SUFFIX = /(\d[\d,]*(?:\.\d+)?)([km]\b)?/gi;
const MAGNITUDES: Readonly<Record<string, number>> = { k: 1e3, m: 1e6 };
const OPEN_BELOW = /^(under|below|less|up.to|<)/i;

/**
 * Returns a band's sort key. Orders "under $5" before "$5 to $20", and labels without a number
 * last.
 */
const bandStart = (label: string): number => {
  const [start, end] = [...label.matchAll(NUMBER_AND_SUFFIX)].map(([, digits = '', suffix = '']) => ({
    number: Number(digits.replaceAll(',', '')),
    magnitude: MAGNITUDES[suffix.toLowerCase()],
  }));
  if (!start) return Infinity;
  // The suffix applies to both numbers in "10 to 20k", but not in "500 to 2k".
  const sharedMagnitude = end && start.number < end.number ? end.magnitude : undefined;
  const size = start.number * (start.magnitude ?? sharedMagnitude ?? 1);
  // The quotient is negative and grows with the size: "under 5", "under 10", then all other bands.
  return OPEN_BELOW.test(label) ? -Number.MAX_VALUE / (2 + size) : size;
};

const placeOf = (value: AnswerValue, isTime: boolean): number | undefined => {
  if (typeof value === 'number') return value;
  return isTime && typeof value === 'string' ? Date.parse(value) : undefined;
};

const scaleOf = (column: AnswerColumn, isTime: boolean, labels: readonly string[]): Dimension['scale'] => {
  if (column.type === 'number') return 'number';
  if (isTime) return 'time';
  return areBands(labels) ? 'bands' : 'names';
};

const dimensionOf = (table: AnswerTable, index: number): Dimension => {
  const column = table.columns[index]!;
  const write = keyWriter(table, index);
  const values = table.rows.map((row): AnswerValue => row.values[index] ?? null);
  const isTime = values.every((value) => value === null || (typeof value === 'string' && MONTH_OR_DAY.test(value)));
  const ofRows = values.map((value) => ({ label: write(value), place: placeOf(value, isTime) }));
  const places = new Map(ofRows.map(({ label, place }) => [label, place]));
  const distinct = [...places.keys()];
  const scale = scaleOf(column, isTime, distinct);
  if (scale === 'names') return { column, scale, labels: distinct, ofRows };
  const rank = (label: string): number => (scale === 'bands' ? bandStart(label) : (places.get(label) ?? Infinity));
  // Two infinite ranks differ by NaN, which counts as a tie.
  const labels = distinct.toSorted((a, b) => Math.sign(rank(a) - rank(b)) || 0);
  return { column, scale, labels, ofRows };
};

/** Combines dimensions into one, whose labels list the parts. Without parts, they are "row N". */
const joined = (parts: readonly Dimension[], rows: number): Dimension => {
  const ofRows = Array.from({ length: rows }, (_, row) => ({
    label: parts.map((part) => part.ofRows[row]!.label).join(', ') || `row ${row + 1}`,
    place: undefined,
  }));
  const name = parts.map(({ column }) => column.name).join(', ');
  const labels = [...new Set(ofRows.map(({ label }) => label))];
  return { column: { name, type: 'text', noised: false }, scale: 'names', labels, ofRows };
};

const withRowNumbers = (dimension: Dimension): Dimension => {
  const ofRows = dimension.ofRows.map(({ label }, i) => ({ label: `${i + 1}. ${label}`, place: undefined }));
  return { ...dimension, ofRows, labels: ofRows.map(({ label }) => label) };
};

export interface Dimensions {
  readonly key: Dimension;
  readonly group?: Dimension;
}

/** Returns one or two dimensions that tell all rows apart. The key is time, or else the longest. */
export const dimensionsOf = (table: AnswerTable): Dimensions => {
  const rows = table.rows.length;
  const varying = table.columns
    .flatMap(({ noised }, i) => (noised ? [] : [dimensionOf(table, i)]))
    .filter(({ labels }) => labels.length > 1);
  const combined = joined(varying, rows);
  if (varying.length === 0) return { key: combined };
  const hasEqualRows = combined.labels.length < rows;
  if (hasEqualRows) return { key: withRowNumbers(combined) };

  const key =
    varying.findLast(({ scale }) => scale === 'time') ??
    varying.toSorted((a, b) => b.labels.length - a.labels.length)[0]!;
  const others = varying.filter((other) => other !== key);
  if (others.length === 0) return { key };
  // A column that only repeats the key, such as its name, is no second dimension.
  if (key.labels.length === rows) return { key: key.scale === 'time' ? key : combined };
  return { key, group: others.length === 1 ? others[0]! : joined(others, rows) };
};
