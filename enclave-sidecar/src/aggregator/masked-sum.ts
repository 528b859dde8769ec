/**
 * Computes the sum of one mask set, whose members are the slices that mask their outputs together (rules M2, M3;
 * docs/design/lifecycle.md, "Secure aggregation"):
 *
 *   collect masked outputs -> check them -> have the set closed -> collect keys -> unmask
 *
 * Each member hides its output under pair masks, which cancel in the sum, and under a mask of its
 * own. Once the masters have closed the set, the members send the keys that remove their own masks.
 * A fixed set, which no Vault can leave, has only pair masks and needs only the first two steps.
 *
 * If a member fails, the aggregator reports it to the masters, who certify another set or end the
 * task.
 */
import { decodeCanonical } from '@scs/protocol/core';
import { State } from '@scs/protocol/log';
import { outputLength } from '@scs/protocol/plan';
import {
  addMasked,
  mailboxOf,
  MaskedOutputMessage,
  masksOf,
  packedKeys,
  releasedSum,
  setDigest,
  ShareKeysMessage,
  sliceBlobName,
  sliceOutputAad,
  survivingParts,
  unlockedShare,
  unmask,
  verifyMasksSignature,
  withPackedShares,
  type Addend,
  type BlindedVector,
  type DispatchedTask,
  type MaskedSumResult,
  type MaskSet,
  type SetReport,
  type SignedMasks,
  type SlicePayload,
  type SumProof,
  type TaskRecord,
} from '@scs/protocol/task';
import { canSpare, isClosed, maskingMs, maskTerms, sliceFault } from '@scs/protocol/rules';
import { open, unpackSealed } from '@scs/proto';
import { AGAIN, ConcurrencyLimiter, errorCode, monotonic, retry } from '@scs/runtime';
import { withBackoff } from '../back-off.ts';
import { EnclaveFault } from '../fault.ts';
import { hasEnded, submitUntilDecided, taskPolicy, type EnclaveSession } from '../session.ts';

export interface SetSum {
  readonly sum: BlindedVector;
  readonly payloads: readonly Omit<SlicePayload, 'output'>[];
  /** Absent for a task without masks. */
  readonly proof?: SumProof;
}
interface SumContext {
  /** Its signal aborts when the set is replaced. */
  readonly session: EnclaveSession;
  readonly record: DispatchedTask;
  readonly set: MaskSet;
  readonly downloads: ConcurrencyLimiter;
}
interface ReceivedOutput {
  readonly payload: Omit<SlicePayload, 'output'> & Pick<Addend, 'masked'>;
  readonly signed: SignedMasks;
}
type SetFinding = SetReport['finding'];

/** A message has up to 250 KiB, so a thousand at once would not fit into the enclave's memory. */
const MAX_DOWNLOADS = 64;
const MAX_POLL_PAUSE_MS = 500;
/**
 * A member counts as silent after so many late polls. Each poll asks another master first, so no
 * single master can make a member seem silent.
 */
const MAX_LATE_POLLS = 3;

/**
 * Polls for a member's message until `read` accepts one. Returns undefined if the masters have none
 * after `due`. Anyone can seal to the aggregator, so a message that is not provably the member's is
 * ignored.
 */
const awaitMessage = async <T>(
  { session, record, downloads }: SumContext,
  vault: string,
  read: (message: unknown) => T,
  due = Infinity,
): Promise<T | undefined> => {
  const { masters, task, keys, clock, log, signal } = session;
  const name = sliceBlobName(vault, mailboxOf(record)!);
  const aad = sliceOutputAad(record.envelope, vault);
  let latePolls = 0;
  return retry<T | undefined>(withBackoff(session, MAX_POLL_PAUSE_MS), async () => {
    if (latePolls >= MAX_LATE_POLLS || signal.aborted) return undefined;
    const isLate = monotonic(clock) >= due;
    try {
      const blob = await downloads.run(() => masters.getBlob(task, name, { signal }));
      if (isLate) latePolls++;
      if (blob) {
        const plain = await open(keys.sealPrivateKey(), 'slice-output', unpackSealed(blob), aad);
        return read(decodeCanonical(plain));
      }
    } catch (error) {
      if (!signal.aborted)
        log.warn({ code: errorCode(error), vault }, "could not read a slice's message; asking again");
    }
    return AGAIN;
  });
};
const wrongSenderFault = (): EnclaveFault =>
  new EnclaveFault('EvidenceInvalid', 'The letter is not from the member of the set.');

/** Returns every member's masked output, or the silent members if the task can do without them. */
const collectOutputs = async (summing: SumContext): Promise<readonly ReceivedOutput[] | SetFinding | undefined> => {
  const { session, record, set } = summing;
  const digest = setDigest(record, set);
  const due = monotonic(session.clock) + maskingMs(taskPolicy(session));
  const readOutput = (message: unknown, signKey: string): ReceivedOutput => {
    const { payload, signature } = MaskedOutputMessage.parse(message);
    const signed = { ...masksOf(payload), signature };
    if (!verifyMasksSignature(signed, signKey, digest, session.genesisDigest)) throw wrongSenderFault();
    return { payload: { ...payload, masked: withPackedShares(payload.masked) }, signed };
  };
  const received: (ReceivedOutput | undefined)[] = [];
  while (!session.signal.aborted) {
    await Promise.all(
      set.members.map(async ({ vault, signKey }, member) => {
        received[member] ??= await awaitMessage(summing, vault, (message) => readOutput(message, signKey), due);
      }),
    );
    const silent = set.members.filter((_, member) => !received[member]).map(({ vault }) => vault);
    if (silent.length === 0) return received.filter((output) => output !== undefined);
    if (canSpare(record, silent.length)) return { kind: 'drop', code: 'OutputMissing', vaults: silent };
  }
  return undefined;
};

