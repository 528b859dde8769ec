/**
 * Chooses the charts that fit a table, and arranges its rows for one. It needs no browser. A chart
 * draws one column of noised numbers, the measure. In sales by month and region, sales are the
 * measure, the month is the key along the axis, and each region is a group.
 */
import type { AnswerColumn, AnswerRow, AnswerTable, NoisedNumber } from '../../src/api-sql.ts';
import { TOTAL } from '../../src/titles.ts';
import { dimensionsOf, type Dimension, type Dimensions } from './dimensions.ts';
import { errorText, isMeasure, isNoised, NO_VALUE, numberWriter } from './values.ts';

export type ChartKind = 'Line' | 'Histogram' | 'Bars' | 'Heat map';

/** One row of the table, with its number in the measure, which is the column that is drawn. */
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

const MAX_LINES = 6;
const MAX_GROUPS = 4;
const MAX_BARS = 40;
const MAX_BINS = 60;
const MAX_ORDERED_KEYS = 2 * MAX_BINS;

const isAxis = ({ scale, labels }: Dimension): boolean =>
  (scale === 'time' || scale === 'number') && labels.length >= 3;

const kindsWithGroups = (key: Dimension, group: Dimension, rowCount: number): ChartKind[] => {
  const kinds: ChartKind[] = [];
  if (isAxis(key) && group.labels.length <= MAX_LINES) kinds.push('Line');
  if (group.scale === 'time') return ['Heat map', ...kinds];
  if (group.labels.length <= MAX_GROUPS && rowCount <= MAX_BARS) kinds.push('Bars');
  return [...kinds, 'Heat map'];
};

const kindsWithoutGroups = (key: Dimension, measure: AnswerColumn): ChartKind[] => {
  const isCount = measure.unit === 'people' || measure.unit === 'rows';
  const hasBins = key.scale === 'bands' || (isAxis(key) && key.scale === 'number');
  const kinds: ChartKind[] = [];
  if (isCount && hasBins && key.labels.length <= MAX_BINS) kinds.push('Histogram');
  if (isAxis(key)) kinds.push('Line');
  if (!isAxis(key) || key.labels.length <= MAX_BARS) kinds.push('Bars');
  return kinds;
};

/** Keeps the finest rows. A total beside its parts would dwarf them, and would look like one more group. */
const withoutTotals = (table: AnswerTable): AnswerTable => {
  const totalsIn = ({ values }: AnswerRow): number => values.filter((value) => value === TOTAL).length;
  const fewest = table.rows.reduce((least, row) => Math.min(least, totalsIn(row)), Infinity);
  return { ...table, rows: table.rows.filter((row) => totalsIn(row) === fewest) };
};

/** The charts that fit a measure, the best first. A single row needs none. */
export const kindsOf = (whole: AnswerTable, measure: number): ChartKind[] => {
  const table = withoutTotals(whole);
  const column = table.columns[measure];
  if (table.rows.length < 2 || !column || !isMeasure(column)) return [];
  const { key, group } = dimensionsOf(table);
  return group ? kindsWithGroups(key, group, table.rows.length) : kindsWithoutGroups(key, column);
};

const SIZE_OF_NO_NUMBER = -1;
const sizeOf = (number: NoisedNumber | undefined): number => {
  if (!number) return SIZE_OF_NO_NUMBER;
  return number.mostlyNoise ? 0 : Math.abs(number.value);
};

/** Keeps the labels with the largest numbers, in their order. */
const largest = (dimension: Dimension, points: readonly Point[], most: number): Dimension => {
  if (dimension.labels.length <= most) return dimension;
  const sizes = new Map<string, number>();
  for (const [row, { number }] of points.entries()) {
    const { label } = dimension.ofRows[row]!;
    sizes.set(label, Math.max(sizes.get(label) ?? SIZE_OF_NO_NUMBER, sizeOf(number)));
  }
  const kept = new Set(dimension.labels.toSorted((a, b) => sizes.get(b)! - sizes.get(a)!).slice(0, most));
  return { ...dimension, labels: dimension.labels.filter((label) => kept.has(label)) };
};

