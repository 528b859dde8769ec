/**
 * Draws survival curves as steps, each in its confidence band. A table below the time axis has a
 * row for each curve, with the number of people who are still at risk.
 */
import * as Plot from '@observablehq/plot';
import type { CurvesView, CurveView } from '../../src/api-fit.ts';
import { COLOURS, cut, legend, TIP, widthOf } from './plot-parts.ts';
import { number } from '../format.ts';

/** Dash patterns, which tell the curves apart in black and white. */
const DASHES = ['none', '7 3', '2 3', '9 3 2 3', '4 5', '12 3'];
const CURVES_HEIGHT_PX = 274;
const AXIS_PX = 46;
const ROW_PX = 20;
const MIN_MARGIN_LEFT_PX = 52;
const MIN_TICK_DISTANCE_PX = 60;
const STEPS = { x: 'time', curve: 'step-after' } as const;

/**
 * Returns the lower end of the y axis. Curves of a rare event would coincide on an axis from zero.
 */
const axisStart = (curves: readonly CurveView[]): number => {
  const exact = curves.flatMap(({ withoutNoise = [] }) => withoutNoise.map(({ value }) => value));
  const lowest = Math.min(...exact, ...curves.flatMap(({ points }) => points.map(({ low }) => low)));
  return [0.95, 0.9, 0.75, 0.5].find((start) => lowest >= start) ?? 0;
};

/** Takes every nth step of the curves, because the numbers at risk are known only at steps. */
const ticksOf = (curves: readonly CurveView[], px: number): number[] => {
  const times = [...new Set(curves.flatMap(({ points }) => points.map(({ time }) => time)))];
  const stride = [1, 2, 5, 10, 20].find((steps) => (px * steps) / times.length >= MIN_TICK_DISTANCE_PX) ?? 30;
  return times.filter((_, i) => i % stride === 0);
};

/** The distance from the time axis down to a row's text. Row 0 is the table's heading. */
const rowOffsetPx = (row: number): number => AXIS_PX + ROW_PX * (row + 0.8);

const riskTable = (curves: readonly CurveView[], ticks: readonly number[], marginLeft: number): Plot.Markish[] => {
  const rowLabel = (text: string, row: number, fontWeight = 400): Plot.Markish =>
    Plot.text([text], { frameAnchor: 'bottom-left', dy: rowOffsetPx(row), dx: -marginLeft, fontWeight });
  const noise = Math.max(...curves.flatMap(({ points }) => points.map(({ atRisk }) => atRisk.margin)));
  const marks = [rowLabel(`At risk (noise up to ±${number(noise)})`, 0, 600)];
  for (const [i, { group, points }] of curves.entries()) {
    const row = i + 1;
    const counts = points
      .filter(({ time }) => ticks.includes(time))
      .map(({ time, atRisk }) => ({ time, n: number(atRisk.value) }));
    marks.push(
      rowLabel(cut(group ?? '', marginLeft - 30), row),
      Plot.text(counts, { frameAnchor: 'bottom', dy: rowOffsetPx(row), x: 'time', text: 'n' }),
    );
  }
  return marks;
};

const curveLine = ({ points }: CurveView, i: number): Plot.Markish =>
  Plot.line(points, {
    ...STEPS,
    y: 'value',
    stroke: COLOURS[i]!,
    strokeWidth: 2,
    strokeDasharray: DASHES[i]!,
    strokeLinecap: 'butt',
  });

/** Only a study's rehearsal knows the values without noise. */
const exactDots = ({ withoutNoise }: CurveView, i: number): Plot.Markish => {
  if (!withoutNoise) return undefined;
  return Plot.dot(withoutNoise, { x: 'time', y: 'value', r: 2, stroke: COLOURS[i]!, strokeWidth: 1, fill: 'white' });
};

type DrawnPoint = CurveView['points'][number] & { readonly colour: string | undefined; readonly tip: string };

const drawnPoints = ({ time: timeLabel, curves }: CurvesView): DrawnPoint[] =>
  curves.flatMap(({ group, points }, i) => {
    const groupLine = group === null ? '' : `${group}\n`;
    return points.map((point) => ({
      ...point,
      colour: COLOURS[i],
      tip: `${groupLine}${timeLabel} ${point.time}\n${point.text}`,
    }));
  });

export const curvesPlot = ({ time, curves }: CurvesView, width: number): Plot.PlotOptions => {
  const points = drawnPoints({ time, curves });
  const swatches = curves.flatMap(({ group }, i) =>
    group === null ? [] : { label: group, fill: COLOURS[i]!, dashes: DASHES[i]! },
  );
  const rowLabelsPx = widthOf(swatches.map(({ label }) => label)) + 32;
  const marginLeft = Math.max(MIN_MARGIN_LEFT_PX, Math.min(width / 4, rowLabelsPx));
  const marginBottom = AXIS_PX + ROW_PX * (curves.length + 1) + 4;
  const start = axisStart(curves);
  const title = start > 0 ? `Without the event (axis from ${100 * start}%)` : 'Without the event';
  const header = legend(title, swatches, width, marginLeft);
  const ticks = ticksOf(curves, width - marginLeft);
  return {
    height: header.height + CURVES_HEIGHT_PX + marginBottom,
    marginTop: header.height,
    marginLeft,
    marginRight: 28,
    marginBottom,
    x: { label: time, labelAnchor: 'center', labelArrow: 'none', labelOffset: AXIS_PX - 4, ticks, tickFormat: ',.6~g' },
    y: { domain: [start, 1], grid: true, label: null, ticks: 5, tickSize: 0, tickFormat: '.0%' },
    marks: [
      ...header.marks,
      Plot.ruleY([start]),
      Plot.areaY(points, { ...STEPS, z: 'colour', y1: 'low', y2: 'high', fill: 'colour', fillOpacity: 0.2 }),
      ...curves.map(curveLine),
      ...curves.map(exactDots),
      ...riskTable(curves, ticks, marginLeft),
      Plot.tip(points, Plot.pointer({ ...TIP, x: 'time', y: 'value', title: 'tip' })),
    ],
  };
};
