/**
 * A slice computes one Vault's part of a task. Its enclave takes these steps (A2, A3, B3, B6):
 *
 * 1. It attests its keys to the masters (`becomeReady`).
 * 2. It counts the Vault's records, adds noise, and asks for the output's release (`produce`). If
 *    the Vault has stored an output of this slice already, the enclave takes that output.
 * 3. It waits until the masters have decided the release. Nothing goes to the aggregator before.
 * 4. It masks the output and seals it to the aggregator (`deliver`). The output of a join is noise
 *    and a digest of rows, and the slice seals those rows as well (`sendRows`).
 *
 * The enclave keeps running until the task moves on, because a replacement aggregator needs the
 * output sealed again (`forEachMailbox`).
 */
import type { Attestation } from '@scs/protocol/attestation';
import { sliceEvidenceDigest, type SlicePayload, type TaskRecord, type VaultPart } from '@scs/protocol/task';
import { errorCode } from '@scs/runtime';
import { deliver } from './deliver.ts';
import { EnclaveFault } from '../fault.ts';
import { sendRows } from './send-rows.ts';
import { produce, type Produced } from './produce.ts';
import {
  becomeReady,
  currentEnding,
  forEachMailbox,
  hasEnded,
  isDispatched,
  runWhile,
  type EnclaveEnding,
  type EnclaveSession,
} from '../session.ts';
import { VaultLink, type SliceSession } from './vault-link.ts';

export type { SliceSession };

const partOf = (record: TaskRecord, vault: string): VaultPart | undefined =>
  record.parts.find((part) => part.vault === vault);

/**
 * Produces the output, after waiting for this slice's turn if the pod has several tasks. Returns
 * undefined if the session's signal aborts.
 */
const produceInTurn = async (
  session: SliceSession,
  record: TaskRecord,
  attestation: Attestation,
): Promise<Produced | 'TaskEnded' | undefined> => {
  await using turn = await session.takeTurn?.(session.signal);
  if (session.takeTurn && !turn) return undefined;
  using vault = new VaultLink(session, record);
  try {
    return await produce(vault, attestation);
  } catch (error) {
    await vault.incidents.onError(error);
    if (session.signal.aborted) return undefined;
    throw error;
  }
};

/**
 * Checks that the masters have decided the release of exactly this output. The Vault's own reply is
 * not enough (B3).
 */
const isReleasedAs =
  (vault: string, payload: SlicePayload) =>
  (record: TaskRecord): boolean => {
    const part = partOf(record, vault);
    return (
      part?.release?.outputCommitment === payload.evidence.evidence.outputCommitment &&
      part.release.evidence === sliceEvidenceDigest(payload.evidence)
    );
  };

const isOurs = (session: EnclaveSession) => (record: TaskRecord) =>
  partOf(record, session.subject)?.enclave?.sealKey === session.keys.sealKey;
/**
 * Produces the output, waits for its release, and delivers it. Returns undefined once the session's
 * signal has aborted.
 */
const runReady = async (session: SliceSession, attestation: Attestation): Promise<'TaskEnded' | undefined> => {
  const { view, subject, signal } = session;
  const record = await view.until(isOurs(session), signal);
  const payload = record && (await produceInTurn(session, record, attestation));
  if (typeof payload !== 'object') return payload;
  session.enter('waiting');
  if (!(await view.until(isReleasedAs(subject, payload), signal))) return undefined;
  session.enter('delivering');
  await forEachMailbox(session, (current, latest, mailbox) =>
    'rows' in payload ? sendRows(current, latest, payload) : deliver(current, latest, mailbox, payload),
  );
  return undefined;
};

/** Runs until the task stops needing this slice. Throws EnclaveFault on a permanent failure. */
export const runSlice = async (session: SliceSession): Promise<EnclaveEnding> => {
  if (!(await session.view.until((record) => isDispatched(record) || hasEnded(record), session.signal)))
    return 'Stopped';
  const isWanted = (record: TaskRecord): boolean =>
    !hasEnded(record) && !partOf(record, session.subject)?.formerEnclaves?.includes(session.keys.sealKey);
  try {
    const ending = await runWhile(session, isWanted, async (wanted) => {
      const { decided, attestation } = await becomeReady(session);
      return decided === 'decided' ? runReady(wanted, attestation) : decided;
    });
    session.desk.close();
    return ending ?? currentEnding(session);
  } catch (error) {
    session.desk.close({
      released: false,
      code: errorCode(error),
      message: error instanceof EnclaveFault ? error.message : 'the slice failed',
    });
    throw error;
  }
};
