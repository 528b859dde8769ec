import { expect, test } from 'vitest';
import { moreBudget, spellOut } from '@scs/protocol/core';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor, storedAnswerTo, storedWith } from '../../../testing/small-reports.ts';
import { containing, stub } from '../../../testing/stubs.ts';
import { histogramsIn } from '../stored/reuse.ts';
import { accuracyRefusal } from './accuracy-refusal.ts';
import { expectedMiss, missedTarget } from './missed-target.ts';

const COUNT = 'SELECT count(*) FROM person';

/** An earlier answer has shown so many people. The default budget of 10 % counts them to ±6.2. */
const knowing = async (people: number, options: AskOptions = {}) =>
  quoteFor(COUNT, { fresh: true, ...options }, [await storedAnswerTo(COUNT, { budget: 50 }, [[people]])]);

test.each([
  [90, undefined],
  [86, containing('7.3%. The target of 5% takes about --budget 21%, or 1.5 times the people.')],
  [
    50,
    containing(
      '13%. The target of 5% takes about 2.5 times the people, from a wider WHERE or a longer period. No budget is enough, but --budget 50% gives about 5.6%.',
    ),
  ],
])('the warning for %i people', async (people, miss) => {
  const warning = expectedMiss((await knowing(people)).preparation);
  expect(warning && spellOut(warning)).toEqual(miss);
});

test.each<[number, AskOptions, RegExp]>([
  [125, { within: '5%' }, /^none/],
  [
    102,
    { within: '5%' },
    /^This would have an error of ±6.1% with the 10% of this period's budget that it may take. About --budget 19% would give ±5%/,
  ],
  [42, { within: '5%' }, /needs a larger --budget/],
  [20, { within: '5%' }, /No budget is enough. It needs a larger --within,/],
  [5, { within: '5%' }, /be mostly noise/],
  [5, {}, /^none/],
  [46, { questions: 10 }, /^none/],
  [44, { questions: 10 }, /±15% .* one of 10 questions/],
])('the refusal of %i people under %j', async (people, options, refusal) =>
  expect((await knowing(people, options)).obstacle?.message ?? 'none').toMatch(refusal),
);

test('the size bands alone can rule an accuracy out', async () =>
  expect((await quoteFor(`SELECT 1; ${COUNT}`, { within: '0.0001%' })).obstacle).toMatchObject({
    code: 'AccuracyUnreachable',
    message: expect.stringMatching(/^Statement 2 .* at best .* too few people/),
  }));

test.each([
  [0.1, undefined],
  [0.11, containing("at least 11% of this period's budget, and one of 10 questions may take 10%")],
])('a least charge of %d under pacing', async (leastCharge, refusal) => {
  const { preparation } = await knowing(1000, { questions: 10 });
  expect(accuracyRefusal({ ...preparation, pricing: { ...preparation.pricing!, leastCharge } })?.message).toEqual(
    refusal,
  );
});

test.each([
  [94, 106, false, undefined],
  [92, 112, false, containing('is about 10%. The target of 5% takes about --budget 40%, or 2 times')],
  [80, Infinity, false, containing('about 20%')],
  [80, 120, true, undefined],
])('the note on 100 between %i and %d', async (low, high, mayBeBiased, note) => {
  const { preparation } = await knowing(100);
  const rows = [[{ text: '100', interval: { low, high }, mayBeBiased }], [{ text: null }]];
  expect(
    missedTarget(
      preparation,
      preparation.report.statements[0]!,
      stub({ answers: [], result: { rows, suppressed: [], cells: 2 } }),
      0,
    )?.text,
  ).toEqual(note);
});

test('a few marked numbers leave the note to the others', async () => {
  const { preparation } = await knowing(100);
  const plain = [{ text: '100', interval: { low: 90, high: 110 } }];
  const marked = [{ text: '100', interval: { low: 50, high: 900 }, mayBeBiased: true }];
  const result = { rows: [plain, plain, marked], suppressed: [], cells: 3 };
  const note = missedTarget(preparation, preparation.report.statements[0]!, stub({ answers: [], result }), 0);
  expect(note?.text).toContain('is about 10%. The target of 5% takes about --budget 40%');
});

test('half the error takes four times all that was spent, the searches included', async () => {
  const { preparation } = await knowing(100);
  const result = { rows: [[{ text: '100', interval: { low: 90, high: 110 } }]], suppressed: [], cells: 1 };
  const spent = 0.11 * preparation.pricing!.epochRho;
  expect(
    missedTarget(preparation, preparation.report.statements[0]!, stub({ answers: [], result }), spent)?.advice,
  ).toEqual({
    fault: 'The error is about 10%, and the target is 5%.',
    remedy: moreBudget('44%'),
  });
});

test.each([
  ['', 0, containing("10% of this period's budget. Loosen its conditions or")],
  [' GROUP BY kind', 0, containing('coarser cells')],
  ['', 5000, undefined],
])('a sum%s whose histogram has %i people', async (grouping, people, refusal) => {
  const { preparation } = await quoteFor(`SELECT sum(n) FROM sale${grouping}`);
  const release = await storedWith(preparation.bounds!, [[0, 0, 0, 0, people]]).open();
  expect(
    accuracyRefusal({ ...preparation, known: { ...preparation.known, histograms: histogramsIn(release!) } })?.message,
  ).toEqual(refusal);
});
