/**
 * Each site numbers its own orders, and may number its own shops. In pooled rows, such a number
 * must not match that of another site. This file finds those columns.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import type { TableColumn } from '@scs/protocol/sql';
import { as, findAll, lastName, targetsOf } from '@scs/client/syntax-tree';
import { type Sql } from '@scs/ingest/staging';
import type { PlainStatement, TableRead } from './statement.ts';

export interface PooledRead extends TableRead {
  /** The query of all Vaults' stored rows, with the column `vault`. */
  readonly rows: string;
  /** The columns that the statement needs. */
  readonly columns: readonly TableColumn[];
}
interface SiteKeys {
  /** The columns whose values hold only within one site. */
  readonly siteLocal: ReadonlySet<TableColumn>;
  /** The names of the keys that people share. */
  readonly shared: readonly string[];
}

export const storedSql = ({ attribute }: TableColumn): string => quoteIdentifier(attribute.derivation.from);
export const countOf = async (sql: Sql, select: string): Promise<number> => Number(await sql.countRows(`(${select})`));
export const keyOf = ({ table: { columns, key } }: TableRead): TableColumn[] =>
  columns.filter(({ name }) => key?.includes(name));
const nameOf = (node: object | undefined): string => lastName(as('ColumnRef', node)?.fields);
/** Whether the column is part of the table's primary key or of one of its links. */
const isDeclared = ({ table: { key = [], links = [] } }: TableRead, name: string): boolean =>
  key.includes(name) || links.some(({ columns }) => columns.includes(name));

/**
 * Finds the undeclared keys whose values several people share. A key that people share is a code,
 * such as a product's, and means the same at every site.
 */
const sharedKeys = async (sql: Sql, reads: readonly PooledRead[]): Promise<string[]> => {
  const shared = [];
  for (const read of reads) {
    for (const column of read.columns.filter(({ type, name }) => type === 'key' && !isDeclared(read, name))) {
      const values = `SELECT ${storedSql(column)} AS k FROM (${read.rows}) WHERE k IS NOT NULL GROUP BY vault, k`;
      if (await countOf(sql, `${values} HAVING min(subject) <> max(subject)`)) shared.push(column.name);
    }
  }
  return shared;
};

/** Whether two sites have different rows under the same key, judged by the rows' hashes. */
const sitesDisagree = async (sql: Sql, read: PooledRead): Promise<boolean> => {
  const key = keyOf(read).map(storedSql).join();
  const row = `hash(${[key, ...read.columns.map(storedSql)].join()})`;
  return (await countOf(sql, `SELECT 1 FROM (${read.rows}) GROUP BY ${key} HAVING min(${row}) <> max(${row})`)) > 0;
};

/** Whether the sites number the rows of some table without people differently. */
const lookupsDisagree = async (sql: Sql, reads: readonly PooledRead[]): Promise<boolean> => {
  for (const read of reads) if (read.table.withoutPeople && (await sitesDisagree(sql, read))) return true;
  return false;
};

/**
 * Returns the columns at both ends of each link whose target has a site-local key. A lookup (a
 * table without people) has such a key if `areLookupsLocal`. A table of people has one unless its
 * key includes the person, who already differs between sites.
 */
const localLinkEnds = (reads: readonly PooledRead[], areLookupsLocal: boolean): TableColumn[] => {
  const targets = reads.filter(({ table }) =>
    table.withoutPeople ? areLookupsLocal : !table.key?.includes('subject'),
  );
  return reads.flatMap(({ table, columns }) =>
    (table.links ?? []).flatMap((link) => {
      const target = targets.find((one) => one.table.name === link.table);
      const linkColumns = columns.filter(({ name }) => link.columns.includes(name));
      return target && linkColumns.length > 0 ? [...linkColumns, ...keyOf(target)] : [];
    }),
  );
};

/** The columns on the two sides of each operator. A side that is no column has the name "". */
const operandPairs = ({ select }: PlainStatement): string[][] =>
  findAll('A_Expr', select).map(({ lexpr, rexpr }) => [nameOf(lexpr), nameOf(rexpr)]);

/** Adds the columns that the statement compares with one of `names`. */
const withCompared = (names: readonly string[], statement: PlainStatement): Set<string> => {
  const pairs = operandPairs(statement).filter((pair) => pair.some((name) => names.includes(name)));
  return new Set([...names, ...pairs.flat()]);
};

/** The columns that the statement does more with than count them or compare them with columns. */
const usedAsValues = (statement: PlainStatement): Set<string> => {
  const besideExpressions = operandPairs(statement)
    .filter((pair) => pair.includes(''))
    .flat();
  const shown = targetsOf(statement.select).map(({ val }) => nameOf(val));
  const calls = findAll('FuncCall', statement.select).filter(({ funcname }) => lastName(funcname) !== 'count');
  const passedToCalls = calls.flatMap(({ args = [] }) => args).map(nameOf);
  return new Set([...besideExpressions, ...shown, ...passedToCalls]);
};

/**
 * Finds the site-local columns: unshared keys, the ends of local links, and the columns compared
 * with those ends. The pool hashes them with their Vault's name. So this throws if the statement
 * needs the actual value of a link's end.
 */
export const siteKeys = async (
  sql: Sql,
  reads: readonly PooledRead[],
  statement: PlainStatement,
): Promise<SiteKeys> => {
  const shared = await sharedKeys(sql, reads);
  const codes = withCompared(shared, statement);
  const keys = reads.flatMap(({ columns }) => columns).filter(({ type, name }) => type === 'key' && !codes.has(name));

  const linkEnds = localLinkEnds(reads, await lookupsDisagree(sql, reads));
  const valueNames = usedAsValues(statement);
  const usedAsValue = linkEnds.find(({ name, type }) => type !== 'key' && valueNames.has(name));
  if (usedAsValue) throw new Error(`${usedAsValue.name} has its own meaning at each site`);

  const compared = withCompared(
    linkEnds.map(({ name }) => name),
    statement,
  );
  const comparedWithEnds = reads.flatMap((read) =>
    read.columns.filter(({ name }) => compared.has(name) && !isDeclared(read, name)),
  );
  return { siteLocal: new Set([...keys, ...linkEnds, ...comparedWithEnds]), shared };
};
