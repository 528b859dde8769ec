/** Warns of a statement that reads days for which the Vaults say that they have no records. */
import { noteOf, type Note } from '@scs/protocol/core';
import { formatDay, parseDay, type Table } from '@scs/protocol/sql';
import { assuming, column, scan, valuesOf, type Facts, type RelationTree } from '@scs/planner';

/** From the first day of any Vault to the last day of any. */
export interface StatedPeriod {
  readonly first: string;
  readonly last: string;
}

/** By the table's name. The tables of a join have different Vaults. */
export type StatedPeriods = ReadonlyMap<string, StatedPeriod | undefined>;

/**
 * Returns the values that each column can have in a scan of `table`, given the scan's filters.
 * Returns undefined for any other relation.
 */
const scannedFacts = ({ operator, inputs: [input] }: RelationTree, table: Table): Facts | undefined => {
  if (operator.op === 'scan') return (operator.table ?? table.name) === table.name ? scan(table).facts : undefined;
  if (operator.op !== 'filter' || !input) return undefined;
  const facts = scannedFacts(input, table);
  return facts && assuming(facts, operator.where);
};

const scansIn = (relation: RelationTree, table: Table): Facts[] => {
  if (relation.partial) return scansIn(relation.partial.relation, table);
  const facts = scannedFacts(relation, table);
  return facts ? [facts] : relation.inputs.flatMap((input) => scansIn(input, table));
};

type Reading = { readonly relation: RelationTree };

/** A period names no column, so a table with several dates gets no warning. */
export const periodWarnings = (readings: readonly Reading[], table: Table, period: StatedPeriod): Note[] => {
  const [date, ...otherDates] = table.columns.filter(({ type }) => type === 'date');
  if (!date || otherDates.length > 0) return [];
  const first = parseDay(period.first) ?? -Infinity;
  const last = parseDay(period.last) ?? Infinity;
  const covered = `The Vaults say that they cover ${period.first} to ${period.last}`;
  const warning = (days: string): Note =>
    noteOf('outside-period', `${covered}, and this reads ${days}.`, { table: table.name, columns: [date.name] });
  return readings
    .flatMap(({ relation }) => scansIn(relation, table))
    .flatMap((facts) => {
      const { low, high } = valuesOf(column(date.name), facts);
      if (low > high) return [];
      if (high < first || low > last) return [warning('none of those days')];
      const outside = [
        ...(Number.isFinite(low) && low < first ? [`from ${formatDay(low)}`] : []),
        ...(Number.isFinite(high) && high > last ? [`up to ${formatDay(high)}`] : []),
      ];
      return outside.length > 0 ? [warning(`days ${outside.join(' ')}`)] : [];
    });
};
