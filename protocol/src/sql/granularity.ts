/**
 * Granularity (rule S2). Each condition against a fixed value, and each dimension, cuts the values
 * of an attribute somewhere. All cuts that apply to the same rows must together leave no piece that
 * is finer than the catalogue allows.
 *
 * For example, `day >= '2017-01-30'` and a grouping by month together set apart the last two days
 * of January. A column with `minimumDays` of 7 refuses that.
 */
import { fullName } from '../catalogue/catalogue.ts';
import { formatDay } from './constants.ts';
import { periods } from './plan-expressions.ts';
import { PlanError, type PlanPath } from './problem.ts';
import { familyOf, pieceAround, shortestDays, strideName, type DayRange, type Stride } from './strides.ts';
import type { TableColumn } from './tables.ts';
import { isNumber, isTime } from './types.ts';

/**
 * A value that comes from an attribute. Only cuts with the same origin are checked together. For
 * example, a record's day and the subject's first day are two origins of one column.
 */
export interface Origin {
  readonly column: TableColumn;
  /** It is the least or greatest value of a group that spans many days. */
  readonly aggregated: boolean;
  /**
   * Set if this origin stands for the rows that a window function reads, and names the origin of
   * those rows. The window may include the current row, so the cuts of both origins are checked
   * together. It may also include rows outside the current row's range of days, so each origin
   * keeps its own range.
   */
  readonly rowsOf?: Origin;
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

type CutOf<Kind extends Cut['kind']> = Extract<Cut, { kind: Kind }>;

interface HasOrigins {
  readonly origin: Origin;
  readonly earlier?: Origin;
}

/** Returns a copy of a cut or a trace (lineage.ts), with each origin replaced by another. */
export type OriginMover = <T extends HasOrigins>(item: T) => T;

export const movingTo =
  (other: (origin: Origin) => Origin): OriginMover =>
  <T extends HasOrigins>(item: T): T => ({
    ...item,
    origin: other(item.origin),
    ...(item.earlier && { earlier: other(item.earlier) }),
  });

/**
 * A tiny fraction of a day: the distance between the cuts just before and just after a timestamp.
 */
export const INSTANT = 2 ** -27;

export const tooFine = (
  { name, minimumDays }: TableColumn,
  problem: string,
  path: PlanPath,
  detail?: PlanError['detail'],
): PlanError =>
  new PlanError('TooFine', `${name} is asked in ranges of at least ${minimumDays} days, and ${problem}`, path, detail);

const intersectRanges = (cuts: readonly Cut[]): DayRange => {
  let from = -Infinity;
  let until = Infinity;
  for (const cut of cuts) {
    if (cut.kind !== 'range') continue;
    from = Math.max(from, cut.from);
    until = Math.min(until, cut.until);
  }
  return { from, until };
};

/** The days that any of the cuts' origins can have. */
export const remainingDays = (cuts: readonly Cut[]): DayRange => {
  const cutsByOrigin = Map.groupBy(cuts, ({ origin }) => origin);
  const ranges = [...cutsByOrigin.values()].map(intersectRanges);
  return { from: Math.min(...ranges.map(({ from }) => from)), until: Math.max(...ranges.map(({ until }) => until)) };
};

/** The days between two neighbouring cuts, with what to tell the analyst if they are too few. */
interface Piece extends DayRange {
  readonly path: PlanPath;
  readonly advice: string;
}

const oneDayDetail = ({ name, minimumDays }: TableColumn): PlanError['detail'] => {
  const period = periods.find((one) => shortestDays(one) >= minimumDays);
  return period && { kind: 'oneDay', column: name, minimumDays, period };
};

const checkPiece = (column: TableColumn, remaining: DayRange, { from, until, path, advice }: Piece): void => {
  const isOutside = from < remaining.from || until > remaining.until;
  const isLongEnough = until - from >= column.minimumDays - 2 * INSTANT;
  if (isOutside || from === until || isLongEnough) return;
  if (!Number.isInteger(from) || !Number.isInteger(until))
    throw tooFine(column, `this sets apart less around ${formatDay(from)}; bound it by >= and < at midnights`, path);
  const problem = `this sets apart the ${until - from} day(s) from ${formatDay(from)} to ${formatDay(until - 1)}; ${advice}`;
  throw tooFine(column, problem, path, until - from === 1 ? oneDayDetail(column) : undefined);
};

/** Throws if the period is too short, or is not aligned with the `first` one of the same rows. */
const checkPeriod = (column: TableColumn, { period, shift, path }: CutOf<'period'>, first: CutOf<'period'>): void => {
  if (shortestDays(period) < column.minimumDays)
    throw tooFine(column, `a ${strideName(period)} is shorter; use a longer period`, path);
  if (shift !== first.shift || familyOf(period) !== familyOf(first.period)) {
    const problem = `these ${strideName(period)}s and ${strideName(first.period)}s cut each other into shorter pieces; use one of them`;
    throw tooFine(column, problem, path);
  }
};

/** Returns the two pieces into which a fixed day splits the period around it. */
const splitPeriod = ({ period, shift }: CutOf<'period'>, { day, path }: CutOf<'day'>): readonly Piece[] => {
  const shifted = pieceAround(Math.floor(day) + shift, period);
  const from = shifted.from - shift;
  const until = shifted.until - shift;
  const advice = `let the range begin and end with a ${strideName(period)}, such as on ${formatDay(from)} or ${formatDay(until)}`;
  return [
    { from, until: day, path, advice },
    { from: day, until, path, advice },
  ];
};

/** Throws if the cuts leave a range of days that is shorter than the column allows. */
const checkDays = (column: TableColumn, cuts: readonly Cut[]): void => {
  const remaining = remainingDays(cuts);
  const dayCuts = cuts.filter((cut) => cut.kind === 'day').toSorted((a, b) => a.day - b.day);
  for (const [i, { day, path }] of dayCuts.entries()) {
    const from = dayCuts[i - 1]?.day ?? day;
    checkPiece(column, remaining, { from, until: day, path, advice: 'widen the range' });
  }

  const periodCuts = cuts.filter((cut) => cut.kind === 'period');
  const distinct = new Map(periodCuts.map((cut) => [JSON.stringify([cut.period, cut.shift]), cut]));
  for (const periodCut of distinct.values()) {
    checkPeriod(column, periodCut, periodCuts[0]!);
    for (const dayCut of dayCuts) {
      for (const piece of splitPeriod(periodCut, dayCut)) checkPiece(column, remaining, piece);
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
  for (const [{ column }, ofOrigin] of Map.groupBy(cuts, ({ origin }) => origin.rowsOf ?? origin)) {
    if (isTime(column.type)) checkDays(column, ofOrigin);
    else checkTexts(column, ofOrigin);
  }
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
