/** Each check names its problem even in a record that two masters have certified. */
import { expect, test } from 'vitest';
import type { Batch } from '@scs/protocol/economy';
import type { TaskRecord } from '@scs/protocol/task';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { settledTask } from '../testing/settled-task.ts';
import { containing, stub } from '../testing/stubs.ts';
import { inputOf } from '../testing/verify-input.ts';
import type { ProofCheck } from './check.ts';
import { verifyContextOf, type VerifyContext } from './context.ts';
import {
  aggregateCheck,
  aggregatorCheck,
  openingCheck,
  releaseStatementCheck,
  sealedResultCheck,
} from './execution.ts';
import {
  envelopeMatchCheck,
  historyCheck,
  manifestCheck,
  planCheck,
  policyCheck,
  projectionCheck,
  taskRecordCheck,
  vaultsCheck,
} from './request.ts';
import { batchCheck, chainCheck, feeCheck, payoutCheck, settlementLeafCheck } from './settlement.ts';
import { buildsOf, sourceNamed, sourceRebuilt } from './source.ts';
import { verifyTask } from './verify-task.ts';

const settled = await settledTask();
const good = verifyContextOf(await inputOf(settled));
const { record, task, genesis } = settled;
const { history, parts, spec } = record;
const batch = good.batch()!;
const OTHER = 'ab'.repeat(32);

const inRecord = (change: Partial<Record<keyof TaskRecord, unknown>>) => ({
  record: () => stub({ ...record, ...change }),
});
const inPart = (change: object) => inRecord({ parts: parts.with(0, { ...parts[0]!, ...change }) });
const inHistory = (at: number, change: object) =>
  inRecord({ history: history.with(at, { ...history.at(at)!, ...change }) });
const inSpec = (change: object) => ({ task: { ...task, spec: { ...spec, ...change } } });
const inSignature = (change: object) => inSpec({ authorization: { ...spec.authorization, ...change } });
const inStatus = (change: object) => ({ task: { ...task, status: { ...task.status, ...change } } });
const inEnvelope = (change: object) => ({ envelope: () => ({ ...good.envelope(), ...change }) });
const inAsked = (change: object) =>
  inEnvelope({ vaults: good.envelope().vaults.map((one) => ({ ...one, ...change })) });
const inBatch = (change: Partial<Batch>) => ({ batch: () => ({ ...batch, ...change }) });
const inBundle = (change: object) => ({ bundle: { ...good.bundle, ...change } });
const inResult = (change: object) => ({
  opening: { kind: 'opened' as const, result: { ...settled.result, ...change } },
});
const inCell = (change: object) =>
  inResult({ cells: settled.result.cells.with(0, { ...settled.result.cells[0]!, ...change }) });
const choosing = (vaults: object) => inRecord({ spec: { ...spec, coordination: { vaults } } });
const expiringAfter = (ms: number) => inSignature({ expiry: new Date(history[0]!.time + ms).toISOString() });
const receiptCheck = (context: VerifyContext) => releaseStatementCheck(context, 'alder/shoppers');
/** The batch holds two tasks of one price, so half of its dividends and treasury are this one's. */
const toTreasury = (amount: bigint) =>
  inBatch({ dividends: batch.dividends - amount, treasury: batch.treasury + amount });

