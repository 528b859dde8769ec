/** Limits a table in the database to the rows that the trial has kept on purpose. */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { columnFinder, fieldsOf } from '@scs/ingest';
import type { Sql } from '@scs/ingest/staging';
import type { Origin } from '../files/declarations.ts';

export interface CopiedTable extends Origin {
  readonly table: Table;
  /** The Parquet file of its stored rows. */
  readonly path: string;
}

const UNSET_FLAGS = ['', 'false', 'f', 'no', 'n', '0'];

export const relationSql = ({ database: { relation } }: Origin): string =>
  `${relation.isOnly ? 'ONLY ' : ''}${quoteIdentifier(relation.schema)}.${quoteIdentifier(relation.relname)}`;

/** The database's column behind a name of the mapping or of the table. */
export const sourceColumn = ({ columns, mapping }: Origin, name: string) =>
  columnFinder(columns)(mapping.attributes.find(({ attribute }) => attribute === name)?.column ?? name)?.columns[0];

export const columnSql = (origin: Origin, name: string): string => {
  const heading = sourceColumn(origin, name)?.name ?? name;
  const computed = origin.mapping.computed?.find(({ column }) => column === heading);
  return computed ? `(${computed.sql})` : quoteIdentifier(heading);
};

export const storedRowsSql = ({ path, table }: CopiedTable): string =>
  `(FROM read_parquet(${quoteLiteral(path)}) ${table.withoutPeople ? '' : 'WHERE subject IS NOT NULL'})`;

const filtersOf = ({ where = [], deleted }: Mapping): NonNullable<Mapping['where']> =>
  deleted
    ? [...where, { column: deleted.column, ...(deleted.values ? { isNot: deleted.values } : { is: UNSET_FLAGS }) }]
    : where;

/** A row stays if it names a person, or if its link has found one. */
const hasPersonSql = async (sql: Sql, copied: CopiedTable): Promise<string> => {
  const { table, mapping } = copied;
  const link = table.columns.filter(({ name }) =>
    table.links?.some(({ owner, columns }) => owner && columns.includes(name)),
  );
  if (link.length === 0) {
    const { markers } = fieldsOf(table.name, [], { ...mapping, attributes: [] }).find(
      ({ name }) => name === 'subject',
    )!;
    return `btrim(${columnSql(copied, mapping.subject)}::text) NOT IN (${markers.map(quoteLiteral).join()})`;
  }
  const stored = link.map(({ attribute }) => quoteIdentifier(attribute.derivation.from));
  const given = link.map(({ name }) => `${columnSql(copied, name)}::text`);
  const [kept] = await sql.rows(
    `SELECT to_json(list(DISTINCT concat_ws('/', ${stored.join()})))::VARCHAR AS list FROM ${storedRowsSql(copied)}`,
  );
  return `concat_ws('/', ${given.join()}) IN (SELECT json_array_elements_text(${quoteLiteral(String(kept!['list']))}))`;
};

/**
 * Returns a condition for the mapping's filters, and for having a person. The caller checks that
 * the condition keeps as many rows as the trial has.
 */
export const keptRowsSql = async (sql: Sql, copied: CopiedTable): Promise<string> => {
  const filters = filtersOf(copied.mapping).map(({ column, is, isNot }) => {
    const values = (is ?? isNot!).map((value) => quoteLiteral(value.trim().toLowerCase()));
    return `lower(btrim(coalesce(${columnSql(copied, column)}::text, ''))) ${is ? 'IN' : 'NOT IN'} (${values.join()})`;
  });
  return [...filters, copied.table.withoutPeople ? 'true' : await hasPersonSql(sql, copied)].join(' AND ');
};
