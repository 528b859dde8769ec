/** psql, psycopg, SQLAlchemy, pandas and JDBC, each as its users run it. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Purchase } from '../purchases.ts';
import { jdbc, psql, python } from './clients/programs.ts';
import { serveSimulated, type Served } from './served.ts';

const INSTALL_MS = 600_000;
const ending = new AsyncDisposableStack();
let served: Served;
beforeAll(async () => void (served = await serveSimulated(ending, 2500)));
afterAll(() => ending.disposeAsync());

const peopleWho = (test_: (purchase: Purchase) => unknown): number =>
  new Set(served.purchases.filter(test_).map(({ subject }) => subject)).size;
const isIn = ({ purchase_day: day }: Purchase, period: string): boolean => String(day).startsWith(period);
const answersSince = (before: number): number =>
  served.requests.slice(before).filter(({ purpose }) => purpose === 'answer').length;
const expectNear = (value: unknown, truth: number): void =>
  expect(Math.abs(Number(value) / truth - 1)).toBeLessThan(0.1);

test('psql', { timeout: INSTALL_MS }, async () => {
  const question = 'SELECT count(DISTINCT subject) AS people FROM purchase WHERE quantity > 4';
  const { stdout, stderr } = await psql(
    served.url,
    String.raw`\dt+ retail.*
      \d+ purchase
      ${question};
      \copy (${question}) TO STDOUT CSV HEADER
      SELECT count(*) FROM purchase WHERE brand = 'Privat';`,
  );
  expect(stdout).toMatch(/retail \| purchase \| table .* Purchases of households\./);
  expect(stdout).toMatch(/^ spend +\| bigint .* The spend\. Unit: cents\.$/m);
  const [, shown, copied] = /people \n-+\n +(\d+)\n[^]+^people\n(\d+)$/m.exec(stdout)!;
  expectNear(
    shown,
    peopleWho(({ quantity }) => quantity === 5),
  );
  expect([copied, answersSince(0)]).toEqual([shown, 1]);
  expect(stderr).toMatch(/NOTICE: +00000: Asking 3 Vaults for at most [\d.]+ SYM/);
  expect(stderr.match(/ERROR.*\n.*\n.*/g)).toEqual([
    `ERROR:  42704: brand has no value 'Privat'. Did you mean 'Private'? (SqlUnknownName)
LINE 1: SELECT count(*) FROM purchase WHERE brand = 'Privat';
                                                    ^`,
  ]);
});

test('psycopg, SQLAlchemy and pandas', { timeout: INSTALL_MS }, async () => {
  const before = served.requests.length;
  const printed = await python(served.url, 'drivers.py');
  const { psycopg, sqlalchemy } = JSON.parse(printed.trim().split('\n').at(-1)!);
  const rows: [string, number][] = psycopg.text;
  expect(rows.map(([brand]) => brand)).toEqual(['National', 'Private']);
  for (const [brand, people] of rows) {
    const isHot = ({ category }: Purchase): boolean => category === 'COFFEE' || category === 'TEAS';
    const isLate = (one: Purchase): boolean => isIn(one, '2017') || isIn(one, '2018');
    expectNear(
      people,
      peopleWho((one) => one['brand'] === brand && isHot(one) && isLate(one) && one['quantity']),
    );
  }
  expect(psycopg).toEqual({ text: rows, binary: rows, cursor: rows, copy: rows });
  expect(sqlalchemy).toEqual({
    tables: ['campaign', 'purchase'],
    comment: 'Purchases of households.',
    type: 'DATE',
    rows,
    wholeTable: '42501',
  });
  expect(answersSince(before)).toBe(1);
});

// It fetches a JDK, Maven and the driver.
test('JDBC', { timeout: INSTALL_MS }, async () => {
  const before = served.requests.length;
  const lines = (await jdbc(served.url)).trim().split('\n');
  expect(lines.filter((line) => !line.startsWith('row|'))).toEqual([
    'session|true|scs|retail',
    'catalog|scs',
    'table|campaign|Campaigns sent to households.',
    'table|purchase|Purchases of households.',
    'column|spend|int8|The spend. Unit: cents.',
    expect.stringMatching(/^warning\|Asking 3 Vaults/),
    'refusal|42501',
  ]);
  const rows = lines.filter((line) => line.startsWith('row|'));
  const distinct = [...new Set(rows)].map((line) => line.split('|'));
  expect([rows.length, distinct.map(([, start]) => start)]).toEqual([
    14,
    ['2016-01-01 00:00:00.0', '2017-01-01 00:00:00.0'],
  ]);
  for (const [, start, people, items] of distinct) {
    expectNear(
      people,
      peopleWho((one) => isIn(one, start!.slice(0, 4)) && one['brand'] === 'Private' && one['quantity']),
    );
    expectNear(items, 3);
  }
  expect(answersSince(before)).toBe(1);
});
