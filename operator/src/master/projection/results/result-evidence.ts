/** Finds the text of a result's `evidence.json`. The state holds only its digest (rules A3, A5). */
import { decodeCanonical, encodeCanonical, fromUtf8, utf8 } from '@scs/protocol/core';
import type { Block, Command } from '@scs/protocol/log';
import { taskEvidenceDigest } from '@scs/protocol/rules';
import { sliceEvidenceDigest, survivingParts, type SignedSliceEvidence, type TaskRecord } from '@scs/protocol/task';
import type { ResultFiles } from './result-files.ts';

type Evidence = Extract<Command, { type: 'aggregate.evidence' }>;
type Signed = Pick<Evidence, 'aggregate' | 'slices'>;
type BlockSource = (height: bigint) => Promise<Block | undefined>;

const evidenceText = ({ aggregate, slices }: Signed): string => fromUtf8(encodeCanonical({ aggregate, slices }));

/** Collects the survivors' evidence from the blocks that decided their releases. */
const releasedEvidence = async (
  record: TaskRecord,
  blockAt: BlockSource,
): Promise<SignedSliceEvidence[] | undefined> => {
  const parts = survivingParts(record);
  const byVault = new Map<string, SignedSliceEvidence | undefined>();
  for (const height of new Set(parts.map(({ release }) => release.height)))
    for (const command of (await blockAt(height))?.commands ?? [])
      if (command.type === 'slice.release' && command.receipt.task === record.uid)
        byVault.set(command.receipt.vault, command.evidence);
  const slices = parts.map(({ vault }) => byVault.get(vault));
  return slices.every((slice) => slice !== undefined) ? slices : undefined;
};

/** Returns undefined if this master lacks a block. */
export const evidenceInLog = async (record: TaskRecord, blockAt: BlockSource): Promise<string | undefined> => {
  const height = record.history.find(({ state }) => state === 'verifying')?.height;
  const block = height === undefined ? undefined : await blockAt(height);
  const command = block?.commands.find((c): c is Evidence => c.type === 'aggregate.evidence' && c.task === record.uid);
  const slices = command && record.wide ? await releasedEvidence(record, blockAt) : command?.slices;
  return command && slices && evidenceText({ aggregate: command.aggregate, slices });
};

const areReleased = (record: TaskRecord, slices: readonly SignedSliceEvidence[]): boolean =>
  slices.map(sliceEvidenceDigest).join() ===
  survivingParts(record)
    .map(({ release }) => release.evidence)
    .join();

/**
 * Returns the evidence already in the ConfigMap if it matches the certified digests. This avoids
 * reading blocks that may be in the archive.
 */
export const evidenceInConfigMap = (record: TaskRecord, found: ResultFiles | undefined): string | undefined => {
  try {
    const { aggregate, slices } = decodeCanonical(utf8(found?.data?.['evidence.json'] ?? '')) as Signed;
    const holds = taskEvidenceDigest(record, aggregate, slices) === record.evidence;
    return holds && (!record.wide || areReleased(record, slices)) ? evidenceText({ aggregate, slices }) : undefined;
  } catch {
    return undefined; // The file is altered or missing, so the caller reads the log.
  }
};
