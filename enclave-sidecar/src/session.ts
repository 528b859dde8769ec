/**
 * A session is the state of one enclave for one task. This file has the steps that all roles share:
 * attesting the enclave's keys (rules A1, A5), submitting commands to the masters, and waiting for
 * changes of the task's record.
 */
import { setMaxListeners } from 'node:events';
import type { Attestation, EnclaveIdentity } from '@scs/protocol/attestation';
import type { Genesis, Policy } from '@scs/protocol/governance';
import type { Command } from '@scs/protocol/log';
import { mailboxOf, type EnclaveReady, type ReplayReport, type TaskRecord } from '@scs/protocol/task';
import { machinesLacking, MastersUnavailable, type MastersPort, type SubmitResult } from '@scs/proto';
import { AGAIN, errorCode, retry, type Clock, type Logger } from '@scs/runtime';
import type { Tee } from './attestation/tee.ts';
import { backOff, withBackoff } from './back-off.ts';
import { EnclaveFault, PassingFault } from './fault.ts';
import type { EnclaveKeys } from './keys.ts';
import type { TaskView } from './task-view.ts';

export type EnclavePhase =
  | 'starting'
  | 'attesting'
  | 'opening'
  | 'running'
  | 'releasing'
  | 'delivering'
  | 'collecting'
  | 'submitting'
  | 'waiting'
  | 'ended';
export interface EnclaveSession {
  readonly role: 'slice' | 'aggregator' | 'review';
  readonly task: string;
  /** `namespace/name` of the Vault, or the enterprise's address. */
  readonly subject: string;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly masters: MastersPort;
  readonly tee: Tee;
  readonly keys: EnclaveKeys;
  /** The latest record of the task that the masters have certified. */
  readonly view: TaskView;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
  /** The buckets from which a joiner may read rows. */
  readonly joinBuckets?: readonly string[];
  /** Reports the current phase, for health and metrics. */
  readonly enter: (phase: EnclavePhase) => void;
  /** Counts work of the executor that took longer than its padded time. */
  readonly countOverrun?: () => void;
}
/** The reason why an enclave is not needed any more. */
export type EnclaveEnding = 'TaskEnded' | 'Stopped' | 'Replaced';

type RecordTest = (record: TaskRecord) => boolean;

export const taskPolicy = ({ view, genesis }: Pick<EnclaveSession, 'view' | 'genesis'>): Policy =>
  view.policy ?? genesis.policy;

export const isDispatched = (record: TaskRecord): boolean => record.state === 'dispatched';
export const hasEnded = (record: TaskRecord): boolean =>
  !['accepted', 'resolving', 'dispatched'].includes(record.state);

export const currentEnding = (session: EnclaveSession): EnclaveEnding => {
  if (session.signal.aborted) return 'Stopped';
  return session.view.latest && hasEnded(session.view.latest) ? 'TaskEnded' : 'Replaced';
};

export const identityOf = ({ genesisDigest, task, role, subject, keys }: EnclaveSession): EnclaveIdentity => ({
  genesis: genesisDigest,
  task,
  role,
  subject,
  signKey: keys.signKey,
  sealKey: keys.sealKey,
});

/**
 * Runs `work` with a signal that also aborts when the certified record stops satisfying `holds`.
 */
export const runWhile = async <Session extends EnclaveSession, T>(
  session: Session,
  holds: RecordTest,
  work: (session: Session) => Promise<T>,
): Promise<T> => {
  const over = new AbortController();
  const signal = AbortSignal.any([session.signal, over.signal]);
  setMaxListeners(0, signal);
  void session.view.until((record) => !holds(record), signal).then(() => over.abort());
  try {
    return await work({ ...session, signal });
  } finally {
    over.abort();
  }
};

/**
 * Runs `work` once for each mailbox of the task, until the session's signal aborts. A mailbox is
 * the suffix of the blob names under which the aggregator expects the slices' messages. A new set
 * of slices or a replaced enclave gives a new mailbox, and aborts the work for the old mailbox.
 */
export const forEachMailbox = async <Session extends EnclaveSession>(
  session: Session,
  work: (session: Session, record: TaskRecord, mailbox: string) => Promise<void>,
): Promise<void> => {
  let servedMailbox: string | undefined;
  const hasNewMailbox = (record: TaskRecord): boolean => {
    const mailbox = mailboxOf(record);
    return mailbox !== undefined && mailbox !== servedMailbox;
  };
  for (;;) {
    const record = await session.view.until(hasNewMailbox, session.signal);
    const mailbox = record && mailboxOf(record);
    if (!record || !mailbox) return;
    const isCurrent = (now: TaskRecord): boolean => mailboxOf(now) === mailbox;
    await runWhile(session, isCurrent, (current) => work(current, record, mailbox));
    servedMailbox = mailbox;
    session.enter('waiting');
  }
};

/**
 * Retries while no master answers, and returns a refusal as it is. Returns undefined if stopped.
 */
export const submit = (session: EnclaveSession, command: Command): Promise<SubmitResult | undefined> =>
  retry(withBackoff(session), async () => {
    if (session.signal.aborted) return undefined;
    try {
      return await session.masters.submit(command, { signal: session.signal });
    } catch (error) {
      if (session.signal.aborted) return undefined;
      if (!(error instanceof MastersUnavailable)) throw error;
      session.log.warn({ code: error.code, command: command.type }, 'no master decided the command; trying again');
      return AGAIN;
    }
  });

/** Refusals after which the same command may still be decided. */
const RETRYABLE_CODES = new Set(['TaskNotInState', 'TaskUnknown', 'NotDue']);
const REPLACED_CODES = new Set(['EnclaveReplaced', 'NotTheAggregator']);
export type SubmitOutcome = 'decided' | EnclaveEnding;

