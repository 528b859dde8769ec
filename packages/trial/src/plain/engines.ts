/**
 * Runs a statement as plain SQL on the pooled rows of all Vaults. The embedded PostgreSQL defines
 * the right result, but is slow and can't be interrupted. So DuckDB runs the expensive statements,
 * with settings and rewrites that make it compute as PostgreSQL does.
 */
import type { FuncCall, Node, SelectStmt, TypeCast } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import type { ColumnType } from '@scs/protocol/sql';
import type { Postgres, Row } from '@scs/client/postgres';
import { as, findAll, functionName, lastName, nameNodes, rewrite } from '@scs/client/syntax-tree';
import { type Sql } from '@scs/ingest/staging';
import type { Pool, PooledTable } from './pool.ts';
import type { PlainStatement } from './statement.ts';

/**
 * Returns the statement's result. If it has a LIMIT or OFFSET, a second result without them
 * follows. An engine that declines the statement returns `Otherwise`.
 */
type Engine<Otherwise = never> = (
  statement: PlainStatement,
  pool: Pool,
  sql: Sql,
  postgres: Postgres,
) => Promise<(readonly Row[])[] | Otherwise>;

/** Each of these takes PostgreSQL about a second. The cost is its planner's estimate. */
const MAX_POSTGRES = { rows: 100_000, cost: 1_000_000 };

const POSTGRES_TYPES: Partial<Record<ColumnType, string>> = { integer: 'bigint', key: 'bigint' };

/** Returns the statement without LIMIT and OFFSET, or nothing if it has neither. */
export const unlimited = (limited: SelectStmt): Node[] => {
  const { limitCount, limitOffset, limitOption: _, ...select } = limited;
  return (limitCount ?? limitOffset) ? [{ SelectStmt: select }] : [];
};

/** A table on its way from DuckDB to PostgreSQL, with each column's values as one JSON array. */
interface ExportedTable extends PooledTable {
  readonly jsonArrays: string[];
}

const exportTable = async (sql: Sql, table: PooledTable): Promise<ExportedTable> => {
  const [row = {}] = await sql.rows(`SELECT to_json(list(COLUMNS(*)::VARCHAR))::VARCHAR FROM (${table.select})`);
  return { ...table, jsonArrays: table.columns.map(({ name }) => String(row[name])) };
};

const createTempTable = (postgres: Postgres, { name: table, columns, jsonArrays }: ExportedTable): void => {
  const values = columns.map(
    ({ name, type }, i) =>
      `json_array_elements_text($${i + 1})::${POSTGRES_TYPES[type] ?? type} AS ${quoteIdentifier(name)}`,
  );
  postgres.query(`CREATE TEMP TABLE ${quoteIdentifier(table)} AS SELECT ${values.join()}`, jsonArrays);
  postgres.query(`ANALYZE ${quoteIdentifier(table)}`);
};

const estimatedCost = (postgres: Postgres, query: string): number => {
  // EXPLAIN's first line has "cost=STARTUP..TOTAL".
  const firstLine = postgres.query(`EXPLAIN ${query}`).rows[0]![0]!;
  return Number(/\.\.(\d+)/.exec(firstLine)?.[1]);
};

/** Undefined if it would take too long. Throws PostgresError. */
export const inPostgres: Engine<undefined> = async ({ text, select }, { tables, rows }, sql, postgres) => {
  if (rows > MAX_POSTGRES.rows) return undefined;
  const exported: ExportedTable[] = [];
  for (const table of tables) exported.push(await exportTable(sql, table));
  const queries = [text, ...unlimited(select).map((node) => postgres.deparse(node))];
  // Nothing is awaited until the rollback, so no other user of the instance sees the tables.
  postgres.query('BEGIN');
  try {
    postgres.query('SET LOCAL default_statistics_target = 5');
    // A wrong estimate of one row would make a nested loop look cheap.
    postgres.query('SET LOCAL enable_nestloop = off');
    for (const table of exported) createTempTable(postgres, table);
    const areCheap = queries.every((query) => estimatedCost(postgres, query) <= MAX_POSTGRES.cost);
    return areCheap ? queries.map((query) => postgres.query(query).rows) : undefined;
  } finally {
    postgres.query('ROLLBACK');
  }
};

/**
 * Makes DuckDB compute as PostgreSQL does. The macro `summand` casts the bigints of a sum to
 * decimals: in PostgreSQL such a sum is a numeric, so dividing it keeps the fraction.
 */
