/**
 * Opens the sealed result of a proof with the submitter's key, and checks it against the certified
 * record.
 */
import { explain, type Note } from '@scs/protocol/core';
import { blobDigest, type TaskRecord, type TaskResult } from '@scs/protocol/task';
import { readSeed } from '../keys/key-folder.ts';
import { ScsError } from '../errors.ts';
import { openHistograms, type PlanHistograms } from '../task/sealed-histograms.ts';
import { numbersProblem } from '../verify/sum.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import { shapeProblem } from '../verify/execution.ts';
import { openResult } from './open-result.ts';
import type { TaskProof } from './proof.ts';

export interface OpenedProof {
  readonly record: TaskRecord | undefined;
  readonly result: TaskResult;
  /** Set for an answer to SQL whose bounds came from histograms. */
  readonly histograms?: PlanHistograms | undefined;
  /** Say that a known fault has touched it. Only `openJudged` sets them. */
  readonly faultNotes?: readonly Note[];
}

/** `keys` is the submitter's key folder. Throws ScsError. */
export const openProof = async ({ task, bundle }: TaskProof, keys: string): Promise<OpenedProof> => {
  const record = tryDecodeTaskRecord(bundle.task);
  const { result: publishedResult, envelopeDigest } = task.status ?? {};
  if (!envelopeDigest || blobDigest(bundle.sealed) !== publishedResult?.digest)
    throw new ScsError(
      'ResultMismatch',
      'The sealed result is not the one that the status names. See kubectl symphony verify.',
    );
  const seed = await readSeed(keys, 'result.key');
  const result = await openResult(bundle.sealed, seed, envelopeDigest);
  if (record?.rejection) throw new ScsError(record.rejection.code, explain(record.rejection));
  // If the Vaults masked their outputs, the aggregator has proven their sum (rule M3).
  const problem = record?.masked && (numbersProblem(record, result) ?? shapeProblem(record, result));
  if (problem)
    throw new ScsError(
      'ResultMismatch',
      `The aggregator's proof fails: ${problem}. Object at once: kubectl symphony challenge --help.`,
    );
  return { record, result, histograms: await openHistograms(task, seed) };
};
