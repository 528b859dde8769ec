/**
 * Finds the ranks and the rows of a top list or a filter that can't be trusted. It knows nothing of partitions and
 * orders. It runs the post-processing over other cells, and sees which rows change:
 *
 *   suppressed cells, filled with extreme numbers   a row that changes has a hidden rival
 *   without the cells that are mostly noise         a row that goes is one of them
 *   the values that the truth could be              a row that goes is in the list by chance
 *   marked cells, moved by their bias               a row that goes is in the list by clipping
 *
 * The post-processing is the SQL that runs on the noised groups, the cells. A suppressed cell has
 * too few people to be shown. It is a hidden rival if it could outrank a shown row.
 */
import type { Cell } from '../estimate/cells.ts';
import { isMostlyNoise, SIMULATIONS } from '../../numbers/gaussian.ts';
import type { PrintableBlock, PrintableColumn, PrintableStatement } from '../printable.ts';
import type { HiddenRows } from './hidden-rows.ts';
import { isBiased, isOpen } from './marks.ts';
import {
  hasNamedRows,
  rerun,
  shifted,
  valuesIn,
  type CellsByBlock,
  type Evaluation,
  type Rerun,
} from './simulation.ts';
import { exactly, type NoisedValue } from '../estimate/statistics.ts';

/** Rows and columns are named by their indices. */
export interface Ranking {
  /** The ranks that have no finite interval. */
  readonly openRanks: readonly { readonly row: number; readonly column: number; readonly reason: 'rival' | 'noise' }[];
  /** The rows that may not belong in the result. Undefined without a top list or a filter. */
  readonly uncertainRows: readonly number[] | undefined;
  /** Whether a suppressed cell may belong in the top list. */
  readonly hasHiddenRival: boolean;
  /** Set if a cell that lost much by clipping may belong in it. */
  readonly hasClippedRival?: boolean;
  /** Set if a filter chose the rows, and no top list: how many others may pass it in truth. */
  readonly missedByFilter?: number;
}

/** A row is certain if it leaves the list in at most this many draws, which are 2 % of all. */
const MAX_DEPARTURES = 4;

/** A suppressed cell has fewer people than any that is shown, but for the noise. */
const mostHiddenPeople = (shown: readonly NoisedValue[]): number => {
  const fewest = shown.reduce((least, one) => (one.value < least.value ? one : least));
  const { low, high } = fewest.interval();
  return fewest.value + (high - low);
};

/** An extreme value is `times` the largest that is shown, which counts as at least `leastShown`. */
const EXTREME = { times: 100, leastShown: 100 };

/**
 * Lists variants of a cell's values that put it first or last by any measure, ratio or difference.
 * Each variant makes one measure very high or very low. The other measures are all 1, or all large
 * so that the cell also passes a HAVING. `isUnscaled` says that the count of people is not clipped.
 */
const extremeValues = ({ measures }: PrintableBlock, cells: readonly Cell[], isUnscaled: boolean): NoisedValue[][] => {
  const large = measures.map(({ statistic, sums }, i) => {
    const shown = cells.flatMap(({ values }) => values?.[i] ?? []);
    const countsPeople = statistic.kind === 'count' && sums[0] === 0;
    if (countsPeople && isUnscaled && shown.length > 0) return mostHiddenPeople(shown);
    const largestShown = shown.reduce((most, { value }) => Math.max(most, Math.abs(value || 0)), EXTREME.leastShown);
    return EXTREME.times * largestShown;
  });
  const ones = large.map(() => 1);
  const variants: number[][] = [];
  for (const others of [ones, large])
    for (const [i, extreme] of large.entries()) variants.push(others.with(i, extreme), others.with(i, -extreme));
  return variants.map((values) => values.map(exactly));
};

/** If each person is in one cell, nobody is clipped, so no count of people is too low. */
const hasOneCellEach = (block: PrintableBlock, aggregates: PrintableStatement['aggregates']): boolean =>
  aggregates.every((one) => one.block !== block || (!one.isJoined && one.sums[0]!.maxNorm <= 1));

/** Copies of the cells, each with one block's suppressed cells filled with extreme values. */
export const withRivals = (cells: CellsByBlock, aggregates: PrintableStatement['aggregates']): CellsByBlock[] => {
  const copies: CellsByBlock[] = [];
  for (const [block, blockCells] of cells) {
    if (blockCells.every(({ values }) => values)) continue;
    for (const extreme of extremeValues(block, blockCells, hasOneCellEach(block, aggregates))) {
      const filled = blockCells.map((cell) => ({ ...cell, values: cell.values ?? extreme }));
      copies.push(new Map(cells).set(block, filled));
    }
  }
  return copies;
};

const withoutNoisyCells = (cells: CellsByBlock, { measures }: PrintableColumn): CellsByBlock => {
  const isNoise = (block: PrintableBlock, { values }: Cell): boolean =>
    values !== undefined &&
    measures.some(
      (one) => one.block === block && isMostlyNoise(values[block.measures.indexOf(one.measure)]!.interval()),
    );
  return new Map([...cells].map(([block, own]) => [block, own.filter((cell) => !isNoise(block, cell))]));
};

/** The rows that drop out of the list in more than MAX_DEPARTURES draws. */
const leftByChance = (evaluation: Evaluation, rows: readonly number[]): number[] => {
  const departures = new Map(rows.map((row) => [row, 0]));
  const isUncertain = (row: number): boolean => departures.get(row)! > MAX_DEPARTURES;
  for (let draw = 0; draw < SIMULATIONS && !rows.every(isUncertain); draw++) {
    const drawn = rerun(evaluation, draw, true);
    for (const row of rows) if (!drawn?.rows[row]) departures.set(row, departures.get(row)! + 1);
  }
  return rows.filter(isUncertain);
};

