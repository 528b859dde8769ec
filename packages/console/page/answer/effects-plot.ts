/** A forest plot: each coefficient or ratio with its interval, beside the line of no effect. */
import * as Plot from '@observablehq/plot';
import type { EffectsView } from '../../src/api-fit.ts';
import { COLOURS, cut, widthOf } from './plot-parts.ts';

/** With less room for the intervals, each caption moves above its row. */
const LEAST_AXIS_PX = 200;
const AXIS_INSET_PX = 16;
const MIN_RATIO_TICK_PX = 36;
const AUTOMATIC_TICK_PX = 90;

/** The rows are numbered, because two terms may have one label. */
type Row = EffectsView['effects'][number] & { readonly row: number };
interface Layout extends Required<Pick<Plot.PlotOptions, 'marginLeft' | 'marginRight' | 'marks'>> {
  readonly rowPx: number;
}

/** The wide layout: terms on the left, intervals in the middle, and numbers on the right. */
const inColumns = (rows: readonly Row[], neutral: number): Layout => {
  const marginLeft = widthOf(rows.map(({ term }) => term)) + 12;
  const marginRight = widthOf(rows.map(({ text }) => text)) + 12;
  const shaded = rows.filter(({ row }) => row % 2 === 0);
  const marks = [
    Plot.cell(shaded, { y: 'row', insetLeft: -marginLeft, insetRight: -marginRight, fillOpacity: 0.045 }),
    Plot.frame({ anchor: 'bottom' }),
    Plot.ruleX([neutral], { strokeOpacity: 0.55 }),
    Plot.text(rows, { y: 'row', text: 'term', frameAnchor: 'left', dx: 6 - marginLeft }),
    Plot.text(rows, { y: 'row', text: 'text', frameAnchor: 'right', dx: marginRight - 6 }),
  ];
  return { rowPx: 25, marginLeft, marginRight, marks };
};

/** The narrow layout: each term and its numbers stand above the interval. */
const stacked = (rows: readonly Row[], neutral: number, width: number): Layout => {
  const captionOf = ({ term, text }: Row): string =>
    `${cut(term, Math.max(60, width - widthOf([text]) - 40))}: ${text}`;
  const marks = [
    Plot.ruleY(rows, { y: 'row', strokeOpacity: 0.15 }),
    // One line through all rows would cross their captions.
    Plot.tickX(rows, { x: () => neutral, y: 'row', inset: 14 }),
    Plot.text(rows, { y: 'row', text: captionOf, frameAnchor: 'left', dy: -16 }),
  ];
  return { rowPx: 44, marginLeft: 16, marginRight: 20, marks };
};

/** The candidates for ticks, roundest first. */
const ROUND_RATIOS = [
  1, 10, 0.1, 100, 0.01, 2, 0.5, 5, 0.2, 20, 0.05, 3, 1.5, 0.7, 0.8, 1.2, 0.9, 1.1, 0.95, 1.05, 0.99, 1.01,
];

/** Takes the roundest ratios that have room. Plot's own ticks may leave out 1. */
const ratioTicks = (least: number, most: number, axisPx: number): number[] => {
  const minLogDistance = (MIN_RATIO_TICK_PX * Math.log(most / least)) / axisPx;
  const ticks: number[] = [];
  for (const ratio of ROUND_RATIOS.filter((one) => one >= least && one <= most))
    if (ticks.every((tick) => Math.abs(Math.log(ratio / tick)) >= minLogDistance)) ticks.push(ratio);
  return ticks;
};

/** `neutral` is the value that means no effect. */
const layoutOf = (rows: readonly Row[], neutral: number, width: number): Layout => {
  const columns = inColumns(rows, neutral);
  const hasRoom = width - columns.marginLeft - columns.marginRight >= LEAST_AXIS_PX;
  return hasRoom ? columns : stacked(rows, neutral, width);
};

export const effectsPlot = ({ measure, effects }: EffectsView, width: number): Plot.PlotOptions => {
  const isRatio = measure !== 'coefficient';
  const neutral = isRatio ? 1 : 0;
  const rows = effects.map((effect, row) => ({ ...effect, row }));
  const bounded = rows.flatMap(({ row, span }) => (span ? { row, ...span } : []));
  const least = Math.min(neutral, ...bounded.map(({ low }) => low));
  const most = Math.max(neutral, ...bounded.map(({ high }) => high));
  const { rowPx, marks, marginLeft, marginRight } = layoutOf(rows, neutral, width);
  const axisPx = width - marginLeft - marginRight - 2 * AXIS_INSET_PX;
  const ticks = isRatio ? ratioTicks(least, most, axisPx) : [];
  return {
    height: rowPx * rows.length + 56,
    marginTop: 10,
    marginLeft,
    marginRight,
    marginBottom: 46,
    x: {
      type: isRatio ? 'log' : 'linear',
      domain: [least, most],
      inset: AXIS_INSET_PX,
      label: `${measure}, for one unit of each feature`,
      labelAnchor: 'center',
      labelArrow: 'none',
      ticks: ticks.length > 1 ? ticks : axisPx / AUTOMATIC_TICK_PX,
      tickFormat: ',.9~g',
    },
    y: { type: 'band', domain: rows.map(({ row }) => row), axis: null, padding: 0 },
    marks: [
      ...marks,
      Plot.ruleY(bounded, { y: 'row', x1: 'low', x2: 'high', stroke: COLOURS[0], strokeWidth: 2 }),
      Plot.dot(bounded, { y: 'row', x: 'value', fill: COLOURS[0], r: 4 }),
    ],
  };
};
