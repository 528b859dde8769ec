/**
 * Tells the suppressed cells that most likely don't exist from those that leave a gap. A plan has a cell for each value
 * that the tables allow, such as ages up to 120, the months before the first record, and NULL.
 */
import { hasPeriods } from '@scs/planner/formats';
import type { Constant, Dimension, Expression } from '@scs/protocol/sql';
import type { PrintableAggregate } from '../printable.ts';
import type { Cell } from './cell.ts';

const isNumber = (key: Constant): boolean => key === null || (typeof key === 'string' && /^-?\d+(\.\d+)?$/.test(key));

/** The planner names periods, as for to_char, by a CASE of such conditions. */
const picksPeriod = (value: Expression): boolean => value.op === 'eq' && value.args[0]!.op === 'dateTrunc';

/** Whether the analyst wrote a key, as in THEN 87 or least(n, 5). Such a cell is expected to have people. */
const hasWrittenKey = (value: Expression): boolean => {
  if (value.op === 'constant') return value.value !== null;
  if (value.op === 'lookup') return value.keys !== 'date';
  if (!('args' in value)) return false;
  const { op, args } = value;
  const isBranch = (_: Expression, i: number): boolean => i % 2 === 1 || i === args.length - 1;
  if (op === 'case') return !args.some(picksPeriod) && args.filter(isBranch).some(hasWrittenKey);
  // A search for the ends of a series limits its dates in the same way.
  const numbers = args.filter((arg) => arg.op !== 'constant' || isNumber(arg.value));
  return ['least', 'greatest', 'coalesce'].includes(op) ? numbers.some(hasWrittenKey) : args.every(hasWrittenKey);
};

/** A column's own numbers may be codes, such as those of stores. The last store is as real as the others. */
const isOrdered = (dimension: Dimension): boolean => {
  const { value, cells } = dimension;
  if (hasWrittenKey(value) || cells.some((key) => typeof key === 'boolean')) return false;
  return hasPeriods({ dimensions: [dimension] }) || (value.op !== 'column' && cells.every(isNumber));
};

/** Whether each suppressed cell has a key that no shown cell has, and that is NULL or lies beyond all shown ones. */
export const hidesOnlyOuterCells = ({ dimensions, keys }: PrintableAggregate, cells: readonly Cell[]): boolean => {
  const shown = cells.filter(({ values }) => values);
  const isOuterKey = dimensions.map((dimension, i) => {
    const shownKeys = new Set(shown.map((cell) => cell.keys[keys[i]!]));
    const isShown = (key: Constant): boolean => key !== null && shownKeys.has(key);
    const span = dimension.cells.slice(dimension.cells.findIndex(isShown), dimension.cells.findLastIndex(isShown) + 1);
    const inner = new Set<Constant | undefined>(isOrdered(dimension) && span.length > 0 ? span : dimension.cells);
    return (key: Constant | undefined): boolean => (key === null ? !shownKeys.has(null) : !inner.has(key));
  });
  const isOuter = (cell: Cell): boolean => isOuterKey.some((test, i) => test(cell.keys[keys[i]!]));
  return shown.length > 0 && cells.every((cell) => cell.values !== undefined || isOuter(cell));
};
