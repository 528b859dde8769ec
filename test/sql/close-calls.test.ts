/** Noise decides which cells pass a limit near their true values, and it moves all of them to one side. */
import { afterAll, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { fileRecords, Trial } from '@scs/trial';
import { written } from '@scs/trial/internal/testing/exports.ts';

/** The shops 0 to 29 have 200 people each, and the shops 30 to 34 have 600. */
const shops = Array.from({ length: 35 }, (_, shop) => Array.from({ length: shop < 30 ? 200 : 600 }, () => shop)).flat();
const visits = `person,shop\n${shops.map((shop, person) => `${person},s${String(shop).padStart(2, '0')}\n`).join('')}`;

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const { data } = ending.use(written({ 'visits.csv': visits }));
const trial = new Trial(ending.use(await fileRecords({ data, subject: 'person' })));

const CELLS = 'SELECT shop, count(DISTINCT subject) AS n FROM visits GROUP BY 1';
const RUNS = LONG_RUN ? 20 : 2;

/** For each run, the intervals of the first row. */
const intervalsOf = async (select: string, runs = 1) => {
  const source = { text: `WITH shops AS (${CELLS}) ${select}`, name: 'It' };
  const { drawn } = await trial.read(source, { budget: 10, seed: '1', runs }, ({ statements }) =>
    statements[0]!.result.rows[0]!.flatMap(({ interval }) => interval ?? []),
  );
  return drawn;
};

test.each([
  ['SELECT count(*), sum(n) FROM shops WHERE n > 202', [5, 3000]],
  ['SELECT count(*), sum(n) FROM shops WHERE n >= 199', [35, 9000]],
  ['SELECT count(*) FROM shops WHERE n BETWEEN 202 AND 400', [0]],
  [`SELECT count(*) FROM (${CELLS} HAVING count(DISTINCT subject) > 202 ORDER BY 2) large`, [5]],
  ['SELECT round(100 * avg((n > 202)::int)), count(*) FILTER (WHERE NOT n > 202 AND n > 198) FROM shops', [14, 30]],
  [`SELECT CASE WHEN n > 198 THEN 'large' ELSE 'usual' END, count(*) FROM shops GROUP BY 1 ORDER BY 1`, [35]],
  ['SELECT count(*) FROM shops WHERE n <> 200 AND shop > (SELECT min(shop) FROM shops)', [5]],
  ['SELECT (SELECT count(*) FROM (SELECT n - lag(n) OVER (ORDER BY shop) AS gain FROM shops) g WHERE gain > 2)', [1]],
  ['SELECT count(*) FROM shops a JOIN shops b ON a.n > b.n + 2', [150]],
  ['SELECT count(*), sum(n) FROM shops GROUP BY floor(n / 202.0) ORDER BY floor(n / 202.0)', [30, 6000]],
])('the intervals of %s hold %j', async (select, truths) => {
  const runs = await intervalsOf(select, RUNS);
  expect(runs[0]).toHaveLength(truths.length);
  const misses = runs.filter((run) => run.some(({ low, high }, i) => truths[i]! < low || truths[i]! > high));
  expect(misses.length).toBeLessThanOrEqual(0.05 * RUNS);
});

test('a limit that is far from all cells widens nothing', async () => {
  const totals = 'SELECT count(*), sum(n), round(avg(n)) FROM shops';
  const [byKey] = await intervalsOf(`${totals} WHERE shop >= 's30'`);
  expect(await intervalsOf(`${totals} WHERE n > 400`)).toEqual([[{ low: 5, high: 5 }, ...byKey!]]);
});

test.each(['n / 202', 'floor(n / 202.0)', 'width_bucket(n, 0, 808, 4) - 1'])(
  'the lowest bucket of %s holds its 30 cells',
  async (bucket) => {
    const text = `WITH shops AS (${CELLS}), sized AS (SELECT ${bucket} AS size FROM shops)
      SELECT size, count(*) FROM sized GROUP BY size ORDER BY size`;
    const { drawn } = await trial.read({ text, name: 'It' }, { budget: 10, seed: '1', runs: RUNS }, ({ statements }) =>
      statements[0]!.result.rows.map((row) => row[1]!.interval!),
    );
    expect(drawn.filter(([lowest]) => lowest!.high < 30).length).toBeLessThanOrEqual(0.05 * RUNS);
  },
);

// The cells' noise has a deviation of about 20 people. In truth, only the buckets of 200 and 600 have cells.
test.each([1, 20])('every bucket of %i people holds its true count of cells', async (width) => {
  const text = `WITH shops AS (${CELLS}) SELECT count(*), n / ${width} FROM shops GROUP BY 2`;
  const { drawn } = await trial.read({ text, name: 'It' }, { budget: 10, seed: '1', runs: RUNS }, ({ statements }) =>
    statements[0]!.result.rows.map(([count, bucket]) => ({ ...count!.interval!, from: Number(bucket!.text) * width })),
  );
  const trueCountFrom = (from: number) => ({ 200: 30, 600: 5 })[from] ?? 0;
  const misses = drawn.filter((rows) =>
    rows.some(({ low, high, from }) => trueCountFrom(from) < low || trueCountFrom(from) > high),
  );
  expect(misses.length).toBeLessThanOrEqual(0.05 * RUNS);
});

test('buckets of 200 cells have no limits', async () => {
  const { data } = ending.use(
    written({ 'visits.csv': `person,shop\n${Array.from({ length: 40_000 }, (_, i) => `${i},${i % 200}\n`).join('')}` }),
  );
  using records = await fileRecords({ data, subject: 'person' });
  const text = `WITH shops AS (${CELLS}) SELECT count(*) FROM shops GROUP BY n / 1000`;
  const { drawn } = await new Trial(records).read(
    { text, name: 'It' },
    { budget: 50, seed: '1', runs: 1 },
    ({ statements }) => statements[0]!.result.rows[0]![0]!.interval,
  );
  expect(drawn).toEqual([{ low: 0, high: Infinity }]);
});

test('buckets whose edges are far from all cells have exact counts', async () =>
  expect(await intervalsOf('SELECT count(*) FROM shops GROUP BY n / 400 ORDER BY n / 400')).toEqual([
    [{ low: 30, high: 30 }],
  ]));

test('only the cells near a limit are in doubt', async () =>
  expect(await intervalsOf('SELECT count(*) FROM shops WHERE n > 600')).toMatchObject([[{ low: 0, high: 5 }]]));
