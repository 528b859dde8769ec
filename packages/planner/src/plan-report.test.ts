/** Each refusal has a code, a place and advice. The tests of meaning are in test/sql. */
import * as fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { termsOf } from '@scs/client/internal/sql/asking/budget-request.ts';
import { loadPostgres, type Postgres } from './postgres/postgres.ts';
import { aSqlCatalogue, LISTS } from './testing/catalogue.ts';
import { SqlError } from './refusal.ts';
import { planReport } from './plan-report.ts';
import { takeChoices, withChoices } from './parse/vault-choice.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await loadPostgres();
});

const catalogue = aSqlCatalogue();
const plan = (text: string) => planReport({ text, name: 'report.sql' }, catalogue, postgres);
const refusalOf = (text: string): SqlError => {
  try {
    plan(text);
  } catch (error) {
    if (error instanceof SqlError) return error;
    throw error;
  }
  throw new Error(`It was not refused: ${text}`);
};

const YEAR = "purchase_day BETWEEN '2017-01-02' AND '2017-12-31'";
const BY_WEEKS = "at least 7 days, and this sets apart single days. Group by date_trunc('week', purchase_day) instead.";

// The sign » stands where the refusal must point.
test.each([
  ['SqlShowsRows', 'SELECT »* FROM retail.purchase LIMIT 10', 'count(*), sum(...) or avg(...)'],
  ['SqlShowsRows', 'SELECT »subject, sum(spend) FROM purchase GROUP BY 1', 'into a subquery'],
  ['SqlShowsRows', 'SELECT »sum(spend) FROM purchase GROUP BY basket', 'only aggregates across people'],
  ['SqlShowsRows', 'SELECT count(*), (SELECT »spend FROM purchase) FROM purchase', 'only aggregates across people'],
  ['SqlNamesPerson', "SELECT sum(spend) FROM purchase WHERE subject »= 'alice'", 'count(DISTINCT subject)'],
  ['SqlNamesPerson', 'SELECT sum(spend) FROM purchase WHERE »subject IN (1, 2)', 'count(DISTINCT subject)'],
  ['SqlNamesPerson', "SELECT count(*) FROM purchase WHERE »subject LIKE 'a%'", 'count(DISTINCT subject)'],
  ['SqlNamesPerson', 'SELECT count(*) FROM purchase GROUP BY md5(»subject)', 'count(DISTINCT subject)'],
  [
    'SqlNamesPerson',
    'SELECT count(*) FROM purchase p LEFT JOIN (SELECT DISTINCT subject FROM purchase WHERE spend > 5) b ON b.subject = p.subject GROUP BY »b.subject',
    'inner JOIN',
  ],
  ['SqlNamesPerson', "SELECT count(*) FROM purchase WHERE basket »= '17'", 'count(DISTINCT basket)'],
  ['SqlMixesPeople', 'SELECT count(*) FROM purchase a JOIN purchase b ON a.category »= b.category', 'USING (subject)'],
  ['SqlMixesPeople', 'SELECT count(*) FROM purchase a, »purchase b', 'USING (subject)'],
  [
    'SqlMixesPeople',
    'SELECT count(*) FROM purchase WHERE category »IN (SELECT category FROM purchase)',
    'USING (subject)',
  ],
  ['SqlMixesPeople', 'SELECT avg(r) FROM (SELECT »rank() OVER (ORDER BY spend) r FROM purchase) p', 'aggregate first'],
  [
    'SqlMixesPeople',
    'SELECT sum(s) FROM (SELECT sum(spend) s FROM purchase GROUP BY subject ORDER BY 1 DESC LIMIT »10) top',
    'HAVING',
  ],
  [
    'SqlMixesPeople',
    'SELECT count(*) FROM purchase a WHERE »EXISTS (SELECT FROM purchase WHERE brand = a.brand GROUP BY category HAVING count(*) > 9)',
    'Compute it in WITH',
  ],
  ['SqlMixesPeople', 'SELECT »max(spend) FROM purchase', 'percentile_cont(0.99)'],
  ['SqlMixesPeople', 'SELECT »count(DISTINCT spend) FROM purchase', 'rare values stay hidden'],
  ['SqlUnsupported', 'SELECT count(*) FROM (SELECT subject FROM purchase GROUP BY subject, spend »> 100) p', 'FILTER'],
  [
    'SqlUnsupported',
    'SELECT count(*) FROM (SELECT subject FROM purchase GROUP BY subject, spend »> 5) p',
    'what else is in a basket',
  ],
  ['SqlUnsupported', 'SELECT sum(»sin(spend)) FROM purchase', 'aggregated result'],
  [
    'SqlUnsupported',
    'SELECT count(*) FROM purchase WHERE purchase_day > »current_date - 30',
    'must mean the same at any time',
  ],
  ['SqlUnsupported', 'SELECT count(*), »pg_sleep(100) FROM purchase', 'Leave it out'],
  ['SqlUnsupported', 'SELECT count(*) FROM purchase WHERE spend > »$1', 'value itself'],
  ['SqlUnsupported', 'SELECT 1; »DELETE FROM purchase', 'Write a SELECT'],
  ['SqlUnsupported', '»EXPLAIN SELECT count(*) FROM purchase', '--explain'],
  ['SqlUnsupported', 'SELECT count(*) FROM purchase; SELECT count(*) FROM »retail.campaign', 'report of its own'],
  ['SqlCellsUnknown', 'SELECT »ln(spend), count(*) FROM purchase GROUP BY 1', 'width_bucket'],
  [
    'SqlTooManyCells',
    `SELECT count(*) FROM purchase WHERE ${YEAR} GROUP BY »date_trunc('week', purchase_day), category, age_band, household_size`,
    '52 x 8 x 4 x 5',
  ],
  [
    'SqlTooManyCells',
    `SELECT count(*) FROM purchase GROUP BY »${Array.from({ length: 33 }, (_, i) => `NOT spend > ${i}`).join()}`,
    'Leave one out',
  ],
  ['SqlTooFine', `SELECT »purchase_day, count(*) FROM purchase WHERE ${YEAR} GROUP BY 1`, BY_WEEKS],
  ['SqlTooFine', 'SELECT »purchase_day, count(*) FROM purchase GROUP BY 1', BY_WEEKS],
  ['SqlTooFine', "SELECT count(*) FROM purchase GROUP BY brand, »date_trunc('day', purchase_day)", BY_WEEKS],
  ['SqlTooFine', "SELECT count(*) FROM purchase WHERE purchase_day »= '2017-12-24' GROUP BY brand", 'Widen the range'],
  ['SqlTooFine', "SELECT count(*) FROM purchase WHERE purchase_day »= '2017-12-24'", 'Widen the range'],
  ['SqlUnknownName', 'SELECT sum(»spent) FROM purchase', 'Did you mean spend?'],
  ['SqlUnknownName', 'SELECT count(DISTINCT »playerid) FROM purchase', 'the person is called subject'],
  ['SqlUnknownName', 'SELECT sum(»revenue) FROM purchase', 'The columns are subject, purchase_day'],
  ['SqlUnknownName', 'SELECT count(*) FROM »retail.purchases', 'Did you mean retail.purchase?'],
  ['SqlUnknownName', "SELECT 'é', count(*) FROM purchase WHERE category = »'Cofee'", "Did you mean 'COFFEE'?"],
  ['SqlUnknownName', "SELECT count(*) FROM purchase WHERE brand IN (»'Own', 'Other')", "It has 'National', 'Private'"],
  ['SqlUnknownName', 'SELECT count(*) FROM purchase WHERE category = »"COFFEE"', 'in single quotes'],
  ['SqlUnknownName', "SELECT count(*) FROM purchase WHERE category LIKE »'%tea%'", 'ILIKE'],
  ['SqlUnknownName', 'SELECT sum(»ifnull(spend, 0)) FROM purchase', 'coalesce'],
  ['SqlUnknownName', "SELECT count(*) FROM purchase GROUP BY »strftime('%m', purchase_day)", 'to_char'],
  ['SqlUnknownName', 'SELECT »median(spend) FROM purchase', 'percentile_cont(0.5)'],
  ['SqlInvalid', "SELECT 'é', count(*) FROM purchase WHERE »GROUP BY 1", 'syntax error'],
  ['SqlInvalid', 'SELECT TOP »10 category FROM purchase', 'LIMIT'],
  ['SqlInvalid', 'SELECT »category, count(*) FROM purchase', 'Add it to GROUP BY'],
  ['SqlInvalid', 'SELECT count(*) FROM purchase WHERE household_size = »1', 'single quotes'],
  ['SqlInvalid', "SELECT count(*) FROM purchase WHERE purchase_day »> '2017-02-30'", 'out of range'],
  ['SqlInvalid', 'SELECT »round(percentile_cont(0.5) WITHIN GROUP (ORDER BY spend), 1) FROM purchase', '::numeric'],
  [
    'SqlMixesPeople',
    'SELECT avg(d) FROM (SELECT »ntile(10) OVER (ORDER BY spend) d FROM purchase) p',
    'percentile_cont',
  ],
  [
    'SqlCellsUnknown',
    "SELECT count(*) FROM purchase WHERE »to_char(purchase_day, 'YYYY-MM') > '2017'",
    'WHERE purchase_day BETWEEN',
  ],
  ['SqlUnknownName', 'SELECT brand, sum(spend) s FROM purchase GROUP BY 1 HAVING »s > 9', 'Repeat the expression'],
  ['SqlUnknownName', 'SELECT count(*) FROM »purchases', 'Did you mean purchase?'],
  ['SqlUnknownName', '\uFEFFSELECT sum(»spent) FROM purchase', 'Did you mean spend?'],
  ['SqlInvalid', 'SELECT count(*) FROM purchase GROUP BY »date_trunc(purchase_day, WEEK)', "date_trunc('week', day)"],
  ['SqlInvalid', 'SELECT count(*) FROM purchase WHERE purchase_day »> 2017-01-01', 'a day in single quotes'],
  ['SqlInvalid', '»-- nothing', 'Write a SELECT'],
])('%s: %s', (code, marked, advice) => {
  const text = marked.replace('»', '');
  const refusal = refusalOf(text);
  expect([refusal.code, `${text.slice(0, refusal.position)}»${text.slice(refusal.position)}`]).toEqual([code, marked]);
  expect(refusal.reason).toContain(advice);
});

