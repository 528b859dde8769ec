import { afterAll, expect, onTestFinished, test } from 'vitest';
import { fileRecords, Trial, trialFitter, type TrialOptions } from './index.ts';
import { csv, written } from './testing/exports.ts';
import { catalogueOf } from './testing/tables.ts';

const catalogue = catalogueOf(
  'table: sale\nrows: one-per-subject\ncolumns: { kind: [a, b], x: { type: integer, range: [0, 4] }, spend: integer }',
  'table: visit\ncolumns: { y: integer }',
);
/** In the north, 1000 people of kind `a` spend 64 each, and as many of kind `b` spend 16. */
const folder = written({
  'north/sale.csv': csv('subject,kind,x,spend', 2000, (i) => (i % 2 ? [i, 'a', 1 + (i % 4), 64] : [i, 'b', i % 4, 16])),
  'south/visit.csv': csv('subject,y', 1, (i) => [i, 1]),
});
const records = await fileRecords({ data: folder.data, catalogue });
afterAll(() => {
  records[Symbol.dispose]();
  folder.remove();
});
const trial = new Trial(records);
const source = (text: string) => ({ text: `SELECT ${text}`, name: 'It' });
const COUNT = source('count(*) FROM sale');
const WARNINGS = [
  { code: 'local-trial' },
  {
    code: 'vaults-not-asked',
    about: { sites: ['south/main'] },
    text: expect.stringContaining('no table sale. Its tables are visit.'),
  },
];
const noteOn = async (text: string, options: TrialOptions, wanted: string) =>
  (await trial.ask(source(text), { noise: false, ...options })).tables[0]!.notes.filter(({ code }) => code === wanted);

const ROLLUP = "SELECT nullif(kind, 'b') AS k, count(*) AS n, avg(x) AS m FROM sale GROUP BY ROLLUP (1)";

test.each([
  ['a total beside a suppressed NULL', ROLLUP, { minimum: 500 }],
  ['the same behind WITH', `WITH g AS (${ROLLUP}) SELECT k, n FROM (SELECT * FROM g) h`, { minimum: 500 }],
  ['a total and a NULL that noise sorts', `${ROLLUP} ORDER BY count(*) % 1000`, {}],
  ['rows that hide a key', 'SELECT kind, sum(x) FROM sale WHERE x > 0 GROUP BY kind, x ORDER BY count(*)', {}],
])('rows that look alike keep their own truths in every run: %s', async (_, text, options) => {
  const { tables } = await trial.ask({ text, name: 'It' }, { budget: 90, seed: 1, runs: 4, ...options });
  const errors = tables[0]!.result.rows.map((row) => row[1]!.trial?.typicalError ?? Infinity);
  expect(errors).not.toEqual([]);
  // The truths of such rows lie 1,000 apart.
  expect(Math.max(...errors)).toBeLessThan(200);
});

test('an answer has its truth, its cost, and the sites that it did not ask', async () => {
  const quotes: unknown[] = [];
  expect(
    await trial.ask(COUNT, { noise: false, runs: 2, budget: 50, onQuote: (quote) => void quotes.push(quote) }),
  ).toMatchObject({
    warnings: WARNINGS,
    tables: [{ result: { rows: [[{ text: '2000', trial: { truth: 2000, coverage: 1 } }]] }, notes: [] }],
    trial: { dummyData: false, runs: 2, vaults: 1, budget: '50%' },
  });
  expect(quotes).toHaveLength(1);
});

test('a seed decides the noise', async () => {
  const shown = async (seed: number) => (await trial.ask(COUNT, { seed })).tables[0]!.result.rows[0]![0]!.text;
  const first = await shown(1);
  expect([(await shown(1)) === first, (await shown(2)) === first]).toEqual([true, false]);
});

test('a reader gets new noise in each run, and then the exact sums', async () => {
  const { drawn, truth } = await trial.read(
    COUNT,
    { seed: 1, runs: 3 },
    ({ statements }) => statements[0]!.answers[0]!.sums[0]!.values[0],
  );
  expect([new Set(drawn).size, truth]).toEqual([3, 2000]);
});

test.each([
  ['count(*) FROM visit', 'TooFewPeople', 'have 1 person,'],
  ['1', 'SqlUnknownName', 'The tables are sale, visit.'],
])('SELECT %s gives %s', (text, code, message) =>
  expect(trial.ask(source(text))).rejects.toMatchObject({ code, message: expect.stringContaining(message) }),
);

