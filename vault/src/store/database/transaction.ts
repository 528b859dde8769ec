/** Runs DuckDB transactions. Their failures become StoreErrors whose messages quote no data. */
import type { DuckDBConnection } from '@duckdb/node-api';
import { StoreError } from '@scs/ingest/staging';

const WORDS_BEFORE_COLON = /^[A-Z][A-Za-z ]{2,40}(?=:)/;
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : '');

/**
 * DuckDB's messages may quote values, so only their kind ("Constraint Error") is logged. The rest
 * stays in `cause`.
 */
export const kindOf = (error: unknown): string => WORDS_BEFORE_COLON.exec(messageOf(error))?.[0] ?? 'Error';

export const codeOf = (error: unknown): 'StorageFull' | 'StoreBroken' | 'StoreFailed' => {
  const message = messageOf(error);
  if (/No space left on device|out of disk space/i.test(message)) return 'StorageFull';
  return /FATAL Error|has been invalidated/.test(message) ? 'StoreBroken' : 'StoreFailed';
};
const wrapStoreError = (what: string, error: unknown): StoreError =>
  new StoreError(codeOf(error), `the store ${what} (${kindOf(error)})`, error);

/** Errors with their own code pass through unwrapped, except those of the operating system. */
const isCodedError = (error: unknown): boolean => error instanceof Error && 'code' in error && !('syscall' in error);

export const rethrow = (error: unknown): never => {
  throw isCodedError(error) ? error : wrapStoreError('failed', error);
};

/** Runs a transaction's commit, at a time of its choice. */
export type Committing = (commit: () => Promise<void>) => Promise<void>;

/** Runs the statement `begin`, then `work`, and commits. A failure before the commit rolls back. */
export const transaction = async <T>(
  connection: DuckDBConnection,
  begin: string,
  work: () => Promise<T>,
  committing: Committing = (commit) => commit(),
): Promise<T> => {
  await connection.run(begin);
  let isOpen = true;
  try {
    const result = await work();
    await committing(async () => {
      isOpen = false;
      await connection.run('COMMIT').catch((error: unknown) => {
        throw wrapStoreError('could not commit', error);
      });
    });
    return result;
  } catch (error) {
    if (isOpen)
      await connection.run('ROLLBACK').catch((rollbackError: unknown) => {
        throw new StoreError('StoreBroken', `the store could not roll back (${kindOf(rollbackError)})`, rollbackError);
      });
    return rethrow(error);
  }
};
