/**
 * Turns a slice's exact result into what it releases: the noised numbers, and the audience or the
 * features that only the Vault receives (rules B6, B7, T1). This happens once, after all ranges.
 */
import { fromHex, hex } from '@scs/protocol/core';
import { featuresToKeep, noiseOfVault, thresholdEpsilon } from '@scs/protocol/plan';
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

/** Selects the best part by everybody's scores, if the plan asks for it (ADR 0058). */
export const withBestPart = ({ plan, noiseSeed }: SnapshotInput, exact: ExactResult): ExactResult => {
  const output = plan.compute?.output;
  if (output?.kind !== 'audience' || output.bestPerMillion === undefined) return exact;
  const { atLeast = -Infinity, bestPerMillion } = output;
  const scores = new Int32Array(Uint8Array.from(exact.features).buffer);
  const parts = new Uint8Array(scores.length).map((_, i) => (exact.audience[i >> 3]! >> (i & 7)) & 1);
  const seed = selectionSeed(noiseSeed);
  const candidates = { parts, scores, tieBreakers: tieBreakersOf(seed, scores.length) };
  const audience = new Uint8Array(exact.audience.length);
  let members = 0;
  selectBest(seed, candidates, bestPerMillion, thresholdEpsilon(plan)).forEach((selected, i) => {
    const member = selected & Number(scores[i]! >= atLeast);
    audience[i >> 3]! |= member << (i & 7);
    members += member;
  });
  return { ...exact, cells: [BigInt(members)], audience, features: new Uint8Array() };
};

export interface ReleasedOutput {
  readonly output: SliceOutput;
  readonly audience: KeptAudience | undefined;
}
/** Returns the noised output, and the audience or features if the plan keeps any. */
export const outputOf = (input: SnapshotInput, exact: ExactResult, isMasked: boolean): ReleasedOutput => {
  const { plan, noiseSeed } = input;
  const { cells, audience, features } = withBestPart(input, exact);
  const membership = { bitmap: hex(audience), nonce: audienceNonce(noiseSeed) };
  return {
    output: {
      ...noisedOutput(input, cells),
      ...(exact.rows ? { rows: exact.rows.digest() } : isMasked && { additive: true }),
    },
    audience: featuresToKeep(plan)
      ? { ...membership, features: Buffer.from(features).toString('base64') }
      : plan.audience && membership,
  };
};
