/**
 * The messages that a member of a set seals to the aggregator (rule M3). It sends its masked output
 * first, and its keys to the shares once the set is closed. Each is a blob with purpose
 * slice-output. Their sizes follow from the plan, set and evidence, so they need no padding.
 */
import * as z from 'zod';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digest } from '../../core/encoding/hash.ts';
import { Hex32, Signature } from '../../core/schemas.ts';
import { joinSetOf } from '../join.ts';
import { SlicePayload } from '../slice-messages.ts';
import type { TaskRecord } from '../task-record.ts';
import { Masked, MAX_MEMBERS } from './masking.ts';
import type { SignedMasks } from './statements.ts';

export const MaskedOutputMessage = z.strictObject({
  payload: SlicePayload.omit({ output: true }).extend({ masked: Masked }),
  /** The member's enclave signs `masksOf` the payload and the digest of the set. */
  signature: Signature,
});
export type MaskedOutputMessage = z.infer<typeof MaskedOutputMessage>;
export const ShareKeysMessage = z.array(Hex32).max(MAX_MEMBERS);

export const masksOf = (payload: MaskedOutputMessage['payload']): Omit<SignedMasks, 'signature'> => ({
  masks: payload.masked.masks,
  sent: digest('masked-output', encodeCanonical(payload)),
});

/** Returns the suffix of the blob names that the aggregator is waiting for, if any. */
export const mailboxOf = (task: TaskRecord): string | undefined => {
  if (task.plan?.kind === 'join') return joinSetOf(task)?.mailbox;
  const { masked, maskSet, aggregatorEnclave } = task;
  if (!masked || !aggregatorEnclave) return aggregatorEnclave?.sealKey;
  return maskSet && digest('mailbox', encodeCanonical([aggregatorEnclave.sealKey, maskSet.number, maskSet.stage]));
};
