/** Clipped answers on inferred tables. No noise is drawn, and intervals keep their width. */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { once, textsOf } from '@scs/protocol/core';
import type { Estimate } from '@scs/statistics/estimates';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { requestFor } from '@scs/client/internal/sql/asking/tasks.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { fileRecords, studyPolicy, Trial, type TrialOptions } from '@scs/trial';

const NOW = new Date(0);
const ending = new DisposableStack();
afterAll(() => ending.dispose());
const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'clipping-')));

const written = (name: string, head: string, people: number, rowsOf: (person: number) => readonly string[]): string => {
  const path = join(folder.path, name);
  mkdirSync(dirname(path), { recursive: true });
  const rows = Array.from({ length: people }, (_, person) => rowsOf(person).map((row) => `p${person},${row}`));
  writeFileSync(path, [`subject,${head}`, ...rows.flat()].join('\n'));
  return path;
};
const times = (rows: number, row: () => string): string[] => Array.from({ length: rows }, row);
const visits = async (name: string, people: number, rowsOf: (person: number) => number) =>
  ending.use(
    await fileRecords({
      data: [written(name, 'ward,cost', people, (i) => times(rowsOf(i), () => `${i % 2 ? 'eye' : 'lung'},${i % 90}`))],
    }),
  );

const asked = async (trial: Trial, text: string, options: TrialOptions = {}) => {
  const answer = await trial.ask({ text, name: 'statement' }, { noise: false, ...options });
  const [json] = answerOf(answer, NOW).statements;
  const numbers = json!.rows
    .flatMap((row) => Object.values(row))
    .filter((one): one is Estimate => one instanceof Object);
  return { json: json!, numbers, text: answerLines(answer, NOW).join('\n'), csv: answerCsv(answer) };
};
const COUNT = 'SELECT count(*) FROM visit';

test('an affordable limit is the bound, and scales down the one person beyond it', async () => {
  const records = await visits('frequent.csv', 5000, (i) => (i === 0 ? 115 : i % 100 === 0 ? 15 : 1));
  expect(textsOf(records.notes).join()).toContain('1 person has more rows than maxRows: 15, so 100 of 5800 rows');
  const {
    json,
    numbers: [count],
    text,
    csv,
  } = await asked(new Trial(records), COUNT, { runs: 2 });
  const { low, high } = count!;
  expect(count).toMatchObject({
    value: 5700,
    truth: 5800,
    clipped: { value: 5700, low, high },
    typicalWidth: high - low,
  });
  for (const format of [json.columns[0]!.bound, text, csv])
    expect(format).toContain('counting at most 15 rows a person');
  expect(text).not.toMatch(/may be|outliers/i);
});

test('without heaviest, a bound far below the limit warns, a trial explains the miss, and both remedies work', async () => {
  const records = await visits('heavy.csv', 5000, (i) => (i < 40 ? 150 : 1));
  const domains = records.catalogue.domains.map(({ heaviest: _declared, ...domain }) => domain);
  const trial = new Trial({ ...records, catalogue: { ...records.catalogue, domains } });
  const { text, numbers } = await asked(trial, COUNT);
  expect(text).toContain('The total may be higher: the table allows a person 150 rows');
  expect(text).toContain(`from 10,960 to ${numbers[0]!.clipped!.value.toLocaleString('en')}.`);
  const advised = [...text.matchAll(/--bound "(.+?)=(\d+)"/g)];
  expect(advised).toHaveLength(2);
  for (const [, sum, bound] of advised) {
    const followed = await asked(trial, COUNT, { bounds: { [sum!]: Number(bound) } });
    expect(followed.numbers[0]!.value).toBe(10_960);
    expect(followed.text).not.toMatch(/may be/i);
  }
});

test('an interval ends at what its people can add, also under a bound by hand', async () => {
  const trial = new Trial(await visits('three.csv', 3000, (i) => 1 + (i % 3)));
  const {
    numbers: [people, rows],
  } = await asked(trial, 'SELECT count(DISTINCT subject), count(*) FROM visit', { bounds: { 'count(*)': 2 } });
  expect(rows).toMatchObject({ noiseOnly: true, clipped: { value: 5000 } });
  expect(Math.abs(rows!.high - 3 * people!.high)).toBeLessThan(3);
});