/** A number whose interval is open grows by this many times its size. */
const OPEN_GROWTH = 100;

/** The rows that drop out of the list if each cell moves by its greatest bias. */
const leftByBias = (evaluation: Evaluation, rows: readonly number[]): number[] => {
  if (!valuesIn(evaluation.cells).some(isBiased)) return [];
  const cells = shifted(evaluation.cells, (one) => (isOpen(one) ? OPEN_GROWTH * one.value : (one.bias?.most ?? 0)));
  const run = rerun({ ...evaluation, cells });
  return run ? rows.filter((row) => !run.rows[row]) : [];
};

/** The ranks in one column that change beside a hidden rival, or whose cells are mostly noise. */
const openRanksIn = (evaluation: Evaluation, column: number, besideRivals: readonly Rerun[]): Ranking['openRanks'] => {
  const { columns, cells, shown } = evaluation;
  const ofClearCells = rerun({ ...evaluation, cells: withoutNoisyCells(cells, columns[column]!) });
  return shown.flatMap((texts, row): Ranking['openRanks'] => {
    const hasRival = besideRivals.some((run) => run.rows[row]?.[column] !== texts[column]);
    if (hasRival) return [{ row, column, reason: 'rival' }];
    return ofClearCells?.rows[row] ? [] : [{ row, column, reason: 'noise' }];
  });
};

const doubtsAboutTopList = (evaluation: Evaluation, besideRivals: readonly Rerun[]): Omit<Ranking, 'openRanks'> => {
  const { cells, shown } = evaluation;
  const rows = [...shown.keys()];
  const isDisplaced = (row: number): boolean => besideRivals.some((run) => !run.rows[row]);
  // Dashboards add a large LIMIT to every statement. Where it cuts nothing, no draw is needed.
  const isCut = shown.length < [...cells.values()].flat().filter(({ values }) => values).length;
  const undecided = isCut || evaluation.clauses.isFiltered ? rows.filter((row) => !isDisplaced(row)) : [];
  const byChance = new Set(leftByChance(evaluation, undecided));
  const byBias = new Set(leftByBias(evaluation, rows));
  return {
    ...(byBias.size > 0 && { hasClippedRival: true }),
    uncertainRows: rows.filter((row) => isDisplaced(row) || byChance.has(row) || byBias.has(row)),
    hasHiddenRival: rows.some(isDisplaced) || (isCut && besideRivals.some(({ hasMoreRows }) => hasMoreRows)),
  };
};

const doubtsAboutFilter = (evaluation: Evaluation, hidden: HiddenRows | undefined): Omit<Ranking, 'openRanks'> => {
  const rows = [...evaluation.shown.keys()];
  const draws = Array.from({ length: SIMULATIONS }, (_, draw) => rerun(evaluation, draw, true) ?? []).flat();
  const departs = (row: number): boolean => draws.filter((drawn) => !drawn.rows[row]).length > MAX_DEPARTURES;
  const byBias = new Set(leftByBias(evaluation, rows));
  const arrivals = Map.groupBy(
    draws.flatMap(({ otherRows }) => otherRows),
    (name) => name,
  );
  const isInDoubt = (row: number): boolean => departs(row) || byBias.has(row) || hidden?.mayDrop(row) === true;
  const inDoubt = rows.filter(isInDoubt);
  return {
    // Without keys, the row that goes can't be told from the others.
    uncertainRows: inDoubt.length === 0 || hasNamedRows(evaluation) ? inDoubt : rows,
    hasHiddenRival: rows.some((row) => hidden?.mayDrop(row)),
    ...(byBias.size > 0 && { hasClippedRival: true }),
    missedByFilter: [...arrivals.values()].filter(({ length }) => length > MAX_DEPARTURES).length,
  };
};

/** Undefined if the statement neither ranks, cuts nor filters its rows. */
export const rankingOf = (evaluation: Evaluation, hidden?: HiddenRows): Ranking | undefined => {
  const { statement, columns, cells, clauses } = evaluation;
  const { isRank, isTopList } = clauses;
  const isNoisedRank = ({ name, direct, measures }: PrintableColumn): boolean =>
    isRank(name) && !direct && measures.length > 0;
  const rankColumns = [...columns.keys()].filter((column) => isNoisedRank(columns[column]!));
  const isFiltered = clauses.isFiltered && statement.allowsForSelection && !isTopList;
  const ofFilter = isFiltered ? doubtsAboutFilter(evaluation, hidden) : undefined;
  if (rankColumns.length === 0 && !isTopList) return ofFilter && { openRanks: [], ...ofFilter };
  const besideRivals = withRivals(cells, statement.aggregates)
    .map((filled) => rerun({ ...evaluation, cells: filled }))
    .filter((run) => run !== undefined);
  // A rank's interval covers the suppressed cells. But those are filled alike, and dense_rank()
  // would count them as one.
  const coversRivals = hidden && !/\bdense_rank\b/.test(statement.postProcessing.sql);
  const openRanks = rankColumns.flatMap((column) => openRanksIn(evaluation, column, coversRivals ? [] : besideRivals));
  if (!isTopList) return { openRanks, uncertainRows: undefined, hasHiddenRival: false, ...ofFilter };
  return { openRanks, ...doubtsAboutTopList(evaluation, besideRivals) };
};