const AS_POSTGRES = `
  SET integer_division = true;
  SET ieee_floating_point_ops = false;
  SET default_null_order = 'nulls_last_on_asc_first_on_desc';
  SET TimeZone = 'UTC';
  CREATE OR REPLACE MACRO summand(x BIGINT) AS x::DECIMAL(19, 0), (x HUGEINT) AS x::DECIMAL(38, 0), (x INTEGER) AS x, (x) AS x;
  CREATE OR REPLACE MACRO width_bucket(x, low, high, n) AS
    if(x IS NULL, NULL, least(greatest(floor((x - low)::DOUBLE * n / (high - low)) + 1, 0), n + 1))::INTEGER;
  CREATE OR REPLACE MACRO to_char(x, form) AS if(regexp_full_match(form, '(YYYY|MM|DD|[-/. ])+'),
    strftime(x, form.replace('YYYY', '%Y').replace('MM', '%m').replace('DD', '%d')), error('to_char lacks this format'))`;

/** The parser gives an interval's unit as one bit. */
const INTERVAL_UNITS: Record<number, string> = { 2: 'months', 4: 'years', 8: 'days', 1024: 'hours', 2048: 'minutes' };

const castTo = (type: string, arg: Node): Node => ({ TypeCast: { arg, typeName: { names: nameNodes(type) } } });
const asDouble = (arg: Node): Node => castTo('float8', arg);
const called = (name: string, args: Node[]): Node => ({ FuncCall: { funcname: nameNodes(name), args } });

/**
 * Rewrites a cast. DuckDB's bare numeric has three places, and its cast ignores the unit of
 * interval '1' month.
 */
const castForDuckDb = ({ arg, typeName = {} }: TypeCast): Node | undefined => {
  const type = lastName(typeName.names);
  if (type === 'numeric' && !typeName.typmods) return asDouble(rewrite(arg!, forDuckDb));
  const unitBit = as('A_Const', typeName.typmods?.[0])?.ival?.ival ?? 0;
  const unit = INTERVAL_UNITS[unitBit];
  return type === 'interval' && unit ? called(`to_${unit}`, [castTo('int4', arg!)]) : undefined;
};

/** Gives a call a type that keeps fractions where its type in PostgreSQL does. */
const callForDuckDb = (call: FuncCall): Node => {
  const name = functionName(call);
  // A macro can't tell the type of an aggregate, as in sum(count(*)) OVER ().
  if (name === 'sum' && call.over && findAll('FuncCall', call.args).length > 0) return asDouble({ FuncCall: call });
  if (name === 'sum') return { FuncCall: { ...call, args: [called('summand', call.args!)] } };
  if (name === 'percentile_cont') {
    const order = as('SortBy', call.agg_order?.[0])!;
    return { FuncCall: { ...call, agg_order: [{ SortBy: { ...order, node: asDouble(order.node!) } }] } };
  }
  return name === 'extract' || name === 'date_part' ? asDouble({ FuncCall: call }) : { FuncCall: call };
};

/** DuckDB needs a column in each SELECT, where PostgreSQL takes EXISTS (SELECT FROM t). */
const ANY_COLUMN: Node = { ResTarget: { val: { A_Const: { ival: { ival: 1 } } } } };
const withColumn = (select: SelectStmt): SelectStmt => {
  const { larg, rarg, targetList, valuesLists } = select;
  if (larg && rarg) return { ...select, larg: withColumn(larg), rarg: withColumn(rarg) };
  return (targetList ?? valuesLists) ? select : { ...select, targetList: [ANY_COLUMN] };
};

/** Rewrites a node whose meaning differs in DuckDB. Undefined leaves it as it is. */
const forDuckDb = (node: Node): Node | undefined => {
  if ('SelectStmt' in node) return { SelectStmt: withColumn(rewrite(node.SelectStmt, forDuckDb)) };
  if ('TypeCast' in node) return castForDuckDb(node.TypeCast);
  if ('FuncCall' in node) return callForDuckDb(rewrite(node.FuncCall, forDuckDb));
  // DuckDB's ~ must match the whole text, and PostgreSQL's any part of it.
  const { name: operator, lexpr, rexpr } = as('A_Expr', node) ?? {};
  if (lastName(operator) === '~' && lexpr) return called('regexp_matches', rewrite([lexpr, rexpr!], forDuckDb));
  return undefined;
};

/** Throws DuckDB's error. */
export const inDuckDb: Engine = async ({ select }, { tables }, sql, postgres) => {
  await sql.run(AS_POSTGRES);
  // Only tables have the statistics by which DuckDB orders several joins.
  const kind = tables.length > 2 ? 'TABLE' : 'VIEW';
  await sql.run('BEGIN');
  try {
    for (const table of tables) await sql.run(`CREATE ${kind} ${quoteIdentifier(table.name)} AS ${table.select}`);
    const results = [];
    for (const node of rewrite([{ SelectStmt: select }, ...unlimited(select)], forDuckDb)) {
      const rows = await sql.rows(
        `SELECT [*COLUMNS(*)] AS cells FROM (SELECT COLUMNS(*)::VARCHAR FROM (${postgres.deparse(node)}))`,
      );
      results.push(rows.map(({ cells }) => cells as Row));
    }
    return results;
  } finally {
    await sql.run('ROLLBACK');
  }
};
