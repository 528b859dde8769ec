/**
 * Computes a slice's output, and asks the Vault to store and release it (rules A3, B3, B6, C2;
 * docs/design/storage.md, "Revocations during a task"). The snapshot is counted only once. If subjects revoke their
 * consent meanwhile, the Vault refuses the release. The slice then subtracts their part, draws the noise from the seed
 * for the shorter list of subjects, and asks again. If that keeps happening, the slice asks for a hold, during which
 * the Vault delays revocations.
 */
import type { Attestation } from '@scs/protocol/attestation';
import { encodeCanonical, paddedDurationMs } from '@scs/protocol/core';
import {
  audienceCommitment,
  encodeSliceRelease,
  envelopeAad,
  outputCommitment,
  programDigest,
  type SignedSliceEvidence,
  type SlicePayload,
  type SnapshotInput,
} from '@scs/protocol/task';
import { seal } from '@scs/proto';
import { errorCode, monotonic } from '@scs/runtime';
import { backOff } from '../back-off.ts';
import { EnclaveFault } from '../fault.ts';
import type { ReleasedRows } from './send-rows.ts';
import { outputOf, type ReleasedOutput } from './output.ts';
import { countSnapshot, subtractRevoked } from './ranges/count-snapshot.ts';
import { RangeCounter } from './ranges/range-counter.ts';
import type { ExactResult, Tally } from './ranges/tally.ts';
import { recordsFolder, type ScratchFolder } from './scratch.ts';
import type { OpenedSnapshot, Snapshot } from './sealed-input.ts';
import {
  isSnapshotReplaced,
  MAX_VAULT_REFUSALS,
  TEMPORARY_REFUSALS,
  vaultRefusal,
  type VaultLink,
} from './vault-link.ts';

const RELEASE_TIMEOUT_MS = 120_000;
/** These refusals are permanent, so retrying is pointless. */
const PERMANENT_REFUSALS = new Set([
  'AttestationInvalid',
  'EnvelopeMismatch',
  'EvidenceInvalid',
  'NotReserved',
  'SubmitterSuspended',
  'TaskChanged',
  'TaskExpired',
  'TaskStopped',
]);
/**
 * The slice asks for a hold after this many releases were refused for changed consent. Each retry
 * has fewer subjects to subtract than the one before, so by then the hold is short.
 */
const RELEASES_BEFORE_HOLD = 3;

/** The output that the Vault has stored, and for a join the rows that it commits to. */
export type Produced = SlicePayload | ReleasedRows;
/** An output that waits for its release, with the input from which it was computed. */
interface Computed extends ReleasedOutput {
  readonly input: SnapshotInput;
  readonly evidence: SignedSliceEvidence;
}
/** The state of a finished count, which is kept between attempts to release. */
interface Count {
  readonly counter: RangeCounter;
  readonly tally: Tally;
  /**
   * The earliest time for a hold. A subject can notice a hold, so its start may reveal only the
   * padded duration of the count (B4).
   */
  readonly holdsFrom: number;
  /** The commitment to the consents that the tally was last corrected for. */
  readonly consent: string;
}

/** Counts a snapshot once, and corrects that count for each later attempt to release. */
class SliceCounter {
  readonly #vault: VaultLink;
  readonly #attestation: Attestation;
  readonly #folder: ScratchFolder;
  #count: Count | undefined;

  constructor(vault: VaultLink, attestation: Attestation, folder: ScratchFolder) {
    this.#vault = vault;
    this.#attestation = attestation;
    this.#folder = folder;
  }

  get countedSnapshot(): Snapshot | undefined {
    return this.#count?.counter.opened.snapshot;
  }

  mayHold(): boolean {
    return this.#count !== undefined && monotonic(this.#vault.session.clock) >= this.#count.holdsFrom;
  }