test.each<[string, (context: VerifyContext) => ProofCheck, Partial<VerifyContext>]>([
  ['no authorization', manifestCheck, inSpec({ authorization: undefined })],
  ["not the submitter's", manifestCheck, inSignature({ publicKey: OTHER })],
  ["not the submitter's", manifestCheck, inSpec({ submitter: `0x${OTHER}` })],
  ['holds', manifestCheck, { genesis: { ...genesis, actors: [] } }],
  ['no time', manifestCheck, inSignature({ expiry: 'soon' })],
  ['the uid differs', taskRecordCheck, inRecord({ uid: 'a' })],
  ['lacks it', policyCheck, {}],
  ['not policy/1', policyCheck, inBundle({ policy: good.bundle.task })],
  ['begins with resolving', historyCheck, inRecord({ history: history.slice(1) })],
  ['dispatched may not', historyCheck, inRecord({ history: history.toSpliced(1, 1) })],
  ['resolving may not', historyCheck, inHistory(1, { height: 0n })],
  ['resolving may not', historyCheck, inHistory(1, { time: 0 })],
  ['last state', historyCheck, inRecord({ state: 'verifying' })],
  ['ahead', historyCheck, inHistory(-1, { height: good.bundle.task.certificate.head.height + 1n })],
  ['holds', historyCheck, expiringAfter(1)],
  ['expired', historyCheck, expiringAfter(0)],
  ['holds', historyCheck, { ...expiringAfter(0), ...inRecord({ spec: { round: {} } }) }],
  ['expired', historyCheck, { ...inSpec({ authorization: undefined }), ...inRecord({ spec: { round: {} } }) }],
  ['the spec differs', projectionCheck, inSpec({ maxFee: '11' })],
  ['the state differs', projectionCheck, inRecord({ state: 'verifying' })],
  ['result digest', projectionCheck, inStatus({ result: undefined })],
  ['the history differs', projectionCheck, inHistory(1, { reason: 'Late' })],
  ['the quote differs', projectionCheck, inRecord({ quote: 1n })],
  ['the charge differs', projectionCheck, inRecord({ charge: 1n })],
  ['the batch differs', projectionCheck, inRecord({ batch: 9n })],
  ['the transaction differs', projectionCheck, inRecord({ transaction: undefined })],
  ['list of Vaults', projectionCheck, inPart({ refusal: { code: 'Late' } })],
  ['holds', projectionCheck, inStatus({ fee: undefined, vaults: undefined, settlement: undefined })],
  ['holds', projectionCheck, { ...inRecord({ aggregator: 1 }), ...inStatus({ aggregator: record.aggregators![1] }) }],
  ['no envelope', envelopeMatchCheck, inRecord({ envelope: undefined })],
  ['the digest differs', envelopeMatchCheck, inRecord({ envelope: OTHER })],
  ['its quote differs', envelopeMatchCheck, inRecord({ quote: 1n })],
  ['its vaults differs', envelopeMatchCheck, inPart({ state: 'absent' })],
  ['holds', envelopeMatchCheck, inRecord({ parts: [...parts, { vault: 'z/z', state: 'refused' }] })],
  ['neither', planCheck, inEnvelope({ semanticVersion: OTHER })],
  ['does not resolve', planCheck, inSpec({ query: { ...spec.query, groupBy: 'nothing' } })],
  ['the plan differs', planCheck, inSpec({ usage: 'analytics' })],
  ['does not choose', vaultsCheck, choosing({ names: ['alder/shoppers'] })],
  ['does not choose', vaultsCheck, choosing({ largest: 2 })],
  ['holds', vaultsCheck, choosing({ largest: 3, names: record.survivors })],
  ['birch/shoppers is not in a namespace', vaultsCheck, inAsked({ enterprise: parts[0]!.enterprise })],
  ['holds', vaultsCheck, { genesis: { ...genesis, actors: [] } }],
  ['namespace', vaultsCheck, { genesis: { ...genesis, actors: [] }, ...inEnvelope({ protocolVersion: 1 }) }],
  ['that delivered', vaultsCheck, inPart({ refusal: {} })],
  ['released nothing', vaultsCheck, inPart({ state: 'ready' })],
  ['holds', vaultsCheck, inEnvelope({ quorum: 3n })],
  ['fewer', vaultsCheck, inEnvelope({ quorum: 4n })],
  ['has no part', receiptCheck, inRecord({ parts: [] })],
  ['no receipt', receiptCheck, inPart({ release: undefined })],
  ["not the envelope's", receiptCheck, inEnvelope({ vaults: [] })],
  ['more than it had reserved', receiptCheck, inAsked({ reservedMicroRho: 124_999n })],
  ['names none', aggregatorCheck, inRecord({ aggregator: undefined })],
  ['its enterprise', aggregatorCheck, inRecord({ affiliation: record.aggregators![0] })],
  ['in the evidence', aggregatorCheck, inRecord({ aggregator: 1 })],
  ['the ranking differs', aggregatorCheck, inEnvelope({ aggregators: [] })],
  ['holds', aggregatorCheck, inEnvelope({ aggregators: [], protocolVersion: 1 })],
  ['number of slices', aggregateCheck, inRecord({ survivors: undefined })],
  ['not the certified one', aggregateCheck, inRecord({ evidence: OTHER })],
  ['certified digest', sealedResultCheck, inRecord({ sealedResult: OTHER })],
  ["aggregator's digest", sealedResultCheck, inBundle({ sealed: Uint8Array.of(1) })],
  ['no plan', openingCheck, inRecord({ plan: undefined })],
  ['epsilon differs', openingCheck, inResult({ epsilon: 1n })],
  ['share of the noise', openingCheck, inResult({ noiseShares: {} })],
  ['list of numbers', openingCheck, inResult({ numbers: [] })],
  ['list of cells', openingCheck, inCell({ label: 'other' })],
  ['not the values', openingCheck, inCell({ count: undefined, values: [1n] })],
  ['holds', openingCheck, inCell({ count: 60n })],
  ['below the minimum', openingCheck, inCell({ count: 59n })],
  ['no charge', feeCheck, inRecord({ charge: undefined })],
  ['no charge', feeCheck, inRecord({ quote: undefined })],
  ['no charge', feeCheck, inRecord({ plan: undefined })],
  ['the charge differs', feeCheck, inPart({ state: 'absent' })],
  ['the quote differs', feeCheck, inEnvelope({ quote: 1n })],
  ['above', feeCheck, { ...inEnvelope({ quote: 1n }), ...inRecord({ quote: 1n }) }],
  ['above', feeCheck, inRecord({ maxFee: record.quote! - 1n })],
  ['holds', feeCheck, inRecord({ maxFee: record.quote })],
  ['root of tasks', settlementLeafCheck, inBatch({ taskCount: 3n })],
  ['is missing', batchCheck, { ...inBundle({ batch: undefined }), ...inStatus({ state: 'verifying' }) }],
  ['is missing', batchCheck, { ...inBundle({ settlement: undefined }), ...inRecord({ state: 'verifying' }) }],
  [
    'not settled yet',
    batchCheck,
    { ...inBundle({ batch: undefined }), ...inStatus({ state: 'verifying' }), ...inRecord({ state: 'verifying' }) },
  ],
  ['not that of', batchCheck, inRecord({ batch: 9n })],
  ['the number differs', batchCheck, inBatch({ number: 9n })],
  ['the epoch differs', batchCheck, inRecord({ verifiedEpoch: 9 })],
  ['holds', payoutCheck, toTreasury(batch.dividends / 2n)],
  ['holds', payoutCheck, toTreasury(-batch.treasury / 2n)],
  ['more than the charge', payoutCheck, inBatch({ taskCount: 1n })],
  ['less than the charge', payoutCheck, inBatch({ debits: [{ ...batch.debits[0]!, account: `0x${OTHER}` }] })],
  [
    'paid less',
    payoutCheck,
    inBatch({ credits: batch.credits.slice(1), treasury: batch.treasury + batch.credits[0]!.amount }),
  ],
  ['get less', payoutCheck, toTreasury(batch.dividends / 2n + 1n)],
  ['get less', payoutCheck, toTreasury(-batch.treasury / 2n - 1n)],
  ['batch 0: it is no installment', payoutCheck, inBundle({ installments: [good.bundle.batch] })],
  ['number of tasks', chainCheck, inBatch({ taskCount: 3n })],
  ['no such batch', chainCheck, { chain: { ...settled.chain, batch: undefined } }],
])('%s (%#)', (said, checkOf, change) => {
  const { problem, skipped } = checkOf({ ...good, ...change });
  expect(problem ?? skipped ?? 'holds').toContain(said);
});

