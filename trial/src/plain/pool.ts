/** Pools the stored rows of all Vaults as views of DuckDB. No list or range applies to them. */
import { matchingVaults } from '@scs/protocol/resources';
import type { ColumnType, TableColumn } from '@scs/protocol/sql';
import { formatNumber } from '@scs/client/sql';
import { as, findAll, lastName } from '@scs/client/syntax-tree';
import { quoteIdentifier, quoteLiteral, type Sql } from '@scs/vault/staging';
import type { StoredTable } from '../records.ts';
import type { PlainStatement, TableRead } from './statement.ts';

export interface PooledTable {
  readonly name: string;
  /** The query of its rows in DuckDB. */
  readonly select: string;
  readonly columns: readonly { readonly name: string; readonly type: ColumnType }[];
}

export interface Pool {
  readonly tables: readonly PooledTable[];
  readonly rows: number;
  /** Sentences on the values that SCS reads otherwise than they are stored. */
  causes(): Promise<string[]>;
}

const storedSql = ({ attribute }: TableColumn): string => quoteIdentifier(attribute.derivation.from);
const isAmong = (value: string, texts: readonly string[]): string =>
  `list_contains([${texts.map(quoteLiteral).join()}], ${value}::VARCHAR)`;
const firstOf = (cases: readonly (readonly [condition: string, name: string | undefined])[]): string =>
  `CASE ${cases.map(([condition, name]) => `WHEN ${condition} THEN ${name ? quoteLiteral(name) : 'NULL'}`).join(' ')} END`;

/** Groups and bands stay, because they are the column's definition. */
const valueSql = (column: TableColumn): string => {
  const [stored, rule] = [storedSql(column), column.attribute.derivation];
  if (rule.kind === 'hash') throw new Error(`only SCS knows the groups of ${column.name}`);
  if (rule.kind === 'boolean') return `coalesce(${isAmong(stored, rule.values)}, false)`;
  if (rule.kind === 'values' && rule.otherwise)
    return `if(${isAmong(stored, rule.values)}, ${stored}::VARCHAR, ${quoteLiteral(rule.otherwise)})`;
  if (rule.kind === 'bucket') {
    const groups = rule.buckets.map(({ name, values }) => [isAmong(stored, values), name] as const);
    return firstOf([...groups, ['true', rule.otherwise]]);
  }
  if (rule.kind === 'threshold') {
    const bands = rule.bands.map(({ name, atLeast }) => [`${stored} >= ${atLeast}`, name] as const);
    return firstOf([...bands.toReversed(), [`${stored} IS NOT NULL`, rule.below]]);
  }
  if (rule.kind === 'nullableBoolean') return `${stored}::BOOLEAN`;
  if (rule.kind === 'timestamp') return `make_timestamp(${stored})`;
  if (column.places) return `${stored} * ${(10 ** -column.places).toFixed(column.places)}`;
  return column.type === 'text' ? `${stored}::VARCHAR` : stored;
};

/** Keys are only compared, and numbers compare faster than texts. */
const keySql = (key: string): string => `if(${key} IS NULL, NULL, hash((${key})::VARCHAR) >> 1)::BIGINT`;
/** Each site numbers its own people and orders, so equal numbers of two sites must not match. */
const ownKeySql = (key: string): string => keySql(`(vault || ' ' || ${key})`);

const rowsSql = ({ table, choice }: TableRead, stored: readonly StoredTable[]): string =>
  matchingVaults(choice, stored)
    .filter((one) => one.table === table.name)
    .map(({ vault, path }) => `SELECT *, ${quoteLiteral(vault)} AS vault FROM read_parquet(${quoteLiteral(path)})`)
    .join(' UNION ALL BY NAME ');

const countOf = async (sql: Sql, select: string): Promise<number> =>
  Number((await sql.rows(`SELECT count(*) AS n FROM (${select})`))[0]?.['n']);

const limitCause = async (sql: Sql, rows: string, column: TableColumn): Promise<string[]> => {
  const { name, range, values, type } = column;
  const list = type === 'text' ? values?.map(quoteLiteral) : values;
  const outside = range ? `NOT BETWEEN ${range.low} AND ${range.high}` : list && `NOT IN (${list.join()})`;
  const count = outside ? await countOf(sql, `FROM (${rows}) WHERE ${valueSql(column)} ${outside}`) : 0;
  const fate = range
    ? `outside of ${range.low} to ${range.high}, and counts as the nearer end`
    : 'not listed, and counts as NULL';
  return count > 0 ? [`In ${formatNumber(count)} of the rows, ${name} is ${fate}.`] : [];
};

/** These names, and those that the statement compares with them. */
const withCompared = (names: readonly string[], { select }: PlainStatement): Set<string> => {
  const pairs = findAll('A_Expr', select).map(({ lexpr, rexpr }) =>
    [lexpr, rexpr].map((side) => lastName(as('ColumnRef', side)?.fields)),
  );
  return new Set([...names, ...pairs.filter((pair) => pair.some((name) => names.includes(name))).flat()]);
};

/** Throws if a column has no meaning outside of SCS. */
export const poolOf = async (sql: Sql, statement: PlainStatement, stored: readonly StoredTable[]): Promise<Pool> => {
  const { needsColumn } = statement;
  const reads = statement.reads.map((read) => ({
    ...read,
    rows: rowsSql(read, stored),
    columns: read.table.columns.filter(({ name }) => needsColumn(name)),
  }));
  const all = reads.flatMap(({ rows, columns }) => columns.map((column) => ({ rows, column })));
  // A key that people share is a code, such as a product's, and means the same at every site.
  const shared: string[] = [];
  for (const { rows, column } of all.filter((one) => one.column.type === 'key')) {
    const owners = `SELECT ${ownKeySql(storedSql(column))} AS k FROM (${rows}) WHERE k IS NOT NULL GROUP BY k`;
    if (await countOf(sql, `${owners} HAVING min(subject) <> max(subject)`)) shared.push(column.name);
  }
  const codes = withCompared(shared, statement);
  const pooledSql = (column: TableColumn): string =>
    column.type === 'key' ? (codes.has(column.name) ? keySql : ownKeySql)(storedSql(column)) : valueSql(column);
  const tables = reads.map(({ name, table, rows, columns: own }): PooledTable => {
    const identifiers = (table.identifiers ?? []).filter((one) => needsColumn(one.name));
    const hasVault = /\bvault\b/i.test(statement.text) && own.every((one) => one.name !== 'vault');
    const columns: (PooledTable['columns'][number] & { value: string })[] = [
      { name: 'subject', type: 'key', value: ownKeySql('subject') },
      ...own.map((column) => ({ ...column, value: pooledSql(column) })),
      ...identifiers.map((one) => ({ ...one, type: 'key' as const, value: keySql(quoteIdentifier(one.column)) })),
      ...(hasVault ? [{ name: 'vault', type: 'text' as const, value: 'vault' }] : []),
    ];
    const values = columns.map((column) => `${column.value} AS ${quoteIdentifier(column.name)}`);
    return { name, columns, select: `SELECT ${values.join()} FROM (${rows})` };
  });
  const causes = async (): Promise<string[]> => {
    const found = shared.map((name) => `People share values of ${name}, but as a key it belongs to one person.`);
    for (const { rows, column } of all) found.push(...(await limitCause(sql, rows, column)));
    return [...new Set(found)];
  };
  const rows = await countOf(sql, reads.map((read) => `SELECT 1 FROM (${read.rows})`).join(' UNION ALL '));
  return { tables, rows, causes };
};
