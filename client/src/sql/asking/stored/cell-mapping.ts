/**
 * Finds the cells of a stored table that add up to each cell of a new question:
 *
 *   stored    WHERE day in 2017 GROUP BY brand, month              2 x 12 cells
 *   new       WHERE day in 2017 AND brand = 'Private' GROUP BY quarter
 *   members   [12, 13, 14], [15, 16, 17], [18, 19, 20], [21, 22, 23]
 */
import { cellCount, type Dimension, type Expression } from '@scs/protocol/sql';
import type { Facts } from '../../planner/algebra/facts.ts';
import { keyOf } from '../../planner/algebra/value.ts';
import { Axis, type AxisPoint } from './axis.ts';

/** Two of these are over the same rows. */
export interface Tabulation {
  readonly conditions: readonly Expression[];
  readonly dimensions: readonly Dimension[];
}

/** A stored cell adds to no cell of the new question. */
const LEFT_OUT = -1;

const productOf = (dimensions: readonly Dimension[]): number => cellCount({ dimensions: [...dimensions] });

/**
 * For each cell of a stored dimension, its offset among the new cells, or `LEFT_OUT`. Undefined if
 * the new question cuts through a stored cell, or has rows that the stored table lacks.
 */
const offsetsAlong = (
  axis: Axis,
  dimension: Dimension,
  stored: Tabulation,
  wanted: Tabulation,
): number[] | undefined => {
  const meets = ({ conditions }: Tabulation, point: AxisPoint): boolean =>
    conditions.every((condition) => [true, undefined].includes(axis.valueAt(condition, point) as boolean));
  const offsetAt = (point: AxisPoint): number => {
    const cells = wanted.dimensions.map((one) => axis.cellAt(one, point) ?? 0);
    if (!meets(wanted, point) || cells.includes(-1)) return LEFT_OUT;
    return cells.reduce((offset, cell, i) => offset + cell * productOf(wanted.dimensions.slice(i + 1)), 0);
  };
  const isStored = (point: AxisPoint): boolean => meets(stored, point) && axis.cellAt(dimension, point) !== -1;
  const isCovered = axis.possiblePoints()?.every((point) => offsetAt(point) === LEFT_OUT || isStored(point));
  if (!isCovered) return undefined;
  const offsets = dimension.cells.map((cell) => [...new Set(axis.pointsIn(cell).filter(isStored).map(offsetAt))]);
  return offsets.every(({ length }) => length <= 1) ? offsets.map(([offset = LEFT_OUT]) => offset) : undefined;
};

/** For each cell of `wanted`, the stored cells. Undefined if it does not follow from `stored`. */
export const cellMembers = (stored: Tabulation, wanted: Tabulation, facts: Facts): number[][] | undefined => {
  const axes = stored.dimensions.map((dimension) => new Axis(dimension, facts));
  const axesOf = (expression: Expression): Axis[] =>
    axes.filter((axis, i) =>
      stored.dimensions[i]!.cells.every((cell) => axis.valueAt(expression, axis.pointsIn(cell)[0]!) !== undefined),
    );
  const otherConditions = ({ conditions }: Tabulation): string =>
    [...new Set(conditions.filter((condition) => axesOf(condition).length === 0).map(keyOf))].toSorted().join();
  if (otherConditions(stored) !== otherConditions(wanted)) return undefined;
  if (wanted.dimensions.some(({ value }) => axesOf(value).length !== 1)) return undefined;

  // The last dimension changes fastest, in both tables.
  let targets = [0];
  for (const [i, axis] of axes.entries()) {
    const offsets = offsetsAlong(axis, stored.dimensions[i]!, stored, wanted);
    if (!offsets) return undefined;
    targets = targets.flatMap((target) =>
      offsets.map((offset) => (target === LEFT_OUT || offset === LEFT_OUT ? LEFT_OUT : target + offset)),
    );
  }
  const members = Array.from({ length: productOf(wanted.dimensions) }, (): number[] => []);
  for (const [cell, target] of targets.entries()) members[target]?.push(cell);
  return members.every(({ length }) => length > 0) ? members : undefined;
};