/** The labels of catch-all rows, which `bySize` puts last whatever their size. */
const LEFTOVERS = new Set(['(other)', NO_VALUE]);
const TIERS = { clear: 0, noise: 1, suppressed: 2, leftover: 3 };
const tierOf = (label: string, numbers: readonly NoisedNumber[]): number => {
  if (LEFTOVERS.has(label)) return TIERS.leftover;
  if (numbers.length === 0) return TIERS.suppressed;
  return numbers.every(({ mostlyNoise }) => mostlyNoise) ? TIERS.noise : TIERS.clear;
};

/** Puts the largest first. Noise, suppressed cells and leftovers follow, in this order. */
const bySize = (dimension: Dimension, points: readonly Point[]): Dimension => {
  const byKey = Map.groupBy(points, ({ key }) => key);
  const ranked = dimension.labels.map((label) => {
    const numbers = (byKey.get(label) ?? []).flatMap(({ number }) => number ?? []);
    const size = numbers.reduce((sum, number) => sum + (drawnValue({ number }) ?? 0), 0);
    return { label, tier: tierOf(label, numbers), size };
  });
  return {
    ...dimension,
    labels: ranked.toSorted((a, b) => a.tier - b.tier || b.size - a.size).map(({ label }) => label),
  };
};

/** Parentheses and ORDER BY. Comments and literals match too, so that their content is skipped. */
const ORDER_TOKENS = /--.*|'[^']*'|[()]|\border\s+by\b/gi;

/** Whether the outermost SELECT has an ORDER BY. */
const hasOwnOrder = (sql = ''): boolean => {
  let depth = 0;
  for (const [token] of sql.matchAll(ORDER_TOKENS)) {
    if (token === '(') depth++;
    if (token === ')') depth--;
    if (depth === 0 && /^order/i.test(token)) return true;
  }
  return false;
};

/** Returns the difference between each value and the one before it. */
const differences = (values: readonly number[]): number[] => values.slice(1).map((value, i) => value - values[i]!);

const isSortedBySize = (points: readonly Point[]): boolean => {
  const values = points.flatMap(({ number }) => number?.value ?? []);
  // So few values are often in order by chance.
  if (values.length <= 3) return false;
  const steps = differences(values);
  return steps.every((step) => step >= 0) || steps.every((step) => step <= 0);
};

/** A heat map can't draw intervals, so a note gives the widest. */
const widestIntervalNote = (numbers: readonly NoisedNumber[], measure: AnswerColumn): string[] => {
  const errors = numbers.flatMap(({ value, low, high, mostlyNoise }) =>
    typeof low === 'number' && typeof high === 'number' && !mostlyNoise ? [Math.max(high - value, value - low)] : [],
  );
  return errors.length > 0 ? [`The 95 % intervals reach up to ${errorText(Math.max(...errors), measure)}.`] : [];
};

const drawnIntervalNotes = (numbers: readonly NoisedNumber[], kind: ChartKind): string[] => {
  const notes: string[] = [];
  if (numbers.some(({ low }) => low !== undefined)) {
    const subject = kind === 'Line' ? 'The band is' : 'The lines span';
    const caveat = numbers.some(({ noiseOnly }) => noiseOnly) ? ', and the numbers may be biased' : '';
    notes.push(`${subject} the 95 % interval${caveat}.`);
  }
  if (numbers.some(({ low, high }) => low === null || high === null)) notes.push('A dashed line has an open end.');
  return notes;
};

