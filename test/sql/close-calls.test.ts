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
const above = (limit: number) => `(SELECT n, avg(n) OVER () AS mean FROM shops WHERE n > ${limit}) large`;
const SMALL = '(SELECT n * 1.0 / sum(n) OVER () AS share FROM shops WHERE n < 400) small';
const RUNS = LONG_RUN ? 20 : 2;
const ANY_COUNT = { low: 0, high: Infinity };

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
  ['SELECT count(*) FROM (SELECT n FROM shops ORDER BY n DESC LIMIT 10) top WHERE n > 202', [5]],
  ['SELECT count(*) FROM shops a WHERE EXISTS (SELECT FROM shops b WHERE a.shop = b.shop AND b.n > 202)', [5]],
  ['SELECT sum((SELECT count(*) FROM shops b WHERE b.n > a.n + 2)) FROM shops a', [150]],
  ['SELECT sum(k) FROM shops a, LATERAL (SELECT (a.n > 202)::int AS k) large', [5]],
  ['SELECT count(b.shop) FROM shops a LEFT JOIN shops b ON a.shop = b.shop AND b.n >= 199', [35]],
  ['SELECT count(b.shop) FROM shops a LEFT JOIN shops b ON b.n > a.n + 2', [150]],
  ['SELECT count(x.n) FROM shops a LEFT JOIN LATERAL (SELECT n FROM shops WHERE n > a.n + 2 LIMIT 1) x ON true', [30]],
  [
    'SELECT sum(n) FROM (SELECT n, ntile(3) OVER (ORDER BY n) AS third FROM shops) t GROUP BY third ORDER BY third',
    [2400],
  ],
  // Both comparisons have the same margins.
  [
    `SELECT CASE WHEN n < 199 THEN 'small' WHEN n >= 199 THEN 'large' END, count(*) FROM shops GROUP BY 1 ORDER BY 1`,
    [35],
  ],
  ['SELECT sum(CASE WHEN n > 202 THEN 1 WHEN n < 202 THEN -1 END) FROM shops', [-25]],
  // The logarithm fails in the rows that the first condition keeps from it.
  ['SELECT count(*) FROM shops WHERE CASE WHEN n < 400 THEN ln(400 - n) < ln(198) END', [0]],
  // These limits are computed from the rows that passed another one.
  [`SELECT count(*) FROM ${SMALL} WHERE share > 0.034`, [0]],
  [`SELECT count(*) FROM ${above(202)} WHERE n > mean`, [0]],
  [`SELECT count(*) FROM ${above(400)} WHERE n >= mean`, [5]],
  ['SELECT count(*) FROM shops WHERE n > (SELECT avg(n) FROM shops WHERE n > 202)', [0]],
  [
    ', large AS (SELECT * FROM shops WHERE n > 202) SELECT count(*) FROM large WHERE n > (SELECT avg(n) FROM large)',
    [0],
  ],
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

test('a computed limit that is far from all cells widens nothing', async () => {
  const [plain] = await intervalsOf('SELECT sum(n) FROM shops WHERE n > 202');
  const guarded = 'SELECT CASE WHEN sum(n) > 0 THEN sum(n) ELSE 0 END FROM shops WHERE n > 202';
  const [ofGuarded] = await intervalsOf(guarded);
  expect(ofGuarded![0]!.low).toBeGreaterThan(0.9 * plain![0]!.low);
  expect(await intervalsOf(`SELECT count(*) FROM ${above(400)} WHERE n > mean / 2`)).toEqual([[{ low: 5, high: 5 }]]);
});

test('small groups that a filter drops lend no noise to the others', async () => {
  const sizes = { 30: 1500, 35: 1500, 65: 1500, 70: 1500, 50: 130, 51: 130 };
  const rows = Object.entries(sizes).flatMap(([percent, size]) =>
    Array.from({ length: size }, (_, i) => `${percent}-${i},c${percent},${Number(i % 100 < Number(percent))}\n`),
  );
  const cities = ending.use(written({ 'people.csv': `person,city,bought\n${rows.join('')}` }));
  using records = await fileRecords({ data: cities.data, subject: 'person' });
  const text = `WITH cities AS (SELECT city, count(*) AS n, avg(bought) AS rate FROM people GROUP BY 1)
    SELECT count(*) FROM (SELECT rate - avg(rate) OVER () AS lead FROM cities WHERE n > 500) large WHERE lead > 0`;
  const { drawn } = await new Trial(records).read(
    { text, name: 'It' },
    { budget: 10, seed: '1', runs: 1 },
    ({ statements }) => statements[0]!.result.rows[0]![0]!.interval,
  );
  expect(drawn).toEqual([{ low: 2, high: 2 }]);
});

test.each([
  'SELECT count(*) FROM shops, (SELECT sum(n) AS total FROM shops) t GROUP BY left(shop, 2), total ORDER BY min(shop)',
  `SELECT count(*) FROM shops a JOIN shops b ON left(a.shop, 2) = left(b.shop, 2)
    GROUP BY a.shop, a.n ORDER BY a.shop`,
])('a noised key that splits no group opens nothing in %s', async (select) =>
  expect(await intervalsOf(select)).toEqual([[{ low: 10, high: 10 }]]),
);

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

