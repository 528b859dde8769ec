import { expect, test } from 'vitest';
import { moreBudget, spellOut } from '@scs/protocol/core';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor, storedAnswerTo, storedWith } from '../../../testing/small-reports.ts';
import { containing, stub } from '../../../testing/stubs.ts';
import { histogramsIn } from '../stored/reuse.ts';
import { accuracyRefusal } from './accuracy-refusal.ts';
import { expectedMiss, targetNotes } from './missed-target.ts';

const COUNT = 'SELECT count(*) FROM person';
const NAMED: AskOptions = { within: '5%' };

const missedTarget = (...answered: Parameters<typeof targetNotes>) => targetNotes(...answered).missedTarget;

/** An earlier answer has shown so many people. The default budget of 10 % counts them to ±6.2. */
const knowing = async (people: number, options: AskOptions = {}) =>
  quoteFor(COUNT, { fresh: true, ...options }, [await storedAnswerTo(COUNT, { budget: 50 }, [[people]])]);

test.each([
  [56, undefined],
  [50, containing('13%. The target of 8% takes about --budget 25%, or 1.6 times the people.')],
  [
    30,
    containing(
      '21%. The target of 8% takes about 2.6 times the people, from a wider WHERE or a longer period. No budget is enough, but --budget 50% gives about 9.3%.',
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
  [42, { within: '5%' }, /No budget is enough. .* It needs a larger --within,/],
  [5, { within: '5%' }, /be mostly noise/],
  [5, {}, /^none/],
  [50, { questions: 10 }, /^none/],
  [44, { questions: 10 }, /±15% .* one of 10 questions may take. About --budget 39% would give ±8%/],
  [20, { questions: 10 }, /No budget is enough. Even --budget 50% would give ±16% at best/],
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
])('a least charge of %d under --questions', async (leastCharge, refusal) => {
  const { preparation } = await knowing(1000, { questions: 10 });
  expect(accuracyRefusal({ ...preparation, pricing: { ...preparation.pricing!, leastCharge } })?.message).toEqual(
    refusal,
  );
});

test.each([
  [{}, undefined],
  [NAMED, containing('is about 18%. The target of 5% takes at least')],
])('a long upper side under %j', async (options, note) => {
  const { preparation } = await quoteFor('SELECT sum(n) FROM sale', options);
  const result = { rows: [[{ text: '100', interval: { low: 94, high: 130 } }]], suppressed: [], cells: 1 };
  expect(missedTarget(preparation, preparation.report.statements[0]!, stub({ answers: [], result }), 0)?.text).toEqual(
    note,
  );
});

test.each([
  [94, 106, false, undefined],
  [92, 112, false, containing('is about 10%. The target of 5% takes about --budget 40%, or 2 times')],
  [80, Infinity, false, containing('about 20%')],
  [80, 120, true, undefined],
])('the note on 100 between %i and %d', async (low, high, mayBeBiased, note) => {
  const { preparation } = await knowing(100, NAMED);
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

test('shrinking a number changes neither its error nor the price of a better one', async () => {
  const { preparation } = await knowing(100, NAMED);
  const result = { rows: [[{ text: '95', raw: '100', interval: { low: 90, high: 110 } }]], suppressed: [], cells: 1 };
  const note = missedTarget(preparation, preparation.report.statements[0]!, stub({ answers: [], result }), 0);
  expect(note?.text).toContain('is about 10%. The target of 5% takes about --budget 40%');
});

test('a few marked numbers leave the note to the others', async () => {
  const { preparation } = await knowing(100, NAMED);
  const plain = [{ text: '100', interval: { low: 90, high: 110 } }];
  const marked = [{ text: '100', interval: { low: 50, high: 900 }, mayBeBiased: true }];
  const result = { rows: [plain, plain, marked], suppressed: [], cells: 3 };
  const note = missedTarget(preparation, preparation.report.statements[0]!, stub({ answers: [], result }), 0);
  expect(note?.text).toContain('is about 10%. The target of 5% takes about --budget 40%');
});

test('half the error takes four times all that was spent, the searches included', async () => {
  const { preparation } = await knowing(100, NAMED);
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

/** The note on a count of 100 ±10, which took 10 % and needs 40 %. */
const noteUnder = async (pricing: object, rows?: object[][]) => {
  const { preparation } = await knowing(100, NAMED);
  const result = { rows: rows ?? [[{ text: '100', interval: { low: 90, high: 110 } }]], suppressed: [], cells: 2 };
  const priced = { ...preparation, pricing: { ...preparation.pricing!, ...pricing } };
  return missedTarget(priced, preparation.report.statements[0]!, stub({ answers: [], result }), 0.1);
};

test.each([
  [0.4, 'about --budget 40%, or 2 times the people.'],
  [0.259, 'No budget is enough, but --budget 25% gives about 6.4%.'],
  [0.004, 'No budget is enough, but --budget 0.4% gives about 50%.'],
])('if one Task may take %d, the advice is "%s"', async (taskRho, advice) => {
  expect((await noteUnder({ taskRho }))?.text).toContain(advice);
});

test('a row without numbers does not outvote a marked one, and a faint one gives no error', async () => {
  const plain = { text: '100', interval: { low: 90, high: 110 } };
  const marked = [{ text: 'key' }, { ...plain, mayBeBiased: true }];
  expect(await noteUnder({}, [[plain], marked, [{ text: null }]])).toBeUndefined();
  const faint = [{ text: '100', interval: { low: 1, high: 199 }, isFaint: true }];
  expect((await noteUnder({}, [faint, [plain], faint]))?.text).toContain('is about 10%.');
});

test.each([
  [0.01, false, containing('Large Vaults have a low default limit')],
  [0.01, true, undefined],
  [0.1, false, undefined],
])('nothing is shown under a limit of %d, by a reused answer: %s', async (limit, isReused, text) => {
  const { preparation } = await knowing(100, NAMED);
  const statement = preparation.report.statements[0]!;
  const reused = new Map(isReused ? [[statement.aggregates[0]!.key, stub()]] : []);
  const result = { rows: [], suppressed: [0], cells: 1 };
  const note = missedTarget({ ...preparation, limit, reused }, statement, stub({ answers: [], result }), 0);
  expect(note).toEqual(
    text &&
      expect.objectContaining({ code: 'target-missed', text, advice: { fault: text, remedy: moreBudget('10%') } }),
  );
});

/** The note on cells of 100 ±12 people, which took 10 %. */
const noteOnCells = async (keys: string, { hidden = 0, leftRho = 1 } = {}) => {
  const text = `SELECT ${keys}, count(DISTINCT subject) FROM sale GROUP BY ${keys}`;
  const { preparation } = await quoteFor(text, NAMED);
  const labels = keys.split(', ').map(() => ({ text: 'a' }));
  const rows = [[...labels, { text: '100', interval: { low: 88, high: 112 } }]];
  const result = { rows, suppressed: Array.from({ length: hidden }), cells: 4 ** labels.length };
  const priced = { ...preparation, pricing: { ...preparation.pricing!, leftRho } };
  const note = missedTarget(priced, preparation.report.statements[0]!, stub({ answers: [], result }), 0.1)!;
  return { text: note.text, remedy: spellOut(note.advice!.remedy!) };
};
const TWO_KEYS = 'kind, size';

// Three kinds and NULL have ±12 % for 10 % of the budget, so ±5 % takes 58 %. Merging the shown cells divides that.
test.each([
  [0, '15%'],
  [7, '20%'],
])('with %i cells hidden, a statement that no budget can help needs %s without a key', async (hidden, share) => {
  const { text, remedy } = await noteOnCells(TWO_KEYS, { hidden });
  expect(text).toContain(`takes about --budget ${share} without kind in GROUP BY, or 3.8 times the people`);
  expect(text).toContain('As it stands, no budget is enough, but --budget 50% gives about 7.1%.');
  expect(remedy).toBe(`Try --budget ${share} without kind in GROUP BY.`);
});

test('the budget that was just used is no advice', async () =>
  expect((await noteOnCells('i, i + 1')).remedy).toBe('Leave i out of GROUP BY.'));

test('a table keeps its only key', async () =>
  expect((await noteOnCells('kind')).remedy).toMatch(/^Ask about 3.8 times the people, .* or coarser cells\./));

test.each([
  [0.41, 'For less noise, try --budget 40%.'],
  [
    0.257,
    "Only 15.7% of this period's budget is left, which is too little for --budget 40%. Ask about 2 times the people, from a wider WHERE or a longer period.",
  ],
])('with %d left before an answer that counts toward the next, the remedy is "%s"', async (leftRho, remedy) => {
  const note = await noteUnder({ leftRho });
  expect(spellOut(note!.advice!.remedy!)).toBe(remedy);
  expect(note!.text.includes('is left')).toBe(remedy.includes('is left'));
});

test('a statement with fewer keys pays its whole budget', async () =>
  expect((await noteOnCells(TWO_KEYS, { leftRho: 0.2 })).remedy).toMatch(/^Only 10% .* for --budget 15%\./));

test('a count that is sized only to save refuses nothing, and one part of a report refuses all', async () => {
  const { preparation } = await knowing(44, { questions: 10 });
  const toSave = { ...preparation, pricing: { ...preparation.pricing!, sizedToSave: preparation.pricing!.priced } };
  const judged = [toSave, { ...toSave, parts: [toSave, preparation] }];
  expect(judged.map((one) => accuracyRefusal(one) !== undefined)).toEqual([false, true]);
});

test.each([
  [{ questions: 10 }, false],
  [NAMED, true],
])('the part of one small Vault is refused under %j: %s', async (options, isRefused) => {
  const { preparation } = await knowing(20, options);
  const ofOneVault = { ...preparation, report: { ...preparation.report, only: stub(['a/a']) } };
  expect(accuracyRefusal(ofOneVault) !== undefined).toBe(isRefused);
});

test('under a lowered limit, an empty histogram refuses nothing', async () => {
  const { preparation } = await quoteFor('SELECT sum(n) FROM sale');
  const histograms = histogramsIn((await storedWith(preparation.bounds!, [[0]]).open())!);
  expect(accuracyRefusal({ ...preparation, limit: 0.09, known: { ...preparation.known, histograms } })).toBeUndefined();
});

test.each<[number, AskOptions, boolean]>([
  [1000, { questions: 10 }, false],
  [30, { questions: 10 }, true],
  [1000, { within: '5%' }, true],
])('after an answer of %i people, an unlucky histogram under %j refuses: %s', async (people, options, isRefused) => {
  const { preparation } = await knowing(people, options);
  const [key] = preparation.budgets[0]!.aggregate.sumKeys;
  const earlier = new Map([
    [key!, stub({ cellSize: people, histogram: { values: [people], edges: [1], deviation: 1 } })],
  ]);
  const histograms = new Map([[key!, stub({ values: [0], edges: [1], deviation: 1 })]]);
  const refusal = accuracyRefusal({ ...preparation, earlier, known: { ...preparation.known, histograms } });
  expect(/error of|mostly noise/.test(refusal?.message ?? '')).toBe(isRefused);
});

/** The notes on a default answer that took 10 %, whose rows have these values and half widths. */
const notesOn = async (text: string, cells: readonly (readonly [value: number, halfWidth: number])[]) => {
  const { preparation } = await quoteFor(text);
  const rows = cells.map(([value, half]) => [
    { text: 'key' },
    { text: String(value), interval: { low: value - half, high: value + half } },
  ]);
  const result = { rows, suppressed: [], cells: rows.length };
  const { missedTarget: warning, smallCells } = targetNotes(
    preparation,
    preparation.report.statements[0]!,
    stub({ answers: [], result }),
    0.1,
  );
  return [warning?.text, smallCells?.text];
};

test.each([
  [12, '--budget 34%, or 1.9 times the people.'],
  [16, 'at least --budget 40%, or 2.9 times the people. Perhaps no budget is enough: --budget 50% gives about 9.4%.'],
])('a clipped sum of 100 ±%i is priced by the cube', async (halfWidth, advice) =>
  expect(await notesOn('SELECT kind, sum(n) FROM sale GROUP BY 1', [[100, halfWidth]])).toEqual([
    containing(advice),
    undefined,
  ]),
);

test("one small group's wide mean causes no warning", async () => {
  const cells = [2, 3, 60].map((halfWidth) => [100, halfWidth] as const);
  expect(await notesOn('SELECT kind, avg(n) FROM sale GROUP BY 1', cells)).toEqual([undefined, undefined]);
});

test('small cells beside a large one get their price in a note, and no warning', async () => {
  const cells = [1000, 100, 90].map((value) => [value, 12] as const);
  expect(await notesOn('SELECT kind, sum(n) FROM sale GROUP BY 1', cells)).toEqual([
    undefined,
    containing('In the median row, the error is about 12%. The target of 8% takes about --budget 34%'),
  ]);
});

test.each([
  [14, undefined],
  [14.1, containing('The error is about 18%.')],
])('80 ±%d against a target of an eighth, which may be missed by 40 percent', async (half, text) => {
  const rows = [[{ text: '80', interval: { low: 80 - half, high: 80 + half } }]];
  expect((await noteUnder({ error: 0.125 }, rows))?.text).toEqual(text);
});

test.each([
  [1, ''],
  [0.2, " Only 10% of this period's budget is left, which is too little for --budget 40%."],
])('the whole note, with %d left before the answer', async (leftRho, shortage) =>
  expect((await noteUnder({ leftRho }))?.text).toBe(
    `The error is about 10%. The target of 5% takes about --budget 40%, or 2 times the people.${shortage}`,
  ),
);

test.each([
  ['no earlier Task', [], false],
  ['a stop', [{}, { search: {} }], true],
  ['an answer', [{ search: {}, answer: {} }], false],
  ['nothing paid', [{}], false],
])('a budget by hand after %s is judged by the default target: %#', async (_, paid, isJudged) => {
  const { preparation } = await quoteFor(COUNT, { budget: 10 });
  const payments = new Map(paid.map((payment, i) => [`${i}`, stub(payment)]));
  const result = { rows: [[{ text: '100', interval: { low: 84, high: 116 } }]], suppressed: [], cells: 1 };
  const note = missedTarget(
    { ...preparation, payments },
    preparation.report.statements[0]!,
    stub({ result, answers: [] }),
    0,
  );
  expect(note?.text).toEqual(isJudged ? containing('The target of 8% takes about --budget 40%') : undefined);
  expect(expectedMiss(preparation)).toBeUndefined();
});

test('a clipped sum for which even the largest budget is too small gets its best error by the cube', async () => {
  const [warning] = await notesOn('SELECT kind, sum(n) FROM sale GROUP BY 1', [[100, 32]]);
  expect(warning).toBe(
    'The error is about 32%. The target of 8% takes about 8 times the people, from a wider WHERE or coarser cells. No budget is enough, but --budget 50% gives about 19%.',
  );
});
