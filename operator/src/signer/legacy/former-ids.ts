/** An id is a hash, so that of releases 8 to 10 can't be upgraded without the Task. */
import { canonicalSpec, isLongForm } from '@scs/client/submit';
import { DEFAULT_QUORUM } from '@scs/protocol/resources';
import { isRecord } from '../../kube/errors.ts';

type Spec = Readonly<Record<string, unknown>>;

/** Those releases hashed a long form without a quorum as if it had the signed Task's default. */
const withFormerQuorum = (spec: Spec): Spec => {
  const { coordination = {} } = spec;
  if (!isLongForm(spec) || !isRecord(coordination)) return spec;
  return { ...spec, coordination: { quorum: DEFAULT_QUORUM, ...coordination } };
};

/** The id can't tell a written quorum of 2 from that default, so the record keeps this fact. */
export const namesFormerQuorum = ({ coordination }: Spec): true | undefined =>
  (isRecord(coordination) && coordination['quorum'] === DEFAULT_QUORUM) || undefined;

/**
 * Lists the specs of which an earlier release may have hashed the record's id. Release 8 hashed a spec that may lack the
 * default quorum, and release 9 also `maxFee` and the SQL's outer white space. Such a record may be edited before it has
 * its `meaning`, so the usual spellings are tried.
 */
export const formerlyHashed = (
  spec: Spec,
  record: { readonly maxFee?: string | undefined; readonly namesFormerQuorum?: boolean | undefined },
): object[] => {
  const { sql } = spec;
  const trimmed = typeof sql === 'string' ? sql.trim() : undefined;
  const spellings = trimmed === undefined ? [undefined] : [sql, trimmed, `${trimmed}\n`];
  const canonical = canonicalSpec(record.namesFormerQuorum ? spec : withFormerQuorum(spec));
  const ofRelease10 = { ...canonical, sql: trimmed, maxFee: undefined };
  return [spec, ofRelease10, ...spellings.map((text) => ({ ...canonical, sql: text, maxFee: record.maxFee }))];
};