// The five shops have the same size in truth, and noise gives each a bucket of its own.
test.each([
  `SELECT count(*) FROM shops WHERE shop >= 's30' GROUP BY n`,
  'SELECT count(*), n / 2 FROM shops WHERE n > 400 GROUP BY 2 ORDER BY 2',
  'SELECT count(*), n / 2 AS size FROM shops WHERE n > 400 GROUP BY size',
  'SELECT count(*) FROM shops WHERE n > 400 GROUP BY ROLLUP (n) ORDER BY 1',
])('%s does not claim one cell for a bucket', async (select) => {
  const runs = await intervalsOf(select, RUNS);
  expect(runs.map(([count]) => count)).toMatchObject(runs.map(() => ANY_COUNT));
});

test('a bucket in a correlated subquery does not claim one cell', async () => {
  const smallest = 'SELECT count(*) FROM shops b WHERE b.shop >= a.shop GROUP BY b.n ORDER BY 1 LIMIT 1';
  expect(await intervalsOf(`SELECT (${smallest}) FROM shops a WHERE shop = 's30'`)).toMatchObject([
    [{ high: Infinity }],
  ]);
});

/** The interval of the first value, over so many shops of 200 people. */
const intervalOverShops = async (count: number, select: string) => {
  const rows = Array.from({ length: 200 * count }, (_, person) => `${person},${person % count}\n`);
  const manyShops = ending.use(written({ 'visits.csv': `person,shop\n${rows.join('')}` }));
  using records = await fileRecords({ data: manyShops.data, subject: 'person' });
  const { drawn } = await new Trial(records).read(
    { text: `WITH shops AS (${CELLS}) ${select}`, name: 'It' },
    { budget: 50, seed: '1', runs: 1 },
    ({ statements }) => statements[0]!.result.rows[0]![0]!.interval,
  );
  return drawn[0];
};

test('buckets of 200 cells have no limits', async () =>
  expect(await intervalOverShops(200, 'SELECT count(*) FROM shops GROUP BY n / 1000')).toEqual(ANY_COUNT));

test('a comparison of a million triples of cells is answered without limits', async () => {
  const select = 'SELECT count(*) FROM shops a WHERE EXISTS (SELECT FROM shops b, shops c WHERE b.n + c.n > a.n)';
  expect(await intervalOverShops(100, select)).toEqual(ANY_COUNT);
});

test('a comparison in a lateral subquery has one margin for each pair of cells', async () => {
  const select = 'SELECT count(*) FROM shops a, LATERAL (SELECT FROM shops b WHERE b.n > a.n + 1000 LIMIT 1) larger';
  expect(await intervalOverShops(60, select)).toEqual({ low: 0, high: 0 });
});

test.each([
  'SELECT count(*) FROM shops GROUP BY n / 400 ORDER BY n / 400',
  'SELECT count(*), n / 400 AS size FROM shops GROUP BY size ORDER BY size',
])('the buckets of %s have exact counts, since their edges are far from all cells', async (select) => {
  const [intervals] = await intervalsOf(select);
  expect(intervals![0]).toEqual({ low: 30, high: 30 });
});

test.each([
  `, top AS (SELECT n FROM shops ORDER BY n DESC LIMIT 1)
    SELECT count(*) FROM shops WHERE n > (SELECT n FROM top) * 0.6`,
  'SELECT count(*), floor(n / 1.6 / (SELECT avg(n) FROM shops)) AS size FROM shops GROUP BY size ORDER BY size DESC',
  'SELECT count(*), width_bucket(n, 0, 800, 2) FROM shops GROUP BY width_bucket ORDER BY 2 DESC',
  `, sized AS (SELECT CASE WHEN n > 400 THEN 'large' ELSE 'small' END AS size FROM shops)
    SELECT count(*), CASE WHEN grouping(size) = 1 THEN 'all' ELSE size END FROM sized GROUP BY ROLLUP (size) ORDER BY 1`,
  'SELECT count(*), sum(count(*)) OVER w FROM shops WHERE n > 400 GROUP BY left(shop, 2) WINDOW w AS (ORDER BY count(*))',
  'SELECT count(*), sum(count(*)) OVER w > 9 FROM shops GROUP BY n / 400 WINDOW w AS (ORDER BY count(*)) ORDER BY 1',
  'SELECT count(*), sum(1) OVER w > 9 FROM shops GROUP BY n / 400 WINDOW w AS (ORDER BY count(*)) ORDER BY 1',
])('%s counts exactly the five large shops', async (select) => {
  const [intervals] = await intervalsOf(select);
  expect(intervals![0]).toEqual({ low: 5, high: 5 });
});

test('buckets whose edges are far from all cells add nothing to the noise of a sum', async () => {
  const [byKey] = await intervalsOf(`SELECT sum(n) FROM shops WHERE shop < 's30'`);
  expect(await intervalsOf('SELECT sum(n) FROM shops GROUP BY n / 400 ORDER BY n / 400')).toEqual([byKey]);
});

test('only the cells near a limit are in doubt', async () =>
  expect(await intervalsOf('SELECT count(*) FROM shops WHERE n > 600')).toMatchObject([[{ low: 0, high: 5 }]]));
