/**
 * A helper is an extra pod that counts some ranges of a large Vault's subjects (docs/design/storage.md, "Helper pods").
 * It works for the lead, which is the enclave that the masters have certified for the slice or review:
 *
 * 1. It attests itself, waits for a lead, and checks that the lead runs the same program.
 * 2. It opens the slice's input at the Vault.
 * 3. It claims a range, counts it, and seals the exact sum to the lead, until no range is left.
 *
 * It adds no noise and tells the masters nothing. It keeps its sums while the slice runs, because a
 * new lead needs them sealed again.
 */
import { runningReview, type HelperEnclave, type Review, type TaskRecord, type VaultPart } from '@scs/protocol/task';
import { attestWithRetry, runWhile, type EnclaveEnding } from '../session.ts';
import { RangeCounter } from './ranges/range-counter.ts';
import { isPeer, sealRangeSum, signRangeSum } from './ranges/sealed-sums.ts';
import { recordsFolder } from './scratch.ts';
import { isSnapshotReplaced, VaultLink, type SliceSession } from './vault-link.ts';

/** Returns the part or the review that has ranges to count, if there is one. */
const workOf = (record: TaskRecord, vault: string): VaultPart | Review | undefined => {
  if (record.state !== 'dispatched') return runningReview(record, vault);
  return record.parts.find((part) => part.vault === vault && (part.state === 'reserved' || part.state === 'ready'));
};

/** Signed sums by their range, for each snapshot's commitment. */
type KeptSums = Map<string, Map<number, Uint8Array>>;

/** Asks the Vault for the next range to count. Returns undefined if none is left. */
type ClaimRange = (until: AbortSignal) => Promise<number | undefined>;

/** Gives `first`, which is claimed already, before it claims further ranges. */
const startingWith = (first: number | undefined, claim: ClaimRange): ClaimRange => {
  let isFirstCall = true;
  return async (until) => {
    if (!isFirstCall) return claim(until);
    isFirstCall = false;
    return first;
  };
};

/** Claims and counts ranges until none is left, and seals each sum to the seal key `lead`. */
const help = async (vault: VaultLink, thisEnclave: HelperEnclave, lead: string, kept: KeptSums): Promise<void> => {
  const { session, port } = vault;
  const opened = await vault.openAsHelper(lead, thisEnclave);
  const { snapshot } = opened;
  const leadCountsAlone = snapshot.ranges.length === 1 || vault.expected.plan.kind === 'join';
  if (leadCountsAlone) return;
  const sums = kept.get(snapshot.commitment) ?? new Map<number, Uint8Array>();
  kept.set(snapshot.commitment, sums);
  const requestBase = { task: session.task, snapshot: snapshot.commitment, lead };
  const handIn = async (signed: Uint8Array): Promise<unknown> => {
    const sum = await sealRangeSum(vault, lead, signed);
    return vault.retry((options) => port.handInSum({ ...requestBase, sum }, options));
  };
  const claimWith = async (counted: number[], until: AbortSignal): Promise<number | undefined> => {
    const request = { ...requestBase, sealKey: thisEnclave.sealKey, counted };
    const { range } = await vault.retry((options) => port.claimRange(request, options), until);
    return range !== undefined && range < snapshot.ranges.length ? range : undefined;
  };
  const claim: ClaimRange = async (until) => {
    const range = await claimWith([], until);
    // A Vault that deals a counted range has restarted.
    return range !== undefined && sums.has(range) ? claimWith([...sums.keys()], until) : range;
  };
  // The first claim tells the Vault at once which ranges need not be counted again.
  const firstRange = await claimWith([...sums.keys()], session.signal);
  for (const signed of sums.values()) await handIn(signed);
  if (sums.size > 0) session.log.info({ ranges: sums.size }, 'the sums were sealed again');

  await using folder = await recordsFolder(session.scratch);
  const counter = new RangeCounter(vault, opened, folder);
  for await (const sum of counter.ranges(startingWith(firstRange, claim))) {
    const signed = signRangeSum(vault, thisEnclave, snapshot, sum);
    sums.set(sum.range, signed);
    await handIn(signed);
    session.log.info({ range: sum.range }, 'the sum of a range was handed in');
  }
};

/** Helps the slice's certified enclave (the lead), and then each enclave that replaces it. */
const helpEachLead = async (session: SliceSession): Promise<void> => {
  const { subject, keys, view, signal } = session;
  session.enter('attesting');
  const own = await attestWithRetry(session);
  if (!own) return;
  const thisEnclave = { signKey: keys.signKey, sealKey: keys.sealKey, attestation: own };
  const kept: KeptSums = new Map();
  const leadKeyOf = (record: TaskRecord): string | undefined => workOf(record, subject)?.enclave?.sealKey;
  let servedLead: string | undefined;
  const hasNewLead = (record: TaskRecord): boolean => {
    const lead = leadKeyOf(record);
    return lead !== undefined && lead !== servedLead;
  };
  for (;;) {
    session.enter('waiting');
    const record = await view.until(hasNewLead, signal);
    if (!record) return;
    const { signKey, sealKey, attestation } = workOf(record, subject)!.enclave!;
    servedLead = sealKey;
    if (!attestation || !(await isPeer(session, thisEnclave.attestation, { signKey, sealKey, attestation }))) {
      session.log.warn(
        { code: 'AttestationInvalid' },
        'the certified enclave is of another program; nothing is counted',
      );
      continue;
    }
    const hasSameLead = (latest: TaskRecord): boolean => leadKeyOf(latest) === sealKey;
    await runWhile(session, hasSameLead, async (whileLead) => {
      using vault = new VaultLink(whileLead, record);
      try {
        await help(vault, thisEnclave, sealKey, kept);
      } catch (error) {
        await vault.incidents.onError(error);
        // The same lead needs help again with the new snapshot.
        if (isSnapshotReplaced(error)) servedLead = undefined;
        else if (!whileLead.signal.aborted) throw error;
      }
    });
  }
};

/** Runs until the slice has no ranges to count. Throws EnclaveFault on a permanent failure. */
export const runHelper = async (session: SliceSession): Promise<EnclaveEnding> => {
  const { subject, view, signal } = session;
  const hasWork = (record: TaskRecord): boolean => workOf(record, subject) !== undefined;
  const record = await view.until(hasWork, signal);
  const role = record?.state === 'dispatched' ? 'slice' : 'review';
  if (record) await runWhile({ ...session, role }, hasWork, helpEachLead);
  session.desk.close();
  return signal.aborted ? 'Stopped' : 'TaskEnded';
};
