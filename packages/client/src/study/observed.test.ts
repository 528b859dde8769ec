import { expect, test } from 'vitest';
import type { BaselineVariable } from '@scs/statistics/cohort';
import { planBaseline } from '../cohort/baseline.ts';
import type { ReportAnswer } from '../sql/asking/report-answer.ts';
import { figuresOf, planExpectations, planSize } from './observed.ts';
import { aStudy, COUNT, CRUDE } from './testing/a-study.ts';

const study = aStudy({ crude: { ...CRUDE, outcome: 'age' }, count: COUNT });
const stated = (variable: object) => Object.fromEntries(figuresOf(variable as BaselineVariable, study.rows));

test.each([
  [{ true: 0.07349 }, { x: '7.3%' }],
  [{ true: 0.9876 }, { x: '98.8%' }],
  [{ true: 1 }, {}],
  [
    { a: 0.123, b: 0.6, c: 0.277, d: 0 },
    { 'x[a]': '12%', 'x[c]': '28%' },
  ],
])('the shares %j are stated as %j', (shares, figures) => {
  const levels = Object.entries(shares).map(([value, share]) => ({
    value,
    groups: [share ? { share: { value: share } } : null],
  }));
  expect(stated({ name: 'x', kind: 'shares', levels })).toEqual(figures);
});

test.each([
  [61.6, 12.9, '62+-12'],
  [61.64, 1.29, '61.6+-1.2'],
  [0.456, 3.33, '0.46+-3.3'],
  [98.96, 10.1, '99+-9.9'],
  [50, 0, undefined],
])('ages from 0 to 100 with the mean %d and the deviation %d are stated as %s', (mean, deviation, age) => {
  expect(
    stated({ name: 'age', kind: 'mean', groups: [{ mean: { value: mean }, deviation: { value: deviation } }] }),
  ).toEqual({ age });
});

test('a median and a suppressed mean state nothing', () => {
  expect([stated({ kind: 'median', groups: [{}] }), stated({ kind: 'mean', groups: [null] })]).toEqual([{}, {}]);
});

test('only outcomes and exposures are described, and numbers by their means', () => {
  const columns = study.rows.columns.filter(({ name }) => name === 'sex' || name === 'age');
  expect(planExpectations(study)!.sql).toBe(planBaseline({ means: ['age'] }, { ...study.rows, columns }).sql);
  expect(planExpectations({ ...study, steps: study.steps.slice(1) })).toBeUndefined();
});

test.each([
  [900, 900],
  [null, 0],
])('a count of %s is a size of %i', (count, size) => {
  const answer = { planned: { dimensions: [] }, sums: [{ values: [count], deviation: 0 }], release: { threshold: 60 } };
  expect(planSize(study.rows).read({ statements: [{ answers: [answer] }] } as unknown as ReportAnswer)).toBe(size);
});