/** Removes the members' own masks as soon as enough members have sent their keys. */
const collectKeys = async (
  { session, record, set, downloads }: SumContext,
  sum: BlindedVector,
  addends: readonly Addend[],
): Promise<MaskedSumResult | undefined> => {
  const enough = new AbortController();
  // The keys arrive in the mailbox of the closed set.
  const closed: SumContext = {
    session: { ...session, signal: AbortSignal.any([session.signal, enough.signal]) },
    record: { ...record, maskSet: { ...set, stage: 'closed' } },
    set,
    downloads,
  };
  const keysByHolder = new Map<number, ReturnType<typeof packedKeys>>();
  let unmasked: MaskedSumResult | undefined;
  const acceptKeys = (message: unknown, holder: number): void => {
    const keys = ShareKeysMessage.parse(message);
    // Only the member knows the key to its share of its own mask, so this authenticates it.
    if (unlockedShare(addends[holder]!, holder, keys[holder]) === undefined) throw wrongSenderFault();
    if (!unmasked) {
      keysByHolder.set(holder, packedKeys(keys));
      unmasked = unmask(sum, addends, keysByHolder);
    }
    if (unmasked) enough.abort();
  };
  await Promise.all(
    set.members.map(({ vault }, holder) => awaitMessage(closed, vault, (message) => acceptKeys(message, holder))),
  );
  return unmasked;
};

/** Signs a finding about the set, and submits it to the masters. */
export const reportOnSet = async (
  { session, set }: Pick<SumContext, 'session' | 'set'>,
  finding: SetFinding,
): Promise<undefined> => {
  if (session.signal.aborted) return;
  if (finding.kind !== 'complete')
    session.log.warn({ set: set.number, ...finding }, 'the set has no sum; telling the masters why');
  const statement: SetReport = { task: session.task, set: set.number, finding };
  const signature = session.keys.sign('set.report', session.genesisDigest, statement);
  const isConfirmed = (record: TaskRecord): boolean =>
    hasEnded(record) || (finding.kind === 'complete' && isClosed(record));
  await submitUntilDecided(session, { type: 'set.report', statement, signature }, isConfirmed);
};

/**
 * Turns a failed sum into a finding for the masters. The sum can fail in three ways:
 *
 * - uneven: the pair masks don't cancel, and it is not known whose are wrong;
 * - misfit: some members sent invalid evidence, or data that don't match their commitments;
 * - disputed: some members disagree about the pair masks between them.
 */
const findingOf = (added: Exclude<MaskedSumResult, { kind: 'added' }>, { members }: MaskSet): SetFinding => {
  if (added.kind === 'uneven') return added;
  const vaults = added.members.map((member) => members[member]!.vault);
  return { kind: 'drop', code: added.kind === 'misfit' ? 'OutputMisfit' : 'MasksDisputed', vaults };
};

/** Returns the indices of the members whose evidence the masters' rule rejects. */
const membersWithInvalidEvidence = (
  { session, record }: SumContext,
  payloads: readonly ReceivedOutput['payload'][],
): number[] => {
  // The rule reads only the task's policy from the masters' state.
  const genesis = { ...session.genesis, policy: taskPolicy(session) };
  const context = { genesis, genesisDigest: session.genesisDigest, state: new State(), time: 0, height: 0n };
  const members: number[] = [];
  for (const [member, part] of survivingParts(record).entries()) {
    if (sliceFault(record, part, payloads[member]?.evidence, context)) members.push(member);
  }
  return members;
};

/** Checks each member's evidence, adds the masked outputs, and removes the remaining masks. */
const verifyAndAdd = async (
  summing: SumContext,
  payloads: readonly ReceivedOutput['payload'][],
): Promise<MaskedSumResult | undefined> => {
  const { record, set } = summing;
  const unproven = membersWithInvalidEvidence(summing, payloads);
  if (unproven.length > 0) return { kind: 'misfit', members: unproven };
  const addends = survivingParts(record).map(({ release }, i) => ({
    output: release.outputCommitment,
    masked: payloads[i]!.masked,
  }));
  const added = addMasked(addends, outputLength(record.plan), maskTerms(set));
  if (added.kind !== 'added' || set.stage === 'fixed') return added;
  await reportOnSet(summing, { kind: 'complete' });
  return collectKeys(summing, added.sum, addends);
};

/**
 * Returns undefined if this set yields no sum. The session's signal must abort when the set is
 * replaced.
 */
export const sumOfSet = async (
  session: EnclaveSession,
  record: DispatchedTask,
  set: MaskSet,
): Promise<SetSum | undefined> => {
  const summing = { session, record, set, downloads: new ConcurrencyLimiter(MAX_DOWNLOADS) };
  const received = await collectOutputs(summing);
  if (!received) return undefined;
  if ('kind' in received) return reportOnSet(summing, received);
  const payloads = received.map(({ payload }) => payload);
  const added = await verifyAndAdd(summing, payloads);
  if (!added) return undefined;
  if (added.kind !== 'added') return reportOnSet(summing, findingOf(added, set));
  const proof = { set: set.number, commitment: releasedSum(record)!, members: received.map(({ signed }) => signed) };
  return { sum: added.sum, payloads, proof };
};