test('a refusal shows its line with a caret', () => {
  expect(refusalOf("SELECT 1;\nSELECT count(*) FROM purchase\n\tWHERE category = 'COFEE';").message).toBe(
    [
      'report.sql, line 3, column 19:',
      "   WHERE category = 'COFEE';",
      '                    ^',
      "category has no value 'COFEE'. Did you mean 'COFFEE'?",
    ].join('\n'),
  );
});

const doubling = (step: (before: string) => string, first: string): string =>
  `WITH t0 AS (${first}), ${Array.from({ length: 60 }, (_, i) => `t${i + 1} AS (${step(`t${i}`)})`).join(', ')} SELECT sum(x) FROM t60`;

test.each([
  ['a megabyte', `SELECT count(*) FROM purchase WHERE spend IN (${'1,'.repeat(500_000)}1)`],
  ['a thousand parentheses', `SELECT sum(${'('.repeat(1000)}spend${')'.repeat(1000)}) FROM purchase`],
  ['a thousand subqueries', `SELECT count(*) FROM ${'(SELECT * FROM '.repeat(1000)}purchase${') p'.repeat(1000)}`],
  ['a thousand negations', `SELECT count(*) FROM purchase WHERE ${'NOT '.repeat(1000)}true`],
  ['a chain of five thousand terms', `SELECT sum(spend${'+1'.repeat(5000)}) FROM purchase`],
  [
    'an expression that doubles with each step',
    doubling((before) => `SELECT x + x AS x FROM ${before}`, 'SELECT spend AS x FROM purchase'),
  ],
  [
    'joins that double with each step',
    doubling(
      (before) => `SELECT a.subject, a.x FROM ${before} a JOIN ${before} b USING (subject)`,
      'SELECT subject, 1 AS x FROM purchase GROUP BY 1',
    ),
  ],
])('%s is refused with a short message', (_, text) => {
  const { code, message } = refusalOf(text);
  expect(code).toBe('SqlTooLarge');
  expect(message.length).toBeLessThan(500);
});

