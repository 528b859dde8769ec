/**
 * Finds the cells of a stored table that add up to each cell of a new question:
 *
 *   stored    WHERE day in 2017 GROUP BY brand, month              2 x 12 cells
 *   new       WHERE day in 2017 AND brand = 'Private' GROUP BY quarter
 *   members   [12, 13, 14], [15, 16, 17], [18, 19, 20], [21, 22, 23]
 */
import { remembered } from '@scs/protocol/core';
import { cellCount, type Constant, type Dimension, type Expression } from '@scs/protocol/sql';
import {
  endOfPeriod,
  keyOf,
  pointsOf,
  startOfPeriod,
  toConstant,
  toPoint,
  valuesOf,
  type Facts,
  type Point,
} from '@scs/planner';

/** Null stands for NULL. */
type AxisPoint = Point | null;

/** Ten years of days. */
const MAX_POINTS = 3700;

const ORDERS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  lt: (a, b) => a < b,
  le: (a, b) => a <= b,
  gt: (a, b) => a > b,
  ge: (a, b) => a >= b,
};

/** Evaluates an operator in SQL's three-valued logic. Undefined for an unsupported operator. */
const evaluate = (op: string, args: readonly AxisPoint[]): AxisPoint | undefined => {
  const [a, b] = args;
  if (op === 'isNull') return a === null;
  if (op === 'and' || op === 'or') {
    const decisive = op === 'or';
    if (args.includes(decisive)) return decisive;
    return args.includes(null) ? null : !decisive;
  }
  const order = ORDERS[op];
  if (!order && op !== 'not' && op !== 'eq' && op !== 'ne') return undefined;
  if (args.includes(null)) return null;
  if (order) return typeof a === 'number' && typeof b === 'number' ? order(a, b) : undefined;
  if (op === 'not') return !a;
  return op === 'eq' ? a === b : a !== b;
};

/** The index for a point that is in no cell of a dimension, as `indexOf` gives it. */
const NO_CELL = -1;

/**
 * An axis is the value that one dimension of a stored table is cut from: `category` for
 * `GROUP BY category`, and `day` for `GROUP BY date_trunc('month', day)`. Conditions and dimensions
 * that read nothing but that value can be computed for each of its points, without any record.
 */
interface Axis {
  readonly dimension: Dimension;
  /** Undefined if the expression reads anything else, or has a function that is not computed. */
  readonly valueAt: (expression: Expression, point: AxisPoint) => AxisPoint | undefined;
  /** The index of the point's cell. Undefined if that dimension is not cut from this axis. */
  readonly cellAt: (dimension: Dimension, point: AxisPoint) => number | undefined;
  /** The points in each stored cell, such as the days of each month. */
  readonly pointsOfCells: readonly (readonly AxisPoint[])[];
  /** The values that the new question's rows can have. */
  readonly possible: ReturnType<typeof valuesOf>;
}

/** `facts` are what the new question says of its rows. */
const axisOf = (dimension: Dimension, facts: Facts): Axis => {
  const groupedValue = dimension.value;
  const axisValue = groupedValue.op === 'dateTrunc' ? groupedValue.value : groupedValue;
  const key = keyOf(axisValue);
  // `valuesOf` may go through every day of the axis, so it must not run for each of them.
  const typeOf = remembered((expression: Expression) => valuesOf(expression, facts).type);
  const pointOf = (expression: Expression, constant: Constant): AxisPoint =>
    constant === null ? null : toPoint(typeOf(expression), constant);

  const valueAt = (expression: Expression, point: AxisPoint): AxisPoint | undefined => {
    if (keyOf(expression) === key) return point;
    if (expression.op === 'constant') return pointOf(expression, expression.value);
    if ('args' in expression) {
      const args = expression.args.map((argument) => valueAt(argument, point));
      return args.every((argument) => argument !== undefined) ? evaluate(expression.op, args) : undefined;
    }
    if (expression.op !== 'in' && expression.op !== 'dateTrunc') return undefined;
    const value = valueAt(expression.value, point);
    if (value === undefined || value === null) return value;
    if (expression.op === 'dateTrunc') return startOfPeriod(expression.period, Number(value));
    return expression.list.includes(toConstant(typeOf(expression.value), value));
  };

  const cellAt = ({ value, cells }: Dimension, point: AxisPoint): number | undefined => {
    const found = valueAt(value, point);
    if (found === undefined) return undefined;
    return cells.indexOf(found === null ? null : toConstant(typeOf(value), found));
  };

  const pointsOfCells = dimension.cells.map((cell): AxisPoint[] => {
    const first = pointOf(groupedValue, cell);
    if (groupedValue.op !== 'dateTrunc' || typeof first !== 'number') return [first];
    return Array.from({ length: endOfPeriod(groupedValue.period, first) - first + 1 }, (_, i) => first + i);
  });
  return { dimension, valueAt, cellAt, pointsOfCells, possible: valuesOf(axisValue, facts) };
};

