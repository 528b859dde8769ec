/** Checks that the tables which one Vault must read may go together (docs/design/plans.md, "Several tables"). */
import { unapprovedTables, type Catalogue } from '@scs/protocol/catalogue';
import { MAX_TABLES, type Table } from '@scs/protocol/sql';
import { Refusal } from '../refusal.ts';
import type { TableRead } from './scope.ts';

export const identifiersText = ({ name, identifiers = [] }: Table): string =>
  identifiers.length > 0
    ? `${name} has ${identifiers.map((one) => one.name).join(' and ')}`
    : `${name} has no identifier`;

const notTogether = (first: Table, { table: second, location }: TableRead): Refusal => {
  const shared = first.identifiers?.find(({ column }) => second.identifiers?.some((one) => one.column === column));
  const advice = [
    `Governance has not let ${first.name} and ${second.name} go together in one Task.`,
    `If the same Vaults have both, propose joins: [${first.name}] for ${second.name}.`,
    ...(shared ? [`If they lie in different Vaults, join them on ${shared.name}, as in USING (${shared.name}).`] : []),
    `Or ask about ${second.name} in a report of its own.`,
  ];
  return new Refusal('SqlUnsupported', advice.join(' '), location, { kind: 'notMatchable' });
};

/** The different tables of these reads, in their order. Throws Refusal. */
export const tablesTogether = (reads: readonly TableRead[], catalogue: Catalogue): Table[] => {
  const tables: Table[] = [];
  for (const read of reads) {
    if (tables.includes(read.table)) continue;
    const apart = tables.find(({ name }) => unapprovedTables(catalogue, [name, read.table.name]));
    if (apart) throw notTogether(apart, read);
    if (tables.push(read.table) > MAX_TABLES)
      throw new Refusal('SqlTooLarge', `A Task reads ${MAX_TABLES} tables at most. Split the report.`, read.location);
  }
  return tables;
};
