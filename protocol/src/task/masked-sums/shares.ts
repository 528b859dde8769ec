/** Shamir secret sharing of a scalar among the members of a set. A majority can restore it. */
import { drawScalars, inverse, ORDER, reduceScalar } from './scalars.ts';

export const majorityOf = (members: number): number => Math.floor(members / 2) + 1;

/** Derives a secret from `seed`, and returns it with each member's share. */
export const dealShares = (
  seed: Uint8Array,
  members: number,
): { readonly secret: bigint; readonly shares: readonly bigint[] } => {
  const coefficients = drawScalars('polynomial', seed, majorityOf(members));
  const polynomialAt = (x: number): bigint =>
    coefficients.reduce((value, coefficient) => (value * BigInt(x) + coefficient) % ORDER, 0n);
  return { secret: polynomialAt(0), shares: Array.from({ length: members }, (_, member) => polynomialAt(member + 1)) };
};

/** Interpolates at zero: returns each holder's weight in Lagrange's formula. */
const weightsOf = (holders: readonly number[]): readonly bigint[] =>
  holders.map((holder) => {
    let numerator = 1n;
    let denominator = 1n;
    for (const other of holders) {
      if (other === holder) continue;
      numerator *= BigInt(other + 1);
      denominator *= BigInt(other - holder);
    }
    return ((numerator % ORDER) * inverse(denominator % ORDER)) % ORDER;
  });

/**
 * Returns a function that restores secrets from their shares. The weights take quadratic time and
 * depend only on who holds the shares, so it computes them once for the same holders.
 */
export const secretRestorer = (): ((shares: readonly (readonly [holder: number, share: bigint])[]) => bigint) => {
  const known = new Map<string, readonly bigint[]>();
  return (shares) => {
    const holders = shares.map(([holder]) => holder);
    const weights = known.get(holders.join()) ?? weightsOf(holders);
    known.set(holders.join(), weights);
    return reduceScalar(shares.reduce((sum, [, share], i) => sum + share * weights[i]!, 0n));
  };
};
