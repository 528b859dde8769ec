/**
 * Lets a slice put a join's sealed rows into the Vault's bucket, where they are too large for the
 * masters (rule J3). Neither slice nor joiner has credentials, so the Vault signs a URL for each
 * part. It does so only after its release is decided, because no row may leave before (B3).
 */
import type { SignRowUrlsRequest } from '@scs/proto';
import type { Policy } from '@scs/protocol/governance';
import { planOfVault } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import { rowLayout } from '@scs/protocol/sql';
import {
  joinSetOf,
  joinSideBytes,
  joinSizeClass,
  MAX_BUCKET_PARTS,
  MAX_JOIN_SIDE_BYTES,
  passesThroughMasters,
  pseudonymRanges,
  type TaskRecord,
} from '@scs/protocol/task';
import { partOf } from '../../masters/duty.ts';
import { admitEnclave } from '../open-slice.ts';
import { refusal, type Refusal } from '../../refusal.ts';
import type { ReleaseContext } from '../release.ts';
import type { RowUrls, SegmentBucket } from './segment-bucket.ts';

const NO_BUCKET = refusal(
  'NoBucket',
  'the rows of a Vault of this size band may be too large to pass through the masters; its operator may give it a bucket, in spec.segments',
);

const TOO_LARGE = refusal(
  'JoinTooLarge',
  'the rows of a Vault of this size band may exceed the 1 GiB that a slice holds; ask for fewer columns or events',
);

/**
 * Refuses a join whose rows might be too large, or need a bucket that the Vault lacks. A refusal is
 * free, so it goes by the most subjects that the Vault's public size band allows (B4).
 */
export const rowsRefusal = (
  record: TaskRecord,
  vault: string,
  policy: Policy,
  hasBucket: boolean,
): Refusal | undefined => {
  const { plan, parts } = record;
  if (plan?.kind !== 'join') return undefined;
  const side = plan.sql.sides.findIndex(({ domain }) => domain === planOfVault(plan, vault).domain);
  // All Vaults split their rows into the same ranges of pseudonyms, set by the largest size band.
  const ranges = pseudonymRanges(Math.max(...parts.map(({ sizeBand }) => bandSubjects(policy, sizeBand))));
  const most = bandSubjects(policy, partOf(record, vault)!.sizeBand);
  const size = { sizeClass: joinSizeClass(most), ranges, fields: rowLayout(plan.sql, side).length };
  if (joinSideBytes(size) > MAX_JOIN_SIDE_BYTES) return TOO_LARGE;
  return hasBucket || passesThroughMasters(size) ? undefined : NO_BUCKET;
};

/**
 * Signs the URLs for an admitted enclave's rows. Throws MastersUnavailable, StoreError and
 * CloudError.
 */
export const signRowUrls = async (
  { task, sealKey, mailbox, parts }: Omit<SignRowUrlsRequest, '$typeName'>,
  context: ReleaseContext,
  bucket: Pick<SegmentBucket, 'rowUrls'> | undefined,
): Promise<RowUrls | Refusal> => {
  if (parts < 1 || parts > MAX_BUCKET_PARTS)
    return refusal('RequestInvalid', `rows have 1 to ${MAX_BUCKET_PARTS} parts`);
  const admitted = await admitEnclave(task, sealKey, context);
  if ('code' in admitted) return admitted;
  if (!bucket) return NO_BUCKET;
  // A mailbox is a digest that identifies the join's set of enclaves.
  return joinSetOf(admitted.record)?.mailbox === mailbox
    ? bucket.rowUrls(task, mailbox, parts)
    : refusal('NotReady', 'the masters have not shown this set of enclaves to the Vault');
};