test('a report whose result the masters would find too large is refused before anything is paid', () => {
  const category = Array.from({ length: 1300 }, (_, i) => `${i}`.padStart(70, 'x'));
  const large = aSqlCatalogue({ lists: { ...LISTS, category } });
  const planned = (text: string) => () => planReport({ text, name: 'report.sql' }, large, postgres);
  expect(planned('SELECT category, sum(spend) FROM purchase GROUP BY 1')).not.toThrow();
  expect(planned('SELECT category, brand, sum(spend) FROM purchase GROUP BY 1, 2')).toThrow(
    /its proof could take \d+ bytes/,
  );
});

test('spelling, aliases and the post-processing leave the key of an aggregate as it is', () => {
  const keyOf = (text: string) => plan(text).statements[0]!.aggregates[0]!.key;
  const key = keyOf(
    "SELECT brand, sum(spend) FROM retail.purchase WHERE category IN ('TEAS', 'COFFEE') GROUP BY brand",
  );
  expect(
    keyOf(
      "select p.brand b, sum(p.spend) / 100 from purchase p where category in ('COFFEE','TEAS') group by 1 order by 2 limit 1",
    ),
  ).toBe(key);
  expect(keyOf("SELECT brand, sum(spend) FROM retail.purchase WHERE category IN ('TEAS') GROUP BY brand")).not.toBe(
    key,
  );
});

