/**
 * A review repeats the work of a slice whose result was challenged (rules H3, H5):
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
import { recordsFolder, type ScratchFolder } from './scratch.ts';
import { VaultFault, type OpenedSnapshot } from './sealed-input.ts';
import { VaultLink, type SliceSession } from './vault-link.ts';

type ReplayFinding = ReplayReport['finding'];
interface Replayed {
  readonly finding: ReplayFinding;
  /** Set if the replay of a join matches. */
  readonly joinRows?: ReleasedRows | undefined;
}
const WITHHELD: Replayed = { finding: 'InputsWithheld' };

interface Commitments {
  readonly outputCommitment: string;
  readonly audienceCommitment?: string | undefined;
}
interface Recomputed extends Commitments {
  readonly joinRows: ReleasedRows | undefined;
}

const haveSameCommitments = (a: Commitments, b: Commitments): boolean =>
  a.outputCommitment === b.outputCommitment && a.audienceCommitment === b.audienceCommitment;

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

/** Counts the snapshot and adds the noise once more. Returns undefined if inputs are withheld. */
const recompute = async (
  vault: VaultLink,
  opened: OpenedSnapshot<SnapshotInput>,
  folder: ScratchFolder,
  ownAttestation: Attestation,
): Promise<Recomputed | undefined> => {
  const { input, eligible } = opened;
  const tally = await unlessWithheld(countSnapshot(new RangeCounter(vault, opened, folder), ownAttestation));
  if (!tally) return undefined;
  const exact = tally.result(eligible);
  const { output, audience } = outputOf(input, exact, true);
  return {
    outputCommitment: outputCommitment(output),
    audienceCommitment: audience && audienceCommitment(audience),
    joinRows: exact.rows && { output, evidence: input.released!, rows: exact.rows, input },
  };
};

/** Replays the slice on its final list of subjects. Throws once the session's signal aborts. */
const replay = async (session: SliceSession, record: TaskRecord, ownAttestation: Attestation): Promise<Replayed> => {
  const part = survivingParts(record).find(({ vault }) => vault === session.subject)!;
  using vault = new VaultLink(session, record);
  const opened = await unlessWithheld(vault.open());
  if (!opened || 'kind' in opened) return WITHHELD;
  const evidence = evidenceFor(opened.input, part);
  if (!evidence) return WITHHELD;
  await using folder = await recordsFolder(session.scratch);
  const first = await recompute(vault, opened, folder, ownAttestation);
  if (!first) return WITHHELD;
  if (haveSameCommitments(first, evidence)) return { finding: 'ReplayMatches', joinRows: first.joinRows };
  // The output differs. The enterprise's stake is at risk only if this enclave runs the same
  // software release as the slice did, and a second replay agrees with the first (H3).
  if (attestedProgram(ownAttestation, record) !== attestedProgram(evidence.attestation, record))
    return { finding: 'ReleaseDiffers' };
  const second = await recompute(vault, opened, folder, ownAttestation);
  if (!second) return WITHHELD;
  return { finding: haveSameCommitments(first, second) ? 'ReplayDiffers' : 'ReplayUnstable' };
};

const review = async (session: SliceSession, record: TaskRecord): Promise<void> => {
  const { task, subject: vault, keys, clock, signal } = session;
  const { decided, attestation } = await becomeReady(
    session,
    (latest) => runningReview(latest, vault)?.enclave?.sealKey === keys.sealKey,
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
  const { finding, joinRows } = replayed;
  session.log.info({ finding }, 'the slice was reviewed');
  const isFindingRecorded = (latest: TaskRecord): boolean => {
    const running = runningReview(latest, vault);
    return !running || running.finding !== undefined;
  };
  await reportReplay(session, { task, vault, finding }, isFindingRecorded);
  if (joinRows) await forEachMailbox(session, (current, latest) => sendRows(current, latest, joinRows));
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