test('its tables are those of the catalogue, and dummy data says that it is', async () => {
  expect((await trial.rules()).catalogue).toBe(records.catalogue);
  expect(await trial.tables()).toMatchObject([
    { table: { name: 'sale' }, vaults: [{ vault: 'north/main', state: 'Serving', sizeBand: 1 }] },
    { table: { name: 'visit' }, vaults: [{ sizeBand: 0 }] },
  ]);
  expect(new Trial({ ...records, isDummy: true }).warning.code).toBe('dummy-data');
});

test.each<[string, TrialOptions, string, number]>([
  ['count(*) FROM sale WHERE spend = 1', {}, 'all-suppressed', 1],
  ['avg(x) FILTER (WHERE spend = 1) FROM sale', {}, 'more-budget', 1],
  ['avg(x) FILTER (WHERE spend = 1) FROM sale', { budget: 50 }, 'more-budget', 0],
  ['NULL, count(*) FROM sale', {}, 'more-budget', 0],
])('%s with %j has the note %s %i times', async (text, options, code, count) =>
  expect(await noteOn(text, options, code)).toHaveLength(count),
);

test.each([
  [
    'sum(spend) FROM sale',
    8,
    [/moved sum by 80 %, from 80,?000 to 16,?000\. --bound "sum\(spend\)=(6[4-9]|[7-9]\d)" would keep 99 %/],
  ],
  [
    'kind, count(*), sum(spend) FROM sale GROUP BY 1 ORDER BY 1 DESC',
    8,
    [/moved sum of a by 88 %, from 64,?000 to 8,?000\./],
  ],
  ['sum(spend) FROM sale', 64, []],
])('clipping explains a miss of %s under the bound %i', async (text, bound, notes) =>
  expect(await noteOn(text, { budget: 90, bounds: { 'sum(spend)': bound } }, 'interval-missed')).toMatchObject(
    notes.map((note) => ({ text: expect.stringMatching(note), about: { columns: ['sum'] } })),
  ),
);

test('a fit is repeated beside its truth: x is 3 in kind a, and 1 in kind b', async () => {
  const drawn: unknown[] = [];
  const fit = await trialFitter(records).fit(source("subject, x, kind = 'a' AS a FROM sale"), {
    kind: 'linear',
    label: 'x',
    budget: 90,
    seed: 1,
    runs: 2,
    onRun: (one) => void drawn.push(one),
  });
  expect(fit.withoutNoise?.coefficients).toMatchObject([{ value: expect.closeTo(1) }, { value: expect.closeTo(2) }]);
  expect(fit).toMatchObject({
    warnings: WARNINGS,
    tasks: [],
    runs: expect.anything(),
    trial: { dummyData: false, runs: 2, vaults: 1 },
  });
  expect(drawn).toEqual([fit.statistics, expect.anything()]);
  expect(drawn[1]).not.toEqual(drawn[0]);
});

test.each([
  ["x > 1 AS a, kind = 'a' AS b FROM sale", 'analytics', []],
  ["x > 1 AS a, kind = 'a' AS b FROM sale", 'training', ['budget-lent']],
  ['bool_or(y > 1) AS a, bool_or(y > 2) AS b FROM visit GROUP BY 1', 'analytics', ['too-few-people']],
] as const)('a fit of %s for %s is allowed, with the warnings %j', async (text, usage, codes) => {
  const { obstacle, warnings } = await trialFitter(records).quoteFit(source(`subject, ${text}`), {
    kind: 'linear',
    label: 'a',
    usage,
    budget: 90,
  });
  expect(obstacle).toBeUndefined();
  expect(warnings.map(({ code }) => code).filter((code) => /lent|few/.test(code))).toEqual(codes);
});

test.each([
  ['predictor', ['north', 'south', 'east']],
  ['logistic', ['north', 'south', 'east']],
  ['logistic', ['south']],
] as const)("a %s's file says that it is not private, and names no rare value beside %j", async (kind, common) => {
  const wardOf = (i: number): string => (i === 7 ? 'hospice' : common[i % common.length]!);
  const wards = written({
    'one/customer.csv': csv('customer_id,ward,churned', 900, (i) => [i, wardOf(i), String(i % 3 === 0 || i % 7 === 0)]),
  });
  onTestFinished(() => wards.remove());
  using inferred = await fileRecords({ data: wards.data });
  const options = { kind, label: 'churned', budget: 90, seed: 1 };
  const { statistics, notes } = await trialFitter(inferred).fit(
    source('subject, ward, churned FROM customer'),
    options,
  );
  const file = JSON.stringify(statistics.model);
  expect([
    file.includes('not private'),
    file.includes(common.length > 1 ? 'south' : '(rare)'),
    file.includes('hospice'),
  ]).toEqual([true, true, false]);
  expect(notes).toContainEqual(expect.objectContaining({ code: 'rare-values-unlisted' }));
});
