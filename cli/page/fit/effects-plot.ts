/** A forest plot: each coefficient or ratio with its interval, beside the line of no effect. */
import * as Plot from '@observablehq/plot';
import type { EffectsView } from '../../src/console/api-fit.ts';
import { COLOURS, cut, widthOf } from '../answer/plot-parts.ts';

const ROW_PX = 44;

export const effectsPlot = ({ measure, effects }: EffectsView, width: number): Plot.PlotOptions => {
  const neutral = measure === 'coefficient' ? 0 : 1;
  const bounded = effects.flatMap(({ term, span }) => (span ? { term, ...span } : []));
  const ends = bounded.flatMap(({ low, high }) => [low, high]);
  const captionOf = ({ term, text }: (typeof effects)[number]): string =>
    `${cut(term, Math.max(60, width - widthOf([text]) - 40))}: ${text}`;
  return {
    height: ROW_PX * effects.length + 60,
    marginTop: 14,
    marginLeft: 16,
    marginBottom: 46,
    x: {
      type: neutral === 1 ? 'log' : 'linear',
      domain: [Math.min(neutral, ...ends), Math.max(neutral, ...ends)],
      inset: 16,
      label: `${measure}, for one unit of each feature`,
      labelAnchor: 'center',
      labelArrow: 'none',
      ticks: width / 130,
      tickFormat: ',.9~g',
    },
    y: { domain: effects.map(({ term }) => term), axis: null, padding: 0 },
    marks: [
      Plot.ruleY(effects, { y: 'term', strokeOpacity: 0.15 }),
      // One line through all rows would cross their captions.
      Plot.tickX(effects, { x: () => neutral, y: 'term', inset: 14 }),
      Plot.text(effects, { y: 'term', text: captionOf, frameAnchor: 'left', dy: -16 }),
      Plot.ruleY(bounded, { y: 'term', x1: 'low', x2: 'high', stroke: COLOURS[0], strokeWidth: 2, marker: 'tick' }),
      Plot.dot(bounded, { y: 'term', x: 'value', fill: COLOURS[0], r: 4 }),
    ],
  };
};
