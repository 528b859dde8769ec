/**
 * Builds the message that a slice owes the aggregator at the current stage of its task (rule M3).
 * The mask set lists the slices that mask their outputs together. The message is:
 *
 * - the plain output, in a task without masks;
 * - the masked output, unless the set is closed;
 * - the keys that unmask the sum, once the aggregator has all outputs and the set is closed.
 */
import { encodeCanonical } from '@scs/protocol/core';
import {
  encodeSlicePayload,
  maskOutput,
  masksOf,
  openingOf,
  setDigest,
  shareKeys,
  type MaskedOutputMessage,
  type SlicePayload,
  type TaskRecord,
} from '@scs/protocol/task';
import { maskTerms } from '@scs/protocol/rules';
import type { EnclaveSession } from '../session.ts';

/**
 * Whether the output has too little noise to be sent. With `sharedNoise`, a Vault may add only a
 * share of the noise. Such a share protects only within a masked sum over at least a quorum of
 * Vaults (rule B9).
 */
const lacksNoise = ({ plan, masked, maskSet, spec }: TaskRecord): boolean =>
  plan?.sharedNoise !== undefined && (!masked || (maskSet?.members.length ?? 0) < spec.coordination.quorum);

/**
 * Returns the unsealed message, or undefined if this enclave may send none. The record must be
 * certified, because it alone decides whether the keys are disclosed.
 */
export const buildAggregatorMessage = (
  record: TaskRecord,
  released: SlicePayload,
  { keys, genesisDigest }: Pick<EnclaveSession, 'keys' | 'genesisDigest'>,
): Uint8Array | undefined => {
  if (lacksNoise(record)) return undefined;
  if (!record.masked) return encodeSlicePayload(released);
  const { maskSet } = record;
  const index = maskSet?.members.findIndex(({ sealKey }) => sealKey === keys.sealKey) ?? -1;
  if (!maskSet || index < 0) return undefined;
  const set = setDigest(record, maskSet);
  const member = { set, index, secrets: maskSet.members.map(({ sealKey }) => keys.secretWith(sealKey)) };
  if (maskSet.stage === 'closed') return encodeCanonical(shareKeys(member));
  const { output, ...metadata } = released;
  const payload = { ...metadata, masked: maskOutput(openingOf(output), member, maskTerms(maskSet)) };
  const signature = keys.sign('slice.masks', genesisDigest, { ...masksOf(payload), set });
  return encodeCanonical({ payload, signature } satisfies MaskedOutputMessage);
};
