/**
 * Pools the stored rows of all Vaults as queries of DuckDB, so that plain SQL can compute a
 * statement's exact result. A column's public list or range does not limit the pooled values. A
 * "cause" is a sentence that tells the user why SCS's result may differ from the exact one.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { RECORD_CAP } from '@scs/protocol/plan';
import { matchingVaults } from '@scs/protocol/resources';
import { type ColumnType, type TableColumn } from '@scs/protocol/sql';
import { formatNumber } from '@scs/client/sql';
import { type Sql } from '@scs/ingest/staging';
import type { StoredTable } from '../records.ts';
import { countOf, keyOf, siteKeys, storedSql, type PooledRead } from './site-keys.ts';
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

interface PooledColumn {
  readonly name: string;
  readonly type: ColumnType;
  /** The SQL that computes it from the stored rows. */
  readonly value: string;
}

const isAmong = (value: string, texts: readonly string[]): string =>
  `list_contains([${texts.map(quoteLiteral).join()}], ${value}::VARCHAR)`;
const whenSql = (condition: string, label: string | undefined): string =>
  `WHEN ${condition} THEN ${label ? quoteLiteral(label) : 'NULL'}`;
const caseSql = (branches: readonly string[]): string => `CASE ${branches.join(' ')} END`;

/** SQL for a column's value. Its groups and bands apply, because they are its definition. */
const valueSql = (column: TableColumn): string => {
  const stored = storedSql(column);
  const rule = column.attribute.derivation;
  if (rule.kind === 'hash') throw new Error(`only SCS knows the groups of ${column.name}`);
  if (rule.kind === 'boolean') return `coalesce(${isAmong(stored, rule.values)}, false)`;
  if (rule.kind === 'values' && rule.otherwise)
    return `if(${isAmong(stored, rule.values)}, ${stored}::VARCHAR, ${quoteLiteral(rule.otherwise)})`;
  if (rule.kind === 'bucket') {
    const groups = rule.buckets.map(({ name, values }) => whenSql(isAmong(stored, values), name));
    return caseSql([...groups, whenSql('true', rule.otherwise)]);
  }
  if (rule.kind === 'threshold') {
    const bands = rule.bands.map(({ name, atLeast }) => whenSql(`${stored} >= ${atLeast}`, name));
    return caseSql([...bands.toReversed(), whenSql(`${stored} IS NOT NULL`, rule.below)]);
  }
  if (rule.kind === 'nullableBoolean') return `${stored}::BOOLEAN`;
  if (rule.kind === 'timestamp') return `make_timestamp(${stored})`;
  // A decimal is stored as an integer, so one with two places is multiplied by 0.01.
  if (column.places) return `${stored} * ${(10 ** -column.places).toFixed(column.places)}`;
  return column.type === 'text' ? `${stored}::VARCHAR` : stored;
};

/** Hashes a key to a number. Keys are only compared, and numbers compare faster than texts. */
const keySql = (key: string): string => `if(${key} IS NULL, NULL, hash((${key})::VARCHAR) >> 1)::BIGINT`;
/** Like `keySql`, but includes the Vault's name, so that equal keys of two sites don't match. */
const siteKeySql = (key: string): string => keySql(`(vault || ' ' || ${key})`);

const rowsSql = ({ table, choice }: TableRead, stored: readonly StoredTable[]): string =>
  matchingVaults(choice, stored)
    .filter((one) => one.table === table.name)
    .map(({ vault, path }) => `SELECT *, ${quoteLiteral(vault)} AS vault FROM read_parquet(${quoteLiteral(path)})`)
    .join(' UNION ALL BY NAME ');

/** The SQL test for a value outside the column's range or list, and what SCS makes of one. */
const limitOf = ({ range, values, type }: TableColumn): { outsideSql: string; fate: string } | undefined => {
  if (range)
    return {
      outsideSql: `NOT BETWEEN ${range.low} AND ${range.high}`,
      fate: `outside of ${range.low} to ${range.high}, and counts as the nearer end`,
    };
  if (!values) return undefined;
  const literals = type === 'text' ? values.map(quoteLiteral) : values;
  return { outsideSql: `NOT IN (${literals.join()})`, fate: 'not listed, and counts as NULL' };
};

/** A sentence on the rows whose value lies outside the column's range or list, if there are any. */
const limitCause = async (sql: Sql, rows: string, column: TableColumn): Promise<string[]> => {
  const limit = limitOf(column);
  if (!limit) return [];
  const count = await countOf(sql, `FROM (${rows}) WHERE ${valueSql(column)} ${limit.outsideSql}`);
  return count > 0 ? [`In ${formatNumber(count)} of the rows, ${column.name} is ${limit.fate}.`] : [];
};

/** Finds values that belie a column's hints. */
const readingCauses = async (sql: Sql, rows: string, column: TableColumn): Promise<string[]> => {
  const { name, period, key } = column.attribute;
  const stored = storedSql(column);
  const has = async (clauses: string): Promise<boolean> =>
    (await countOf(sql, `SELECT 1 FROM (${rows}) ${clauses}`)) > 0;
  const causes = [];
  if (period && (await has(`WHERE ${stored} <> date_trunc('${period}', ${stored})`)))
    causes.push(`Each day of ${name} counts as the first of its ${period}.`);
  if (key && (await has(`GROUP BY ${stored} HAVING count(DISTINCT (vault, subject)) > 1`)))
    causes.push(`People or Vaults share values of ${name}, but as a key it belongs to one person.`);
  return causes;
};

