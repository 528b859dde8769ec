/**
 * Tells whether a table's cells are periods of time. Heavy people come often, so they are in more
 * periods. No such rule holds for other cells.
 */
import type { Dimension } from '@scs/protocol/sql';

const isPeriod = ({ value, cells }: Dimension): boolean =>
  cells.length > 1 &&
  (/^\d{4}-\d\d(-\d\d|$)/.test(String(cells[0])) || /"op":"date(Trunc|Part)"/.test(JSON.stringify(value)));

export const hasPeriods = ({ dimensions }: { readonly dimensions: readonly Dimension[] }): boolean =>
  dimensions.some(isPeriod);
