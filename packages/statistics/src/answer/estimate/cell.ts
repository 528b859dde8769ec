/** One cell of a noised table. */
import type { Constant } from '@scs/protocol/sql';
import type { Interval } from '../../numbers/gaussian.ts';
import type { PrintableMeasure } from '../printable.ts';
import type { NoisedValue } from './statistics.ts';

export interface Cell {
  /** One for each key of the block. Undefined where the cell's grouping set leaves the key out. */
  readonly keys: readonly (Constant | undefined)[];
  /** One for each measure of the block. Undefined if the cell is suppressed. */
  readonly values: readonly NoisedValue[] | undefined;
  /** Set if it is shown, although noise alone may have lifted it over the minimum. */
  readonly isFaint?: boolean;
  /** The measures of a suppressed cell, each at one end of what so many people give. */
  readonly ifSuppressed: (people: 'fewest' | 'most', endOf: (measure: PrintableMeasure) => keyof Interval) => number[];
  /** Shared by the suppressed cells of one key, of which only one has that key's label. */
  readonly oneOf?: Cell['keys'] | undefined;
  /** Set if it holds many values under the key of one. It is hidden, but not listed as suppressed. */
  readonly isPooled?: boolean;
  /** The hidden cell to which a part of these values may belong. `ifSuppressed` then gives the rest. */
  readonly sharesWith?: Cell;
}
