/**
 * Shrinks the counts and sums of series and two-way tables (docs/design/intervals.md, "Shrinking"). A value moves by at
 * most one deviation of its noise, stays inside its interval, and leaves every total as it is.
 */
import { hasPeriods, weightAt } from '@scs/planner/formats';
import { deviationAt, type Dimension } from '@scs/protocol/sql';
import { clamp, Z95 } from '../../numbers/gaussian.ts';
import { SHRINKAGE } from '../../tuning.ts';
import type { PrintableAggregate } from '../printable.ts';
import type { EstimatedAggregate } from '../sums.ts';
import { balancedShifts } from './balanced-shifts.ts';
import type { Cell } from './cell.ts';
import { freeCells, seriesShifts, twoWayShifts } from './shrinkage.ts';
import { isAdditive, type NoisedValue } from './statistics.ts';

interface PlacedCell {
  readonly cell: Cell;
  readonly values: readonly NoisedValue[];
  /** Its row-major index in the aggregate. */
  readonly index: number;
  readonly row: number;
  readonly column: number;
}

const isSplitting = ({ cells }: Dimension): boolean => cells.length > 1;
const splittingNames = ({ dimensions }: PrintableAggregate): string[] =>
  dimensions.filter(isSplitting).map((dimension) => JSON.stringify(dimension));

/** Whether the other table may have this one's cells as its totals. They must then stay what they are. */
const isMarginOf = (own: PrintableAggregate, other: PrintableAggregate): boolean => {
  const [names, others] = [splittingNames(own), splittingNames(other)];
  return others.length > names.length && names.every((name) => others.includes(name));
};

const shapeOf = (aggregate: PrintableAggregate): 'series' | 'twoWay' | undefined => {
  const { block, dimensions, dependencies, pooled, isTopList } = aggregate;
  // A mean beside a sum and a count would no longer be their ratio.
  const hasRatio = block.measures.filter(isAdditive).length > 1 && !block.measures.every(isAdditive);
  if (dependencies || pooled || isTopList || hasRatio) return undefined;
  const ways = dimensions.filter(isSplitting).length;
  if (ways === 2) return 'twoWay';
  return ways === 1 && hasPeriods(aggregate) ? 'series' : undefined;
};

/** The aggregate's clear cells among those of its block. The cell for NULL is like no other, and is left out. */
const placedCells = ({ dimensions, keys }: PrintableAggregate, cells: readonly Cell[]): PlacedCell[] => {
  const placesByKey = dimensions.map((dimension) => new Map(dimension.cells.map((key, place) => [key, place])));
  return cells.flatMap((cell) => {
    const { values, isFaint } = cell;
    const isOfGrouping = cell.keys.every((key, i) => (key !== undefined) === keys.includes(i));
    if (!values || isFaint || !isOfGrouping || cell.keys.includes(null)) return [];
    const places = keys.map((key, i) => placesByKey[i]!.get(cell.keys[key]!) ?? -1);
    if (places.includes(-1)) return [];
    const index = places.reduce((sum, place, i) => sum * dimensions[i]!.cells.length + place, 0);
    const [column = 0, row = 0] = places.filter((_, i) => isSplitting(dimensions[i]!)).toReversed();
    return { cell, values, index, row, column };
  });
};

/** How far a value may move. It goes at most halfway to another measure of its cell, so that no part passes its whole. */
const limitsOf = (own: NoisedValue, others: readonly NoisedValue[], deviation: number) => {
  const { value, range = { low: -Infinity, high: Infinity } } = own;
  const { low, high } = own.interval();
  const halfways = others.map((other) => (other.value - value) / 2);
  return {
    least: Math.min(0, Math.max(-deviation, low - value, range.low - value, ...halfways.filter((way) => way <= 0))),
    most: Math.max(0, Math.min(deviation, high - value, range.high - value, ...halfways.filter((way) => way >= 0))),
  };
};

/** The shifts of one measure, or undefined if it has no noise or no value. */
const shiftsOf = (
  { aggregate, sums }: EstimatedAggregate,
  placed: readonly PlacedCell[],
  at: number,
  estimate: typeof seriesShifts,
): number[] | undefined => {
  const { measures } = aggregate.block;
  const measure = measures[at]!;
  const { noised, weights } = sums[measure.sums[0]!]!;
  const cells = placed.map(({ values, index, row, column }) => {
    const { low, high } = values[at]!.interval();
    const released = deviationAt(noised, index) / weightAt(weights, index) / (measure.divisor ?? 1);
    // Reconciling tables takes some of the released noise away, which shows in the interval.
    return { value: values[at]!.value, deviation: Math.min(released, (high - low) / (2 * Z95)), row, column };
  });
  if (!cells.every(({ deviation }) => deviation > 0)) return undefined;
  const wanted = estimate(cells);
  if (!wanted.every(Number.isFinite)) return undefined;

  const leastDeviation = Math.min(...cells.map(({ deviation }) => deviation));
  const unit = measure.whole ? 1 : 10 ** Math.floor(Math.log10(leastDeviation / SHRINKAGE.stepsPerDeviation));
  const inUnits = cells.map(({ deviation, row, column }, i) => {
    const { values } = placed[i]!;
    const others = values.filter((_, other) => other !== at && isAdditive(measures[other]!));
    const { least, most } = limitsOf(values[at]!, others, deviation);
    const limited = clamp(wanted[i]!, { low: least, high: most });
    return { row, column, wanted: limited / unit, least: Math.ceil(least / unit), most: Math.floor(most / unit) };
  });
  return balancedShifts(inUnits).map((shift) => shift * unit);
};

/**
 * Returns the new values of those among `cells` that are shrunk. `cells` are those of the aggregate's block, and
 * `report` has all aggregates whose totals should agree with it.
 */
export const shrunkCells = (
  estimated: EstimatedAggregate,
  cells: readonly Cell[],
  report: readonly PrintableAggregate[],
): (readonly [Cell, NoisedValue[]])[] => {
  const { aggregate } = estimated;
  const shape = shapeOf(aggregate);
  if (!shape || report.some((other) => isMarginOf(aggregate, other))) return [];
  const placed = placedCells(aggregate, cells);
  const free = shape === 'series' ? placed.length - 1 : freeCells(placed);
  if (free < SHRINKAGE.fewestFreeCells) return [];
  const estimate = shape === 'series' ? seriesShifts : twoWayShifts;
  const shifts = aggregate.block.measures.map((measure, at) =>
    isAdditive(measure) ? shiftsOf(estimated, placed, at, estimate) : undefined,
  );
  return placed.map(({ cell, values }, i) => [
    cell,
    values.map((own, at) => ({ ...own, value: own.value + (shifts[at]?.[i] ?? 0) })),
  ]);
};
