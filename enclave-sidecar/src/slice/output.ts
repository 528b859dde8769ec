/**
 * Turns a slice's exact result into what it releases (rules B6, B7, T1). This happens once, after
 * all ranges are counted. The numbers get their noise here. Some plans also give an audience (a bit
 * for each subject, set if selected) or features (values for each subject), which only the Vault
 * receives.
 */
import { fromHex, hex } from '@scs/protocol/core';
import { audienceOf, computeOf, featuresToKeep, noiseOfVault, thresholdEpsilon } from '@scs/protocol/plan';
import { selectBest, selectionSeed, tieBreakersOf } from '@scs/protocol/privacy';
import {
  audienceNonce,
  outputNonce,
  type KeptAudience,
  type SliceOutput,
  type SnapshotInput,
} from '@scs/protocol/task';
import type { ExactResult } from './ranges/tally.ts';

export const noisedOutput = (
  input: Pick<SnapshotInput, 'plan' | 'vault' | 'noiseSeed'>,
  cells: readonly bigint[],
): SliceOutput => {
  const seed = fromHex(input.noiseSeed);
  const output = { cells: noiseOfVault(seed, cells, input.plan, input.vault), nonce: outputNonce(input.noiseSeed) };
  seed.fill(0);
  return output;
};

/** Returns the first `count` bits of a bitmap as one byte each, lowest bit first. */
const unpackBits = (bitmap: Uint8Array, count: number): Uint8Array =>
  new Uint8Array(count).map((_, i) => (bitmap[i >> 3]! >> (i & 7)) & 1);

/**
 * If the plan asks for the subjects with the best scores, selects them as the audience
 * (docs/design/models.md, "Selecting the top scores"). In `exact`, the features are then everybody's scores, and the
 * audience marks who takes part.
 */
export const withBestPart = (
  { plan, noiseSeed }: Pick<SnapshotInput, 'plan' | 'noiseSeed'>,
  exact: ExactResult,
): ExactResult => {
  const output = computeOf(plan)?.output;
  if (output?.kind !== 'audience' || output.bestPerMillion === undefined) return exact;
  const { atLeast = -Infinity, bestPerMillion } = output;
  const scores = new Int32Array(Uint8Array.from(exact.features).buffer);
  const parts = unpackBits(exact.audience, scores.length);
  const seed = selectionSeed(noiseSeed);
  const candidates = { parts, scores, tieBreakers: tieBreakersOf(seed, scores.length) };
  const selection = selectBest(seed, candidates, bestPerMillion, thresholdEpsilon(plan));
  const audience = new Uint8Array(exact.audience.length);
  let members = 0;
  selection.forEach((isSelected, i) => {
    const isMember = isSelected & Number(scores[i]! >= atLeast);
    audience[i >> 3]! |= isMember << (i & 7);
    members += isMember;
  });
  return { ...exact, cells: [BigInt(members)], audience, features: new Uint8Array() };
};

/** Returns the audience or the features for the Vault, or undefined if the plan keeps neither. */
const keptAudience = (
  { plan, noiseSeed }: SnapshotInput,
  { audience, features }: ExactResult,
): KeptAudience | undefined => {
  const membership = { bitmap: hex(audience), nonce: audienceNonce(noiseSeed) };
  if (featuresToKeep(plan)) return { ...membership, features: Buffer.from(features).toString('base64') };
  return audienceOf(plan) ? membership : undefined;
};

export interface ReleasedOutput {
  readonly output: SliceOutput;
  readonly audience: KeptAudience | undefined;
}
/** Returns the noised output, and the audience or features if the plan keeps any. */
export const outputOf = (input: SnapshotInput, exact: ExactResult, isMasked: boolean): ReleasedOutput => {
  const result = withBestPart(input, exact);
  const output = noisedOutput(input, result.cells);
  // The output of a join commits to its rows. A masked output gets a commitment that can be added
  // to those of the other Vaults.
  if (exact.rows) output.rows = exact.rows.digest();
  else if (isMasked) output.additive = true;
  return { output, audience: keptAudience(input, result) };
};
