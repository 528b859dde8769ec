/**
 * A declared range gives intervals that hold, however long the tail is (docs/design/intervals.md, "Declared ranges").
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { uncheckedNotes } from '@scs/client/internal/sql/output/clipping-notes.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { askedOften, labCatalogue, labSnapshot } from './lab-values.ts';

let snapshot: TestSnapshot;
beforeAll(async () => {
  snapshot = await labSnapshot(7000);
});
afterAll(() => snapshot[Symbol.dispose]());

test('with one row each, one Task scales nobody down, and a deviation holds its long tail', async () => {
  const sql = 'SELECT avg(creatinine), stddev(creatinine), count(*) FROM result';
  const { columns, answers } = await askedOften(sql, snapshot, 30);
  expect(answers.filter(({ tasks, result }) => tasks > 1 || result.scaledDown)).toEqual([]);
  for (const { coverage } of columns) expect(coverage).toBeGreaterThan(0.85);
  expect(columns.map(({ halfWidth, truth }) => halfWidth / truth < 0.35)).toEqual([true, true, true]);
});

test.each([
  ['avg(age)', 0.15],
  ['stddev(age)', 0.2],
  ['sample_avg(age)', 0.45],
  ['regr_intercept(creatinine, age)', 0.4],
  ['percentile_cont(0.5) WITHIN GROUP (ORDER BY creatinine)', 0.11],
])('%s is within %d', async (aggregate, within) => {
  const { columns } = await askedOften(`SELECT ${aggregate} FROM result`, snapshot, 10);
  expect(columns[0]!.coverage).toBeGreaterThanOrEqual(0.8);
  expect(columns[0]!.halfWidth).toBeLessThan(within);
});

test('without a range, a mean allows for the few whom noise hides, and leads to a declaration', async () => {
  using few = await labSnapshot(2000);
  const { columns, answers } = await askedOften(
    'SELECT avg(creatinine) FROM result',
    few,
    30,
    labCatalogue({ range: '' }),
  );
  expect(columns[0]!.coverage).toBeGreaterThanOrEqual(0.9);
  expect(columns[0]!.halfWidth).toBeLessThan(0.1);
  expect(textsOf(uncheckedNotes(answers[0]!.result))[0]).toMatch(/sum\(creatinine\) can miss.*heaviest from table new/);
});

test('a deviation that noise drowns never seems certain', async () => {
  const { answers } = await askedOften(
    'SELECT stddev(least(creatinine, 999)) FROM result',
    snapshot,
    40,
    labCatalogue({ range: '[0, 1000]' }),
  );
  expect(Math.min(...answers.map(({ result }) => result.rows[0]![0]!.interval!.high))).toBeGreaterThan(10);
});

test('with many rows each, no value is cut, so the mean holds its long tail', async () => {
  using several = await labSnapshot(2000, 5);
  const { columns } = await askedOften(
    'SELECT avg(creatinine) FROM result',
    several,
    12,
    labCatalogue({ rows: 'many' }),
  );
  expect(columns[0]!.coverage).toBeGreaterThan(0.8);
});
