/** An id is a hash, so that of release 8 or 9 can't be upgraded without the Task. */
import { canonicalSpec } from '@scs/client/submit';

/**
 * Lists the specs of which those releases may have hashed the question's id. Release 8 hashed a spec that may lack the
 * default quorum, and release 9 also `maxFee` and the SQL's outer white space. Such a record may be edited before it has
 * its `meaning`, so the usual spellings are tried.
 */
export const formerlyHashed = (spec: Readonly<Record<string, unknown>>, maxFee: string | undefined): object[] => {
  const { sql } = spec;
  const spellings = typeof sql === 'string' ? [sql, sql.trim(), `${sql.trim()}\n`] : [undefined];
  return [spec, ...spellings.map((text) => ({ ...canonicalSpec(spec), sql: text, maxFee }))];
};
