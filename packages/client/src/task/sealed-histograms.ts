/**
 * A Task carries the histograms that its bounds came from, so that its result prints the same numbers whenever it is
 * opened (docs/design/intervals.md, "Correcting for clipping"). They are paid answers, so they are sealed like one.
 */
import { isDeepStrictEqual } from 'node:util';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import * as z from 'zod';
import { open, packSealed, seal, SealError, unpackSealed } from '@scs/proto';
import type { Task } from '@scs/protocol/resources';
import { CellWeights, MAX_SEALED_LENGTH, type Presentation } from '@scs/planner/formats';
import type { NormHistogram } from '@scs/statistics/answer';
import { ScsError } from '../errors.ts';
import { plannedParts, PRESENTATION, presentationIn, unverifiedPresentation } from './annotation.ts';

/** For each statement of a plan and each of its sums, the histogram behind its bound, or null. */
export type PlanHistograms = readonly (readonly (NormHistogram | null)[])[];

const Histogram = z
  .strictObject({
    values: z.array(z.number()),
    deviation: z.number().min(0),
    edges: z.array(z.number().positive()),
    weights: CellWeights.optional(),
    borrowed: z.strictObject({ times: z.int().min(1), size: z.number() }).optional(),
  })
  .refine(({ values, edges }) => values.length === edges.length + 1);
const Stored = z.array(z.array(Histogram.nullable()));

const MAX_JSON_BYTES = 4 * 1024 * 1024;
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } };

/**
 * Compresses the histograms, and seals them to the result key. Undefined if no Task has room for
 * them. The answer then says that it may be biased.
 */
export const sealHistograms = async (histograms: PlanHistograms, resultKey: string): Promise<string | undefined> => {
  const sealed = await seal(resultKey, 'task-histograms', brotliCompressSync(JSON.stringify(histograms), BROTLI));
  const text = Buffer.from(packSealed(sealed)).toString('base64');
  return text.length <= MAX_SEALED_LENGTH ? text : undefined;
};

const unsealed = async (text: string, resultSeed: string): Promise<PlanHistograms> => {
  const packed = await open(resultSeed, 'task-histograms', unpackSealed(Buffer.from(text, 'base64')));
  return Stored.parse(JSON.parse(brotliDecompressSync(packed, { maxOutputLength: MAX_JSON_BYTES }).toString()));
};

/**
 * Returns the sealed histograms for a manifest that is signed again with its plan. If its old
 * signature fails, an edit may have changed the result key. The histograms are then opened with
 * `resultSeed` and sealed again. Throws ScsError.
 */
export const keptHistograms = async (
  earlier: Pick<Task, 'metadata' | 'spec'>,
  presentation: Presentation,
  resultSeed: () => Promise<string>,
): Promise<string | undefined> => {
  const carried = unverifiedPresentation(earlier.metadata.annotations?.[PRESENTATION] ?? '');
  const text = carried?.sealedHistograms;
  if (!carried || !text || !isDeepStrictEqual(plannedParts(carried), plannedParts(presentation))) return undefined;
  if (presentationIn(earlier).kind === 'valid') return text;
  try {
    return await sealHistograms(await unsealed(text, await resultSeed()), earlier.spec.resultKey);
  } catch {
    throw new ScsError(
      'PresentationInvalid',
      `The manifest was changed after it was signed, and these keys don't open the histograms behind its bounds. Remove spec.sqlPlan to have it planned again.`,
    );
  }
};

/** Undefined if the Task carries none. `resultSeed` is the private result key. Throws ScsError. */
export const openHistograms = async (
  task: Pick<Task, 'metadata' | 'spec'>,
  resultSeed: string,
): Promise<PlanHistograms | undefined> => {
  const carried = presentationIn(task);
  const text = carried.kind === 'valid' ? carried.presentation.sealedHistograms : undefined;
  if (text === undefined) return undefined;
  try {
    return await unsealed(text, resultSeed);
  } catch (cause) {
    const problem = cause instanceof SealError ? 'are sealed to another key than its result' : 'are malformed';
    throw new ScsError(
      'PresentationInvalid',
      `The histograms of task/${task.metadata.name} ${problem}. Ask its SQL again.`,
    );
  }
};
