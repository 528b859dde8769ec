/**
 * Scales a feature to the range 0 to 1. The scale depends on its public bound, never on the data.
 */
import { log2, ONE } from '../fixed-point.ts';
import type { PlanFeature } from '../plan.ts';

/**
 * The log scale divides the bound into at most 255 units, so cents and dollars give the same model.
 */
export const unitsOf = (most: number): number => Math.min(most, 255);

/** Maps a value to value / most, or to ln(1 + units value / most) / ln(1 + units), in 4096ths. */
export const scaleOf = ({ most, scale }: Pick<PlanFeature, 'most' | 'scale'>): ((value: number) => number) => {
  if (scale === 'linear') return (value) => Math.round((value * ONE) / most);
  const units = unitsOf(most);
  const zero = log2(most);
  const whole = log2(1 + units);
  return (value) => Math.round(((log2(most + units * value) - zero) * ONE) / whole);
};