const causesIn = async (sql: Sql, { table, rows, columns }: PooledRead): Promise<string[]> => {
  const causes: string[] = [];
  if (table.withoutPeople) {
    const sizes = await countOf(sql, `SELECT DISTINCT count(*) FROM (${rows}) GROUP BY vault`);
    if (sizes > 1) causes.push(`The Vaults have different rows in ${table.name}, and each joins only its own.`);
  } else {
    const unowned = await countOf(sql, `FROM (${rows}) WHERE subject IS NULL`);
    if (unowned > 0) causes.push(`SCS uses no row without a person, and ${table.name} has ${formatNumber(unowned)}.`);
  }
  for (const column of columns)
    causes.push(...(await limitCause(sql, rows, column)), ...(await readingCauses(sql, rows, column)));
  return causes;
};

/** A sentence on the subjects who lack the identifier by which the statement matches people. */
const unmatchedCauses = async (sql: Sql, { table, rows }: PooledRead, statement: PlainStatement): Promise<string[]> => {
  const identifier = table.identifiers?.find(({ name }) => statement.needsColumn(name));
  if (!identifier) return [];
  const subjects = `SELECT 1 FROM (${rows}) WHERE subject IS NOT NULL GROUP BY vault, subject`;
  const count = await countOf(sql, `${subjects} HAVING count(${quoteIdentifier(identifier.column)}) = 0`);
  const cause = `A join leaves out each subject without ${identifier.name}, and ${table.name} has ${formatNumber(count)}.`;
  return count > 0 ? [cause] : [];
};

const capCause = async (sql: Sql, reads: readonly PooledRead[]): Promise<string[]> => {
  const tables = new Set(reads.filter(({ table }) => !table.withoutPeople).map(({ rows }) => rows));
  const records = Array.from(tables, (rows) => `SELECT vault, subject FROM (${rows})`).join(' UNION ALL ');
  const count = await countOf(
    sql,
    `SELECT 1 FROM (${records}) GROUP BY vault, subject HAVING count(subject) > ${RECORD_CAP}`,
  );
  const cause = `SCS leaves out each person above the record cap of ${formatNumber(RECORD_CAP)}, here ${formatNumber(count)}.`;
  return count > 0 ? [cause] : [];
};

const keyColumn = (name: string, value: string): PooledColumn => ({ name, value, type: 'key' });

/** The columns that a table of people has beside its attributes: the person, and the Vault. */
const implicitColumns = ({ table }: TableRead, { needsColumn, text }: PlainStatement): PooledColumn[] => {
  if (table.withoutPeople) return [];
  const personNames = table.subject && needsColumn(table.subject) ? [table.subject, 'subject'] : ['subject'];
  const columns = personNames.map((name) => keyColumn(name, siteKeySql('r.subject')));
  if (/\bvault\b/i.test(text)) columns.push({ name: 'vault', type: 'text', value: 'vault' });
  return columns;
};

const attributeColumn = (column: TableColumn, isSiteLocal: boolean): PooledColumn => {
  if (isSiteLocal) return keyColumn(column.name, siteKeySql(storedSql(column)));
  return { ...column, value: column.type === 'key' ? keySql(storedSql(column)) : valueSql(column) };
};

const pooledTable = (read: PooledRead, statement: PlainStatement, siteLocal: ReadonlySet<TableColumn>): PooledTable => {
  const { table, rows } = read;
  const attributes = table.withoutPeople ? [...read.columns, ...keyOf(read)] : read.columns;
  const identifiers = (table.identifiers ?? []).filter(({ name }) => statement.needsColumn(name));
  const candidates = [
    ...implicitColumns(read, statement),
    ...attributes.map((column) => attributeColumn(column, siteLocal.has(column))),
    ...identifiers.map(({ name, column }) => keyColumn(name, keySql(quoteIdentifier(column)))),
  ];
  // The last column of each name counts.
  const columns = [...new Map(candidates.map((column) => [column.name, column])).values()];
  const values = columns.map(({ name, value }) => `${value} AS ${quoteIdentifier(name)}`);
  // Each Vault has its copy of a table without people.
  return {
    name: read.name,
    columns,
    select: `SELECT ${table.withoutPeople ? 'DISTINCT' : ''} ${values.join()} FROM (${rows}) r`,
  };
};

/** Throws if a column has no meaning outside of SCS. */
export const poolOf = async (sql: Sql, statement: PlainStatement, stored: readonly StoredTable[]): Promise<Pool> => {
  const reads = statement.reads.map((read) => ({
    ...read,
    rows: rowsSql(read, stored),
    columns: read.table.columns.filter(({ name }) => statement.needsColumn(name)),
  }));
  const { siteLocal, shared } = await siteKeys(sql, reads, statement);
  const causes = async (): Promise<string[]> => {
    const found = shared.map((name) => `People share values of ${name}, but as a key it belongs to one person.`);
    for (const read of reads)
      found.push(...(await causesIn(sql, read)), ...(await unmatchedCauses(sql, read, statement)));
    return [...(await capCause(sql, reads)), ...new Set(found)];
  };
  const rows = await countOf(sql, reads.map((read) => `SELECT 1 FROM (${read.rows})`).join(' UNION ALL '));
  return { tables: reads.map((read) => pooledTable(read, statement, siteLocal)), rows, causes };
};
