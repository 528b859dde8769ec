/** Joins the parts of a key into one text. */
import { fieldsSql } from './link-sql.ts';

/**
 * The SQL expression that separates the columns of a key. A key that starts with it is a prefix,
 * and matches all records whose key begins with the rest.
 */
export const KEY_SEPARATOR = 'chr(31)';

/** Builds the SQL of the fields' joined text, which is empty if a value is missing. */
export const keyTextSql = (fields: readonly string[]): string => {
  const texts = fieldsSql(fields).map((field) => `${field}::VARCHAR`);
  return `coalesce(${texts.join(` || ${KEY_SEPARATOR} || `) || 'NULL'}, '')`;
};
