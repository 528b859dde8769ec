/**
 * Matches the table names in a statement to the tables that a trial has loaded, in two ways:
 * - A database's table may have another name in the trial, as archive_orders for archive.orders.
 *   The statement is then rewritten.
 * - A file's table may be `unnamed`, so that a statement can call it anything. The catalogue then
 *   takes the statement's name.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { RangeVar } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { Refusal, withinLimit, withTableNames, type SqlSource } from '@scs/client/planner';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import { findAll, functionName, tableName } from '@scs/client/syntax-tree';
import { singular } from './names/link-names.ts';
import type { StoredTable, TrialRecords } from './records.ts';

/** The tables that a text reads. Empty if it does not parse: the planner reports that later. */
const tablesReadBy = (text: string, postgres: Postgres): Set<string> => {
  try {
    const tree = postgres.parse(text);
    // A table with a choice of Vaults is written as a call with named arguments.
    const calls = findAll('FuncCall', findAll('RangeFunction', tree));
    const chosen = calls.filter(({ args = [] }) => args.some((arg) => 'NamedArgExpr' in arg)).map(functionName);
    const withQueries = new Set(findAll('CommonTableExpr', tree).map(({ ctename }) => ctename));
    return new Set([...findAll('RangeVar', tree).map(tableName), ...chosen]).difference(withQueries);
  } catch (error) {
    if (error instanceof PostgresError) return new Set();
    throw error;
  }
};

/** The canonical attributes keep their names, because they name the columns of the snapshots. */
const renamedCatalogue = (catalogue: Catalogue, renamed: (name: string) => string): Catalogue => ({
  ...catalogue,
  domains: catalogue.domains.map((one) => ({
    ...one,
    name: renamed(one.name),
    ...(one.joins && { joins: one.joins.map(renamed) }),
  })),
  canonicalAttributes: catalogue.canonicalAttributes.map((one) => ({
    ...one,
    domain: renamed(one.domain),
    ...(one.tables && { tables: one.tables.map(renamed) }),
    ...(one.joins && { joins: one.joins.map((join) => ({ ...join, domains: join.domains.map(renamed) })) }),
  })),
  queryAttributes: catalogue.queryAttributes.map((one) => ({ ...one, domain: renamed(one.domain) })),
});

type Relation = NonNullable<StoredTable['origin']>['database']['relation'];

/** The databases' tables with this name: in its schema, or else on the search path. */
const namesakesOf = ({ schemaname, relname }: RangeVar, stored: readonly StoredTable[]): Relation[] => {
  const sessions = new Set(stored.flatMap(({ origin }) => origin?.database.session ?? []));
  return [...sessions]
    .flatMap(({ relations }) => relations)
    .filter((one) => one.relname === relname && (schemaname ? one.schema === schemaname : one.isVisible));
};

/**
 * The trial's name, as SQL, for the table that `range` means in the user's database. Undefined if
 * the text can stay as it is. Throws ScsError if the trial has not read that table.
 */
const trialNameOf = (range: RangeVar, stored: readonly StoredTable[]): string | undefined => {
  const { schemaname, relname, inh: includesChildren } = range;
  const namesakes = namesakesOf(range, stored);
  // ONLY changes nothing for a table without children.
  const isOnly = !includesChildren && namesakes.some((one) => one.isOnly);
  const meant = namesakes.filter((one) => Boolean(one.isOnly) === isOnly);
  if (meant.length === 0) return undefined;

  // A table has an empty name if the database's URL did not choose it. If the URL chose a namesake
  // in another schema, that one wins over the search path.
  const isLeftOutByUrl = meant.every(({ name }) => name === '');
  const isNamesakeRead = stored.some(({ origin }) => origin?.database.relation.relname === relname);
  if (!schemaname && isLeftOutByUrl && isNamesakeRead) return undefined;

  const table = stored.find(({ origin }) => origin && meant.includes(origin.database.relation))?.table;
  if (table === undefined)
    throw new ScsError(
      'SqlUnknownName',
      `The database has ${isOnly ? 'ONLY ' : ''}${tableName(range)}, but this trial has not read it. Unless a note says why, name it in the URL by ?tables=A,B, and start the trial with this statement.`,
    );
  if (includesChildren && table === tableName(range)) return undefined;
  return table.split('.').map(quoteIdentifier).join('.');
};

