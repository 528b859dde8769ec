/**
 * Finds the text of a result's `evidence.json`. The state holds only its digest (rules A3, A5).
 * The file has the signed evidence of the aggregate and of each Vault's slice. One command carries
 * both, except for a wide task, whose many Vaults each send their evidence with their release.
 */
import { decodeCanonical, encodeCanonical, fromUtf8, utf8 } from '@scs/protocol/core';
import type { Block, Command } from '@scs/protocol/log';
import { taskEvidenceDigest } from '@scs/protocol/rules';
import { sliceEvidenceDigest, survivingParts, type SignedSliceEvidence, type TaskRecord } from '@scs/protocol/task';
import type { ResultFiles } from './result-files.ts';

type EvidenceCommand = Extract<Command, { type: 'aggregate.evidence' }>;
type SignedEvidence = Pick<EvidenceCommand, 'aggregate' | 'slices'>;
type BlockSource = (height: bigint) => Promise<Block | undefined>;

const evidenceText = ({ aggregate, slices }: SignedEvidence): string =>
  fromUtf8(encodeCanonical({ aggregate, slices }));

/**
 * Collects the evidence of the survivors, the Vaults whose outputs make up the result, from the
 * blocks that decided their releases.
 */
const releasedEvidence = async (
  record: TaskRecord,
  blockAt: BlockSource,
): Promise<SignedSliceEvidence[] | undefined> => {
  const parts = survivingParts(record);
  const byVault = new Map<string, SignedSliceEvidence | undefined>();
  const heights = new Set(parts.map(({ release }) => release.height));
  for (const height of heights) {
    const block = await blockAt(height);
    for (const command of block?.commands ?? []) {
      if (command.type === 'slice.release' && command.receipt.task === record.uid)
        byVault.set(command.receipt.vault, command.evidence);
    }
  }
  const slices = parts.map(({ vault }) => byVault.get(vault));
  return slices.every((slice) => slice !== undefined) ? slices : undefined;
};

/** Returns undefined if this master lacks a block. */
export const evidenceInLog = async (record: TaskRecord, blockAt: BlockSource): Promise<string | undefined> => {
  const height = record.history.find(({ state }) => state === 'verifying')?.height;
  if (height === undefined) return undefined;
  const block = await blockAt(height);
  const command = block?.commands.find(
    (c): c is EvidenceCommand => c.type === 'aggregate.evidence' && c.task === record.uid,
  );
  if (!command) return undefined;
  const slices = record.wide ? await releasedEvidence(record, blockAt) : command.slices;
  if (!slices) return undefined;
  return evidenceText({ aggregate: command.aggregate, slices });
};

const matchesReleases = (record: TaskRecord, slices: readonly SignedSliceEvidence[]): boolean => {
  const digests = slices.map(sliceEvidenceDigest);
  const certifiedDigests = survivingParts(record).map(({ release }) => release.evidence);
  return digests.join() === certifiedDigests.join();
};

/**
 * Returns the evidence already in the ConfigMap if it matches the certified digests. This avoids
 * reading blocks that may be in the archive.
 */
export const evidenceInConfigMap = (record: TaskRecord, found: ResultFiles | undefined): string | undefined => {
  try {
    const { aggregate, slices } = decodeCanonical(utf8(found?.data?.['evidence.json'] ?? '')) as SignedEvidence;
    if (taskEvidenceDigest(record, aggregate, slices) !== record.evidence) return undefined;
    if (record.wide && !matchesReleases(record, slices)) return undefined;
    return evidenceText({ aggregate, slices });
  } catch {
    return undefined; // The file is altered or missing, so the caller reads the log.
  }
};
