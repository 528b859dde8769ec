/**
 * Builds the files of a result that prove its payment (rules P1, P3). Tasks are settled in batches.
 * Each task is one leaf of a Merkle tree, and the certified batch holds that tree's root.
 */
import { encodeCanonical, fromHex, fromUtf8, hex, MASTERS } from '@scs/protocol/core';
import {
  batchKey,
  decodeBatch,
  encodeSettlementLeaf,
  installmentRoot,
  MAX_TRANSFERS,
  listPath,
  rootFromPath,
} from '@scs/protocol/economy';
import type { SettlementRecord, State } from '@scs/protocol/log';
import { settlementLeafOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import type { Log } from '../../log/log.ts';
import { leafFile } from './proof.ts';

const HEX_DIGESTS = /[0-9a-f]{64}/g;

/** Caches the last batch's leaves. A decided batch never changes, and its tasks ask in a row. */
let lastLeaves: { readonly tasks: readonly string[]; readonly leaves: readonly Uint8Array[] } | undefined;
const leavesOf = ({ tasks }: SettlementRecord, state: State): readonly Uint8Array[] => {
  if (lastLeaves?.tasks !== tasks) {
    const leaves = tasks.map((uid) => encodeSettlementLeaf(settlementLeafOf(state.must('task', uid))));
    lastLeaves = { tasks, leaves };
  }
  return lastLeaves.leaves;
};

/** Returns the Merkle path in an existing `settlement.json`, without verifying it. */
const pathInFile = (text: string | undefined): readonly Uint8Array[] => (text?.match(HEX_DIGESTS) ?? []).map(fromHex);

/** Returns `settlement.json`: the index, count and Merkle path of the task's leaf in its batch. */
export const settlementFile = (record: TaskRecord, state: State, oldFile: string | undefined): string | undefined => {
  if (record.batch === undefined) return undefined;
  const batch = state.get('settlement', String(record.batch));
  if (!batch) return undefined;
  const batchBytes = state.map.get(batchKey(batch.number));
  if (!batchBytes) return undefined;
  const index = batch.tasks.indexOf(record.uid);
  const count = batch.tasks.length;
  // Reuse a valid path, because building one reads every record of the batch, often from disk.
  const oldPath = pathInFile(oldFile);
  const oldRoot = rootFromPath(index, count, encodeSettlementLeaf(settlementLeafOf(record)), oldPath);
  const isOldPathValid = oldRoot !== undefined && hex(oldRoot) === decodeBatch(batchBytes).tasksRoot;
  const path = isOldPathValid ? oldPath : listPath(index, leavesOf(batch, state));
  return fromUtf8(encodeCanonical({ index, count, path: path.map(hex) }));
};

/**
 * A task with fewer Vaults fits into one batch. Besides the transfers to its Vaults' enterprises,
 * it has a debit, and transfers to the masters and its aggregator.
 */
const MIN_VAULTS_FOR_INSTALLMENTS = MAX_TRANSFERS - 1 - MASTERS;

/** Returns the batches that paid a part of the task's charge before its last one (P1). */
export const installmentFiles = (record: TaskRecord, log: Pick<Log, 'leaf'>): Record<string, string> => {
  const files: Record<string, string> = {};
  if (record.batch === undefined || record.parts.length < MIN_VAULTS_FOR_INSTALLMENTS) return files;
  const root = installmentRoot(settlementLeafOf(record));
  for (let batchesBack = 1n; ; batchesBack++) {
    const leaf = log.leaf(batchKey(record.batch - batchesBack));
    if (!leaf || decodeBatch(fromHex(leaf.value)).tasksRoot !== root) return files;
    files[`installment-${batchesBack}.leaf`] = leafFile(leaf);
  }
};
