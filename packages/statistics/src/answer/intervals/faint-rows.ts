/**
 * Finds and marks the rows of faint cells. A faint cell has reached the minimum of people, but
 * perhaps by noise alone, so it may be empty. It gets a row of its own, and must not change any
 * other: it would take a rank, or add nothing but noise to a total.
 */
import { isAdditive } from '../estimate/statistics.ts';
import type { PrintableColumn } from '../printable.ts';
import type { ShownValue } from './columns.ts';
import { changed, rowsOver, type Evaluation } from './simulation.ts';

/** The indices of the faint cells' rows. Undefined if the statement ranks or combines such cells. */
export const faintRowsOf = (evaluation: Evaluation): ReadonlySet<number> | undefined => {
  const { statement, cells, clauses, shown } = evaluation;
  const shownCells = [...cells.values()].flat().filter(({ values }) => values);
  if (!shownCells.some(({ isFaint }) => isFaint)) return new Set();
  // Dashboards add a large LIMIT to every statement. Where it cuts nothing, it ranks nothing.
  if (clauses.combinesRows || (clauses.isTopList && shown.length < shownCells.length)) return undefined;
  const clearCells = changed(cells, ({ isFaint, values }) => (isFaint ? undefined : values));
  const clearRows = rowsOver(evaluation, statement.postProcessing.sql, { cells: clearCells });
  if (!clearRows) return undefined;
  const unmatched = Map.groupBy(clearRows, (row) => JSON.stringify(row));
  return new Set([...shown.keys()].filter((row) => !unmatched.get(JSON.stringify(shown[row]))?.pop()));
};

/** An empty cell's counts and sums are zero, so their intervals reach there. */
export const markedAsFaint = (value: ShownValue, { direct, measures }: PrintableColumn): ShownValue => {
  const { interval } = value;
  if (!interval) return value;
  const addsUp = direct && measures.every(({ measure }) => isAdditive(measure));
  const reach = addsUp && { low: Math.min(0, interval.low), high: Math.max(0, interval.high) };
  return { ...value, interval: { ...interval, ...reach }, mostlyNoise: true, isFaint: true };
};
