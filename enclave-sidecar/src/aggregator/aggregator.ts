/**
 * The aggregator's enclave runs these steps (M1, M2, M4, M5, S5):
 *
 *   1. It attests itself and waits until the masters have fixed whose outputs enter the result.
 *   2. It collects their masked outputs and adds them up (`masked-sum.ts`).
 *   3. It suppresses small cells, proves the remaining numbers, and seals them to the submitter.
 *   4. It signs evidence that ties the result to the outputs.
 *
 * For a join it is the joiner, which merges rows in place of step 2 and proves nothing (`join/`).
 *
 * A task that was dispatched under an earlier protocol version has no masks
 * (`legacy/collect-unmasked.ts`). The outputs of individual Vaults are never logged or stored.
 */
import type { Attestation } from '@scs/protocol/attestation';
import type { Command } from '@scs/protocol/log';
import {
  blobDigest,
  encodeTaskResult,
  envelopeAad,
  mayAggregate,
  resultBlobName,
  survivingParts,
  wasDispatched,
  withOpening,
  type AggregateEvidence,
  type DispatchedTask,
  type SignedSliceEvidence,
  type TaskRecord,
} from '@scs/protocol/task';
import { packSealed, seal } from '@scs/proto';
import { collectPart } from './legacy/collect-unmasked.ts';
import { sumOutputs } from '../combine.ts';
import { reportOnSet, sumOfSet, type SetSum } from './masked-sum.ts';
import { joinSet } from '../join/joiner.ts';
import { withPartsOf } from '../read-leaf.ts';
import { outcomeOf, type AggregateOutcome } from '../round.ts';
import {
  becomeReady,
  currentEnding,
  forEachMailbox,
  hasEnded,
  isDispatched,
  runWhile,
  storeBlob,
  submitUntilDecided,
  type EnclaveEnding,
  type EnclaveSession,
} from '../session.ts';

const currentAggregator = (record: TaskRecord): string | undefined => record.aggregators?.[record.aggregator ?? 0];
const isOurs = (record: TaskRecord, { subject, keys }: EnclaveSession): boolean =>
  currentAggregator(record) === subject && record.aggregatorEnclave?.sealKey === keys.sealKey;
const wasReplaced = (record: TaskRecord, { keys }: EnclaveSession): boolean =>
  record.formerAggregatorEnclaves?.includes(keys.sealKey) ?? false;

const sumWithoutMasks = async (session: EnclaveSession, record: DispatchedTask): Promise<SetSum | undefined> => {
  const collecting = { session, envelope: record.envelope, plan: record.plan };
  const payloads = await Promise.all(survivingParts(record).map((part) => collectPart(part, collecting)));
  if (!payloads.every((payload) => payload !== undefined)) return undefined;
  const numbers = sumOutputs(payloads.map(({ output }) => output));
  return { sum: { numbers, blinding: 0n }, payloads };
};

/**
 * A result, and what ties it to the slices' outputs: `sum` is the proof of a masked sum, and
 * `joined` is the commitment to a join's result.
 */
interface Aggregated extends AggregateOutcome, Pick<AggregateEvidence, 'sum' | 'joined'> {
  readonly slices: readonly SignedSliceEvidence[];
}

/** Seals a result and signs the evidence for it. */
const sealAndSignResult = async (
  { keys, subject, genesisDigest }: EnclaveSession,
  attestation: Attestation,
  record: DispatchedTask,
  { result, model, slices, ...ties }: Aggregated,
): Promise<{ readonly blob: Uint8Array; readonly command: Command }> => {
  const { envelope } = record;
  const blob = packSealed(
    await seal(record.spec.resultKey, 'task-result', encodeTaskResult(result, model), envelopeAad(envelope)),
  );
  const evidence: AggregateEvidence = {
    envelope,
    attestation,
    signKey: keys.signKey,
    sealKey: keys.sealKey,
    enterprise: subject,
    inputs: survivingParts(record).map(({ vault, release }) => ({ vault, outputCommitment: release.outputCommitment })),
    sealedResult: blobDigest(blob),
    ...ties,
  };
  const signature = keys.sign('aggregate.evidence', genesisDigest, evidence);
  return {
    blob,
    command: {
      type: 'aggregate.evidence',
      task: record.uid,
      aggregate: { evidence, signature },
      // In a task with many Vaults (`wide`), each slice's evidence came with its release.
      slices: record.wide ? [] : [...slices],
    },
  };
};