/** A table's WHERE and GROUP BY. The stored table and the wanted one read the same rows. */
export interface Tabulation {
  readonly conditions: readonly Expression[];
  readonly dimensions: readonly Dimension[];
}

/** The offset of a stored cell that adds to no cell of the new question. */
const LEFT_OUT = -1;

const countCells = (dimensions: readonly Dimension[]): number => cellCount({ dimensions: [...dimensions] });

/** Whether the point passes all of the table's conditions that can be computed from this axis. */
const passes = (axis: Axis, { conditions }: Tabulation, point: AxisPoint): boolean =>
  conditions.every((condition) => {
    const value = axis.valueAt(condition, point);
    return value === true || value === undefined;
  });

/** This axis's part of the index of the wanted cell that has the point, or `LEFT_OUT`. */
const offsetAt = (axis: Axis, wanted: Tabulation, point: AxisPoint): number => {
  const cells = wanted.dimensions.map((dimension) => axis.cellAt(dimension, point) ?? 0);
  if (!passes(axis, wanted, point) || cells.includes(NO_CELL)) return LEFT_OUT;
  let offset = 0;
  for (let i = 0; i < cells.length; i++) {
    const stride = countCells(wanted.dimensions.slice(i + 1));
    offset += cells[i]! * stride;
  }
  return offset;
};

/**
 * For each cell of a stored dimension, its offset among the new cells, or `LEFT_OUT`. Undefined if
 * the new question cuts through a stored cell, or has rows that the stored table lacks.
 */
const offsetsAlong = (axis: Axis, stored: Tabulation, wanted: Tabulation): number[] | undefined => {
  const isStored = (point: AxisPoint): boolean =>
    passes(axis, stored, point) && axis.cellAt(axis.dimension, point) !== NO_CELL;
  const isCovered = (point: AxisPoint): boolean => offsetAt(axis, wanted, point) === LEFT_OUT || isStored(point);
  if (!pointsOf(axis.possible, MAX_POINTS)?.every(isCovered)) return undefined;
  if (axis.possible.nullable && !isCovered(null)) return undefined;
  const offsetsOfCells = axis.pointsOfCells.map(
    (points) => new Set(points.filter(isStored).map((point) => offsetAt(axis, wanted, point))),
  );
  const cutsThroughCell = offsetsOfCells.some((offsets) => offsets.size > 1);
  if (cutsThroughCell) return undefined;
  return offsetsOfCells.map(([offset]) => offset ?? LEFT_OUT);
};

/** Whether the tables differ only along the axes, and each wanted dimension is cut from one. */
const differOnlyAlong = (axes: readonly Axis[], stored: Tabulation, wanted: Tabulation): boolean => {
  const axesComputing = (expression: Expression): Axis[] =>
    axes.filter(({ pointsOfCells, valueAt }) =>
      pointsOfCells.every(([first]) => valueAt(expression, first!) !== undefined),
    );
  const keyOfOtherConditions = ({ conditions }: Tabulation): string => {
    const others = conditions.filter((condition) => axesComputing(condition).length === 0);
    return [...new Set(others.map(keyOf))].toSorted().join();
  };
  if (keyOfOtherConditions(stored) !== keyOfOtherConditions(wanted)) return false;
  return wanted.dimensions.every(({ value }) => axesComputing(value).length === 1);
};

/** For each stored cell, the index of the wanted cell that it adds to, or `LEFT_OUT`. */
const targetCells = (axes: readonly Axis[], stored: Tabulation, wanted: Tabulation): number[] | undefined => {
  // The last dimension changes fastest, in both tables.
  let targets = [0];
  for (const axis of axes) {
    const offsets = offsetsAlong(axis, stored, wanted);
    if (!offsets) return undefined;
    targets = targets.flatMap((target) =>
      offsets.map((offset) => (target === LEFT_OUT || offset === LEFT_OUT ? LEFT_OUT : target + offset)),
    );
  }
  return targets;
};

/** For each cell of `wanted`, the stored cells. Undefined if it does not follow from `stored`. */
export const cellMembers = (stored: Tabulation, wanted: Tabulation, facts: Facts): number[][] | undefined => {
  const axes = stored.dimensions.map((dimension) => axisOf(dimension, facts));
  if (!differOnlyAlong(axes, stored, wanted)) return undefined;
  const targets = targetCells(axes, stored, wanted);
  if (!targets) return undefined;
  const members = Array.from({ length: countCells(wanted.dimensions) }, (): number[] => []);
  for (const [cell, target] of targets.entries()) if (target !== LEFT_OUT) members[target]?.push(cell);
  return members.every((cells) => cells.length > 0) ? members : undefined;
};
