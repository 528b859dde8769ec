/** Refuses a text of which statements would read only the beginning, unless its column is declared long. */
import { quoteIdentifier } from '@scs/protocol/core';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { longColumnLine } from '../../attributes.ts';
import { toYamlFlow } from '../../guess/settings.ts';
import { RowError } from '../../import-error.ts';
import { deletedSql } from '../cells/inputs.ts';
import type { ExpectedField } from '../columns.ts';
import type { Sql } from '../database/sql.ts';

/** `length` counts code points, as a plan does. Counting bytes first is faster. */
export const isTooLongSql = (text: string): string =>
  `(strlen(${text}) > ${MAX_TEXT_CHARACTERS} AND length(${text}) > ${MAX_TEXT_CHARACTERS})`;

const PLAIN_NAME = /^[a-z_][a-z0-9_]*$/;

/** Throws RowError. `unmatched: skip` does not apply, because answers would then lack the rows with long texts. */
export const assertNoLongTexts = async (sql: Sql, fields: readonly ExpectedField[]): Promise<void> => {
  const short = fields.flatMap(({ name, from, of }) => (of?.shortText ? { name, from, of, column: of.shortText } : []));
  if (short.length === 0) return;
  const firstRows = short.map(
    ({ name }, i) => `min(number) FILTER (WHERE ${isTooLongSql(quoteIdentifier(name))}) AS "${i}"`,
  );
  const deletes = deletedSql({ deleted: fields.find((field) => field.deleted)?.deleted });
  const [rows = {}] = await sql.rows(`SELECT ${firstRows.join(', ')} FROM staged WHERE NOT ${deletes}`);
  for (const [i, { from, of, column }] of short.entries()) {
    if (rows[i] === null) continue;
    const beginning = `left(${PLAIN_NAME.test(from) ? from : quoteIdentifier(from)}, ${MAX_TEXT_CHARACTERS})`;
    const problem = `it has more than ${MAX_TEXT_CHARACTERS} characters, and statements read no more; give the table file the column ${longColumnLine(of, column)}, or keep only the beginning by the mapping computed: ${toYamlFlow([{ column: from, sql: beginning }])}`;
    throw new RowError('ValueInvalid', { column: from, row: Number(rows[i]), problem });
  }
};
