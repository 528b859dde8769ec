/**
 * Sends a slice's rows to the joiner, the enclave that matches people across Vaults (rules J3, J4, J6;
 * docs/design/joins.md, "The oblivious joiner" and "One answer for each join"). The join's slices are the members of a
 * set. Each takes these steps, also when a review replays it:
 *
 * 1. It checks the attestations of the joiner and the other members.
 * 2. It agrees with the members on the key that turns identifiers into pseudonyms.
 * 3. It stores its encrypted rows at the masters or in a bucket.
 * 4. It exchanges the rows' digests with the members, and has its Vault bind the join. The Vault
 *    then refuses the use of its noise with any other rows.
 * 5. It stores the head: its signed message to the joiner, with the rows' key and location.
 */
import { randomBytes } from 'node:crypto';
import { guestOf } from '@scs/protocol/attestation';
import { fromHex, hex, taggedHash } from '@scs/protocol/core';
import {
  joinSetOf,
  joinSizeClass,
  passesThroughMasters,
  sliceOutputAad,
  type SlicePayload,
  type SnapshotInput,
  type TaskRecord,
} from '@scs/protocol/task';
import { packSealed, seal } from '@scs/proto';
import { EnclaveFault } from '../fault.ts';
import { VaultFault } from './sealed-input.ts';
import { VaultLink, type SliceSession } from './vault-link.ts';
import { bindingOf, hashedInto, sideHash } from '../join/binding.ts';
import { putObject } from '../join/bucket.ts';
import { exchange, putBlob } from '../join/exchange.ts';
import { encodeHead, isAttested, persist, sizeOf, type Joining, type JoinHead } from '../join/join-set.ts';
import { pseudonymousRanges } from '../join/pseudonyms.ts';
import { partCount, sealedParts } from '../join/sealed-parts.ts';
import { poolingOf } from '../join/side.ts';
import type { SubjectRows } from '../join/subject-rows.ts';

/** Among a member's blobs at the masters, the head has this number and the rows follow it. */
const HEAD_PART = 0;

type Sending = Joining<SliceSession>;
type JoinInput = Pick<SnapshotInput, 'envelope' | 'plan' | 'noiseSeed' | 'joinerMeasurements'>;
export interface ReleasedRows extends Pick<SlicePayload, 'output' | 'evidence'> {
  readonly rows: SubjectRows;
  readonly input: JoinInput;
}

/**
 * Throws unless the Vault accepts the joiner's measurement. A joiner sees exact rows, so the
 * Vault's own list of programs holds for it too (C5).
 */
const mustBeAccepted = ({ set: { joiner } }: Sending, measurements: readonly string[] | undefined): void => {
  const guest = guestOf(joiner.attestation!, joiner.period);
  if (measurements && (typeof guest === 'string' || !measurements.includes(guest.measurement)))
    throw new EnclaveFault(
      'AttestationInvalid',
      "The joiner's measurement is not in this Vault's spec.measurements, so it gets no rows.",
    );
};

/**
 * Agrees with the other members on the key of the pseudonyms. The key must stay the same in every set, or the rows'
 * digests would change. Each Vault's seed gives one share of that key, so no single Vault knows it.
 */
const pseudonymKey = async (sending: Sending, { noiseSeed }: JoinInput): Promise<Uint8Array> => {
  const shares = await exchange(sending, 'key', taggedHash('SCS::join::key-share', fromHex(noiseSeed)));
  return taggedHash('SCS::join::key', ...shares);
};

/**
 * Has the Vault bind its noise to the digests of all members' rows, and returns that binding.
 * Returns undefined if the Vault refuses. A refusal is not thrown, because that would end this
 * enclave, and a reviewer that ends counts as a review that its Vault has missed.
 */
const bindAtVault = async (sending: Sending, ownDigest: Uint8Array): Promise<string | undefined> => {
  const { session, record, set } = sending;
  const binding = bindingOf(record, await exchange(sending, 'digest', ownDigest));
  using vault = new VaultLink(session, record);
  const request = { task: session.task, sealKey: session.keys.sealKey, mailbox: set.mailbox, binding };
  try {
    await vault.retry((options) => vault.port.bindJoin(request, options));
    return binding;
  } catch (error) {
    if (!(error instanceof VaultFault)) throw error;
    session.log.warn({ code: error.code }, 'the Vault refuses this set of the join; nothing is joined');
    return undefined;
  }
};

/** Returns the URLs from which the joiner gets the parts. */
const putIntoBucket = async (
  { session, record, set }: Sending,
  parts: Iterable<Uint8Array>,
  count: number,
): Promise<string[]> => {
  using vault = new VaultLink(session, record);
  const request = { task: session.task, sealKey: session.keys.sealKey, mailbox: set.mailbox, parts: count };
  const { putUrls, getUrls } = await vault.retry((options) => vault.port.signRowUrls(request, options));
  let place = 0;
  for (const part of parts) {
    const url = putUrls[place++] ?? '';
    await persist(session, 'the bucket does not take the rows', () =>
      putObject(url, part, session.signal).then(() => true),
    );
  }
  return getUrls;
};

const putAtMasters = async (sending: Sending, parts: Iterable<Uint8Array>): Promise<void> => {
  let number = HEAD_PART;
  for (const part of parts) {
    number++;
    await putBlob(sending, number, part);
  }
};

/** Seals the head to the joiner, and stores it at the masters. */
const putHead = async (sending: Sending, head: JoinHead): Promise<void> => {
  const { session, record, set } = sending;
  const aad = sliceOutputAad(record.envelope!, session.subject);
  const sealed = await seal(set.joiner.sealKey, 'join-head', encodeHead(sending, head), aad);
  await putBlob(sending, HEAD_PART, packSealed(sealed));
};

const send = async (sending: Sending, { rows, output, evidence, input }: ReleasedRows): Promise<void> => {
  const { session, record, set } = sending;
  const isMember = set.members.some(({ sealKey }) => sealKey === session.keys.sealKey);
  if (!isMember || !(await isAttested(sending))) return;
  mustBeAccepted(sending, input.joinerMeasurements);

  const size = sizeOf(sending, session.subject, joinSizeClass(rows.count));
  const pool = poolingOf(record.plan!, session.subject);
  const ranges = pseudonymousRanges(rows.ranges, await pseudonymKey(sending, input), size, pool);
  const key = randomBytes(32);
  const hash = sideHash(output, size);
  // The parts are made one by one as they are stored, so the hash is complete only afterwards.
  const parts = sealedParts(hashedInto(hash, ranges), key, size);
  let urls: string[] = [];
  if (passesThroughMasters(size)) await putAtMasters(sending, parts);
  else urls = await putIntoBucket(sending, parts, partCount(size));

  // The parts may be stored before the binding, because only the head has their key.
  const binding = await bindAtVault(sending, hash.digest());
  if (!binding) return;
  await putHead(sending, { output, evidence, sizeClass: size.sizeClass, key: hex(key), urls, binding });
  session.log.info({ parts: partCount(size), bucket: urls.length > 0 }, 'rows sealed to the joiner');
};

/**
 * Sends the released rows to the current set's joiner. Ends early when the session's signal aborts.
 * Throws EnclaveFault on a permanent failure.
 */
export const sendRows = async (session: SliceSession, certified: TaskRecord, released: ReleasedRows): Promise<void> => {
  // The Vault has checked this plan, and lying masters could certify another one later.
  const record = { ...certified, envelope: released.input.envelope, plan: released.input.plan };
  const set = joinSetOf(record);
  try {
    if (set) await send({ session, record, set }, released);
  } catch (error) {
    if (!session.signal.aborted) throw error;
  }
};
