/** Quoting as the SQL standard has it, which PostgreSQL and DuckDB both follow. */

export const quoteLiteral = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** Quotes a name whether or not it needs it. */
export const quoteIdentifier = (name: string): string => `"${name.replaceAll('"', '""')}"`;
