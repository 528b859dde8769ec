/** Lets a statement call a table by its name in a database, or a file's by any name. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { RangeVar } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { Refusal, withTableNames, type SqlSource } from '@scs/client/planner';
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

/** The table that the name means in the user's database, if the planner might take another. */
const trialNameOf = (range: RangeVar, stored: readonly StoredTable[]): string | undefined => {
  const { schemaname, relname, inh } = range;
  const sessions = new Set(stored.flatMap(({ origin }) => origin?.database.session ?? []));
  const namesakes = [...sessions]
    .flatMap(({ relations }) => relations)
    .filter((one) => one.relname === relname && (schemaname ? one.schema === schemaname : one.isVisible));
  // ONLY changes nothing for a table without children.
  const isOnly = !inh && namesakes.some((one) => one.isOnly);
  const meant = namesakes.filter((one) => Boolean(one.isOnly) === isOnly);
  // A URL that chooses a schema comes before the search path.
  const isShadowed =
    !schemaname &&
    meant.every(({ name }) => name === '') &&
    stored.some(({ origin }) => origin?.database.relation.relname === relname);
  if (meant.length === 0 || isShadowed) return undefined;
  const table = stored.find(({ origin }) => origin && meant.includes(origin.database.relation))?.table;
  if (table === undefined)
    throw new ScsError(
      'SqlUnknownName',
      `The database has ${isOnly ? 'ONLY ' : ''}${tableName(range)}, but this trial has not read it. Unless a note says why, name it in the URL by ?tables=A,B, and start the trial with this statement.`,
    );
  return inh && table === tableName(range) ? undefined : table.split('.').map(quoteIdentifier).join('.');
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

/**
 * Makes the statement and the catalogue agree on the tables' names. Renames a table only if the
 * text reads one unknown table, and leaves one of `unnamed` unread.
 */
export const namedAsIn = (
  given: SqlSource,
  records: TrialRecords,
  postgres: Postgres,
): { readonly source: SqlSource; readonly catalogue: Catalogue; readonly renamed: (table: string) => string } => {
  const { catalogue, unnamed, reserved = [] } = records;
  const source = withTrialNames(given, records, postgres);
  const { text, lookups } = source;
  if (unnamed.length === 0) return { source, catalogue, renamed: (name) => name };
  const read = tablesReadBy(text, postgres).difference(new Set(lookups?.keys()));
  const [to = '', ...moreUnknown] = read.difference(new Set(catalogue.domains.map(({ name }) => name)));
  const [from, ...moreUnread] = unnamed.filter((name) => !read.has(name));
  const isFree = !reserved.map(singular).includes(singular(to));
  const isClear = isFree && moreUnknown.length + moreUnread.length === 0 && /^[a-z][a-z\d_.]{0,60}$/.test(to);
  const renamed = (name: string): string => (isClear && name === from ? to : name);
  return { source, catalogue: renamedCatalogue(catalogue, renamed), renamed };
};
