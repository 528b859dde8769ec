import { expect, test } from 'vitest';
import { estimate } from '@scs/client/testing/made-up-answers.ts';
import { chartOf, sentenceOf } from './findings.ts';
import type { Finding, Findings } from './section.ts';

const findingsWith = (isRatio: boolean, ...estimates: Finding['estimate'][]): Findings => ({
  subject: 'It',
  measure: 'effect',
  unit: isRatio ? undefined : 'cm',
  isRatio,
  notes: [],
  items: estimates.map((one) => ({ label: 'M', where: 'there', estimate: one, truth: undefined })),
});

test.each([
  [false, estimate(0.5, 0.1, 0.9), 'was <b>higher there</b>: effect 0.50 (0.10 to 0.90) cm.'],
  [true, estimate(0.5, 0.1, 0.9), 'was <b>lower'],
  [true, estimate(2, 1, 3), 'Inconclusive'],
  [false, estimate(-1, -2, 0), 'Inconclusive'],
  [true, { ...estimate(3, 2, 4), noiseOnly: true as const }, 'appears <b>higher'],
  [true, null, 'no estimate for M'],
])('as a ratio (%s), %j reads "%s"', (isRatio, figure, text) => {
  const findings = findingsWith(isRatio, figure);
  expect(sentenceOf(findings, findings.items[0]!).source).toContain(text);
});

test('a chart needs one interval with two ends, and its axis names the measure', () => {
  expect([
    chartOf(findingsWith(true, null, estimate(1, 0, 2))),
    chartOf(findingsWith(false, estimate(1, 0, Infinity))),
  ]).toEqual([undefined, undefined]);
  const charts = [findingsWith(false, null, estimate(1, 0, 2)), findingsWith(true, estimate(2, 1, 3))].map((findings) =>
    chartOf(findings),
  );
  expect(charts).toMatchObject(
    ['Effect, cm, with', 'Effect, with'].map((label) => ({
      caption: 'It: effect',
      svg: { content: { source: expect.stringContaining(label) } },
    })),
  );
});
