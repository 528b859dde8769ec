/**
 * Counts all ranges of subjects in a snapshot (docs/design/storage.md, "Helper pods"). A large Vault's slice may have
 * helper pods, and this enclave need not know how many. It claims ranges from the Vault as the helpers do, and the
 * Vault passes their sums on. In the end it counts every range whose helper stays silent.
 */
import type { Attestation } from '@scs/protocol/attestation';
import { MAX_SUBJECTS_READ, type SubjectSet } from '@scs/protocol/task';
import { monotonic } from '@scs/runtime';
import { requireRoom, sliceBytes } from '../../join/side.ts';
import type { RangeCounter } from './range-counter.ts';
import { openRangeSum } from './sealed-sums.ts';
import { Tally } from './tally.ts';

/**
 * The wait for the helpers' last sums is `PATIENCE_MS`, plus `PATIENCE_RANGES` times the duration
 * of the slowest range that this enclave has counted.
 */
const PATIENCE_MS = 3_000;
const PATIENCE_RANGES = 3;
const CALL_TIMEOUT_MS = 30_000;

/** Gives the next range to count, or undefined if none is left. */
type ClaimRange = (until: AbortSignal) => Promise<number | undefined>;

const claimFromList = (ranges: readonly number[]): ClaimRange => {
  const remaining = [...ranges];
  return () => Promise.resolve(remaining.shift());
};

interface ClaimReply {
  readonly range: number | undefined;
  readonly hasHelperSums: boolean;
}

/** Fills a tally with the sums that this enclave counts, and with those of its helpers. */
class SumCollector {
  countedHere = 0;
  readonly #counter: RangeCounter;
  readonly #tally: Tally;
  readonly #ownAttestation: Attestation;
  #slowestRangeMs = 0;

  constructor(counter: RangeCounter, tally: Tally, ownAttestation: Attestation) {
    this.#counter = counter;
    this.#tally = tally;
    this.#ownAttestation = ownAttestation;
  }

  async countHere(claim: ClaimRange): Promise<void> {
    const { clock } = this.#counter.vault.session;
    let since = monotonic(clock);
    for await (const sum of this.#counter.ranges(claim)) {
      this.#tally.add(sum);
      this.countedHere++;
      this.#slowestRangeMs = Math.max(this.#slowestRangeMs, monotonic(clock) - since);
      since = monotonic(clock);
    }
  }

  /** Claims a range. A Vault that deals a counted one has restarted, and is told all of those. */
  async claimFromVault(waitMs: number, until?: AbortSignal): Promise<ClaimReply> {
    const reply = await this.#claim([], waitMs, until);
    const isCounted = reply.range !== undefined && this.#tally.has(reply.range);
    return isCounted ? this.#claim(this.#tally.added, waitMs, until) : reply;
  }

  /** Makes one claim, and adds the helpers' sums that come with the Vault's reply. */
  async #claim(counted: number[], waitMs: number, until?: AbortSignal): Promise<ClaimReply> {
    const { vault } = this.#counter;
    const { snapshot } = this.#counter.opened;
    const { sealKey } = vault.session.keys;
    const request = { task: vault.expected.task, snapshot: snapshot.commitment, lead: sealKey, sealKey, waitMs };
    const { range, sums } = await vault.retry(
      (options) => vault.port.claimRange({ ...request, counted }, { ...options, timeoutMs: CALL_TIMEOUT_MS }),
      until,
    );
    for (const sealed of sums) {
      const sum = await openRangeSum(vault, this.#ownAttestation, snapshot, sealed);
      if (sum) this.#tally.add(sum);
      else vault.session.log.warn({ code: 'AttestationInvalid' }, 'a partial sum is not of a helper of this slice');
    }
    const isValidRange = range !== undefined && range < snapshot.ranges.length;
    return { range: isValidRange ? range : undefined, hasHelperSums: sums.length > 0 };
  }

  /** Waits for the helpers' last sums. While none arrives, it counts their ranges here. */
  async collectMissing(): Promise<void> {
    let areHelpersActive = true;
    while (this.#tally.missing.length > 0) {
      const patienceMs = Math.ceil(PATIENCE_MS + PATIENCE_RANGES * this.#slowestRangeMs);
      const reply: ClaimReply = await this.claimFromVault(areHelpersActive ? patienceMs : 0);
      areHelpersActive = reply.hasHelperSums;
      // The ranges that were dealt first are the longest overdue.
      const overdue = areHelpersActive ? undefined : this.#tally.missing[0];
      const next = reply.range ?? overdue;
      if (next !== undefined) await this.countHere(claimFromList([next]));
    }
  }
}

/** Returns the tally of all ranges. Throws as `RangeCounter` does. */
export const countSnapshot = async (counter: RangeCounter, ownAttestation: Attestation): Promise<Tally> => {
  const { session, expected } = counter.vault;
  const { snapshot, eligible } = counter.opened;
  if (expected.plan.kind === 'join') requireRoom(sliceBytes(expected.plan, expected.vault, eligible.size));
  const tally = new Tally(expected.plan, expected.vault, snapshot.ranges);
  const collector = new SumCollector(counter, tally, ownAttestation);
  // The rows of a join are too large to pass through the Vault, so it has no helpers.
  if (snapshot.ranges.length === 1 || expected.plan.kind === 'join')
    await collector.countHere(claimFromList(tally.missing));
  else await collector.countHere(async (until) => (await collector.claimFromVault(0, until)).range);
  await collector.collectMissing();
  if (snapshot.ranges.length > 1)
    session.log.info({ ranges: snapshot.ranges.length, countedHere: collector.countedHere }, 'all ranges are counted');
  return tally;
};

/**
 * Takes the part of every counted subject who is not eligible any more out of the tally (C2).
 * `isNewAttempt` says that the Vault's consent commitment has changed since the tally was updated.
 */
export const subtractRevoked = async (
  counter: RangeCounter,
  tally: Tally,
  eligible: SubjectSet,
  isNewAttempt: boolean,
): Promise<void> => {
  const revoked = tally.counted.without(eligible).ids();
  // Somebody without records in these tables has revoked. The masters must not see that from the
  // missing step, so another subject is counted in their place, and the sum is discarded (B4).
  if (isNewAttempt && revoked.length === 0 && eligible.size > 0) await counter.subjects(eligible.ids().slice(0, 1));
  for (let at = 0; at < revoked.length; at += MAX_SUBJECTS_READ)
    tally.subtract(await counter.subjects(revoked.subarray(at, at + MAX_SUBJECTS_READ)));
};
