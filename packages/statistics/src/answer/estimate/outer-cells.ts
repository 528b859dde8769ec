/**
 * Tells the suppressed cells that most likely don't exist from those that leave a gap. A plan has a cell for each value
 * that the tables allow, such as ages up to 120, the months before the first record, and NULL.
 */
import { hasPeriods } from '@scs/planner/formats';
import type { Constant, Dimension } from '@scs/protocol/sql';
import type { PrintableAggregate } from '../printable.ts';
import type { Cell } from './cell.ts';

const isNumber = (key: Constant): boolean => key === null || (typeof key === 'string' && /^-?\d+(\.\d+)?$/.test(key));

/** A column's own numbers may be codes, such as those of stores. The last store is as real as the others. */
const isOrdered = (dimension: Dimension): boolean =>
  hasPeriods({ dimensions: [dimension] }) || (dimension.value.op !== 'column' && dimension.cells.every(isNumber));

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
