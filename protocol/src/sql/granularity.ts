/**
 * Granularity (rule S2). Each condition against a fixed value, and each dimension, cuts the values
 * of an attribute somewhere. All cuts that apply to the same rows must together leave no piece that
 * is finer than the catalogue allows.
 */
import { fullName } from '../catalogue/catalogue.ts';
import { formatDay, monthsBetween } from './constants.ts';
import type { Period } from './plan-expressions.ts';
import { PlanError, type PlanPath } from './problem.ts';
import type { TableColumn } from './tables.ts';
import { isNumber, isTime } from './types.ts';

/**
 * One value that goes back to an attribute. A record's day and the subject's first day are two
 * origins, so cuts of the one don't meet those of the other.
 */
export interface Origin {
  readonly column: TableColumn;
  /** It is the least or greatest value of a group that spans many days. */
  readonly aggregated: boolean;
  /**
   * A window takes its values from rows of this origin. One may be the current row, so their cuts
   * meet. Another may lie outside of the current row's range, so each keeps its own range.
   */
  readonly rowsOf?: Origin;
}

/**
 * A calendar period, or the steps into which an integer division by this number cuts the days. The
 * division rounds toward zero, so the step around day 0 is nearly twice as long. The whole months
 * or years since a fixed day cut the days likewise.
 */
export type Stride = Period | number | Anniversaries;
interface Anniversaries {
  readonly every: 'month' | 'year';
  readonly since: number;
}

export type Cut = { readonly origin: Origin; readonly path: PlanPath } & (
  | /** Where this day begins. A fraction is a time of day. */ { readonly kind: 'day'; readonly day: number }
  /** At the start of each period, after the day is moved by `shift`. */
  | { readonly kind: 'period'; readonly period: Stride; readonly shift: number }
  /** No cut: a filter keeps only the days in [from, until), so cuts outside of them do nothing. */
  | { readonly kind: 'range'; readonly from: number; readonly until: number }
  /** No cut: a filter keeps only the days that are at least so many after that of `earlier`. */
  | { readonly kind: 'gap'; readonly earlier: Origin; readonly days: number }
  /** Between texts to which `classOf` gives different answers. */
  | { readonly kind: 'texts'; readonly classOf: (text: string) => unknown }
);

/** Gives a function that moves a cut or a trace to the origins that stand for its own. */
export const movingTo =
  (other: (origin: Origin) => Origin) =>
  <T extends { readonly origin: Origin; readonly earlier?: Origin }>(item: T): T => ({
    ...item,
    origin: other(item.origin),
    ...(item.earlier && { earlier: other(item.earlier) }),
  });

/** The part of a day by which a cut after a timestamp lies behind the cut before it. */
export const INSTANT = 2 ** -27;

const SHORTEST_DAYS: Readonly<Record<Period, number>> = { week: 7, month: 28, quarter: 90, year: 365 };
const MONTHS: Readonly<Record<Exclude<Period, 'week'>, number>> = { month: 1, quarter: 3, year: 12 };
const DAY_MS = 86_400_000;

/** As `periodAround`, for anniversaries. The piece around the fixed day is two periods long. */
const anniversariesAround = (day: number, { every, since }: Anniversaries): readonly number[] => {
  const ageOn = (other: number): number => Math.trunc(monthsBetween(other, since) / MONTHS[every]);
  // A binary search for the farthest day with the same age. Two years are within its 1023 days.
  const reach = (direction: number): number => {
    let last = day;
    for (let step = 512; step >= 1; step /= 2)
      if (ageOn(last + direction * step) === ageOn(day)) last += direction * step;
    return last;
  };
  return [reach(-1), reach(1) + 1];
};

/** The first day of the period that holds `day`, and that of the next period. */
const periodAround = (day: number, period: Stride): readonly number[] => {
  if (typeof period === 'object') return anniversariesAround(day, period);
  if (typeof period === 'number') {
    const nearest = Math.trunc(day / period) * period;
    return [nearest > 0 ? nearest : nearest - period + 1, nearest < 0 ? nearest + 1 : nearest + period];
  }
  if (period === 'week') {
    // Day 0 is a Thursday, 3 days after a Monday.
    const monday = day - ((((day + 3) % 7) + 7) % 7);
    return [monday, monday + 7];
  }
  const date = new Date(day * DAY_MS);
  const month = date.getUTCMonth() - (date.getUTCMonth() % MONTHS[period]);
  return [month, month + MONTHS[period]].map((first) => new Date(date).setUTCMonth(first, 1) / DAY_MS);
};

const nameOf = (period: Stride): string => {
  if (typeof period === 'object') return `whole ${period.every}`;
  return typeof period === 'number' ? `${period}-day step` : period;
};
const shortestDays = (period: Stride): number =>
  typeof period === 'number' ? period : SHORTEST_DAYS[typeof period === 'object' ? period.every : period];
/** Periods of one family begin together. */
const familyOf = (period: Stride): string | number => {
  if (typeof period === 'object') return `since ${period.since}`;
  return period === 'quarter' || period === 'year' ? 'month' : period;
};

