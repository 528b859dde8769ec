/** Chooses the charts that fit a table, and arranges its rows for one. It needs no browser. */
import type { AnswerColumn, AnswerTable, AnswerValue, NoisedNumber } from '../../src/api-sql.ts';
import { errorText, isMeasure, isNoised, keyWriter, NO_VALUE, numberWriter } from './values.ts';

export type ChartKind = 'Line' | 'Histogram' | 'Bars' | 'Heat map';

export interface Point {
  readonly key: string;
  /** Empty if the table has one dimension. */
  readonly group: string;
  /** The key's place on an axis of numbers or of time. */
  readonly place: number | undefined;
  readonly number: NoisedNumber | undefined;
  readonly suppressed: boolean;
  readonly text: string;
  readonly interval: string;
}
export interface Figure {
  readonly kind: ChartKind;
  readonly measure: AnswerColumn;
  readonly key: Dimension;
  readonly group: Dimension | undefined;
  readonly points: readonly Point[];
  /** The notes say how to read the chart, and what it leaves out. */
  readonly notes: readonly string[];
}
export interface Dimension {
  readonly column: AnswerColumn;
  readonly scale: 'time' | 'number' | 'bands' | 'names';
  /** The distinct labels, in the order in which they are drawn. */
  readonly labels: readonly string[];
  /** One label and one place for each row. */
  readonly ofRows: readonly { readonly label: string; readonly place: number | undefined }[];
}

const MAX_LINES = 6;
const MAX_GROUPS = 4;
const MAX_BARS = 40;
const MAX_BINS = 60;
const PERIOD = /^\d{4}-(0[1-9]|1[0-2])(-\d\d)?$/;

/**
 * Returns a band's sort key. Orders "under $5" before "$5 to $20", and labels without a number
 * last.
 */
const bandStart = (label: string): number => {
  const [, digits, scale = ''] = /(\d[\d,]*(?:\.\d+)?)([km]\b)?/i.exec(label) ?? [];
  if (digits === undefined) return Infinity;
  // In "10 to 20k", the suffix applies to both numbers.
  const [, shared = ''] = /\d([km])\b/i.exec(label) ?? [];
  const size = Number(digits.replaceAll(',', '')) * ({ k: 1e3, m: 1e6 }[(scale || shared).toLowerCase()] ?? 1);
  return /^(under|below|less|up.to|<)/i.test(label) ? -Number.MAX_VALUE / (2 + size) : size;
};
/** Matches a band's label, such as "5 to 20", "under 5", "65+" or "7". */
const BAND =
  /\d\D{0,2}(\bto\b|_to_|-|–)\D{0,2}\d|^(under|below|less|up.to|over|above|more|[<>≤≥]).*\d|\d\w?(\+| (and|or) (over|more))$|^\d+$/i;
const areBands = (labels: readonly string[]): boolean =>
  labels.length >= 3 && labels.filter((label) => BAND.test(label)).length > labels.length / 2;

const dimensionOf = (table: AnswerTable, index: number): Dimension => {
  const column = table.columns[index]!;
  const write = keyWriter(table, index);
  const values = table.rows.map((row): AnswerValue => row.values[index] ?? null);
  const isTime = values.every((value) => value === null || (typeof value === 'string' && PERIOD.test(value)));
  const placeOf = (value: AnswerValue): number | undefined =>
    typeof value === 'number' ? value : isTime && typeof value === 'string' ? Date.parse(value) : undefined;
  const ofRows = values.map((value) => ({ label: write(value), place: placeOf(value) }));
  const places = new Map(ofRows.map(({ label, place }) => [label, place]));
  const distinct = [...places.keys()];
  const scale = column.type === 'number' ? 'number' : isTime ? 'time' : areBands(distinct) ? 'bands' : 'names';
  const rank = (label: string): number => (scale === 'bands' ? bandStart(label) : (places.get(label) ?? Infinity));
  const labels = scale === 'names' ? distinct : distinct.toSorted((a, b) => Math.sign(rank(a) - rank(b)) || 0);
  return { column, scale, labels, ofRows };
};

/** Combines dimensions into one, whose labels list the parts. */
const joined = (parts: readonly Dimension[], rows: number): Dimension => {
  const ofRows = Array.from({ length: rows }, (_, row) => ({
    label: parts.map((part) => part.ofRows[row]!.label).join(', ') || `row ${row + 1}`,
    place: undefined,
  }));
  const name = parts.map(({ column }) => column.name).join(', ');
  const labels = [...new Set(ofRows.map(({ label }) => label))];
  return { column: { name, type: 'text', noised: false }, scale: 'names', labels, ofRows };
};