const withTrialNames = (source: SqlSource, { stored = [] }: TrialRecords, postgres: Postgres): SqlSource => {
  if (!stored.some(({ origin }) => origin)) return source;
  const sqlFor = (range: RangeVar) => (source.lookups?.has(tableName(range)) ? undefined : trialNameOf(range, stored));
  try {
    return { ...source, text: withTableNames(source.text, sqlFor, postgres) };
  } catch (error) {
    if (error instanceof Refusal) return source;
    throw error;
  }
};

/** A name for the table that several files make, which favours none of them. */
export const SHARED_NAME = 'records';

/** The Vault among `sites` whose file has given the table its name. */
export const namesakeOf = (table: string, sites: readonly string[]): string | undefined =>
  sites.length < 2 ? undefined : sites.find((vault) => vault.replaceAll('-', '_').startsWith(`${table}/`));

/** The first table that has one site's name and several sites' rows, if `SHARED_NAME` is free for it. */
const mergedTableOf = ({ catalogue, unnamed, reserved = [], stored = [] }: TrialRecords) => {
  const taken = [...reserved, ...catalogue.domains.map(({ name }) => name)];
  if (taken.map(singular).includes(singular(SHARED_NAME))) return undefined;
  return unnamed
    .map((name) => ({ name, sites: stored.filter(({ table }) => table === name).map(({ vault }) => vault) }))
    .find(({ name, sites }) => namesakeOf(name, sites));
};

/** The catalogue to show to a user who has named no table yet. Statements may use either name. */
export const withSharedName = (records: TrialRecords): Pick<ReturnType<typeof namedAsIn>, 'catalogue' | 'renamed'> => {
  const merged = mergedTableOf(records);
  const renamed = (name: string): string => (name === merged?.name ? SHARED_NAME : name);
  if (!merged) return { catalogue: records.catalogue, renamed };
  const catalogue = renamedCatalogue(records.catalogue, renamed);
  const description = `The rows of ${merged.sites.join(', ')}. GROUP BY vault gives a result for each.`;
  const domains = catalogue.domains.map((one) => (one.name === SHARED_NAME ? { ...one, description } : one));
  return { catalogue: { ...catalogue, domains }, renamed };
};

const VALID_TABLE_NAME = /^[a-z][a-z\d_.]{0,60}$/;

/**
 * Finds the table that the text calls by another name, as `FROM sales` does over export.csv. The
 * text must read exactly one unknown table, and leave exactly one of `unnamed` unread.
 */
const renamingFor = (
  { text, lookups }: SqlSource,
  records: TrialRecords,
  postgres: Postgres,
): { readonly from: string; readonly to: string } | undefined => {
  const { catalogue, unnamed, reserved = [] } = records;
  const read = tablesReadBy(text, postgres).difference(new Set(lookups?.keys()));
  const merged = mergedTableOf(records);
  const shared = merged && !read.has(merged.name) ? { from: merged.name, to: SHARED_NAME } : undefined;
  if (shared && read.has(SHARED_NAME)) return shared;
  const [to, ...otherUnknown] = read.difference(new Set(catalogue.domains.map(({ name }) => name)));
  if (to === undefined) return undefined;
  const unread = unnamed.filter((name) => !read.has(name));
  const isFree = !reserved.map(singular).includes(singular(to)) && VALID_TABLE_NAME.test(to);
  // The refusal of an unknown name lists the tables, and must not offer one file's name for all.
  return otherUnknown.length === 0 && unread.length === 1 && isFree ? { from: unread[0]!, to } : shared;
};

/** Makes the statement and the catalogue agree on the tables' names. */
export const namedAsIn = (
  given: SqlSource,
  records: TrialRecords,
  postgres: Postgres,
): { readonly source: SqlSource; readonly catalogue: Catalogue; readonly renamed: (table: string) => string } => {
  const { catalogue, unnamed } = records;
  const source = withTrialNames(withinLimit(given), records, postgres);
  if (unnamed.length === 0) return { source, catalogue, renamed: (name) => name };
  const renaming = renamingFor(source, records, postgres);
  const renamed = (name: string): string => (renaming && name === renaming.from ? renaming.to : name);
  return { source, catalogue: renamedCatalogue(catalogue, renamed), renamed };
};