  /**
   * Counts the snapshot if it is new, and subtracts the subjects who have revoked. Returns
   * undefined if the slice must be opened again first.
   */
  async exactResult(opened: OpenedSnapshot): Promise<ExactResult | undefined> {
    const { clock } = this.#vault.session;
    const consent = opened.input.consent.commitment;
    if (!this.#count || this.countedSnapshot !== opened.snapshot) {
      const began = monotonic(clock);
      const counter = new RangeCounter(this.#vault, opened, this.#folder);
      const tally = await countSnapshot(counter, this.#attestation);
      this.#count = { counter, tally, consent, holdsFrom: began + paddedDurationMs(monotonic(clock) - began) };
      // A helper pod that opened the slice later has left out subjects who revoked in between. This
      // enclave's list is then out of date.
      if (opened.eligible.without(tally.counted).size > 0) return undefined;
    }
    const count = this.#count;
    const isNewAttempt = consent !== count.consent;
    await subtractRevoked(count.counter, count.tally, opened.eligible, isNewAttempt);
    this.#count = { ...count, consent };
    return count.tally.result(opened.eligible);
  }
}

/** Adds the noise to an exact result, and signs the evidence for the output. */
const noiseAndSign = (
  { session, expected }: VaultLink,
  input: SnapshotInput,
  exact: ExactResult,
  attestation: Attestation,
): Computed => {
  const { output, audience } = outputOf(input, exact, session.view.latest!.masked === true);
  const evidence = {
    envelope: expected.envelope,
    vault: expected.vault,
    round: 0,
    attestation,
    signKey: session.keys.signKey,
    sealKey: session.keys.sealKey,
    program: programDigest(exact.program, expected.plan),
    snapshotCommitment: input.snapshot.commitment,
    consentCommitment: input.consent.commitment,
    outputCommitment: outputCommitment(output),
    ...(audience && { audienceCommitment: audienceCommitment(audience) }),
  };
  const signature = session.keys.sign('slice.evidence', session.genesisDigest, evidence);
  return { input, output, audience, evidence: { evidence, signature } };
};

/** Returns the Vault's refusal, whose code is empty if the output is stored. */
const askRelease = async (
  { session, expected, port }: VaultLink,
  { input, output, audience, evidence }: Computed,
): Promise<{ readonly code: string; readonly message: string }> => {
  session.enter('releasing');
  const release = encodeSliceRelease({ ...output, ...(audience && { audience }) });
  try {
    const { enc, ciphertext } = await seal(
      input.vaultSealKey,
      'slice-release',
      release,
      envelopeAad(expected.envelope),
    );
    const request = { task: expected.task, evidence: encodeCanonical(evidence), sealedOutput: ciphertext, enc };
    return await port.release(request, { timeoutMs: RELEASE_TIMEOUT_MS, signal: session.signal });
  } catch (error) {
    session.log.warn(
      { code: errorCode(error), vault: expected.vault },
      'the release was not answered; asking the Vault again',
    );
    return { code: 'Unavailable', message: '' };
  }
};

const payloadOf = (
  { output, evidence }: Pick<SlicePayload, 'output' | 'evidence'>,
  { modelKey }: Pick<SlicePayload, 'modelKey'>,
): SlicePayload => ({ output, evidence, ...(modelKey !== undefined && { modelKey }) });

/**
 * Checks that the computed output is the released one, and returns it. A Vault stores no rows of a
 * join, so a restarted slice has computed them again (B6).
 */
const checkedAgainstRelease = ({ output }: Computed, released: SignedSliceEvidence): SlicePayload => {
  if (outputCommitment(output) === released.evidence.outputCommitment) return { output, evidence: released };
  throw new EnclaveFault('VaultFaulty', "The Vault's records do not give the rows that it has released.");
};

/**
 * Returns the output that the Vault has stored. No record stays in scratch. Throws EnclaveFault on
 * a permanent failure, and throws once the session's signal has aborted.
 */
export const produce = async (vault: VaultLink, attestation: Attestation): Promise<Produced | 'TaskEnded'> => {
  const { session, expected } = vault;
  await using folder = await recordsFolder(session.scratch);
  const counter = new SliceCounter(vault, attestation, folder);
  let consentChanges = 0;
  let failures = 0;
  let refusals = 0;
  for (;;) {
    const hold = consentChanges >= RELEASES_BEFORE_HOLD && counter.mayHold();
    const opened = await vault.open(counter.countedSnapshot, hold);
    // The Vault has stored an output of this slice already.
    if ('kind' in opened) return payloadOf(opened, opened);
    const exact = await counter.exactResult(opened).catch((error: unknown) => {
      if (!isSnapshotReplaced(error)) throw error;
      return backOff(failures++, session);
    });
    if (!exact) continue;

    const computed = noiseAndSign(vault, opened.input, exact, attestation);
    const { input } = opened;
    const { rows } = exact;
    if (input.released && rows) return { ...checkedAgainstRelease(computed, input.released), rows, input };

    const { code, message } = await askRelease(vault, computed);
    session.log.info({ verdict: code || 'released', vault: expected.vault }, 'release asked');
    if (code === '' || code === 'AlreadyDecided') {
      const payload = payloadOf(computed, input);
      return rows ? { ...payload, rows, input } : payload;
    }
    if (code === 'TooLate') return 'TaskEnded';
    if (code === 'ConsentChanged') {
      consentChanges++;
      continue;
    }
    if (!TEMPORARY_REFUSALS.has(code)) refusals++;
    if (PERMANENT_REFUSALS.has(code) || refusals > MAX_VAULT_REFUSALS)
      throw vaultRefusal(expected.vault, code, message);
    failures++;
    await backOff(failures, session);
  }
};
