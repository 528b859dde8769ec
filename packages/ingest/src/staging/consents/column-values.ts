/** Collects the values of each column in one pass over a whole file, in bounded memory. */
import { quoteLiteral } from '@scs/protocol/core';
import type { ColumnValues } from '../../consent-proposal.ts';
import { unreadColumns } from '../../fields.ts';
import { OBJECTION } from '../../guess/consent-words.ts';
import type { Sql } from '../database/sql.ts';
import { cellTextSql, withFormatErrors, type FileTable } from '../table.ts';

const MAX_VALUES = 500;

/** A column with more values gives its commonest ones, and those that speak of an objection. Throws ImportError. */
export const columnValues = async (sql: Sql, table: FileTable): Promise<ColumnValues[]> => {
  const columns = unreadColumns(table.columns, []);
  const lists = columns.map((column) => {
    const text = `(${cellTextSql(column)})::VARCHAR`;
    const commonest = `approx_top_k(${text}, ${MAX_VALUES})`;
    const objections = `${commonest} FILTER (regexp_matches(lower(${text}), ${quoteLiteral(OBJECTION)}))`;
    return `list_sort(list_distinct(list_concat(${commonest}, ${objections})))`;
  });
  const [row] = await withFormatErrors(table, () => sql.rows(`SELECT [${lists.join()}] AS lists FROM ${table.source}`));
  const values = row!['lists'] as readonly (readonly string[] | null)[];
  return columns.map(({ name }, i) => ({ name, values: values[i] ?? [] }));
};