/** Adds the slices' outputs and builds the result. Returns undefined if this set yields none. */
const aggregateBySum = async (session: EnclaveSession, record: DispatchedTask): Promise<Aggregated | undefined> => {
  const setSum = await (record.maskSet ? sumOfSet(session, record, record.maskSet) : sumWithoutMasks(session, record));
  if (!setSum) return undefined;
  const { sum, payloads, proof } = setSum;
  const outcome = await outcomeOf(session, record, sum.numbers, payloads);
  if (!outcome) return undefined;
  const slices = payloads.map(({ evidence }) => evidence);
  if (!proof) return { ...outcome, slices };
  const result = withOpening(outcome.result, record.plan, proof.commitment, sum);
  return { ...outcome, sum: proof, result, slices };
};

/** Joins the slices' rows. Returns undefined if this set yields no result. */
const aggregateByJoin = async (session: EnclaveSession, record: DispatchedTask): Promise<Aggregated | undefined> => {
  const outcome = await joinSet(session, record);
  if (!outcome) return undefined;
  if (outcome.kind === 'misfit')
    return reportOnSet(
      { session, set: record.maskSet! },
      { kind: 'drop', code: 'OutputMisfit', vaults: outcome.vaults },
    );
  return { result: outcome.result, joined: outcome.commitment, slices: outcome.slices };
};

/** Computes the current set's result, stores it sealed, and submits its evidence. */
const aggregateSet = async (
  session: EnclaveSession,
  attestation: Attestation,
  followed: DispatchedTask,
): Promise<void> => {
  session.enter('collecting');
  const record = await withPartsOf(session, followed, { vaults: ['*'] });
  if (!record) return;
  const aggregated =
    record.plan.kind === 'join' ? await aggregateByJoin(session, record) : await aggregateBySum(session, record);
  if (!aggregated) return;
  const { blob, command } = await sealAndSignResult(session, attestation, record, aggregated);
  session.enter('submitting');
  await storeBlob(session, resultBlobName(blobDigest(blob)), blob, 'the sealed result');
  await submitUntilDecided(session, command, hasEnded);
  session.log.info({ slices: aggregated.slices.length }, 'aggregate evidence submitted');
};

const setNumberOf = (record: TaskRecord): number => record.maskSet?.number ?? 0;

/**
 * Aggregates each mask set in turn until the session aborts. A mask set lists the slices of the
 * `survivors`, the Vaults whose outputs enter the result. When a member fails, the masters may
 * certify a new set with a higher number. An unmasked task needs one pass.
 */
export const aggregate = async (session: EnclaveSession, attestation: Attestation): Promise<void> => {
  if (session.view.latest?.plan?.kind === 'join')
    return forEachMailbox(session, async (current, record) => {
      if (wasDispatched(record)) await aggregateSet(current, attestation, record);
    });
  let setNumber = -1;
  const hasNewSet = (record: TaskRecord): boolean =>
    isOurs(record, session) && record.survivors !== undefined && setNumberOf(record) > setNumber;
  const hasSameSet = (record: TaskRecord): boolean => setNumberOf(record) === setNumber;
  for (;;) {
    session.enter('waiting');
    const record = await session.view.until(hasNewSet, session.signal);
    if (!record || !wasDispatched(record)) return;
    setNumber = setNumberOf(record);
    await runWhile(session, hasSameSet, (current) => aggregateSet(current, attestation, record));
  }
};

/**
 * Runs until the task ends or another aggregator takes over. Throws EnclaveFault on a permanent
 * failure.
 */
export const runAggregator = async (session: EnclaveSession): Promise<EnclaveEnding> => {
  const mayStart = (record: TaskRecord): boolean =>
    hasEnded(record) || (isDispatched(record) && mayAggregate(record, session.subject));
  const first = await session.view.until(mayStart, session.signal);
  if (!first) return 'Stopped';
  if (hasEnded(first)) return 'TaskEnded';
  const { decided, attestation } = await becomeReady(session);
  if (decided !== 'decided') return decided;
  const isNeeded = (record: TaskRecord): boolean => !hasEnded(record) && !wasReplaced(record, session);
  await runWhile(session, isNeeded, (current) => aggregate(current, attestation));
  return currentEnding(session);
};
