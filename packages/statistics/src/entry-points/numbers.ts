/** Intervals, the normal distribution, and numbers as text. */
export {
  clamp,
  stratifiedNormals,
  isMostlyNoise,
  shuffled,
  SIMULATIONS,
  Z95,
  type Interval,
} from '../numbers/gaussian.ts';
export { formatNumber, formatRoughly, formatRounded } from '../numbers/number-text.ts';
export { roundDown, roundUp } from '../numbers/rounding.ts';
export { total } from '../numbers/total.ts';
export { isHiddenByNoise } from '../numbers/inconclusive.ts';
