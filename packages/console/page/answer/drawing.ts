/** Gives Plot's options for any figure. It needs no browser, so a study's report uses it too. */
import type { PlotOptions } from '@observablehq/plot';
import type { FitView } from '../../src/api-fit.ts';
import { curvesPlot } from './curves-plot.ts';
import { effectsPlot } from './effects-plot.ts';
import type { Figure } from './figure.ts';
import { PLOTS } from './plots.ts';

export type Drawing = Figure | NonNullable<FitView['figure']>;

const ownOptions = (drawing: Drawing, width: number): PlotOptions => {
  if ('effects' in drawing) return effectsPlot(drawing, width);
  return 'curves' in drawing ? curvesPlot(drawing, width) : PLOTS[drawing.kind](drawing, width);
};

export const plotOptions = (drawing: Drawing, width: number): PlotOptions => ({
  width,
  color: { type: 'identity' },
  opacity: { type: 'identity' },
  ...ownOptions(drawing, width),
});
