/** Survival curves as steps, each in its band, above the numbers at risk. */
import * as Plot from '@observablehq/plot';
import type { CurvesView, CurveView } from '../../src/api-fit.ts';
import { COLOURS, cut, legend, TIP, widthOf } from './plot-parts.ts';
import { number } from '../format.ts';

/** Dash patterns, which tell the curves apart in black and white. */
const DASHES = ['none', '7 3', '2 3', '9 3 2 3', '4 5', '12 3'];
const AXIS_PX = 46;
const ROW_PX = 20;

/**
 * Returns the lower end of the y axis. Curves of a rare event would coincide on an axis from zero.
 */
const axisStart = (curves: readonly CurveView[]): number => {
  const exact = curves.flatMap(({ withoutNoise = [] }) => withoutNoise.map(({ value }) => value));
  const lowest = Math.min(...exact, ...curves.flatMap(({ points }) => points.map(({ low }) => low)));
  return [0.95, 0.9, 0.75, 0.5].find((start) => lowest >= start) ?? 0;
};

/**
 * Returns ticks about 60 pixels apart or more. Ticks lie on steps of the curves, because the
 * numbers at risk are known only there.
 */
const ticksOf = (curves: readonly CurveView[], px: number): number[] => {
  const times = [...new Set(curves.flatMap(({ points }) => points.map(({ time }) => time)))];
  const stride = [1, 2, 5, 10, 20].find((steps) => (px * steps) / times.length >= 60) ?? 30;
  return times.filter((_, i) => i % stride === 0);
};

const riskTable = (curves: readonly CurveView[], ticks: readonly number[], marginLeft: number): Plot.Markish[] => {
  const atRow = (row: number) => ({ frameAnchor: 'bottom', dy: AXIS_PX + ROW_PX * (row + 0.8) }) as const;
  const label = (text: string, row: number, fontWeight = 400) =>
    Plot.text([text], { ...atRow(row), frameAnchor: 'bottom-left', dx: -marginLeft, fontWeight });
  const margin = Math.max(...curves.flatMap(({ points }) => points.map(({ atRisk }) => atRisk.margin)));
  return [
    label(`At risk (noise up to ±${number(margin)})`, 0, 600),
    ...curves.flatMap(({ group, points }, i) => [
      label(cut(group ?? '', marginLeft - 30), i + 1),
      Plot.text(
        points
          .filter(({ time }) => ticks.includes(time))
          .map(({ time, atRisk }) => ({ time, n: number(atRisk.value) })),
        { ...atRow(i + 1), x: 'time', text: 'n' },
      ),
    ]),
  ];
};

export const curvesPlot = ({ time, curves }: CurvesView, width: number): Plot.PlotOptions => {
  const points = curves.flatMap(({ group, points: curvePoints }, i) =>
    curvePoints.map((point) => ({
      ...point,
      colour: COLOURS[i],
      tip: [group ?? [], `${time} ${point.time}`, point.text].flat().join('\n'),
    })),
  );
  const swatches = curves.flatMap(({ group }, i) =>
    group === null ? [] : { label: group, fill: COLOURS[i]!, dashes: DASHES[i]! },
  );
  const marginLeft = Math.max(52, Math.min(width / 4, widthOf(swatches.map(({ label }) => label)) + 32));
  const marginBottom = AXIS_PX + ROW_PX * (curves.length + 1) + 4;
  const start = axisStart(curves);
  const header = legend(
    `Without the event${start > 0 ? ` (axis from ${100 * start}%)` : ''}`,
    swatches,
    width,
    marginLeft,
  );
  const ticks = ticksOf(curves, width - marginLeft);
  const steps = { x: 'time', curve: 'step-after' } as const;
  return {
    height: header.height + 274 + marginBottom,
    marginTop: header.height,
    marginLeft,
    marginRight: 28,
    marginBottom,
    x: { label: time, labelAnchor: 'center', labelArrow: 'none', labelOffset: AXIS_PX - 4, ticks, tickFormat: ',.6~g' },
    y: { domain: [start, 1], grid: true, label: null, ticks: 5, tickSize: 0, tickFormat: '.0%' },
    marks: [
      ...header.marks,
      Plot.ruleY([start]),
      Plot.areaY(points, { ...steps, z: 'colour', y1: 'low', y2: 'high', fill: 'colour', fillOpacity: 0.2 }),
      ...curves.map((curve, i) =>
        Plot.line(curve.points, {
          ...steps,
          y: 'value',
          stroke: COLOURS[i]!,
          strokeWidth: 2,
          strokeDasharray: DASHES[i]!,
          strokeLinecap: 'butt',
        }),
      ),
      ...curves.map(
        ({ withoutNoise }, i) =>
          withoutNoise &&
          Plot.dot(withoutNoise, { x: 'time', y: 'value', r: 2, stroke: COLOURS[i]!, strokeWidth: 1, fill: 'white' }),
      ),
      ...riskTable(curves, ticks, marginLeft),
      Plot.tip(points, Plot.pointer({ ...TIP, x: 'time', y: 'value', title: 'tip' })),
    ],
  };
};
