/** A Vault and `table check` both wrap a source's query this way, so they accept the same texts. */

/** The semicolon that ends a query, with any comment after it. */
const FINAL_SEMICOLON = /;\s*(--[^'\n]*)?\s*$/;

/** Puts a user's query in parentheses. The line break ends a comment in the query's last line. */
export const asSubquery = (query: string): string => `(${query.replace(FINAL_SEMICOLON, '')}\n)`;
