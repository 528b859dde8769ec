/** A step's main results, as sentences and as a chart. */
import type { Estimate } from '@scs/client';
import { capitalizeFirst, plotOptions } from '@scs/console/figures';
import { intervalCell } from './cells.ts';
import { markup, type Markup } from './markup.ts';
import type { Finding, Findings, Picture } from './section.ts';
import { inBothWidths, plotted, WIDTH } from './svg.ts';

const directionOf = ({ low, high }: Estimate, isRatio: boolean): 'higher' | 'lower' | undefined => {
  const neutral = isRatio ? 1 : 0;
  if (low > neutral) return 'higher';
  return high < neutral ? 'lower' : undefined;
};

/** A rehearsal's result without noise. It names its direction only if the estimate has another. */
const truthSentence = (truth: Estimate, estimate: Estimate, isRatio: boolean): Markup => {
  const direction = directionOf(truth, isRatio);
  const verdict = direction === directionOf(estimate, isRatio) ? '' : ` it is ${direction ?? 'inconclusive'}`;
  return markup`<span class="truth">Without noise${verdict}: ${intervalCell(truth, isRatio).text}.</span>`;
};

/**
 * States a finding's direction and effect size. An interval that includes "no difference" is called
 * inconclusive, so that it never reads as proof of no difference.
 */
export const sentenceOf = (
  { subject, measure, unit, isRatio }: Findings,
  { label, where, levels, estimate, truth }: Finding,
): Markup => {
  if (!estimate) return markup`There is no estimate for ${label}.`;
  const direction = directionOf(estimate, isRatio);
  // Despite its name, `noiseOnly` means that the estimate may be biased.
  const verb = estimate.noiseOnly ? 'appears' : 'was';
  const levelsPrefix = levels ? `${levels}, ` : '';
  const unitSuffix = unit ? ` ${unit}` : '';
  const effect = markup`${measure} ${intervalCell(estimate, isRatio).text}${unitSuffix}`;
  const sentence = direction
    ? markup`${subject} ${verb} <b>${direction} ${where}</b>: ${levelsPrefix}${effect}.`
    : markup`<b>Inconclusive.</b> ${subject} may be higher or lower ${where}: ${effect}.`;
  return truth ? markup`${sentence} ${truthSentence(truth, estimate, isRatio)}` : sentence;
};

/** A forest plot. Undefined if no interval has two ends. */
export const chartOf = ({ subject, measure, unit, isRatio, items, notes }: Findings): Picture | undefined => {
  const isBounded = ({ low, high }: Estimate): boolean => Number.isFinite(isRatio ? high / low : high - low);
  const effects = items.map(({ label, estimate }) => ({
    term: label,
    text: intervalCell(estimate, isRatio).text,
    span: estimate && isBounded(estimate) ? estimate : undefined,
  }));
  if (!effects.some(({ span }) => span)) return undefined;
  const label = `${capitalizeFirst(measure)}${unit ? `, ${unit}` : ''}`;
  const svg = inBothWidths((width) => {
    // All kinds of ratio have the same logarithmic axis.
    const options = plotOptions({ measure: isRatio ? 'rate ratio' : 'coefficient', effects }, width);
    const interval = width === WIDTH ? 'with its 95 % confidence interval' : '95 % CI';
    return plotted({ ...options, x: { ...options.x, label: `${label}, ${interval}` } });
  });
  return { caption: `${subject}: ${measure}`, svg, notes };
};
