/** The numbers of a fit as a person reads them. */
import type { Estimate } from '@scs/statistics/estimates';
import { formatNumber } from '@scs/statistics/numbers';
import { figuresOf } from '../../sql/output/values.ts';

/** An odds ratio beyond this is as good as unbounded. */
const HUGE = 1e12;

/** Gives the value with the digits that are not noise, and the interval rounded outward. */
export const estimateTexts = (estimate: Estimate, isRatio = false) => {
  // A ratio's upper end can be huge, and must not round away the digits of its lower end.
  const finest = isRatio ? { ...estimate, high: Math.min(estimate.high, 3 * estimate.low + 0.02) } : estimate;
  const { decimals } = figuresOf(estimate.value.toExponential(), finest);
  // `toPrecision` drops floating-point error before rounding, and `+ 0` turns -0 into 0.
  const shown = (number: number, round = Math.round): string =>
    Math.abs(number) < HUGE
      ? formatNumber(round(Number((number * 10 ** decimals).toPrecision(15))) / 10 ** decimals + 0, decimals)
      : 'unbounded';
  const low = shown(estimate.low, Math.floor);
  const high = shown(estimate.high, Math.ceil);
  const hasLow = estimate.low > (isRatio ? 0 : -HUGE);
  const openAbove = estimate.low > 0 || (estimate.noiseOnly && hasLow) ? `at least ${low}` : 'unbounded';
  const closedAbove = estimate.low > -HUGE ? `${low} to ${high}` : `at most ${high}`;
  const interval = estimate.high < HUGE ? closedAbove : openAbove;
  return { value: shown(estimate.value), interval, shown };
};

export const estimateText = (estimate: Estimate, isRatio = false): string => {
  const { value, interval } = estimateTexts(estimate, isRatio);
  return `${value} (${interval})`;
};

export const markText = ({ noiseOnly }: Pick<Estimate, 'noiseOnly'>): string => (noiseOnly ? ', may be biased' : '');

/**
 * Like `estimateText`, with a mark if the effect may be biased. Not for a count or an AUC, where
 * `noiseOnly` says that the interval omits sampling.
 */
export const effectText = (estimate: Estimate, isRatio = false): string => {
  const { value, interval } = estimateTexts(estimate, isRatio);
  return `${value} (${interval}${markText(estimate)})`;
};

export const countText = ({ value, low, high }: Estimate): string =>
  low === high ? formatNumber(value) : `${formatNumber(value)} ±${formatNumber(Math.max(value - low, high - value))}`;

export const pText = (p: number): string => {
  if (Number.isNaN(p)) return '';
  return p < 0.001 ? '<0.001' : (Math.ceil(p * 1000) / 1000).toFixed(3);
};
