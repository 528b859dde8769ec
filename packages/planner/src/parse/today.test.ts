import { beforeAll, expect, test } from 'vitest';
import { loadPostgres, type Postgres } from '../postgres/postgres.ts';
import { aSqlCatalogue } from '../testing/catalogue.ts';
import { planReport } from '../plan-report.ts';
import { todayOf, withToday } from './today.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await loadPostgres();
});

const catalogue = aSqlCatalogue();
const plan = (text: string, today?: string) => planReport({ text, name: 'report.sql' }, catalogue, postgres, today);
const keysOf = (text: string, today?: string): string[] =>
  plan(text, today).statements.flatMap(({ aggregates }) => aggregates.map(({ key }) => key));
const since = (day: string): string => `SELECT count(*) FROM purchase WHERE purchase_day >= ${day}`;
const THURSDAY = '2017-12-28';

test.each([
  ['current_date - 7', '2017-12-21'],
  ["CURRENT_DATE - interval '1 month'", '2017-11-28'],
  ["date_trunc('week', current_date)", '2017-12-25'],
  ["date_trunc('week', current_date)::date - 7", '2017-12-18'],
  ["date_trunc('month', now()) - interval '1 month'", '2017-11-01'],
  ["pg_catalog.now( /* ) */ ) - interval '7 days'", '2017-12-21'],
  ['current_timestamp(0)::date - 14', '2017-12-14'],
  ['date(localtimestamp) - 14', '2017-12-14'],
  ["'yesterday'::date - 6", '2017-12-21'],
  ["DATE 'Today' - 7", '2017-12-21'],
  ['make_date(extract(year FROM current_date)::int, 1, 1)', '2017-01-01'],
])('%s is %s, and the text to sign is planned alike without a clock', (expression, day) => {
  const expected = keysOf(since(`DATE '${day}'`));
  expect(keysOf(since(expression), THURSDAY)).toEqual(expected);
  expect(keysOf(plan(since(expression), THURSDAY).source.text)).toEqual(expected);
});

test('texts, comments and names stay as they are, and a column keeps its name', () => {
  const text = `\uFEFF-- Käse until current_date\nSELECT 'now()' AS current_date, 'today', now(), count(*) FROM purchase`;
  const { source, today, statements } = plan(text, THURSDAY);
  expect(source.text).toBe(text.replace(', now(),', `, TIMESTAMPTZ '${THURSDAY}' AS now,`));
  expect([today, statements[0]!.title]).toEqual([THURSDAY, 'Käse until current_date']);
  expect(plan("SELECT 'today', count(*) FROM purchase", THURSDAY).today).toBeUndefined();
});

test.each([
  ['((current_date)), (1)', "((DATE '2017-12-28')) AS current_date, (1)"],
  ['(now())FROM purchase', "(TIMESTAMPTZ '2017-12-28') AS now FROM purchase"],
  ['(SELECT current_date)', "(SELECT DATE '2017-12-28' AS current_date)"],
  ['now FROM now()', "now FROM coalesce(TIMESTAMPTZ '2017-12-28') AS now"],
  ['day FROM current_date AS day', "day FROM coalesce(DATE '2017-12-28') AS day"],
])('SELECT %s stays a statement', (given, dated) => {
  expect(withToday(`SELECT ${given}`, THURSDAY, postgres)?.text).toBe(`SELECT ${dated}`);
});

test.each([
  'SELECT (current_date), count(*) FROM purchase',
  'SELECT now, n FROM now(), (SELECT count(*) AS n FROM purchase) AS counted',
])('%s is planned', (text) => {
  expect(keysOf(text, THURSDAY)).toEqual(keysOf('SELECT count(*) FROM purchase'));
});

test.each([
  since('current_date - 7 /* é */ AND purchase_day < now() AND »spent > 0'),
  since('current_date - 7 AND »current_time IS NULL'),
])('a refusal points into the text that was given: %s', (marked) => {
  const text = marked.replace('»', '');
  const position = marked.indexOf('»');
  expect(() => plan(text, THURSDAY)).toThrow(
    expect.objectContaining({ position, message: expect.not.stringContaining(`'${THURSDAY}'`) }),
  );
});

test('a week that is named by its Monday is one question from Monday to Sunday', () => {
  const days = Array.from({ length: 8 }, (_, i) => new Date(Date.UTC(2017, 11, 25 + i, 23, 59)));
  for (const [expression, given] of [
    ["date_trunc('week', current_date)::date - 7", undefined],
    ['current_date - 7', 'Monday'],
  ]) {
    const keys = days.map((now) => keysOf(since(expression!), todayOf(given, now)).join());
    expect(keys.map((key) => key === keys[0])).toEqual([true, true, true, true, true, true, true, false]);
  }
});

test.each(['', 'mon', '2017-02-30', '25.12.2017'])('%j is no day', (given) => {
  expect(() => todayOf(given, new Date())).toThrow('--today takes a date');
});
