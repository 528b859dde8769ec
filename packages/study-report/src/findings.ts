/** A step's main results, as sentences and as a chart. */
import type { Estimate } from '@scs/client';
import { capitalizeFirst, plotOptions } from '@scs/console/figures';
import { intervalCell } from './cells.ts';
import { markup, type Markup } from './markup.ts';
import type { Finding, Findings, Picture } from './section.ts';
import { plotted, WIDTH } from './svg.ts';

const directionOf = ({ low, high }: Estimate, isRatio: boolean): 'higher' | 'lower' | undefined => {
  const neutral = isRatio ? 1 : 0;
  if (low > neutral) return 'higher';
  return high < neutral ? 'lower' : undefined;
};

/** An interval that includes "no difference" must never read as proof of it. */
export const sentenceOf = (
  { subject, measure, unit, isRatio }: Findings,
  { label, where, levels, estimate, truth }: Finding,
): Markup => {
  if (!estimate) return markup`There is no estimate for ${label}.`;
  const direction = directionOf(estimate, isRatio);
  const size = markup`${measure} ${intervalCell(estimate, isRatio).text}${unit && ` ${unit}`}`;
  const sentence = direction
    ? markup`${subject} ${estimate.noiseOnly ? 'appears' : 'was'} <b>${direction} ${where}</b>: ${levels && `${levels}, `}${size}.`
    : markup`<b>Inconclusive.</b> ${subject} may be higher or lower ${where}: ${size}.`;
  if (!truth) return sentence;
  const exact = directionOf(truth, isRatio);
  const change = exact !== direction && ` it is ${exact ?? 'inconclusive'}`;
  return markup`${sentence} <span class="truth">Without noise${change}: ${intervalCell(truth, isRatio).text}.</span>`;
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
  // All kinds of ratio have the same logarithmic axis.
  const options = plotOptions({ measure: isRatio ? 'rate ratio' : 'coefficient', effects }, WIDTH);
  const label = `${capitalizeFirst(measure)}${unit ? `, ${unit}` : ''}, with its 95 % confidence interval`;
  return { caption: `${subject}: ${measure}`, svg: plotted({ ...options, x: { ...options.x, label } }), notes };
};
