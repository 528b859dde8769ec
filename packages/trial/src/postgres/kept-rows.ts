/** Limits a table in the database to the rows that the trial has kept on purpose. */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { columnFinder, fieldsOf, type FileColumn } from '@scs/ingest';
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
export const sourceColumn = ({ columns, mapping }: Origin, name: string): FileColumn | undefined => {
  const heading = mapping.attributes.find(({ attribute }) => attribute === name)?.column ?? name;
  const find = columnFinder(columns);
  return find(heading)?.columns[0];
};

/** The database's SQL for a column, which the mapping may compute. */
export const columnSql = (origin: Origin, name: string): string => {
  const heading = sourceColumn(origin, name)?.name ?? name;
  const computed = origin.mapping.computed?.find(({ column }) => column === heading);
  return computed ? `(${computed.sql})` : quoteIdentifier(heading);
};

/** DuckDB's SQL for the rows that the trial uses. */
export const storedRowsSql = ({ path, table }: CopiedTable): string =>
  `(FROM read_parquet(${quoteLiteral(path)}) ${table.withoutPeople ? '' : 'WHERE subject IS NOT NULL'})`;

/** The mapping's filters, with one more that leaves out the rows marked as deleted. */
const filtersOf = ({ where = [], deleted }: Mapping): NonNullable<Mapping['where']> => {
  if (!deleted) return where;
  const { column, values } = deleted;
  if (values) return [...where, { column, isNot: values }];
  return [...where, { column, is: UNSET_FLAGS }];
};

/** The person's cell must be none of the markers that an import reads as missing. */
const namesPersonSql = (copied: CopiedTable): string => {
  const { table, mapping } = copied;
  const fields = fieldsOf(table.name, [], { ...mapping, attributes: [] });
  const { markers } = fields.find(({ name }) => name === 'subject')!;
  return `btrim(${columnSql(copied, mapping.subject)}::text) NOT IN (${markers.map(quoteLiteral).join()})`;
};

/** Lists the link's values that have found a person in the trial, and demands one of them. */
const linksToPersonSql = async (sql: Sql, copied: CopiedTable, link: readonly TableColumn[]): Promise<string> => {
  const stored = link.map(({ attribute }) => quoteIdentifier(attribute.derivation.from));
  const given = link.map(({ name }) => `${columnSql(copied, name)}::text`);
  const [kept] = await sql.rows(
    `SELECT to_json(list(DISTINCT concat_ws('/', ${stored.join()})))::VARCHAR AS list FROM ${storedRowsSql(copied)}`,
  );
  const keptJson = quoteLiteral(String(kept!['list']));
  return `concat_ws('/', ${given.join()}) IN (SELECT json_array_elements_text(${keptJson}))`;
};

/** A row stays if it names a person, or if its link has found one. */
const hasPersonSql = async (sql: Sql, copied: CopiedTable): Promise<string> => {
  const { table } = copied;
  const ownerLink = table.columns.filter(({ name }) =>
    table.links?.some(({ owner, columns }) => owner && columns.includes(name)),
  );
  return ownerLink.length === 0 ? namesPersonSql(copied) : linksToPersonSql(sql, copied, ownerLink);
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
