/**
 * Builds Settlement objects (rules P1, G7). Each shows one leaf, an entry of the certified state
 * that goes to the contracts. A leaf is a batch of tasks that settle together, or has another kind,
 * such as node rewards. `record.leaf` names that other kind, while `sources.leaf(key)` returns any
 * entry with its proof.
 *
 * A batch has an object as soon as its first task waits. The state `verifying_inputs` means that a
 * batch is due but not decided: each master is rebuilding it from its own state.
 */
import { formatSym, leafKinds, type LeafKind } from '@scs/protocol/core';
import { batchKey, decodeBatch, decodeDividendRoot, decodeNodeRewards, settlementSums } from '@scs/protocol/economy';
import type { SettlementRecord, State } from '@scs/protocol/log';
import { economyIn, leafName, nextPendingBatch, policyInForce, waitingCount } from '@scs/protocol/rules';
import { proofField } from './results/proof.ts';
import type { ProjectionSources, DesiredObject } from './desired-object.ts';

/** Settlements accumulate without limit, so only the newest of each kind get an object. */
const MAX_SHOWN = 200n;

/** A record's name is a batch's number, such as `7`, or that of another leaf: `node-rewards-7`. */
const objectNameOf = (recordName: string): string => `settlement-${recordName}`;

const collectingBatchObject = (
  { state, genesis }: ProjectionSources,
  { number, epoch }: SettlementRecord,
): DesiredObject => {
  const due = nextPendingBatch(state, policyInForce({ genesis, state }))?.due ?? Infinity;
  return {
    spec: { kind: 'batch', number: Number(number), epoch, taskCount: waitingCount(state, epoch) },
    status: { observedGeneration: 1, state: due <= state.must('meta').time ? 'verifying_inputs' : 'collecting' },
  };
};
const batchObject = ({ state }: ProjectionSources, record: SettlementRecord): DesiredObject | undefined => {
  const bytes = state.map.get(batchKey(record.number));
  if (!bytes) return undefined;
  const batch = decodeBatch(bytes);
  const sums = settlementSums(batch);
  return {
    spec: {
      kind: 'batch',
      number: Number(record.number),
      epoch: record.epoch,
      taskCount: Number(batch.taskCount),
      tasksRoot: batch.tasksRoot,
    },
    status: {
      observedGeneration: 1,
      state: record.state,
      taken: formatSym(sums.debits),
      distributed: formatSym(sums.credits + sums.dividends + sums.treasury),
      ...(record.transaction && {
        transaction: record.transaction.hash,
        ledgerVersion: record.transaction.version.toString(),
      }),
    },
  };
};
/** Returns the amount that a leaf pays out. A penalty's amount is unknown until it is applied. */
const distributedAmount = (kind: LeafKind, bytes: Uint8Array): bigint | undefined => {
  if (kind === 'node-rewards') return decodeNodeRewards(bytes).transfers.reduce((sum, { amount }) => sum + amount, 0n);
  return kind === 'dividends' ? decodeDividendRoot(bytes).total : undefined;
};
const leafObject = (
  { state }: ProjectionSources,
  kind: LeafKind,
  { number, epoch, state: progress }: SettlementRecord,
): DesiredObject | undefined => {
  const bytes = state.map.get(`${kind}/${number}`);
  if (!bytes) return undefined;
  const distributed = distributedAmount(kind, bytes);
  return {
    spec: { kind, number: Number(number), epoch, taskCount: 0 },
    status: {
      observedGeneration: 1,
      state: progress,
      ...(distributed !== undefined && { distributed: formatSym(distributed) }),
    },
  };
};

const nextNumberOfKind = (state: State, { leaf }: SettlementRecord): bigint =>
  leaf ? economyIn(state).next[leaf] : state.must('meta').nextBatch;

/** Whether the key is that of a record with a Settlement object. */
export const isSettlementShown = (state: State, key: string): boolean => {
  const record = key.startsWith('settlement/') ? state.get('settlement', key.slice('settlement/'.length)) : undefined;
  return record !== undefined && record.number >= nextNumberOfKind(state, record) - MAX_SHOWN;
};

const objectWithoutProof = (sources: ProjectionSources, record: SettlementRecord): DesiredObject | undefined => {
  if (record.state === 'collecting') return collectingBatchObject(sources, record);
  return record.leaf ? leafObject(sources, record.leaf, record) : batchObject(sources, record);
};

export const settlementObject = (sources: ProjectionSources, name: string): DesiredObject | undefined => {
  const { state, leaf } = sources;
  const recordName = name.replace(/^settlement-/, '');
  const key = `settlement/${recordName}`;
  const record = state.get('settlement', recordName);
  if (!record || !isSettlementShown(state, key)) return undefined;
  const object = objectWithoutProof(sources, record);
  if (!object) return undefined;
  return { ...object, status: { ...object.status, ...proofField(leaf(key)) } };
};

/** Returns the last `MAX_SHOWN` numbers below `next`. Numbers start at 1. */
const newestNumbers = (next: bigint): bigint[] => {
  const from = next > MAX_SHOWN ? next - MAX_SHOWN : 1n;
  return Array.from({ length: Number(next - from) }, (_, i) => from + BigInt(i));
};

/** Returns the names of all Settlement objects that should exist. */
export const settlementNames = (state: State): readonly string[] => {
  const { nextBatch } = state.must('meta');
  const { next } = economyIn(state);
  const batches = newestNumbers(nextBatch).map(String);
  const isCollecting = state.get('settlement', String(nextBatch)) !== undefined;
  if (isCollecting) batches.push(String(nextBatch));
  const otherLeaves = leafKinds.flatMap((kind) => newestNumbers(next[kind]).map((number) => leafName(kind, number)));
  return [...batches, ...otherLeaves].map(objectNameOf);
};
