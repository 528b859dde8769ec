/** Draws survival curves in the terminal. Each has a mark of its own, and dots for its band. */
import { range } from '@scs/protocol/plan';
import type { SurvivalCurve } from '@scs/statistics/estimates';
import { formatRoughly } from '@scs/statistics/numbers';

const MARKS = ['●', '○', '■', '□', '▲', '△'];
const BAND = '·';
const WIDTH = 60;
const HEIGHT = 15;
const ROWS_PER_LABEL = 3;
/** The vertical axis runs from 1 down by the first of these spans that holds all bands. */
const SPANS = [0.05, 0.1, 0.2, 0.3, 0.5, 0.75, 1];

export const curveChart = (curves: readonly SurvivalCurve[], timeName: string): string[] => {
  const points = curves.flatMap((curve) => curve.points);
  const end = Math.max(...points.map(({ time }) => time));
  const span = SPANS.find((one) => points.every(({ low }) => low >= 1 - one)) ?? 1;
  const rowOf = (share: number): number => Math.round(((1 - share) / span) * HEIGHT);
  const characterAt = (row: number, x: number): string => {
    const time = (x * end) / WIDTH;
    const pointsAtTime = curves.map((curve) =>
      time > curve.points.at(-1)!.time ? undefined : curve.points.findLast((point) => point.time <= time),
    );
    // Curves that meet take turns, so that neither is hidden.
    const marks = MARKS.filter((_, i) => pointsAtTime[i] && rowOf(pointsAtTime[i].value) === row);
    if (marks.length > 0) return marks[x % marks.length]!;
    return pointsAtTime.some((point) => point && rowOf(point.high) <= row && row <= rowOf(point.low)) ? BAND : ' ';
  };
  const lines = range(HEIGHT + 1).map((row) => {
    const axis = row % ROWS_PER_LABEL === 0 ? `${(1 - (span * row) / HEIGHT).toFixed(2)} ┤` : '     │';
    return [axis, ...range(WIDTH + 1).map((x) => characterAt(row, x))].join('').trimEnd();
  });
  const ticks = [0, end / 2].map((time) => formatRoughly(time).padEnd(WIDTH / 2)).join('');
  const legend = curves.flatMap(({ group }, i) => (group === null ? [] : `${MARKS[i]} ${group}`));
  return [
    ...lines,
    `     └${'┬'.padEnd(WIDTH / 2, '─').repeat(2)}┬`,
    `      ${ticks}${formatRoughly(end)} ${timeName}`,
    `      ${[...legend, `${BAND} 95 %`].join('   ')}`,
  ];
};
