/** Survival curves as steps, each in its band. */
import * as Plot from '@observablehq/plot';
import type { CurvesView } from '../../src/console/api-fit.ts';
import { COLOURS, legend, TIP } from '../answer/plot-parts.ts';

const MARGIN_LEFT = 52;

export const curvesPlot = ({ time, curves }: CurvesView, width: number): Plot.PlotOptions => {
  const points = curves.flatMap(({ group, points: own }, i) =>
    own.map((point) => ({
      ...point,
      colour: COLOURS[i],
      tip: [group ?? [], `${time} ${point.time}`, point.text].flat().join('\n'),
    })),
  );
  const swatches = curves.flatMap(({ group }, i) => (group === null ? [] : { label: group, fill: COLOURS[i]! }));
  const key = legend('Without the event', swatches, width, MARGIN_LEFT);
  const steps = { x: 'time', z: 'colour', curve: 'step-after' } as const;
  return {
    height: key.height + 320,
    marginTop: key.height,
    marginLeft: MARGIN_LEFT,
    marginBottom: 46,
    x: { label: time, labelAnchor: 'center', labelArrow: 'none', ticks: width / 110 },
    y: { domain: [0, 1], grid: true, label: null, ticks: 5, tickSize: 0, tickFormat: '.0%' },
    marks: [
      ...key.marks,
      Plot.areaY(points, { ...steps, y1: 'low', y2: 'high', fill: 'colour', fillOpacity: 0.2 }),
      Plot.line(points, { ...steps, y: 'value', stroke: 'colour', strokeWidth: 2 }),
      Plot.tip(points, Plot.pointer({ ...TIP, x: 'time', y: 'value', title: 'tip' })),
    ],
  };
};