test('the table leads with the clipped value where hidden people widen the estimate, also to a difference', async () => {
  const trial = new Trial(await visits('few.csv', 1000, (i) => (i < 10 ? 100 : 2)));
  const {
    text,
    numbers: [rows, rest],
  } = await asked(trial, 'SELECT count(*) AS n, count(*) - count(DISTINCT subject) AS again FROM visit', {
    budget: 10,
  });
  expect(text).toMatch(
    /n, up to [\d.]+ rows a person +95 % +n .* again, up to [^]*n, again: clipped at [\d.]+ rows a person/,
  );
  expect(rest!.clipped!.value).toBe(rows!.clipped!.value - 1000);
});

test('the correction allows for heavy people who are in more periods, and says that cells share it', async () => {
  const normal = seededNormal(1);
  const uniform = seededUniform(2);
  const data = [
    written('months.csv', 'seen', 1500, () =>
      times(
        Math.ceil(3 * Math.exp(1.2 * normal())),
        () => `2025-${String(Math.ceil(12 * uniform())).padStart(2, '0')}-15`,
      ),
    ),
  ];
  using records = await fileRecords({ data });
  const { numbers, text } = await asked(
    new Trial(records, studyPolicy()),
    'SELECT extract(month FROM seen), count(*) FROM visit WHERE seen IS NOT NULL GROUP BY 1',
    { budget: 10 },
  );
  const aboveClipped = (read: (one: Estimate) => number) =>
    numbers.reduce((sum, one) => sum + read(one) - one.clipped!.value, 0);
  const restored = aboveClipped(({ value }) => value) / aboveClipped(({ truth }) => truth!);
  expect(restored).toBeGreaterThan(0.75);
  expect(restored).toBeLessThan(1.25);
  expect(text).not.toContain('may be higher');
  expect(text).toContain('so they err together');
});

test('a table that finds its person through a link gets a limit of rows for each person', async () => {
  const site = dirname(written('linked/visit.csv', 'visit_id,ward', 400, (i) => [`${2 * i},eye`, `${2 * i + 1},lung`]));
  const results = Array.from({ length: 800 }, (_, visit) => times(visit === 0 ? 43 : 3, () => `${visit},normal`));
  writeFileSync(join(site, 'result.csv'), ['visit_id,finding', ...results.flat()].join('\n'));
  const mappings = [{ settings: { accept: ['rows-copied'] } }];
  using records = await fileRecords({ mappings, data: [site] });
  expect(textsOf(records.notes).join()).toContain('1 person has more rows than maxRows: 6, so 40 of 2440 rows');
  const { numbers, text } = await asked(new Trial(records, studyPolicy()), 'SELECT count(*) FROM result');
  expect(numbers).toMatchObject([{ value: 2400, truth: 2440 }]);
  expect(text).toContain('at most 6 rows');
});

test('a join orders events within a day, and warns of no cut that its tables rule out', async () => {
  const data = [
    written('brand/contact.csv', 'email,shown', 2000, (i) => [`p${i}@example.org,2026-03-02T12:00:00Z`]),
    written('shop/purchase.csv', 'email,sold', 2000, (i) => [`p${i}@example.org,2026-03-02T${i % 2 ? 18 : 11}:00:00Z`]),
  ].map((path) => dirname(path));
  using records = await fileRecords({ data, identifier: 'email' });
  const { numbers, text } = await asked(
    new Trial(records),
    'SELECT count(*) FROM contact JOIN purchase USING (email) WHERE sold > shown',
  );
  expect(numbers).toMatchObject([{ value: 1000, truth: 1000 }]);
  expect(numbers[0]!.high).toBeLessThan(1100);
  expect(text).not.toMatch(/may be/i);
});