export const tooFine = (
  { name, minimumDays }: TableColumn,
  problem: string,
  path: PlanPath,
  detail?: PlanError['detail'],
): PlanError =>
  new PlanError('TooFine', `${name} is asked in ranges of at least ${minimumDays} days, and ${problem}`, path, detail);

/** The days that any of the cuts' origins can have. */
export const remainingDays = (cuts: readonly Cut[]): { readonly from: number; readonly until: number } => {
  const ofOrigins = Array.from(Map.groupBy(cuts, ({ origin }) => origin).values(), (cutsOfOrigin) =>
    cutsOfOrigin.filter((cut) => cut.kind === 'range'),
  );
  const firsts = ofOrigins.map((ranges) => ranges.reduce((latest, { from }) => Math.max(latest, from), -Infinity));
  const ends = ofOrigins.map((ranges) => ranges.reduce((earliest, { until }) => Math.min(earliest, until), Infinity));
  return { from: Math.min(...firsts), until: Math.max(...ends) };
};

/** Throws if the cuts leave a range of days that is shorter than the column allows. */
const checkDays = (column: TableColumn, cuts: readonly Cut[]): void => {
  const { from, until } = remainingDays(cuts);
  const checkPiece = (first: number, end: number, path: PlanPath, advice: string): void => {
    if (first < from || end > until || first === end || end - first >= column.minimumDays - 2 * INSTANT) return;
    if (!Number.isInteger(first) || !Number.isInteger(end))
      throw tooFine(column, `this sets apart less around ${formatDay(first)}; bound it by >= and < at midnights`, path);
    throw tooFine(
      column,
      `this sets apart the ${end - first} day(s) from ${formatDay(first)} to ${formatDay(end - 1)}; ${advice}`,
      path,
    );
  };
  const days = cuts.filter((cut) => cut.kind === 'day').toSorted((a, b) => a.day - b.day);
  for (const [i, { day, path }] of days.entries()) checkPiece(days[i - 1]?.day ?? day, day, path, 'widen the range');
  const periodic = cuts.filter((cut) => cut.kind === 'period');
  const distinct = new Map(periodic.map((cut) => [JSON.stringify([cut.period, cut.shift]), cut]));
  for (const { period, shift, path } of distinct.values()) {
    if (shortestDays(period) < column.minimumDays)
      throw tooFine(column, `a ${nameOf(period)} is shorter; use a longer period`, path);
    const first = periodic[0]!;
    if (shift !== first.shift || familyOf(period) !== familyOf(first.period))
      throw tooFine(
        column,
        `these ${nameOf(period)}s and ${nameOf(first.period)}s cut each other into shorter pieces; use one of them`,
        path,
      );
    for (const cut of days) {
      const [start, end] = periodAround(Math.floor(cut.day) + shift, period).map((day) => day - shift);
      const advice = `let the range begin and end with a ${nameOf(period)}, such as on ${formatDay(start!)} or ${formatDay(end!)}`;
      checkPiece(start!, cut.day, cut.path, advice);
      checkPiece(cut.day, end!, cut.path, advice);
    }
  }
};

/** Throws if the cuts leave a set of values that is smaller than the column allows. */
const checkTexts = ({ name, values = [], minimumValues }: TableColumn, cuts: readonly Cut[]): void => {
  let pieces: readonly (readonly string[])[] = [values];
  for (const cut of cuts) {
    if (cut.kind !== 'texts') continue;
    pieces = pieces.flatMap((piece) => [...Map.groupBy(piece, cut.classOf).values()]);
    const small = pieces.find((piece) => piece.length < minimumValues);
    if (!small) continue;
    const problem = `${name} is asked in sets of at least ${minimumValues} values, and this sets apart ${small.length}; name more of them`;
    throw new PlanError('TooFine', problem, cut.path);
  }
};

/** Throws if the cuts of any one origin are together finer than the catalogue allows. */
export const checkCuts = (cutsAndGaps: readonly Cut[]): void => {
  const cuts = cutsAndGaps.filter(({ kind }) => kind !== 'gap');
  for (const [{ column }, ofOrigin] of Map.groupBy(cuts, ({ origin }) => origin.rowsOf ?? origin))
    (isTime(column.type) ? checkDays : checkTexts)(column, ofOrigin);
};

/**
 * Refuses two attributes that group one source in different ways, because they could meet in a
 * piece finer than either.
 */
export const checkSources = (columns: Iterable<TableColumn>, path: PlanPath): void => {
  // The tables of a join can have the same attribute.
  const distinct = new Map([...columns].map((column) => [fullName(column.attribute), column]));
  const grouping = [...distinct.values()].filter(({ type }) => !isNumber(type) && type !== 'key');
  const isFinest = ({ attribute, minimumValues }: TableColumn): boolean =>
    ['values', 'text'].includes(attribute.derivation.kind) && minimumValues === 1;
  for (const [source, ofSource] of Map.groupBy(grouping, ({ attribute }) => attribute.derivation.from)) {
    const [first, second] = ofSource;
    if (!first || !second || ofSource.some(isFinest)) continue;
    const problem = `${first.name} and ${second.name} both derive from ${source}, and together could be finer than allowed; use one of them`;
    throw new PlanError('TooFine', problem, path);
  }
};
