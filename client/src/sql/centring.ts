/**
 * Noise grows with the most that one person adds, so a value with a range is added up around the
 * middle of that range (ADR 0114). Stored presentations rely on these numbers, which never change.
 */

export interface ValueRange {
  readonly low: number;
  readonly high: number;
}

export interface Centring {
  /** It is subtracted from each value. */
  readonly middle: number;
  /** No value lies further from the middle. */
  readonly reach: number;
  /** It is subtracted from each square of such a difference, and no square lies further from it. */
  readonly middleOfSquares: number;
}

export const centringOf = ({ low, high }: ValueRange): Centring => {
  const reach = (high - low) / 2;
  return { middle: low + reach, reach, middleOfSquares: reach ** 2 / 2 };
};
