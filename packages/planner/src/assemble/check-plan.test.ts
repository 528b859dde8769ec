import { expect, test } from 'vitest';
import { PlanError, tablesOf } from '@scs/protocol/sql';
import { catalogue, expectRefusal, planned, repeated } from '../testing/few-rows.ts';
import { checkAggregates, sentencesOf } from './check-plan.ts';

test.each([
  ['age is too fine; group it; or leave it out', 'age is too fine. Group it. Or leave it out.'],
  ['ages differ', 'Ages differ.'],
])('%s', (message, sentences) =>
  expect(sentencesOf(new PlanError('TooFine', message, []), tablesOf(catalogue))).toBe(sentences),
);

const counts = (length: number): string =>
  `SELECT ${repeated(length, (i) => `count(*) FILTER (WHERE n = ${i})`)} FROM sale`;

test('an aggregation has 32 sums, of which one counts people', () => {
  expect(planned(counts(31)).aggregates[0]!.sums).toHaveLength(32);
  expectRefusal(counts(32), 'SqlTooLarge', '32 sums');
});

test('a Task has 64 aggregations', () => {
  const [one] = planned(counts(1)).aggregates;
  const checking = (length: number) => () =>
    checkAggregates(
      Array.from({ length }, (_, location) => ({ ...one!, location })),
      'sale',
      tablesOf(catalogue),
      '',
    );
  expect(checking(64)).not.toThrow();
  expect(checking(65)).toThrow(expect.objectContaining({ code: 'SqlTooLarge', location: 64 }));
});
