/**
 * A running total's table may pool the values beyond each end of its key (split/pooled-ends.ts of the planner).
 * Those become hidden cells, so that each shown value either allows for them or is withheld.
 */
import type { PrintableAggregate } from '../printable.ts';
import type { Cell } from './cell.ts';
import { isAdditive } from './statistics.ts';

type Pooled = NonNullable<PrintableAggregate['pooled']>[number];

export const pooledCells = (cell: Cell, { dimension, beside }: Pooled, aggregate: PrintableAggregate): Cell[] => {
  const { measures } = aggregate.block;
  const { keys, values, ifSuppressed } = cell;
  if (!values) return [{ ...cell, isPooled: beside === undefined }];
  if (beside === undefined) {
    // Its own totals may be far above those of a suppressed cell.
    const ifHidden: Cell['ifSuppressed'] = (size, endOf) =>
      ifSuppressed(size, endOf).map((value, i) =>
        size === 'most' && isAdditive(measures[i]!) ? values[i]!.interval()[endOf(measures[i]!)] : value,
      );
    return [{ keys, values: undefined, ifSuppressed: ifHidden, isPooled: true }];
  }
  // One side has a single person, and the other all the rest. So a total over both stays as it is.
  const partOf =
    (isSmall: 'fewest' | 'most'): Cell['ifSuppressed'] =>
    (size, endOf) =>
      ifSuppressed('fewest', endOf).map((ofOne, i) => {
        if (size === isSmall) return ofOne;
        return values[i]!.value - (isAdditive(measures[i]!) ? ofOne : 0);
      });
  const hiddenKeys = keys.with(aggregate.keys[dimension]!, beside);
  const hidden: Cell = { keys: hiddenKeys, values: undefined, ifSuppressed: partOf('fewest'), isPooled: true };
  return [hidden, { ...cell, ifSuppressed: partOf('most'), sharesWith: hidden }];
};
