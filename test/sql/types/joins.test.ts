/** The types of a table in a join across Vaults. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { parseTimestamp } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LocalGroup } from '@scs/trial';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';

const catalogue = withTableFile(
  `table: shop.sale
columns:
  email: { identifier: email }
  price: { type: decimal, places: 2 }
  size: [8, 9, 10]
  returned: boolean
  sold: timestamp
  shipped: { type: timestamp, finest: week }
---
table: brand.contact
columns:
  email: { identifier: email, joins: [shop.sale] }
  mailed: date`,
  'shop.yaml',
  'Usage',
);

const EMAIL = catalogue.canonicalAttributes.find(({ type }) => type === 'identifier')!.name;

const SALES = [
  ['a', 150, 10, 1, '2020-03-02 09:00:00'],
  ['a', 225, 8, null, '2020-02-01 09:00:00'],
  ['b', 75, 10, 0, '2020-03-01 23:00:00'],
  ['unknown', 999, 9, 0, '2020-03-05 00:00:00'],
] as const;

const ending = new DisposableStack();
let group: LocalGroup;
beforeAll(async () => {
  const sales = SALES.map(([person, price, size, returned, sold]) => ({
    subject: person,
    [EMAIL]: person,
    'shop.sale.price': price,
    'shop.sale.size': size,
    'shop.sale.returned': returned,
    'shop.sale.sold': parseTimestamp(sold),
  }));
  const contacts = ['a', 'b'].map((person) => ({
    subject: person,
    [EMAIL]: person,
    'brand.contact.mailed': '2020-03-01',
  }));
  const vaults = [
    { vault: 'shop/main', domain: 'shop.sale', snapshot: ending.use(await snapshotOfRows(catalogue, sales)) },
    { vault: 'brand/main', domain: 'brand.contact', snapshot: ending.use(await snapshotOfRows(catalogue, contacts)) },
  ];
  group = new LocalGroup({ catalogue, policy: aPolicy(), vaults });
});
afterAll(() => ending.dispose());

const JOINED = 'shop.sale JOIN brand.contact USING (email)';

const rowsOf = async (select: string, rest = '', from = JOINED): Promise<string[]> => {
  const postgres = await loadPostgres();
  const text = `SELECT ${select} FROM ${from} ${rest}`;
  const [result] = await group.truth(planReport({ text, name: 'statement' }, catalogue, postgres), postgres);
  return result!.rows.map((row) => row.map((value) => String(value.text)).join(' '));
};

test.each([
  ['sum(price), avg(price), stddev(price), variance(price)', '', ['4.5 1.5 0.75 0.5625']],
  ['count(*)', "WHERE price > 1.25 AND sold >= '2020-03-01'", ['1']],
  ['count(*)', 'WHERE sold::date > mailed', ['1']],
  ['count(*)', 'WHERE sold > mailed', ['2']],
  ['sum(price)', "WHERE sold - mailed BETWEEN INTERVAL '0' AND INTERVAL '23 hours'", ['0.75']],
  ['count(*)', "WHERE sold - mailed BETWEEN INTERVAL '0' AND INTERVAL '32:59:59.999999'", ['1']],
  ['sum(price * size), sum(price * 0.5)', '', ['40.5 2.25']],
  ['size, returned, count(*)', 'GROUP BY 1, 2 ORDER BY 1, 2', ['8 null 1', '10 f 1', '10 t 1']],
])('%s %s', async (select, rest, expected) => expect(await rowsOf(select, rest)).toEqual(expected));

test.each([
  ["sold + INTERVAL '1 month' > mailed + INTERVAL '9 hours'", '2'],
  ["sold + INTERVAL '1 month' >= mailed + INTERVAL '9 hours'", '3'],
  ['sold > mailed AND sold::date = mailed', '1'],
  ["date_trunc('hour', sold) = mailed + INTERVAL '23 hours'", '1'],
])('the joiner computes %s', async (condition, rows) =>
  expect(await rowsOf('count(*)', `WHERE ${condition}`)).toEqual([rows]),
);

const PEOPLE = `(SELECT c.email, coalesce(sum(price), 0) AS spent, max(price) AS dearest, min(sold) AS first, min(mailed) AS mailed
  FROM brand.contact c LEFT JOIN shop.sale s ON s.email = c.email GROUP BY 1) person`;

test.each([
  ['sum(spent), avg(spent), variance(spent)', '4.5 2.25 4.5'],
  ['sum(least(spent, 2)), sum(spent - dearest + 0.001)', '2.75 1.502'],
  ['sum(round(spent)), sum(round(-spent * 2))', '5 -10'],
  ['count(*) FILTER (WHERE spent > 0.749), count(*) FILTER (WHERE spent > 0.75)', '2 1'],
  ['sum(CASE WHEN first > mailed THEN spent ELSE 1 END)', '1.75'],
  ['sum(spent / 2)', '2.25'],
  ['sum(spent / 7)', '0.6428'],
  ['count(*) FILTER (WHERE spent / dearest > 1)', '1'],
])('people who spent 3.75 and 0.75 give %s', async (select, expected) =>
  expect(await rowsOf(select, '', PEOPLE)).toEqual([expected]),
);

test('a percentile of decimals lies among them', async () => {
  const [high] = await rowsOf('percentile_cont(0.9) WITHIN GROUP (ORDER BY spent)', '', PEOPLE);
  expect(Number(high)).toBeCloseTo(3.75, 0);
});

test.each(['stddev(spent / 2)', 'sum(sqrt(spent))'])('%s has no last digit', (select) =>
  expect(rowsOf(select, '', PEOPLE)).rejects.toThrow(/whole numbers only/),
);

test('a join keeps to the finest period of a timestamp', () =>
  expect(rowsOf('count(*)', 'WHERE shipped > mailed OR extract(hour FROM shipped) = 9')).rejects.toThrow(
    /at least 7 days/,
  ));
