/**
 * The enclave of a slice runs these steps (A2, A3, B3, B6):
 *
 *   attest -> enclave.ready -> open at the Vault -> count each range -> add noise -> release
 *                                                                          ^            |
 *                                                     subtract their part -'-- subjects revoked
 *   -> once the masters have decided the release: mask the output and seal it to the aggregator
 *
 * Nothing leaves before the masters have decided the release. If the Vault has already stored an
 * output of this slice, the enclave sends that output and computes nothing. The enclave keeps
 * running until the task moves on, because a replacement aggregator needs the output sealed again.
 * The output of a join is noise and a digest of rows, and the slice seals those rows as well.
 */
import { setMaxListeners } from 'node:events';
import type { Attestation } from '@scs/protocol/attestation';
import { sliceEvidenceDigest, type SlicePayload, type TaskRecord, type VaultPart } from '@scs/protocol/task';
import { errorCode } from '@scs/runtime';
import { deliver } from './deliver.ts';
import { EnclaveFault } from '../fault.ts';
import { sendRows } from '../join/send-rows.ts';
import { forEachMailbox } from '../mailboxes.ts';
import { produce, type Produced } from './produce.ts';
import { becomeReady, hasEnded, isDispatched, type EnclaveEnding, type EnclaveSession } from '../session.ts';
import { VaultLink, type SliceSession } from './vault-link.ts';

export type { SliceSession };

const partOf = (record: TaskRecord, vault: string): VaultPart | undefined =>
  record.parts.find((part) => part.vault === vault);

const currentEnding = ({ signal, view }: EnclaveSession): EnclaveEnding => {
  if (signal.aborted) return 'Stopped';
  return view.latest && hasEnded(view.latest) ? 'TaskEnded' : 'Replaced';
};

/** Returns the stored output, or the reason why none is needed any more. */
const produceInTurn = async (
  session: SliceSession,
  record: TaskRecord,
  attestation: Attestation,
  wanted: AbortSignal,
): Promise<Produced | EnclaveEnding> => {
  await using turn = await session.takeTurn?.(wanted);
  if (session.takeTurn && !turn) return currentEnding(session);
  using vault = new VaultLink({ ...session, signal: wanted }, record);
  try {
    return await produce(vault, attestation);
  } catch (error) {
    await vault.incidents.onError(error);
    if (wanted.aborted) return currentEnding(session);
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

/**
 * Returns a signal that aborts when the task leaves `dispatched`, another enclave replaces this
 * one, or the program stops.
 */
const whileWanted = (session: EnclaveSession): { readonly signal: AbortSignal; readonly done: () => void } => {
  const over = new AbortController();
  const replaced = (record: TaskRecord): boolean =>
    partOf(record, session.subject)?.formerEnclaves?.includes(session.keys.sealKey) ?? false;
  const signal = AbortSignal.any([session.signal, over.signal]);
  setMaxListeners(0, signal);
  const watch = session.view.until((record) => hasEnded(record) || replaced(record), signal).then(() => over.abort());
  return {
    signal,
    done: () => {
      over.abort();
      void watch;
    },
  };
};

const isOurs = (session: EnclaveSession) => (record: TaskRecord) =>
  partOf(record, session.subject)?.enclave?.sealKey === session.keys.sealKey;
const runReady = async (
  session: SliceSession,
  attestation: Attestation,
  wanted: AbortSignal,
): Promise<EnclaveEnding> => {
  const record = await session.view.until(isOurs(session), wanted);
  if (!record) return currentEnding(session);
  const payload = await produceInTurn(session, record, attestation, wanted);
  if (typeof payload === 'string') return payload;
  session.enter('waiting');
  if (!(await session.view.until(isReleasedAs(session.subject, payload), wanted))) return currentEnding(session);
  session.enter('delivering');
  await forEachMailbox({ ...session, signal: wanted }, (current, now, mailbox) =>
    'rows' in payload ? sendRows(current, now, payload) : deliver(current, now, mailbox, payload),
  );
  return currentEnding(session);
};

/** Runs until the task stops needing this slice. Throws EnclaveFault on a permanent failure. */
export const runSlice = async (session: SliceSession): Promise<EnclaveEnding> => {
  if (!(await session.view.until((record) => isDispatched(record) || hasEnded(record), session.signal)))
    return 'Stopped';
  const wanted = whileWanted(session);
  try {
    const { decided, attestation } = await becomeReady(session);
    const ending = decided === 'decided' ? await runReady(session, attestation, wanted.signal) : decided;
    session.desk.close();
    return ending;
  } catch (error) {
    session.desk.close({
      released: false,
      code: errorCode(error),
      message: error instanceof EnclaveFault ? error.message : 'the slice failed',
    });
    throw error;
  } finally {
    wanted.done();
    session.enter('ended');
  }
};
