/** Lets a statement call a table that came from files by a name of its own choice. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { SqlSource } from '@scs/client/planner';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import { findAll, functionName, tableName } from '@scs/client/syntax-tree';
import { singular } from './names/link-names.ts';
import type { TrialRecords } from './records.ts';

/** The planner says what is wrong with a text that does not parse. */
const tablesReadBy = (text: string, postgres: Postgres): Set<string> => {
  try {
    const tree = postgres.parse(text);
    // A table with a choice of Vaults is written as a call with named arguments.
    const calls = findAll('FuncCall', findAll('RangeFunction', tree));
    const chosen = calls.filter(({ args = [] }) => args.some((arg) => 'NamedArgExpr' in arg)).map(functionName);
    const own = new Set(findAll('CommonTableExpr', tree).map(({ ctename }) => ctename));
    return new Set([...findAll('RangeVar', tree).map(tableName), ...chosen]).difference(own);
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

/** Renames a table only if the text reads one unknown table, and leaves one of `unnamed` unread. */
export const namedAsIn = (
  { text, lookups }: SqlSource,
  { catalogue, unnamed, reserved = [] }: TrialRecords,
  postgres: Postgres,
): { readonly catalogue: Catalogue; readonly renamed: (table: string) => string } => {
  if (unnamed.length === 0) return { catalogue, renamed: (name) => name };
  const read = tablesReadBy(text, postgres).difference(new Set(lookups?.keys()));
  const [to = '', ...moreUnknown] = read.difference(new Set(catalogue.domains.map(({ name }) => name)));
  const [from, ...moreUnread] = unnamed.filter((name) => !read.has(name));
  const isFree = !reserved.map(singular).includes(singular(to));
  const isClear = isFree && moreUnknown.length + moreUnread.length === 0 && /^[a-z][a-z\d_.]{0,60}$/.test(to);
  const renamed = (name: string): string => (isClear && name === from ? to : name);
  return { catalogue: renamedCatalogue(catalogue, renamed), renamed };
};
