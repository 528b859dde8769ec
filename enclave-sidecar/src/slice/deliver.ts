/**
 * Sends a slice's released output to the aggregator, encrypted for that enclave alone (rules A2,
 * M3, M4, B6). The slice first checks the attestations of the aggregator and of its peers. The
 * peers are the other members of its mask set, the slices that mask their outputs together. When
 * the set is closed, the slice sends the keys that unmask the sum in the same way.
 */
import { attestationFault } from '@scs/protocol/attestation';
import { digest, utf8 } from '@scs/protocol/core';
import {
  aggregatorOf,
  periodOf,
  sliceBlobName,
  sliceOutputAad,
  wasDispatched,
  type DispatchedTask,
  type EnclaveRecord,
  type MaskSet,
  type SlicePayload,
  type TaskRecord,
} from '@scs/protocol/task';
import { identityOf, isClosed } from '@scs/protocol/rules';
import { packSealed, seal } from '@scs/proto';
import { withPartsOf } from '../read-leaf.ts';
import { buildAggregatorMessage } from './aggregator-message.ts';
import { storeBlob, taskPolicy, type EnclaveSession } from '../session.ts';

/**
 * A slice checks at most so many members' attestations, or a task's cost would grow with the square
 * of its Vaults. If half of the members were false, the slice would miss them all once in 2^32.
 */
const MAX_PEERS_CHECKED = 32;

/**
 * Samples the members to check, by hashing each Vault's name with a secret of this enclave. Nobody
 * can foresee the sample, and a new set with the same Vaults gives the same sample.
 */
const peersToCheck = (record: TaskRecord, { keys }: EnclaveSession): MaskSet['members'] => {
  // The members of a closed set were checked while it was open, and may have been replaced since.
  if (isClosed(record)) return [];
  const secret = keys.secretWith(keys.sealKey);
  return (record.maskSet?.members ?? [])
    .filter(({ sealKey }) => sealKey !== keys.sealKey)
    .map((member) => ({ member, lot: digest('peer-to-check', secret, utf8(member.vault)) }))
    .toSorted((a, b) => (a.lot < b.lot ? -1 : 1))
    .slice(0, MAX_PEERS_CHECKED)
    .map(({ member }) => member);
};

/**
 * Returns the first participant whose attestation fails. The masters have checked them all, but an
 * enclave trusts only its own check.
 */
const findUnattested = (
  record: DispatchedTask,
  peers: MaskSet['members'],
  { task, genesis, genesisDigest, view }: EnclaveSession,
): string | undefined => {
  const attests = (enclave: EnclaveRecord | undefined, as: Partial<EnclaveRecord>): boolean =>
    enclave?.attestation !== undefined &&
    !attestationFault(
      enclave.attestation,
      identityOf({ ...enclave, ...as, task }, genesisDigest),
      genesis,
      taskPolicy({ view, genesis }),
      periodOf(record),
    );
  const aggregator = aggregatorOf(record);
  if (!attests(record.aggregatorEnclave, { role: 'aggregator', subject: aggregator })) return aggregator;
  const enclaves = new Map(record.parts.map(({ vault, enclave }) => [vault, enclave]));
  return peers.find(({ vault, sealKey }) => !attests(enclaves.get(vault), { role: 'slice', subject: vault, sealKey }))
    ?.vault;
};

/**
 * Checks the other enclaves, and seals this slice's message to the aggregator. Retries until the
 * masters have stored the message or the session's signal aborts.
 */
export const deliver = async (
  session: EnclaveSession,
  record: TaskRecord,
  mailbox: string,
  payload: SlicePayload,
): Promise<void> => {
  const { subject, log } = session;
  if (!wasDispatched(record) || !record.aggregatorEnclave) return;
  const peers = peersToCheck(record, session);
  const reading = { vaults: peers.map(({ vault }) => vault), attestations: true };
  const withPeers = peers.length === 0 ? record : await withPartsOf(session, record, reading);
  if (!withPeers) return;
  const impostor = findUnattested(withPeers, peers, session);
  if (impostor)
    return log.warn(
      { code: 'AttestationInvalid', subject: impostor },
      'an enclave does not prove itself; nothing is sealed',
    );
  const message = buildAggregatorMessage(record, payload, session);
  if (!message) return;
  const blob = packSealed(
    await seal(record.aggregatorEnclave.sealKey, 'slice-output', message, sliceOutputAad(record.envelope, subject)),
  );
  if (!(await storeBlob(session, sliceBlobName(subject, mailbox), blob, 'the sealed output'))) return;
  const what = isClosed(record) ? 'keys' : 'output';
  log.info({ aggregator: aggregatorOf(record), set: record.maskSet?.number }, `${what} sealed to the aggregator`);
};
