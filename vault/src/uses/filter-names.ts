/**
 * Finds the table and the column that a filter of the log names. A name that fits nothing is refused, because an empty
 * list would tell an auditor that nobody has read it.
 */
import { nearestName, someOf } from '@scs/protocol/core';
import type { UseFilter } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { CodedError } from '@scs/runtime';
import { loggedNames, type StoredFilter } from '../store/uses/use-queries.ts';
import type { VaultStore } from '../store/vault-store.ts';

/** Its message quotes only the owner's filter and the names of tables and columns. */
export class FilterError extends CodedError<'FilterUnknown'> {}

const MAX_LISTED = 12;

/** Takes a name in any letter case, and without its first parts, as long as only one fits. Throws FilterError. */
const oneOf = (given: string, names: readonly string[], kind: string, listed = names): string => {
  const lower = given.trim().toLowerCase();
  const [found, ...others] =
    [
      names.filter((name) => name === given),
      names.filter((name) => name.toLowerCase() === lower),
      names.filter((name) => name.toLowerCase().endsWith(`.${lower}`)),
    ].find(({ length }) => length > 0) ?? [];
  if (found === undefined) {
    const near = nearestName(lower, names);
    const hint = near === undefined ? `It has ${someOf(listed, MAX_LISTED)}` : `The nearest is ${near}`;
    throw new FilterError('FilterUnknown', `it has no ${kind} ${given}, and its log names none. ${hint}`);
  }
  if (others.length === 0) return found;
  throw new FilterError(
    'FilterUnknown',
    `${given} fits several ${kind}s. Give one of ${[found, ...others].join(', ')}`,
  );
};

/** The log's own names count too, because a table or a column may be gone. Throws FilterError and StoreError. */
export const resolveNames = async (
  store: VaultStore,
  { table, column }: UseFilter,
): Promise<Pick<StoredFilter, 'table' | 'column' | 'read'>> => {
  if (table === undefined && column === undefined) return {};
  const offered = tablesOf(store.catalogue)
    .filter(({ name }) => store.domains.includes(name))
    .map(({ name, columns }) => ({ tables: [name], columns: columns.map((one) => one.name) }));
  const known = [...offered, ...(await store.database.readOne(loggedNames, 'log'))];
  const tables = [...new Set([...store.domains, ...known.flatMap((one) => one.tables)])];
  const ofTable = table === undefined ? {} : { table: oneOf(table, tables, 'table') };
  if (column === undefined) return ofTable;

  const columns = [...new Set(known.flatMap((one) => one.columns))];
  const reads = new Map(
    known.flatMap((one) =>
      one.tables.flatMap((home) => one.columns.map((name) => [`${home}.${name}`, { table: home, column: name }])),
    ),
  );
  const name = oneOf(column, [...columns, ...reads.keys()], 'column', columns);
  const read = reads.get(name);
  return read ? { ...ofTable, column: read.column, read: JSON.stringify(read) } : { ...ofTable, column: name };
};