describe('where clipping falls on the loyal customers', () => {
  const shop = once(async () => {
    const uniform = seededUniform(3);
    const file = written('sales.csv', 'tier,till,amount', 4500, () => {
      const orders = Math.min(200, Math.floor(uniform() ** (-1 / 1.1)));
      const tier = orders >= 10 ? 'loyal' : orders > 1 ? 'some' : 'once';
      return times(orders, () => `${tier},${uniform() < 0.5 ? 'left' : 'right'},${Math.round(20 + 80 * uniform())}`);
    });
    return new Trial(ending.use(await fileRecords({ data: [file] })));
  });
  const holds = ({ low, high, truth }: Estimate): boolean => low <= truth! && truth! <= high;
  const CUSTOMERS = '(SELECT subject, count(*) AS n, sum(amount) AS spend FROM sales GROUP BY 1) c';
  const BY_TIER = 'SELECT tier, sum(amount) FROM sales GROUP BY 1 ORDER BY 1';

  test('their mean marks their sum, shares and differences inherit that, and counts do not', async () => {
    const { json, numbers, text } = await asked(
      await shop(),
      `SELECT n >= 10 AS loyal, count(*), sum(spend), 100 * sum(spend) / sum(sum(spend)) OVER () AS share,
         sum(spend) - lag(sum(spend)) OVER (ORDER BY n >= 10) AS lead FROM ${CUSTOMERS} GROUP BY 1 ORDER BY 1`,
    );
    const marked = { noiseOnly: true };
    expect(json.rows).toMatchObject([{ share: marked }, { sum: marked, share: marked, lead: marked }]);
    expect(json.rows[1]!['count']).not.toHaveProperty('noiseOnly');
    expect(numbers.filter((number) => !holds(number))).toEqual([]);
    expect(text).toContain('so sum, share, lead can be far off where marked');
    expect(text).not.toContain('The error is');
  });

  test('the bought loss marks their cell, and asking for it alone comes nearer', async () => {
    const [loyal] = (await asked(await shop(), BY_TIER)).numbers;
    expect([loyal!.noiseOnly, holds(loyal!)]).toEqual([true, true]);
    const [alone] = (await asked(await shop(), "SELECT sum(amount) FROM sales WHERE tier = 'loyal'")).numbers;
    expect([alone!.noiseOnly, holds(alone!)]).toEqual([undefined, true]);
    expect(Math.abs(alone!.value - alone!.truth!)).toBeLessThan(Math.abs(loyal!.value - loyal!.truth!));
  });

  test('a top list that lacks them says so', async () => {
    const { text } = await asked(await shop(), 'SELECT tier FROM sales GROUP BY 1 ORDER BY sum(amount) DESC LIMIT 1');
    expect(text).toContain('A group whose people were clipped may come first');
  });

  test('cells that lose alike have no mark, and the stated error covers a rounded sum', async () => {
    const { text } = await asked(await shop(), 'SELECT till, sum(amount) FROM sales GROUP BY 1');
    expect(text).not.toMatch(/biased/);
    const rounded = await asked(await shop(), `SELECT count(*), round(sum(spend)) FROM ${CUSTOMERS}`);
    const { value, low } = rounded.numbers[1]!;
    expect(Number(/The error is about ([\d.]+)%/.exec(rounded.text)?.[1])).toBeGreaterThan(
      (50 * (value - low)) / value,
    );
  });

  test('a join measures the loss too', async () => {
    const uniform = seededUniform(5);
    const orders = written('shop/orders.csv', 'email,channel,amount', 9000, (i) => [
      ...['app', 'web'].map((channel) => `p${i}@example.org,${channel},${Math.round(20 + 60 * uniform())}`),
      ...times(i % 10 === 0 ? 1 : 0, () => `p${i}@example.org,phone,${Math.round(100 / uniform() ** 0.6)}`),
    ]);
    const readers = written('press/readers.csv', 'email', 9000, (i) => [`p${i}@example.org`]);
    using records = await fileRecords({ data: [orders, readers].map(dirname), identifier: 'email' });
    const text = 'SELECT channel, sum(amount) FROM orders JOIN readers USING (email) GROUP BY 1';
    const measured = await asked(new Trial(records), `${text} ORDER BY 1`);
    expect(measured.json.rows[1]).toMatchObject({ channel: 'phone', sum: { noiseOnly: true } });
    expect(measured.text).not.toContain('not measured');
  });

  test.each([
    ['people may be in several cells', BY_TIER, {}, true],
    ['it may buy no losses', BY_TIER, { hasCellLosses: false }, false],
    ['an approval lacks them', BY_TIER, { needsApproval: true }, false],
    ['the approvals have them', BY_TIER, { needsApproval: true, approvesLosses: true }, true],
    ['there is one cell', 'SELECT sum(amount) FROM sales', {}, false],
    ['each person is in one cell', `SELECT n > 9, sum(spend) FROM ${CUSTOMERS} GROUP BY 1`, {}, false],
  ])('whether losses are bought if %s', async (_, text, changes, isBought) => {
    const { preparation } = await (await shop()).quote({ text, name: 'statement' }, { budget: 10 });
    const { report, budgetRequest, setting } = preparation;
    const prepared = await prepare(report, budgetRequest, { ...setting, ...changes }, { stored: async () => [] });
    const { plan, epsilon } = requestFor(prepared)!;
    expect('losses' in plan.statements[0]!).toBe(isBought);
    expect(epsilon).toBe(requestFor(preparation)!.epsilon);
  });
});