test('each line says what it rests on', () => {
  const checks = verifyTask({ ...good, ...inStatus({ policyVersion: 2 }) }).filter(
    ({ name }) => !/birch|cedar/.test(name),
  );
  const restingOn = (wanted: string) =>
    checks
      .filter(({ basis }) => basis === wanted)
      .map(({ name }) => name)
      .join(', ');
  expect(['signature', 'certificate', 'attestation', 'seal', 'chain', 'recomputation'].map(restingOn)).toEqual([
    'manifest, receipt alder/shoppers',
    'task-record, policy, envelope, batch',
    'slice alder/shoppers, aggregate',
    'opening',
    'chain',
    'history, projection, envelope-fits, plan, vaults, aggregator, sealed-result, masks, sum, numbers, fee, settlement-leaf, payout',
  ]);
});

test('the source is unknown, named by the policy, or rebuilt', () => {
  const build = { field: 'measurement', value: MEASUREMENT, commit: undefined, policyVersion: 1 } as const;
  expect(buildsOf([good])).toEqual([build]);
  expect(sourceNamed([build], genesis)).toMatchObject({
    basis: 'certificate',
    skipped: containing(`measurement ${MEASUREMENT}.`),
  });
  const builds = [
    { ...build, commit: 'a' },
    { ...build, commit: 'b', policyVersion: 2 },
  ];
  expect(sourceNamed(builds, genesis)).toEqual({
    name: 'source',
    basis: 'certificate',
    proves: expect.stringMatching(
      /commit a and commit b, .* the genesis and two masters \(policy version 2\).* simulated/,
    ),
  });
  expect(sourceRebuilt(builds, genesis, undefined)).toEqual({
    name: 'source',
    basis: 'recomputation',
    proves: containing('commit b: a build'),
  });
});
