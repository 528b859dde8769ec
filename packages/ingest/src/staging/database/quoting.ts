/** Quotes texts and names for DuckDB. */

/** A single-quoted SQL string. */
export const quoteLiteral = (text: string): string => `'${text.replaceAll("'", "''")}'`;
/** A double-quoted SQL name. */
export const quoteIdentifier = (name: string): string => `"${name.replaceAll('"', '""')}"`;
