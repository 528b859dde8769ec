/** An id is a hash, so that of releases 8 to 10 can't be upgraded without the Task. */
import { canonicalSpec, isLongForm } from '@scs/client/submit';
import { DEFAULT_QUORUM } from '@scs/protocol/resources';
import { isRecord } from '../../kube/errors.ts';

type Spec = Readonly<Record<string, unknown>>;

/** Those releases hashed a long form without a quorum as if it had the signed Task's default. */
export const withFormerQuorum = (spec: Spec): Spec => {
  const { coordination = {} } = spec;
  if (!isLongForm(spec) || !isRecord(coordination)) return spec;
  return { ...spec, coordination: { quorum: DEFAULT_QUORUM, ...coordination } };
};

/**
 * Lists the specs of which release 8 or 9 may have hashed the question's id. Release 8 hashed a spec that may lack the
 * default quorum, and release 9 also `maxFee` and the SQL's outer white space. Such a record may be edited before it has
 * its `meaning`, so the usual spellings are tried.
 */
export const formerlyHashed = (spec: Spec, maxFee: string | undefined): object[] => {
  const { sql } = spec;
  const spellings = typeof sql === 'string' ? [sql, sql.trim(), `${sql.trim()}\n`] : [undefined];
  return [spec, ...spellings.map((text) => ({ ...canonicalSpec(withFormerQuorum(spec)), sql: text, maxFee }))];
};
