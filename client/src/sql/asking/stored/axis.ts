/**
 * An axis is the value that one dimension of a stored table is cut from: `category` for
 * `GROUP BY category`, and `day` for `GROUP BY date_trunc('month', day)`. Conditions and dimensions
 * that read nothing but that value can be computed for each of its points, without any record.
 */
import type { Constant, Dimension, Expression } from '@scs/protocol/sql';
import { valuesOf, type Facts } from '../../planner/algebra/facts.ts';
import {
  endOfPeriod,
  pointsOf,
  startOfPeriod,
  toConstant,
  toPoint,
  type Point,
} from '../../planner/algebra/value-set.ts';
import { keyOf } from '../../planner/algebra/value.ts';

/** Null stands for NULL. */
export type AxisPoint = Point | null;

/** Ten years of days. */
const MAX_POINTS = 3700;

const ORDERS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  lt: (a, b) => a < b,
  le: (a, b) => a <= b,
  gt: (a, b) => a > b,
  ge: (a, b) => a >= b,
};

/** With the three-valued logic of SQL. Undefined for a function that is not computed here. */
const applied = (op: string, args: readonly AxisPoint[]): AxisPoint | undefined => {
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
  return op === 'not' ? !a : (a === b) === (op === 'eq');
};

export class Axis {
  readonly #dimension: Dimension;
  readonly #value: Expression;
  readonly #key: string;
  readonly #facts: Facts;

  /** `facts` are what the new question says of its rows. */
  constructor(dimension: Dimension, facts: Facts) {
    this.#dimension = dimension;
    this.#value = dimension.value.op === 'dateTrunc' ? dimension.value.value : dimension.value;
    this.#key = keyOf(this.#value);
    this.#facts = facts;
  }

  /** The points that the new question's rows can have. Undefined if they are too many. */
  possiblePoints(): AxisPoint[] | undefined {
    const set = valuesOf(this.#value, this.#facts);
    const points = pointsOf(set, MAX_POINTS);
    return points && [...points, ...(set.nullable ? [null] : [])];
  }

  /** The points that fall into one cell of the stored dimension. */
  pointsIn(cell: Constant): AxisPoint[] {
    const { value } = this.#dimension;
    const first = this.#pointOf(value, cell);
    if (value.op !== 'dateTrunc' || typeof first !== 'number') return [first];
    return Array.from({ length: endOfPeriod(value.period, first) - first + 1 }, (_, i) => first + i);
  }

  /** The index of the point's cell, or -1. Undefined if the dimension is not cut from this axis. */
  cellAt({ value, cells }: Dimension, point: AxisPoint): number | undefined {
    const found = this.valueAt(value, point);
    if (found === undefined) return undefined;
    return cells.indexOf(found === null ? null : toConstant(valuesOf(value, this.#facts).type, found));
  }

  /** Undefined if the expression reads anything else, or has a function that is not computed. */
  valueAt(expression: Expression, point: AxisPoint): AxisPoint | undefined {
    if (keyOf(expression) === this.#key) return point;
    if (expression.op === 'constant') return this.#pointOf(expression, expression.value);
    if ('args' in expression) {
      const args = expression.args.map((argument) => this.valueAt(argument, point));
      return args.every((argument) => argument !== undefined) ? applied(expression.op, args) : undefined;
    }
    if (expression.op !== 'in' && expression.op !== 'dateTrunc') return undefined;
    const value = this.valueAt(expression.value, point);
    if (value === undefined || value === null) return value;
    if (expression.op === 'dateTrunc') return startOfPeriod(expression.period, Number(value));
    return expression.list.includes(toConstant(valuesOf(expression.value, this.#facts).type, value));
  }

  #pointOf(expression: Expression, constant: Constant): AxisPoint {
    return constant === null ? null : toPoint(valuesOf(expression, this.#facts).type, constant);
  }
}
