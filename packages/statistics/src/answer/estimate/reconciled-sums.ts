/**
 * Adjusts the noised estimates of one sum in several tables so that they agree. For example, sales by brand and sales
 * by age then have the same total.
 */
import { SIMULATIONS } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { EstimatedSum } from '../sums.ts';
import { equationsOf, leastSquares, roundedTogether, type Table } from './margins.ts';

export interface SumInTable extends Omit<Table, 'values'> {
  readonly sum: EstimatedSum;
}

/** In deviations. Estimates are rounded afterwards, so they must agree to far below one unit. */
const TOLERANCE = { estimates: 1e-11, draws: 1e-2 };

const spreadOf = (draws: readonly number[]): number => {
  const mean = total(draws) / draws.length;
  return Math.sqrt(total(draws.map((draw) => (draw - mean) ** 2)));
};

/**
 * Fits the estimates by weighted least squares, and rounds them if `isWhole` is set. Each cell also
 * has draws, which are simulated values of its truth. They are fitted in the same way, and the
 * cell's interval shrinks by the same ratio as their spread.
 */
export const reconciledSums = (members: readonly SumInTable[], isWhole: boolean): EstimatedSum[] => {
  const tables = members.map(({ sum, ...table }) => ({ ...table, values: sum.noised.values }));
  const equations = equationsOf(tables);
  if (equations.length === 0) return members.map(({ sum }) => sum);
  const inAllCells = <Item>(read: (sum: EstimatedSum, cell: number) => Item): Item[][] =>
    members.map(({ sum }) => sum.noised.values.map((_, cell) => read(sum, cell)));
  const estimates = inAllCells((sum, cell) => sum.value(cell));
  const intervals = inAllCells((sum, cell) => sum.interval(cell));
  const draws = inAllCells((sum, cell) => (sum.noised.values[cell] === null ? [] : sum.draws(cell)));
  // Only the ratios of the variances matter.
  const variances = intervals.map((own) => own.map(({ low, high }) => ((high - low) / 4) ** 2));
  const fitted = leastSquares(equations, estimates, variances, TOLERANCE.estimates);
  const values = isWhole ? roundedTogether(tables, equations, fitted) : fitted;
  const runs = Array.from({ length: SIMULATIONS }, (_, run) => {
    const drawn = draws.map((own) => own.map((ofCell) => ofCell[run] ?? 0));
    return leastSquares(equations, drawn, variances, TOLERANCE.draws);
  });
  return members.map(({ sum }, table): EstimatedSum => {
    const value = (cell: number): number => values[table]![cell]!;
    const fittedDraws = (cell: number): number[] => runs.map((run) => run[table]![cell]!);
    const interval = (cell: number) => {
      const { low, high } = intervals[table]![cell]!;
      const before = estimates[table]![cell]!;
      const ratio = spreadOf(fittedDraws(cell)) / spreadOf(draws[table]![cell]!);
      return { low: value(cell) - ratio * (before - low), high: value(cell) + ratio * (high - before) };
    };
    return { ...sum, value, interval, draws: fittedDraws };
  });
};
