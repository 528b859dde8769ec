/** A subject's permanent ID and keyed hash, which outlive an erasure (rule C4). */
import type { Sql } from '../database/database.ts';

/**
 * Builds the SQL for a subject's keyed hash. `$subjectKey` is bound to the key in hex. Nesting the
 * hash prevents length extension.
 */
export const subjectHashSql = (subject: string): string => `sha256($subjectKey || sha256($subjectKey || ${subject}))`;

/**
 * Accounts numbered from `first`, with their keyed hashes concatenated in order, 64 hex digits
 * each.
 */
export interface NewAccounts {
  readonly first: bigint;
  readonly hashes: string;
}
/**
 * Accounts that were created together, numbered `first` to `last`. The range is empty if `last` is
 * `first - 1`.
 */
export interface AccountRange {
  readonly first: bigint;
  readonly last: bigint;
}
export const NO_ACCOUNT_RANGE: AccountRange = { first: 1n, last: 0n };
export const NO_ACCOUNTS: NewAccounts = { first: 0n, hashes: '' };
export const lastAccount = (sql: Sql): Promise<bigint> => sql.bigint('SELECT coalesce(max(id), 0) FROM accounts');

/** Returns the hashes of the accounts, concatenated in order. */
export const accountHashes = async (sql: Sql, { first, last }: AccountRange): Promise<string> => {
  const [row] = await sql.rows(
    `SELECT coalesce(string_agg(hash, '' ORDER BY id), '') AS hashes FROM accounts WHERE id BETWEEN ${first} AND ${last}`,
  );
  return String(row!['hashes']);
};

/** This is low because DuckDB holds several copies of 2,048 entries when it commits a replay. */
const ACCOUNTS_PER_ENTRY = 500n;
/**
 * Divides an import's new accounts among its journal entries. In place of the hashes, each part has
 * `..` and its last account, which `import-entries.ts` resolves.
 */
export const accountReferences = function* ({ first, last }: AccountRange): Generator<NewAccounts, void> {
  for (let from = first; from <= last; from += ACCOUNTS_PER_ENTRY) {
    const end = from + ACCOUNTS_PER_ENTRY - 1n;
    yield { first: from, hashes: `..${end < last ? end : last}` };
  }
};