test('the sums of a mean or a ratio share their factor, and others do not', () => {
  const factorsOf = (list: string) => plan(`SELECT ${list} FROM purchase`).statements[0]!.aggregates[0]!.factors;
  expect(factorsOf('sum(spend), sum(quantity)')).toEqual([undefined, undefined, undefined]);
  expect(factorsOf('sum(spend) / sum(quantity), count(*)')).toEqual([undefined, 1, 1, undefined]);
  expect(factorsOf('stddev(spend)')).toEqual([undefined, 1, 1, 1]);
});

test('a statement with any word changed is planned or refused, and never crashes the planner', async () => {
  const words =
    `WITH h AS ( SELECT subject , min ( purchase_day ) AS d , count ( * ) n FROM purchase WHERE ${YEAR} GROUP BY subject )
    SELECT date_trunc ( 'month' , d ) , avg ( CASE WHEN n > 2 THEN spend ELSE 0 END ) FROM purchase p JOIN h USING ( subject )
    WHERE category IN ( 'TEAS' ) AND EXISTS ( SELECT 1 FROM purchase q WHERE q.subject = p.subject ) GROUP BY 1 ORDER BY 2`.split(
      /\s+/,
    );
  const others = [
    '',
    'NULL',
    '*',
    'basket',
    'subject',
    'true',
    '1.5',
    "'x'",
    'p.*',
    'sum(spend)',
    'ROW(1,2)',
    "interval '1 day'",
    'ARRAY[1]',
    'LEFT JOIN',
    '(SELECT)',
  ];
  await fc.assert(
    fc.property(fc.nat(words.length - 1), fc.constantFrom(...others, ...words), (at, word) => {
      try {
        plan(words.with(at, word).join(' '));
      } catch (error) {
        expect(error).toBeInstanceOf(SqlError);
      }
    }),
    { numRuns: Number(process.env['SCS_TEST_STATEMENTS'] ?? soak({ short: 200, long: 500 })) },
  );
});

describe('a table chooses its Vaults', () => {
  const keysOf = (text: string) => plan(text).statements.flatMap(({ aggregates }) => aggregates.map(({ key }) => key));
  const from = (choice: string): string => `SELECT sum(p.spend) FROM retail.purchase(vaults => '${choice}') AS p`;
  const ALL = 'SELECT sum(p.spend) FROM retail.purchase AS p';

  test('C1: a choice of Vaults changes nothing else of the plan', () => {
    expect(plan(from('largest 2, region=north')).vaults).toEqual({ labels: ['region=north'], largest: 2 });
    expect([plan(from('all')).vaults, plan(ALL).vaults]).toEqual([undefined, undefined]);
    expect(keysOf(from('alder/shoppers'))).toEqual(keysOf(ALL));
  });

  test('one mention holds for its statement, and a statement without a table needs none', () => {
    const text = `SELECT 1; ${from('largest 2')} WHERE subject IN (SELECT subject FROM purchase WHERE spend > 5)`;
    expect(plan(text).vaults).toEqual({ largest: 2 });
  });

  test.each([
    [`${from('largest 2')};\n${ALL}`, /line 2, column 1:.*asks 'largest 2' already/s],
    [`${ALL};\n${from('largest 2')}`, /line 2, column 26:.*asks all already/s],
    [from('north'), /column 52:.*"north" chooses no Vaults/s],
    ['SELECT count(*) FROM purchase(vaults => 3)', /vaults takes a text/],
    ["SELECT count(*) FROM purchase(vaults => 'all', 1)", /takes only vaults/],
    ["SELECT count(*) FROM purchases(vaults => 'all')", /no table purchases/],
  ])('%s is refused', (text, problem) => expect(() => plan(text)).toThrow(problem));

  test('an option may repeat the choice of the text, and not contradict it', () => {
    const report = plan(from('b/x, a/x'));
    expect(termsOf({ vaults: 'a/x,b/x' }, undefined, report).vaults).toEqual({ names: ['a/x', 'b/x'] });
    expect(() => termsOf({ vaults: 'a/x' }, undefined, report)).toThrow("and --vaults chooses 'a/x'");
  });

  test('a tree gets its choices back', () => {
    const { tree, choices } = takeChoices(postgres.parse(from('largest 2'))[0]!.stmt!);
    expect([tree, withChoices(tree, choices)].map((one) => postgres.deparse(one))).toEqual([ALL, from('largest 2')]);
  });
});

test('the refusal of a join of baskets names the form that is taken', () => {
  const joined = `SELECT b.category, count(DISTINCT a.basket) FROM purchase a JOIN purchase b USING (subject, basket)
    WHERE a.category = 'COFFEE' GROUP BY 1`;
  const advised = /WHERE basket IN .*\)/.exec(refusalOf(joined).reason)![0].replace('...', "category = 'COFFEE'");
  expect(plan(`SELECT category, count(DISTINCT basket) FROM purchase ${advised} GROUP BY 1`).statements).toHaveLength(
    1,
  );
});