/** Returns one or two dimensions that tell all rows apart. Time comes first, or else the longer. */
const dimensionsOf = (table: AnswerTable): readonly [Dimension, Dimension?] => {
  const rows = table.rows.length;
  const varying = table.columns
    .flatMap(({ noised }, i) => (noised ? [] : [dimensionOf(table, i)]))
    .filter(({ labels }) => labels.length > 1);
  const combined = joined(varying, rows);
  // If the keys don't tell the rows apart, number the rows.
  if (combined.labels.length < rows || varying.length === 0) {
    const ofRows = combined.ofRows.map(({ label }, i) => ({
      label: varying.length === 0 ? label : `${i + 1}. ${label}`,
      place: undefined,
    }));
    return [{ ...combined, ofRows, labels: ofRows.map(({ label }) => label) }];
  }
  const key =
    varying.findLast(({ scale }) => scale === 'time') ??
    varying.toSorted((a, b) => b.labels.length - a.labels.length)[0]!;
  const others = varying.filter((other) => other !== key);
  if (others.length === 0) return [key];
  // A column that only repeats the key, such as its name, is no second dimension.
  if (key.labels.length === rows) return [key.scale === 'time' ? key : combined];
  return [key, others.length === 1 ? others[0]! : joined(others, rows)];
};

/** The charts that fit a measure, the best first. A single row needs none. */
export const kindsOf = (table: AnswerTable, measure: number): ChartKind[] => {
  const column = table.columns[measure];
  if (table.rows.length < 2 || !column || !isMeasure(column)) return [];
  const [{ scale, labels }, group] = dimensionsOf(table);
  const isAxis = (scale === 'time' || scale === 'number') && labels.length >= 3;
  const when = (fits: boolean, kind: ChartKind): ChartKind[] => (fits ? [kind] : []);
  if (group) {
    const lines = when(isAxis && group.labels.length <= MAX_LINES, 'Line');
    const bars = when(group.labels.length <= MAX_GROUPS && table.rows.length <= MAX_BARS, 'Bars');
    return group.scale === 'time' ? ['Heat map', ...lines] : [...lines, ...bars, 'Heat map'];
  }
  const isCount = column.unit === 'people' || column.unit === 'rows';
  const hasBins = isCount && (scale === 'bands' || (isAxis && scale === 'number')) && labels.length <= MAX_BINS;
  return [
    ...when(hasBins, 'Histogram'),
    ...when(isAxis, 'Line'),
    ...when(!isAxis || labels.length <= MAX_BARS, 'Bars'),
  ];
};

/** Keeps the labels with the largest numbers, in their order. */
const largest = (dimension: Dimension, points: readonly Point[], most: number): Dimension => {
  if (dimension.labels.length <= most) return dimension;
  const sizes = new Map<string, number>();
  for (const [row, { number }] of points.entries()) {
    const { label } = dimension.ofRows[row]!;
    const size = number ? (number.mostlyNoise ? 0 : Math.abs(number.value)) : -1;
    sizes.set(label, Math.max(sizes.get(label) ?? -1, size));
  }
  const kept = new Set(dimension.labels.toSorted((a, b) => sizes.get(b)! - sizes.get(a)!).slice(0, most));
  return { ...dimension, labels: dimension.labels.filter((label) => kept.has(label)) };
};

const LEFTOVERS = new Set(['(other)', NO_VALUE]);
/** Puts the largest first. Noise, suppressed cells and leftovers follow, in this order. */
const bySize = (dimension: Dimension, points: readonly Point[]): Dimension => {
  const byKey = Map.groupBy(points, ({ key }) => key);
  const ranked = dimension.labels.map((label) => {
    const numbers = (byKey.get(label) ?? []).flatMap(({ number }) => number ?? []);
    const isClear = numbers.some(({ mostlyNoise }) => !mostlyNoise);
    const tier = LEFTOVERS.has(label) ? 3 : isClear ? 0 : numbers.length > 0 ? 1 : 2;
    return { label, tier, size: numbers.reduce((sum, number) => sum + (drawnValue({ number }) ?? 0), 0) };
  });
  return {
    ...dimension,
    labels: ranked.toSorted((a, b) => a.tier - b.tier || b.size - a.size).map(({ label }) => label),
  };
};

/** Whether the outermost SELECT has an ORDER BY. */
const hasOwnOrder = (sql = ''): boolean => {
  let depth = 0;
  for (const [token] of sql.matchAll(/--.*|'[^']*'|[()]|\border\s+by\b/gi)) {
    depth += Number(token === '(') - Number(token === ')');
    if (depth === 0 && /^order/i.test(token)) return true;
  }
  return false;
};

const isSortedBySize = (points: readonly Point[]): boolean => {
  const values = points.flatMap(({ number }) => number?.value ?? []);
  return (
    values.length > 3 && [1, -1].some((sign) => values.every((v, i) => i === 0 || sign * (v - values[i - 1]!) >= 0))
  );
};

