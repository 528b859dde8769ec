/**
 * Resolves links (foreign keys) into the numbers of the rows that they lead to, for a Vault and for
 * a local trial. The links lead to tables without people, such as a list of products. A step is one
 * such link, and `rowField(step)` names the column that holds its row number.
 */
import { storedTables, type Catalogue } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { ROW_FIELD, rowField, type LinkedFile, type LinkStep } from '@scs/protocol/sql';
import { segmentFormat } from '@scs/proto';
import type { Sql } from '../database/sql.ts';
import { withLinkedSql } from './link-sql.ts';

export const ROW = quoteIdentifier(ROW_FIELD);

/** Returns a subquery of a table without people. Its column `ROW` has unique numbers above 0. */
export type NumberedRows = (table: string) => string;

/** Removes repeated steps, and sorts the rest so that the order of the input does not matter. */
export const distinctSteps = (steps: readonly LinkStep[]): LinkStep[] =>
  [...new Map(steps.map((step) => [rowField(step), step]))]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, step]) => step);

/**
 * Returns the links from the table `home` to tables without people. A link is left out unless
 * `fieldsOf` lists its columns in both tables.
 */
export const declaredSteps = (
  catalogue: Catalogue,
  home: string,
  fieldsOf: (table: string) => readonly string[],
): LinkStep[] => {
  const tables = new Map(storedTables(catalogue).map((table) => [table.name, table]));
  const has = (table: string, fields: readonly string[]): boolean =>
    fields.every((field) => fieldsOf(table).includes(field));
  return (tables.get(home)?.links ?? [])
    .filter(({ table, fields, key }) => tables.get(table)?.withoutPeople && has(home, fields) && has(table, key))
    .map(({ table, fields, key }) => ({ table, fields: [...fields], key: [...key] }));
};

/** Adds the `rowField` of each step to the rows. It is NULL where the link finds no row. */
export const withRowNumbersSql = (rows: string, steps: readonly LinkStep[], numbered: NumberedRows): string =>
  withLinkedSql(
    rows,
    steps.map((step) => ({ steps: [step], field: ROW_FIELD })),
    numbered,
  );

/**
 * Writes one field of a linked table by row number, with NULL for row 0, and returns the number of
 * rows. With `step`, the field is the row number in a further table. The file has no dictionary, so
 * its uncompressed size bounds the bytes that a slice, the Vault's enclave for a Task, must decode
 * (B4).
 */
export const writeLinkedFile = async (
  sql: Sql,
  { table, field, step }: LinkedFile,
  numbered: NumberedRows,
  path: string,
): Promise<number> => {
  const rows = withRowNumbersSql(numbered(table), step ? [step] : [], numbered);
  const written = await sql.bigint(
    `COPY (SELECT 0::BIGINT AS ${ROW}, NULL AS value UNION ALL SELECT ${ROW}, ${quoteIdentifier(field)} FROM (${rows}))
       TO ${quoteLiteral(path)} (${segmentFormat()}, DICTIONARY_SIZE_LIMIT 0)`,
  );
  return Number(written);
};
