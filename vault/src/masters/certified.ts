/** Reads the certified records that a Vault acts on. The masters' client verifies each leaf. */
import { fromHex } from '@scs/protocol/core';
import type { Actor } from '@scs/protocol/governance';
import { decodeRecord, taskOfLeaf, type TaskReading } from '@scs/protocol/log';
import { decodeEnvelope, envelopeDigest, envelopeKey, type TaskEnvelope, type TaskRecord } from '@scs/protocol/task';
import type { MastersCallOptions, MastersPort } from '@scs/proto';

/** The timeout is short because callers are waiting and can retry. */
const READ_OPTIONS: MastersCallOptions = { timeoutMs: 8_000 };

/** In a wide task, a Vault reads its own part, and the attestation of its own slice. */
export const vaultReading = (vault: string): TaskReading => ({ vaults: [vault], attestations: true });

export type CertifiedLeafReader = Pick<MastersPort, 'getLeaf'>;

/** Returns undefined if there is no such task. Throws MastersUnavailable. */
export const certifiedTask = async (
  masters: CertifiedLeafReader,
  uid: string,
  waiting: MastersCallOptions = READ_OPTIONS,
): Promise<TaskRecord | undefined> => {
  const leaf = await masters.getLeaf(`task/${uid}`, waiting);
  if (!leaf) return undefined;
  const record = taskOfLeaf(leaf);
  return record.uid === uid ? record : undefined;
};
/**
 * Returns the envelope that the record names, or undefined if the masters have none that matches.
 */
export const certifiedEnvelope = async (
  masters: CertifiedLeafReader,
  record: TaskRecord,
): Promise<TaskEnvelope | undefined> => {
  const leaf = await masters.getLeaf(envelopeKey(record.uid), READ_OPTIONS);
  if (!leaf) return undefined;
  const envelope = decodeEnvelope(fromHex(leaf.value));
  return envelopeDigest(envelope) === record.envelope && envelope.uid === record.uid ? envelope : undefined;
};
/** Returns undefined if nobody is registered at the address. Throws MastersUnavailable. */
export const certifiedActor = async (masters: CertifiedLeafReader, address: string): Promise<Actor | undefined> => {
  const leaf = await masters.getLeaf(`actor/${address}`, READ_OPTIONS);
  return leaf && decodeRecord('actor', leaf.value);
};
