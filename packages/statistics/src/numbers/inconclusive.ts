/** Compares an effect's interval with the one that its estimate would have without noise. */
import type { Interval } from './gaussian.ts';

/** Noise that widens an interval by a quarter lowers a power of 80 % to 61 %. */
const HARMFUL_WIDENING = 1.25;

const includesZero = ({ low, high }: Interval): boolean => low <= 0 && high >= 0;

/** Whether a difference is inconclusive, and noise is a likely reason. */
export const isHiddenByNoise = (noised: Interval, plain: Interval): boolean => {
  const isMuchWider = noised.high - noised.low > HARMFUL_WIDENING * (plain.high - plain.low);
  return includesZero(noised) && (isMuchWider || !includesZero(plain));
};