/** The time that the certified record has to confirm a command that a master reports as decided. */
const CERTIFIED_WITHIN_MS = 5_000;
const waitUntilCertified = async (
  { view, clock, signal }: EnclaveSession,
  isConfirmed: RecordTest,
): Promise<boolean> => {
  const over = new AbortController();
  const either = AbortSignal.any([signal, over.signal]);
  void clock.sleep(CERTIFIED_WITHIN_MS, either).then(() => over.abort());
  const record = await view.until(isConfirmed, either);
  over.abort();
  return record !== undefined;
};

/**
 * Submits until the certified record shows the command or the task moves on. A permanent refusal
 * throws EnclaveFault with the masters' code. One master's reply is not proof (N1), so an
 * unconfirmed command is resubmitted to another.
 */
export const submitUntilDecided = async (
  session: EnclaveSession,
  command: Command,
  isConfirmed: RecordTest,
): Promise<SubmitOutcome> => {
  for (let failures = 0; ; failures++) {
    const submitted = await submit(session, command);
    if (!submitted) return 'Stopped';
    if (submitted.ok || submitted.code === 'AlreadyDecided' || submitted.code === 'SetReplaced') {
      if (await waitUntilCertified(session, isConfirmed)) return 'decided';
      if (session.signal.aborted) return 'Stopped';
      session.log.warn(
        { command: command.type },
        'a master said that the command is decided, but nothing shows it; submitting it again',
      );
      continue;
    }
    if (submitted.code === 'TooLate') return 'TaskEnded';
    if (REPLACED_CODES.has(submitted.code)) return 'Replaced';
    if (!RETRYABLE_CODES.has(submitted.code)) throw new EnclaveFault(submitted.code, submitted.message);
    session.log.warn({ code: submitted.code, command: command.type }, 'the masters do not take the command yet');
    await backOff(failures, session);
  }
};

/** Their pauses add up to about 20 seconds, in which a host's quoting service can restart. */
const MAX_ATTESTATION_RETRIES = 9;

/** Retries the faults that may pass. Returns undefined if stopped. */
export const attestWithRetry = (session: EnclaveSession): Promise<Attestation | undefined> =>
  retry(withBackoff(session), async (attempt) => {
    try {
      return await session.tee.attest(identityOf(session), session.signal);
    } catch (error) {
      if (session.signal.aborted) return undefined;
      const mayPass = error instanceof PassingFault || !(error instanceof EnclaveFault);
      if (!mayPass || attempt > MAX_ATTESTATION_RETRIES) throw error;
      session.log.warn({ code: errorCode(error) }, 'the report could not be had; trying again');
      return AGAIN;
    }
  });

/** Checks whether the record lists this enclave as current or replaced, or the task has ended. */
const listsThisEnclave =
  ({ role, subject, keys: { sealKey } }: EnclaveSession) =>
  (record: TaskRecord): boolean => {
    const part = record.parts.find(({ vault }) => vault === subject);
    const current = role === 'aggregator' ? record.aggregatorEnclave : part?.enclave;
    const formerKeys = role === 'aggregator' ? record.formerAggregatorEnclaves : part?.formerEnclaves;
    return current?.sealKey === sealKey || formerKeys?.includes(sealKey) === true || hasEnded(record);
  };

/** The agent reads the machine's name in the Slice's status, and fetches its collateral. */
const namingMachine = (error: unknown, attestation: Attestation): unknown => {
  const machines = machinesLacking(attestation).join(' or ');
  return error instanceof EnclaveFault && machines !== ''
    ? new EnclaveFault(error.code, `${error.message} (ConfigMap scs-collateral lacks files for ${machines})`)
    : error;
};

type Readiness =
  | { readonly decided: SubmitOutcome; readonly attestation: Attestation }
  | { readonly decided: 'Stopped'; readonly attestation?: undefined };

/** Attests this enclave and has the masters decide its keys. */
export const becomeReady = async (
  session: EnclaveSession,
  isConfirmed = listsThisEnclave(session),
): Promise<Readiness> => {
  session.enter('attesting');
  const { task, role, subject, keys } = session;
  const attestation = await attestWithRetry(session);
  if (!attestation) return { decided: 'Stopped' };
  const statement: EnclaveReady = { task, role, subject, signKey: keys.signKey, sealKey: keys.sealKey, attestation };
  const signature = keys.sign('enclave.ready', session.genesisDigest, statement);
  const decided = await submitUntilDecided(session, { type: 'enclave.ready', statement, signature }, isConfirmed).catch(
    (error: unknown) => Promise.reject(namingMachine(error, attestation)),
  );
  session.log.info({ decided, kind: attestation.kind }, 'enclave keys submitted');
  return { decided, attestation };
};

/** Retries until the masters have stored the blob. Returns false if the session ends before. */
export const storeBlob = async (
  session: EnclaveSession,
  name: string,
  blob: Uint8Array,
  what: string,
): Promise<boolean> => {
  const { masters, task, log, signal } = session;
  return retry(withBackoff(session), async () => {
    if (signal.aborted) return false;
    try {
      await masters.putBlob(task, name, blob, { signal });
      return true;
    } catch (error) {
      if (!signal.aborted) log.warn({ code: errorCode(error) }, `${what} could not be stored; trying again`);
      return AGAIN;
    }
  });
};

/** Tells the masters a review's finding (H3). */
export const reportReplay = (
  session: EnclaveSession,
  statement: ReplayReport,
  isConfirmed: RecordTest,
): Promise<unknown> => {
  session.enter('submitting');
  const signature = session.keys.sign('review.replayed', session.genesisDigest, statement);
  return submitUntilDecided(session, { type: 'review.replayed', statement, signature }, isConfirmed);
};
