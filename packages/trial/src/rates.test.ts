/** Rates and percentiles from files to answers. The truths are those of a plain engine. */
import { afterAll, expect, test } from 'vitest';
import { isMarked, type ResultValue } from '@scs/client/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { fileRecords, Trial, type TrialOptions } from './index.ts';
import { csv, written } from './testing/exports.ts';
import { catalogueOf } from './testing/tables.ts';

const catalogue = catalogueOf(`table: customer
rows: one-per-subject
columns:
  plan: [a, b, c]
  renewed: { type: boolean, nullable: false }
  won: { type: integer, range: [0, 1] }
  amount: { type: decimal, places: 2, range: [-5000, 10000000] }`);
const PEOPLE = 3000;
/** Amounts are log-logistic around 27, and one is a refund. */
const amountOf = (i: number): string => (i === 1 ? '-5' : ((27 * i) / (PEOPLE + 1 - i)).toFixed(2));
const folder = written({
  'north/customer.csv': csv('subject,plan,renewed,won,amount', PEOPLE, (i) => [
    i,
    'abc'[i % 3]!,
    String(i % 7 < 3),
    i % 50 ? Number(i % 7 < 3) : '',
    amountOf(i),
  ]),
});
const records = await fileRecords({ data: folder.data, catalogue });
afterAll(() => {
  records[Symbol.dispose]();
  folder.remove();
});
const trial = new Trial(records);
const ask = (text: string, options: TrialOptions = {}) =>
  trial.ask({ text: `SELECT ${text}`, name: 'It' }, { seed: 1, ...options });
const tableOf = async (...question: Parameters<typeof ask>) => (await ask(...question)).tables[0]!;
const exactly = async (targets: string) =>
  (await tableOf(`${targets} FROM customer`, { noise: false, budget: 10 })).result.rows[0]!;
const widthOf = ({ interval }: ResultValue): number => interval!.high - interval!.low;

const YES = 'count(*) FILTER (WHERE renewed)';
const [BY_HAND] = await exactly('50 + 50.0 * sum(CASE WHEN renewed THEN 1 ELSE -1 END) / count(*)');
const SPELLINGS = [
  '100.0 * sum(CASE WHEN renewed THEN 1 ELSE 0 END) / count(*)',
  `100.0 * ${YES} / count(*)`,
  '100 * avg(won)',
  'avg(CASE WHEN renewed THEN 100.0 ELSE 0 END)',
  `100.0 * ${YES} / (${YES} + count(*) FILTER (WHERE NOT renewed))`,
  '100 * avg(renewed::int)',
  '100.0 * sum(won) / count(won)',
  '100.0 * sum(won) / count(*)',
  '100.0 * count(CASE WHEN renewed THEN 1 END) / count(subject)',
  '100.0 * sum(CASE WHEN renewed THEN 1 END) / sum(1)',
  '100.0 * count(nullif(won, 0)) / count(*)',
  '100.0 * count(DISTINCT CASE WHEN renewed THEN subject END) / count(DISTINCT subject)',
  'sum(100.0 * won) / count(*)',
  '100 * avg(renewed::int::float)',
];

test.each(SPELLINGS.slice(0, LONG_RUN ? undefined : 5))(
  '%s is right, and about as precise as by hand',
  async (rate) => {
    const [value] = await exactly(rate);
    expect(Number(value!.text)).toBeCloseTo(value!.trial!.truth!, 6);
    expect(widthOf(value!) / widthOf(BY_HAND!)).toBeLessThan(rate.includes('NOT') ? 1.4 : 1.15);
  },
);

test('beside a rate, its part gains from centring', async () => {
  const [part, whole] = (await exactly(`${YES}, count(*)`)).map(widthOf);
  expect(part! / whole!).toBeCloseTo(Math.SQRT1_2, 1);
});

test('a row agrees with itself, however it spells one count', async () => {
  const { result } = await tableOf(`count(*), count(CASE WHEN renewed = true THEN 1 END) AS a, sum(renewed::int),
    avg(renewed::int), sum(won) AS b, count(*) FILTER (WHERE won = 1) AS c FROM customer`);
  const [all, counted, added, rate, won, filtered] = result.rows[0]!.map(({ text }) => Number(text));
  expect([added, rate, filtered]).toEqual([counted, expect.closeTo(counted! / all!, 3), won]);
});

test('parts add up to their subtotal', async () => {
  const { result } = await tableOf(
    `${YES}, count(*) FROM customer WHERE plan IS NOT NULL GROUP BY ROLLUP (plan) ORDER BY plan`,
  );
  const [a, b, c, all] = result.rows.map(([part]) => Number(part!.text));
  expect(a! + b! + c!).toBe(all);
});

test('an accuracy in the unit of the sums holds for parts of any amount', async () => {
  const { result } = await tableOf(`${YES}, sum(3 * won), count(*) FROM customer`, { within: 150 });
  expect(Math.max(...result.rows[0]!.map(widthOf))).toBeLessThanOrEqual(302);
});

if (LONG_RUN)
  test('the intervals of parts and rates hold as often as they say', async () => {
    const { result } = await tableOf(`plan, ${YES}, avg(renewed::int), avg(won) FROM customer GROUP BY 1`, {
      runs: 100,
    });
    for (const column of [1, 2, 3]) {
      const coverage = result.rows.reduce((sum, row) => sum + row[column]!.trial!.coverage!, 0) / 3;
      expect(Math.abs(coverage - 0.955)).toBeLessThan(0.035);
    }
  });

const medianOf = (value: string): string => `percentile_cont(0.5) WITHIN GROUP (ORDER BY ${value})`;

test('a median of signed and skewed amounts is within 5 %, on either side of zero', async () => {
  for (const { text, trial: facts } of await exactly(`${medianOf('amount')} AS a, ${medianOf('-amount')} AS b`))
    expect(Math.abs(Number(text) / facts!.truth! - 1)).toBeLessThan(0.05);
});

test('wide bins are named in place of noise, and their remedy leads to the truth', async () => {
  const asked = (value: string) => tableOf(`round(${medianOf(value)}::numeric, 1) AS median FROM customer`);
  const first = await asked('binned(amount, 0, 1000)');
  expect(first.notes.map(({ code }) => code)).not.toContain('more-budget');
  expect(isMarked(first.result.rows[0]![0]!)).toBe(false);
  const { text } = first.notes.find(({ code }) => code === 'coarse-bins')!;
  const { result } = await asked(/binned\(.*\)/.exec(text)![0].replace('x', 'amount'));
  expect(result.rows[0]![0]!.interval).toMatchObject({ low: 20, high: 50 });
});

test('a median that noise limits has no note on bins', async () => {
  const { notes } = await tableOf(`${medianOf('amount')} FROM customer WHERE plan = 'a' AND renewed`);
  expect(notes.map(({ code }) => code)).not.toContain('coarse-bins');
});

test('the warning of a guessed bound names the mean, and no centred sum', async () => {
  const { warnings } = await ask("avg(amount) AS mean FROM customer WHERE plan = 'a' AND won IS NULL", { budget: 10 });
  const guessed = warnings.filter(({ code }) => code === 'bound-guessed');
  expect(guessed).toMatchObject([
    { about: { columns: ['sum(amount)'] }, advice: { fault: expect.stringMatching(/^mean may/) } },
  ]);
});
