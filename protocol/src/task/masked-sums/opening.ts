/**
 * Opens some numbers of a commitment without revealing the others (rules M3, S5).
 *
 * The blinding must stay secret, or the submitter could find a suppressed count by trial. So the
 * aggregator proves that the commitment, minus the numbers shown, uses only the generators of the
 * hidden positions. This is Okamoto's proof of a representation (CRYPTO 1992), with a hash as the
 * challenge.
 */
import * as z from 'zod';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import { Hex32 } from '../../core/schemas.ts';
import { MAX_OUTPUT_VALUES } from '../../plan/output-layout.ts';
import { addPoints, commitTo, multiplyPoint, type BlindedVector } from './curve.ts';
import { drawScalar, drawScalars, ORDER, scalarHex, scalarOf } from './scalars.ts';

/** The proof's first message, and its answers for the blinding and for each hidden number. */
export const SumOpening = z.strictObject({
  announcement: Hex32,
  blinding: Hex32,
  hidden: z.array(Hex32).max(MAX_OUTPUT_VALUES),
});
export type SumOpening = z.infer<typeof SumOpening>;

export interface OpeningClaim {
  readonly commitment: string;
  /** One entry for each number of the vector, which is null if the number stays hidden. */
  readonly shown: readonly (bigint | null)[];
}

const seedOf = (...parts: readonly unknown[]): Uint8Array => taggedHash('SCS::opening', encodeCanonical(parts));
const challengeOf = ({ commitment, shown }: OpeningClaim, announcement: string): bigint =>
  drawScalar('challenge', seedOf(commitment, shown, announcement));

/** Returns a vector with these values at the hidden positions, and zeros elsewhere. */
const atHidden = ({ shown }: OpeningClaim, values: readonly bigint[]): bigint[] => {
  let next = 0;
  return shown.map((number) => (number === null ? values[next++]! : 0n));
};

/**
 * Proves the claim from the whole vector. The proof's randomness follows from the secret blinding
 * and the claim, as in Ed25519.
 */
export const proveOpening = (claim: OpeningClaim, { numbers, blinding }: BlindedVector): SumOpening => {
  const hidden = numbers.filter((_, place) => claim.shown[place] === null);
  const seed = seedOf(blinding, hidden, claim);
  const nonce = drawScalar('nonce', seed);
  const nonces = drawScalars('nonces', seed, hidden.length);
  const announcement = commitTo({ numbers: atHidden(claim, nonces), blinding: nonce });
  const challenge = challengeOf(claim, announcement);
  return {
    announcement,
    blinding: scalarHex(nonce + challenge * blinding),
    hidden: hidden.map((number, i) => scalarHex(nonces[i]! + challenge * number)),
  };
};

/** A commitment binds a number only modulo the group order, so the smallest value is required. */
const isSmallest = (number: bigint | null): boolean => number === null || (-ORDER < 2n * number && 2n * number < ORDER);

export const verifyOpening = (claim: OpeningClaim, { announcement, blinding, hidden }: SumOpening): boolean => {
  const { commitment, shown } = claim;
  if (!shown.every(isSmallest) || hidden.length !== shown.filter((number) => number === null).length) return false;
  const hiddenPart = addPoints([
    commitment,
    commitTo({ numbers: shown.map((number) => -(number ?? 0n)), blinding: 0n }),
  ]);
  const challenged = hiddenPart && multiplyPoint(challengeOf(claim, announcement), hiddenPart);
  const answered = commitTo({ numbers: atHidden(claim, hidden.map(scalarOf)), blinding: scalarOf(blinding) });
  return challenged !== undefined && answered === addPoints([announcement, challenged]);
};