export const NOISE_NOTE = "* Mostly noise: the interval can't tell this number from zero.";
/** Returns the notes that explain a chart's intervals and symbols. */
const readingNotes = (kind: ChartKind, measure: AnswerColumn, points: readonly Point[]): string[] => {
  const numbers = points.flatMap(({ number }) => number ?? []);
  const notes = kind === 'Heat map' ? widestIntervalNote(numbers, measure) : drawnIntervalNotes(numbers, kind);
  if (kind !== 'Bars' && points.some(({ suppressed }) => suppressed)) notes.push('× Suppressed: too few people.');
  const drawn = kind === 'Heat map' ? numbers : numbers.filter((number) => drawnValue({ number }) !== undefined);
  if (drawn.some(({ mostlyNoise }) => mostlyNoise))
    notes.push(kind === 'Line' ? NOISE_NOTE.replace('*', '○') : NOISE_NOTE);
  return notes;
};

const pointsOf = (table: AnswerTable, index: number, { key, group }: Dimensions): Point[] => {
  const write = numberWriter(table, index);
  const textOf = (number: NoisedNumber | undefined, suppressed: boolean): string => {
    if (!number) return suppressed ? 'too few to show' : NO_VALUE;
    if (drawnValue({ number }) === undefined) return 'unbounded';
    return number.mostlyNoise ? `${write.value(number)} *` : write.value(number);
  };
  return table.rows.map(({ values, suppressed = false }, row): Point => {
    const value = values[index];
    const number = isNoised(value) ? value : undefined;
    return {
      key: key.ofRows[row]!.label,
      group: group?.ofRows[row]!.label ?? '',
      place: key.ofRows[row]!.place,
      number,
      suppressed,
      text: textOf(number, suppressed),
      interval: number ? write.interval(number) : '',
    };
  });
};

const orderedKey = ({ key, group }: Dimensions, points: readonly Point[], kind: ChartKind, sql?: string): Dimension => {
  if (key.scale === 'names' && !hasOwnOrder(sql)) return bySize(key, points);
  // Bars keep an order by size that the statement asked for.
  const isRanking = kind === 'Bars' && !group && isSortedBySize(points);
  return isRanking ? { ...key, labels: points.map((point) => point.key) } : key;
};

const maxKeysOf = (kind: ChartKind, { scale }: Dimension): number => {
  if (kind === 'Line') return Infinity;
  return kind === 'Bars' || scale === 'names' ? MAX_BARS : MAX_ORDERED_KEYS;
};

/** Orders and trims a table's rows for a chart of the measure in column `index`. */
export const figureOf = (whole: AnswerTable, index: number, kind: ChartKind): Figure => {
  const table = withoutTotals(whole);
  const dimensions = dimensionsOf(table);
  const measure = table.columns[index]!;
  const allPoints = pointsOf(table, index, dimensions);
  const ordered = orderedKey(dimensions, allPoints, kind, table.sql);
  const key = largest(ordered, allPoints, maxKeysOf(kind, ordered));
  const group = dimensions.group && largest(dimensions.group, allPoints, MAX_BARS);

  const keys = new Set(key.labels);
  const groups = new Set(group?.labels ?? ['']);
  const points = allPoints.filter(
    (point) => keys.has(point.key) && groups.has(point.group) && (kind !== 'Line' || point.place !== undefined),
  );
  const notes = readingNotes(kind, measure, points);
  if (points.length < allPoints.length) {
    const which = kind === 'Line' ? 'those whose key is not NULL' : 'the largest';
    notes.push(`The chart shows ${points.length} of ${allPoints.length} rows, ${which}. The table has all.`);
  }
  if (table.rows.length < whole.rows.length) notes.push('The totals are in the table.');
  return { kind, measure, key, group, points, notes };
};

/**
 * Returns the value to draw, or undefined if both ends of its confidence interval are open (null).
 * Such a number is still drawn if it may be biased (`noiseOnly`) and is not mostly noise.
 */
export const drawnValue = ({ number }: Pick<Point, 'number'>): number | undefined => {
  if (!number) return undefined;
  const isUnbounded = number.low === null && number.high === null;
  const isOnlyBiased = number.noiseOnly && !number.mostlyNoise;
  return isUnbounded && !isOnlyBiased ? undefined : number.value;
};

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
  const step = differences(places).reduce((a, b) => Math.min(a, b), Infinity);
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
