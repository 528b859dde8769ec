/**
 * The enclave of a review runs these steps (rules H3, H5):
 *
 *   attest -> enclave.ready -> open the sealed inputs at the Vault -> count -> add the same noise
 *   -> compare with the released commitments -> sign the finding
 *
 * No output leaves the enclave, not even to the Vault, so a review spends no privacy budget. The
 * rows of a join go on to the enclave that replays the joiner, and no further (J4).
 */
import type { Attestation } from '@scs/protocol/attestation';
import {
  audienceCommitment,
  outputCommitment,
  runningReview,
  sliceEvidenceDigest,
  survivingParts,
  type ReleasedPart,
  type ReplayReport,
  type SliceEvidence,
  type SnapshotInput,
  type TaskRecord,
} from '@scs/protocol/task';
import { paddedDurationMs } from '@scs/protocol/core';
import { monotonic } from '@scs/runtime';
import { sendRows, type ReleasedRows } from './send-rows.ts';
import { becomeReady, forEachMailbox, reportReplay, runWhile, type EnclaveEnding } from '../session.ts';
import { outputOf } from './output.ts';
import { countSnapshot } from './ranges/count-snapshot.ts';
import { RangeCounter } from './ranges/range-counter.ts';
import { attestedProgram } from './ranges/sealed-sums.ts';
import { recordsFolder } from './scratch.ts';
import { VaultFault } from './sealed-input.ts';
import { VaultLink, type SliceSession } from './vault-link.ts';

type ReplayFinding = ReplayReport['finding'];
/** A join's replay that matches gives its rows. */
type Replayed = ReplayFinding | ReleasedRows;

/** Returns the evidence named in the Vault's release statement, if it commits to these inputs. */
const evidenceFor = (
  { released, snapshot, consent }: SnapshotInput,
  { release }: ReleasedPart,
): SliceEvidence | undefined => {
  if (!released || sliceEvidenceDigest(released) !== release.evidence) return undefined;
  const { evidence } = released;
  return evidence.snapshotCommitment === snapshot.commitment && evidence.consentCommitment === consent.commitment
    ? evidence
    : undefined;
};

/** Returns undefined if the Vault does not serve what it committed to. */
const unlessWithheld = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((error: unknown) => {
    if (error instanceof VaultFault) return undefined;
    throw error;
  });

/** Replays the slice on its final list of subjects. Throws once the session's signal aborts. */
const replay = async (session: SliceSession, record: TaskRecord, ownAttestation: Attestation): Promise<Replayed> => {
  const part = survivingParts(record).find(({ vault }) => vault === session.subject)!;
  using vault = new VaultLink(session, record);
  const opened = await unlessWithheld(vault.open());
  if (!opened || 'kind' in opened) return 'InputsWithheld';
  const evidence = evidenceFor(opened.input, part);
  if (!evidence) return 'InputsWithheld';
  await using folder = await recordsFolder(session.scratch);
  let joined: ReleasedRows | undefined;
  /** Returns the commitments as one comparable text, or undefined if inputs are withheld. */
  const replayOnce = async (): Promise<string | undefined> => {
    const tally = await unlessWithheld(countSnapshot(new RangeCounter(vault, opened, folder), ownAttestation));
    if (!tally) return undefined;
    const exact = tally.result(opened.eligible);
    const { output, audience } = outputOf(opened.input, exact, true);
    joined = exact.rows && { output, evidence: opened.input.released!, rows: exact.rows, input: opened.input };
    return [outputCommitment(output), audience && audienceCommitment(audience)].join();
  };
  const first = await replayOnce();
  if (first === undefined) return 'InputsWithheld';
  if (first === [evidence.outputCommitment, evidence.audienceCommitment].join()) return joined ?? 'ReplayMatches';
  // A stake is at risk only if the same program gives the same bytes on every run (H3).
  if (attestedProgram(ownAttestation, record) !== attestedProgram(evidence.attestation, record))
    return 'ReleaseDiffers';
  const second = await replayOnce();
  if (second === undefined) return 'InputsWithheld';
  return first === second ? 'ReplayDiffers' : 'ReplayUnstable';
};

const review = async (session: SliceSession, record: TaskRecord): Promise<void> => {
  const { task, subject: vault, keys, clock, signal } = session;
  const { decided, attestation } = await becomeReady(
    session,
    (now) => runningReview(now, vault)?.enclave?.sealKey === keys.sealKey,
  );
  if (decided !== 'decided') return;
  const began = monotonic(clock);
  const replayed = await replay(session, record, attestation).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  // The duration of a replay is public, so it is rounded up like that of a release (B4).
  const tookMs = monotonic(clock) - began;
  await clock.sleep(paddedDurationMs(tookMs) - tookMs, signal);
  if (!replayed || signal.aborted) return;
  const finding = typeof replayed === 'string' ? replayed : 'ReplayMatches';
  session.log.info({ finding }, 'the slice was reviewed');
  const isTaken = (now: TaskRecord) => !runningReview(now, vault) || runningReview(now, vault)!.finding !== undefined;
  await reportReplay(session, { task, vault, finding }, isTaken);
  if (typeof replayed !== 'string') await forEachMailbox(session, (current, now) => sendRows(current, now, replayed));
};

/**
 * Runs until the review has ended or another enclave has taken it. Throws EnclaveFault when the
 * executor fails.
 */
export const runReview = async (session: SliceSession): Promise<EnclaveEnding> => {
  const { subject, keys, view, signal } = session;
  const isOurs = (record: TaskRecord): boolean => {
    const running = runningReview(record, subject);
    return running !== undefined && !running.formerEnclaves?.includes(keys.sealKey);
  };
  const record = await view.until(
    ({ reviews = [] }) => reviews.some(({ step, stage }) => step === subject && stage !== 'waiting'),
    signal,
  );
  if (record) await runWhile(session, isOurs, (wanted) => review(wanted, record));
  session.desk.close();
  return signal.aborted ? 'Stopped' : 'TaskEnded';
};
