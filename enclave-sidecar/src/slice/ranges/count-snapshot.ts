/**
 * Counts all ranges of a snapshot, with whichever helpers there are (ADR 0071). The enclave need
 * not know how many those are. It takes ranges from the Vault as they do, and in the end it counts
 * by itself every range whose helper stays silent.
 */
import type { Attestation } from '@scs/protocol/attestation';
import { MAX_SUBJECTS_READ, type SubjectSet } from '@scs/protocol/task';
import { monotonic } from '@scs/runtime';
import { requireRoom, sliceBytes } from '../../join/side.ts';
import type { RangeCounter } from './range-counter.ts';
import { openRangeSum } from './sealed-sums.ts';
import { Tally } from './tally.ts';

/** A helper has this long for its last ranges, and three times what the slowest range took here. */
const PATIENCE_MS = 3_000;
const CALL_TIMEOUT_MS = 30_000;

const claimFromList = (ranges: readonly number[]): (() => Promise<number | undefined>) => {
  const remaining = [...ranges];
  return () => Promise.resolve(remaining.shift());
};

/** Returns the tally of all ranges. Throws as `RangeCounter` does. */
export const countSnapshot = async (counter: RangeCounter, ownAttestation: Attestation): Promise<Tally> => {
  const { vault, opened } = counter;
  const { session, expected } = vault;
  const { snapshot } = opened;
  if (expected.plan.join) requireRoom(sliceBytes(expected.plan, expected.vault, opened.eligible.size));
  const tally = new Tally(expected.plan, expected.vault, snapshot.ranges);
  let slowestMs = 0;
  let countedHere = 0;
  const count = async (claim: Parameters<RangeCounter['ranges']>[0]): Promise<void> => {
    let since = monotonic(session.clock);
    for await (const sum of counter.ranges(claim)) {
      tally.add(sum);
      countedHere++;
      slowestMs = Math.max(slowestMs, monotonic(session.clock) - since);
      since = monotonic(session.clock);
    }
  };
  /** Claims a range, and adds the helpers' sums in the reply. `heard` says if there were any. */
  const ask = async (waitMs: number, until?: AbortSignal): Promise<{ range?: number; heard: boolean }> => {
    const { sealKey } = session.keys;
    const request = { task: expected.task, snapshot: snapshot.commitment, lead: sealKey, sealKey, waitMs };
    const { range, sums } = await vault.retry(
      (options) =>
        vault.port.claimRange({ ...request, counted: tally.added }, { ...options, timeoutMs: CALL_TIMEOUT_MS }),
      until,
    );
    for (const sealed of sums) {
      const sum = await openRangeSum(vault, ownAttestation, snapshot, sealed);
      if (sum) tally.add(sum);
      else session.log.warn({ code: 'AttestationInvalid' }, 'a partial sum is not of a helper of this slice');
    }
    return { ...(range !== undefined && range < snapshot.ranges.length && { range }), heard: sums.length > 0 };
  };

  // The rows of a join are too large to pass through the Vault, so it has no helpers.
  if (snapshot.ranges.length === 1 || expected.plan.join) await count(claimFromList(tally.missing));
  else await count(async (until) => (await ask(0, until)).range);
  // Wait for the helpers' last sums. While none arrives, count their ranges here.
  for (let isPatient = true; tally.missing.length > 0;) {
    const { range, heard } = await ask(isPatient ? Math.ceil(PATIENCE_MS + 3 * slowestMs) : 0);
    isPatient = heard;
    // The ranges that were dealt first are the longest overdue.
    const next = range ?? (heard ? undefined : tally.missing[0]);
    if (next !== undefined) await count(claimFromList([next]));
  }
  if (snapshot.ranges.length > 1)
    session.log.info({ ranges: snapshot.ranges.length, countedHere }, 'all ranges are counted');
  return tally;
};

/** Takes the part of every counted subject who is not eligible any more out of the tally (C2). */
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