export const NOISE_NOTE = "* Mostly noise: the interval can't tell this number from zero.";
/** Returns the notes that explain a chart's intervals and symbols. */
const readingOf = (kind: ChartKind, measure: AnswerColumn, points: readonly Point[]): string[] => {
  const numbers = points.flatMap(({ number }) => number ?? []);
  const errors = numbers.flatMap(({ value, low, high, mostlyNoise }) =>
    typeof low === 'number' && typeof high === 'number' && !mostlyNoise ? [Math.max(high - value, value - low)] : [],
  );
  const intervals =
    kind === 'Heat map'
      ? errors.length > 0 && `The 95 % intervals reach up to ${errorText(Math.max(...errors), measure)}.`
      : numbers.some(({ low }) => low !== undefined) &&
        `${kind === 'Line' ? 'The band is' : 'The lines span'} the 95 % interval${numbers.some(({ noiseOnly }) => noiseOnly) ? ', and the numbers may be biased' : ''}.`;
  return [
    intervals,
    kind !== 'Heat map' &&
      numbers.some(({ low, high }) => low === null || high === null) &&
      'A dashed line has an open end.',
    kind !== 'Bars' && points.some(({ suppressed }) => suppressed) && '× Suppressed: too few people.',
    points.some((one) => one.number?.mostlyNoise && (kind === 'Heat map' || drawnValue(one) !== undefined)) &&
      (kind === 'Line' ? NOISE_NOTE.replace('*', '○') : NOISE_NOTE),
  ].filter((note) => note !== false);
};

/** Orders and trims a table's rows for a chart of the measure in column `index`. */
export const figureOf = (table: AnswerTable, index: number, kind: ChartKind): Figure => {
  const [allKeys, allGroups] = dimensionsOf(table);
  const measure = table.columns[index]!;
  const write = numberWriter(table, index);
  const valueText = (number: NoisedNumber): string =>
    drawnValue({ number }) === undefined ? 'unbounded' : `${write.value(number)}${number.mostlyNoise ? ' *' : ''}`;
  const allPoints = table.rows.map(({ values: { [index]: value }, suppressed = false }, row): Point => {
    const number = isNoised(value) ? value : undefined;
    return {
      key: allKeys.ofRows[row]!.label,
      group: allGroups?.ofRows[row]!.label ?? '',
      place: allKeys.ofRows[row]!.place,
      number,
      suppressed,
      text: number ? valueText(number) : suppressed ? 'too few to show' : NO_VALUE,
      interval: number ? write.interval(number) : '',
    };
  });
  // Bars keep an order by size that the statement asked for.
  const isRanking = kind === 'Bars' && !allGroups && isSortedBySize(allPoints);
  const asRows = isRanking ? { ...allKeys, labels: allPoints.map(({ key }) => key) } : allKeys;
  const ordered = allKeys.scale === 'names' && !hasOwnOrder(table.sql) ? bySize(allKeys, allPoints) : asRows;
  const maxKeys = kind === 'Line' ? Infinity : kind === 'Bars' || allKeys.scale === 'names' ? MAX_BARS : 2 * MAX_BINS;
  const key = largest(ordered, allPoints, maxKeys);
  const group = allGroups && largest(allGroups, allPoints, MAX_BARS);
  const keys = new Set(key.labels);
  const groups = new Set(group?.labels ?? ['']);
  const points = allPoints.filter(
    (point) => keys.has(point.key) && groups.has(point.group) && (kind !== 'Line' || point.place !== undefined),
  );
  const which = kind === 'Line' ? 'those whose key is not NULL' : 'the largest';
  const omissionNote = `The chart shows ${points.length} of ${allPoints.length} rows, ${which}. The table has all.`;
  const notes = [...readingOf(kind, measure, points), ...(points.length < allPoints.length ? [omissionNote] : [])];
  return { kind, measure, key, group, points, notes };
};

/** Returns the value to draw, or undefined for a number that noise leaves unbounded. */
export const drawnValue = ({ number }: Pick<Point, 'number'>): number | undefined =>
  number?.low === null && number.high === null && (number.mostlyNoise || !number.noiseOnly) ? undefined : number?.value;

/** The range of the value axis. It holds zero and every end of an interval. */
export const extentOf = (points: readonly Point[]): readonly [number, number] => {
  const ends = points.flatMap((point) => [drawnValue(point) ?? 0, point.number?.low ?? 0, point.number?.high ?? 0]);
  const least = Math.min(0, ...ends);
  const most = Math.max(0, ...ends);
  return [least, least === most ? 1 : most];
};

/** Splits a line where a period is missing or suppressed, or where an interval has an open end. */
export const runsOf = (points: readonly Point[]): Point[][] => {
  const places = [...new Set(points.map(({ place }) => place!))].toSorted((a, b) => a - b);
  const step = places.reduce(
    (least, place, i) => (i === 0 ? least : Math.min(least, place - places[i - 1]!)),
    Infinity,
  );
  const runs: Point[][] = [];
  for (const line of Map.groupBy(points, ({ group }) => group).values()) {
    let last = -Infinity;
    for (const point of line.toSorted((a, b) => a.place! - b.place!)) {
      if (!point.number || point.number.low === null || point.number.high === null) continue;
      // The factor allows for periods of unequal length, such as months.
      if (point.place! - last > 1.5 * step) runs.push([]);
      runs.at(-1)!.push(point);
      last = point.place!;
    }
  }
  return runs;
};
