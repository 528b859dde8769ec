/** Draws survival curves in the terminal. Each has a mark of its own, and dots for its band. */
import { range } from '@scs/protocol/plan';
import type { SurvivalCurve } from '@scs/statistics/estimates';
import { formatRoughly } from '@scs/statistics/numbers';
import { escapeControls } from '@scs/runtime/escapes';

const MARKS = ['●', '○', '■', '□', '▲', '△'];
const BAND = '·';
const WIDTH = 60;
const HEIGHT = 15;
const ROWS_PER_LABEL = 3;
/** The vertical axis runs from 1 down by the first of these spans that holds all bands. */
const SPANS = [0.05, 0.1, 0.2, 0.3, 0.5, 0.75, 1];

type Point = SurvivalCurve['points'][number];

/** The plot shows times from 0 to `endTime`, and survival from 1 down to 1 - `span`. */
interface Plot {
  readonly curves: readonly SurvivalCurve[];
  readonly endTime: number;
  readonly span: number;
}

const plotOf = (curves: readonly SurvivalCurve[]): Plot => {
  const points = curves.flatMap((curve) => curve.points);
  return {
    curves,
    endTime: Math.max(...points.map(({ time }) => time)),
    span: SPANS.find((span) => points.every(({ low }) => low >= 1 - span)) ?? 1,
  };
};

/** A curve is a step function. It has no value after its last point. */
const pointAt = ({ points }: SurvivalCurve, time: number): Point | undefined =>
  time > points.at(-1)!.time ? undefined : points.findLast((point) => point.time <= time);

const characterAt = ({ curves, endTime, span }: Plot, row: number, column: number): string => {
  const rowOf = (survival: number): number => Math.round(((1 - survival) / span) * HEIGHT);
  const time = (column * endTime) / WIDTH;
  const points = curves.map((curve) => pointAt(curve, time));
  const marks = MARKS.filter((_, i) => points[i] && rowOf(points[i].value) === row);
  // Curves that meet take turns, so that neither is hidden.
  if (marks.length > 0) return marks[column % marks.length]!;
  const isInBand = points.some((point) => point && rowOf(point.high) <= row && row <= rowOf(point.low));
  return isInBand ? BAND : ' ';
};

const plotLine = (plot: Plot, row: number): string => {
  const survival = 1 - (plot.span * row) / HEIGHT;
  const axis = row % ROWS_PER_LABEL === 0 ? `${survival.toFixed(2)} ┤` : '     │';
  const characters = range(WIDTH + 1).map((column) => characterAt(plot, row, column));
  return `${axis}${characters.join('')}`.trimEnd();
};

/** The time axis has ticks at its start, its middle and its end. */
const timeAxisLines = ({ endTime }: Plot, timeName: string): string[] => {
  const halfAxis = '┬'.padEnd(WIDTH / 2, '─');
  const firstLabels = [0, endTime / 2].map((time) => formatRoughly(time).padEnd(WIDTH / 2)).join('');
  return [`     └${halfAxis}${halfAxis}┬`, `      ${firstLabels}${formatRoughly(endTime)} ${timeName}`];
};

const legendLine = (curves: readonly SurvivalCurve[]): string => {
  const entries = curves.flatMap(({ group }, i) => (group === null ? [] : [`${MARKS[i]} ${group}`]));
  entries.push(`${BAND} 95 %`);
  return `      ${escapeControls(entries.join('   '))}`;
};

export const curveChart = (curves: readonly SurvivalCurve[], timeName: string): string[] => {
  const plot = plotOf(curves);
  const plotLines = range(HEIGHT + 1).map((row) => plotLine(plot, row));
  return [...plotLines, ...timeAxisLines(plot, timeName), legendLine(curves)];
};
