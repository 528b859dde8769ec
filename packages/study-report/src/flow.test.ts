import { expect, test } from 'vitest';
import { FLOW } from '@scs/client/testing/made-up-answers.ts';
import { flowSection } from './flow.ts';
import type { Picture } from './section.ts';
import { ACCENT, QUIET_INK, TINT } from './style.ts';
import { svgElement } from './svg.ts';
import { elementsIn } from './testing/elements.ts';

const chartOf = (stages: typeof FLOW.stages) =>
  svgElement((flowSection({ ...FLOW, stages }, undefined).exhibits[0] as Picture).svg, '').source;
const PLAIN = `white ${QUIET_INK}`;
const COHORT = `${TINT} ${ACCENT}`;

test('boxes of two lines are 52 high and 38 apart, and the arrows end at them', () => {
  const chart = chartOf(FLOW.stages);
  expect(elementsIn(chart, 'rect', 'x', 'y', 'height', 'fill', 'stroke')).toEqual([
    `10 1 52 ${PLAIN}`,
    `390 46 52 ${PLAIN}`,
    `10 91 52 ${PLAIN}`,
    `390 136 52 ${PLAIN}`,
    `10 181 70 ${COHORT}`,
  ]);
  expect(elementsIn(chart, 'path', 'd').slice(0, 2)).toEqual([
    'M180,53v38M180,72H390',
    'M180,91l-4,-8h8zM390,72l-8,-4v8z',
  ]);
  expect(elementsIn(chart, 'text', 'x', 'y', 'font-weight').slice(0, 2)).toEqual(['180 22 400', '180 40 600']);
  expect(elementsIn(chart, 'svg', 'height')).toEqual(['252']);
});

test('a tall box at the side widens the gap, and without criteria the first box is the cohort', () => {
  expect(elementsIn(chartOf([{ ...FLOW.stages[0]!, label: 'a\nb\nc' }]), 'rect', 'y')).toEqual(['1', '35', '105']);
  expect(elementsIn(chartOf([]), 'rect', 'fill', 'stroke')).toEqual([COHORT]);
});
