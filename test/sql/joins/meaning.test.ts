/**
 * Without noise and bounds, a join gives what DuckDB gives on the pooled rows. It runs through the
 * planner, the executor, the pseudonyms and the joiner. SCS_TEST_STATEMENTS=2000 tries more.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { tablesOf } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { isNumberColumn } from '@scs/statistics/internal/answer/result.ts';
import { SqlError } from '@scs/planner/internal/refusal.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { JOIN_STARTERS, joinStarter } from '@scs/client/internal/sql/starters.ts';
import type { LocalVault } from '@scs/trial';
import { generatedJoin } from './generate.ts';
import { groupOf, MEMBERS, pooled, someRows, vaultsOf } from './people.ts';

const STATEMENTS = Number(process.env['SCS_TEST_STATEMENTS'] ?? soak({ short: 12, long: 30 }));
const weekly = joinCatalogue(7);
const daily = joinCatalogue();
const ending = new AsyncDisposableStack();
let vaults: LocalVault[];
let truthOf: Awaited<ReturnType<typeof pooled>>;
beforeAll(async () => {
  await loadPostgres();
  const rows = someRows(60);
  [vaults, truthOf] = [await vaultsOf(ending, rows), await pooled(ending, rows)];
});
afterAll(() => ending.disposeAsync());

const exactResults = async (text: string, catalogue = daily) => {
  const postgres = await loadPostgres();
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  const results = await groupOf(catalogue, vaults).truth(report, postgres);
  return results.map((result, i) => ({ text: report.statements[i]!.text, ...result }));
};

const expectSame = async (sql: string, catalogue = daily): Promise<number> => {
  let count = 0;
  for (const { text, columns, rows, clipped } of await exactResults(sql, catalogue)) {
    // Noise can't tell a sum over nothing from a small one, so it is 0 and not NULL.
    const lineOf = (row: readonly unknown[]): string =>
      row
        .map((value, i) => {
          if (isNumberColumn(columns[i]!))
            return value === null && !columns[i]!.noised ? null : Number(value).toFixed(5);
          return typeof value === 'boolean' ? String(value)[0] : (value as string | null)?.slice(0, 10);
        })
        .join(' | ');
    const ours = rows.map((row) => lineOf(row.map((value) => value.text)));
    expect(ours.toSorted(), text).toEqual((await truthOf(text)).map(lineOf).toSorted());
    expect(clipped?.value ?? 0, text).toBe(0);
    count += rows.length;
  }
  return count;
};

const YEAR = { first: '2017-01-01', last: '2017-12-31' };

test.each([
  ...JOIN_STARTERS.map((kind) => [kind, undefined] as const),
  ['attribution', YEAR] as const,
  ['lift', YEAR] as const,
])('J3: the starter for %s, with the period %j', async (kind, period) => {
  const tables = tablesOf(weekly).map((table) => ({
    table,
    vaults: MEMBERS.filter(({ domain }) => domain === table.name).map((member) => ({ ...member, period })),
  }));
  expect(await expectSame(joinStarter(kind, weekly, tables), weekly)).toBeGreaterThan(0);
});

const MEMBER = 'email IN (SELECT email FROM contact)';
const THREE = `WITH a AS (SELECT DISTINCT email FROM purchase(vaults => 'alder/main') p),
  b AS (SELECT DISTINCT email FROM purchase(vaults => 'birch/main') p), c AS (SELECT DISTINCT email FROM contact)`;

test.each([
  `WITH seen AS (SELECT email, campaign, min(contact_day) AS first FROM brand.contact GROUP BY 1, 2)
     SELECT campaign, count(DISTINCT email), sum(spend) FROM seen JOIN retail.purchase USING (email)
     WHERE category = 'COFFEE' AND day - first BETWEEN 0 AND 13 GROUP BY 1`,
  `SELECT vault, age, count(DISTINCT basket), count(*) FROM purchase WHERE vault IN ('alder/main', 'birch/main') AND ${MEMBER} GROUP BY ROLLUP (1, 2)`,
  `SELECT a.age, count(DISTINCT email), sum(b.spend) FROM purchase(vaults => 'alder/main') a JOIN purchase(vaults => 'birch/main') b USING (email) GROUP BY 1`,
  'SELECT least(greatest(floor((cents - 50) / 30.0), -3), 3), count(*) FROM (SELECT email, sum(spend) AS cents FROM purchase GROUP BY 1) p GROUP BY 1',
  // The page on privacy asks this, to see in how many Vaults people are.
  'SELECT least(n, 5) AS vaults, count(*) AS people FROM (SELECT email, count(DISTINCT vault) AS n FROM retail.purchase GROUP BY 1) p GROUP BY 1',
  `SELECT count(*) FROM purchase a JOIN purchase b USING (email) WHERE b.vault = 'birch/main' AND a.vault < b.vault`,
  `SELECT count(*) FILTER (WHERE a.vault <= b.vault), count(*) FILTER (WHERE a.vault >= b.vault AND b.vault <> 'alder/main'), count(*) FILTER (WHERE a.vault < b.age) FROM purchase a JOIN purchase b USING (email)`,
  `SELECT count(*) FROM (SELECT email, min(vault) AS first FROM purchase GROUP BY 1) p WHERE first = 'birch/main'`,
  'SELECT count(*) FROM (SELECT email FROM contact UNION SELECT email FROM purchase) anywhere',
  `${THREE} SELECT n, count(*) FROM (SELECT email, least(count(a.email) + count(b.email) + count(c.email), 3) AS n
     FROM a FULL JOIN b USING (email) FULL JOIN c USING (email) GROUP BY 1) p GROUP BY 1`,
  `${THREE} SELECT count(*) FROM a FULL JOIN b ON a.email = b.email FULL JOIN c ON c.email = coalesce(a.email, b.email)`,
  'SELECT count(*) FROM (SELECT email FROM contact EXCEPT SELECT email FROM purchase) strangers',
  'SELECT 100.0 * (SELECT count(DISTINCT email) FROM purchase JOIN contact USING (email)) / count(DISTINCT email) FROM contact',
  `SELECT date_trunc('week', day)::date, sum(spend) FROM purchase WHERE day BETWEEN '2017-02-13' AND '2017-03-26' AND ${MEMBER} GROUP BY 1`,
  `SELECT count(*), sum(cents) FROM (SELECT email, basket, sum(spend) AS cents FROM purchase GROUP BY 1, 2) b WHERE cents > 50 AND ${MEMBER}`,
  `SELECT (SELECT campaign FROM contact c WHERE c.email = p.email AND contact_day <= day ORDER BY contact_day DESC, 1 LIMIT 1), sum(spend) FROM purchase p GROUP BY 1`,
  `SELECT stddev(cents), count(*) FROM (SELECT email, sum(spend) AS cents FROM purchase GROUP BY 1) p, (SELECT DISTINCT email FROM contact) c WHERE p.email = c.email`,
  'SELECT count(*) FROM (SELECT day, min(day) OVER (PARTITION BY email) AS first FROM purchase) p WHERE day < first + 7',
  `SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY n) FROM (SELECT email, least(count(*), 9) AS n FROM purchase WHERE ${MEMBER} GROUP BY 1) p`,
  `SELECT count(DISTINCT email), sum(gap) FROM (SELECT email, day - lag(day) OVER (PARTITION BY email, vault /* subject */ ORDER BY day) AS gap FROM purchase) p
     WHERE gap > 1 AND ${MEMBER}`,
  `SELECT campaign, sum(spend) FROM (SELECT DISTINCT ON (email /* subject */) email, day, spend FROM purchase(vaults => 'alder/main') p ORDER BY email, day, spend) f
     JOIN contact USING (email) WHERE contact_day >= day GROUP BY 1`,
  `SELECT kind, sum(round(ln(abs(spend) + 1) * 10)) FROM purchase JOIN (VALUES ('COFFEE', 'hot'), ('NONE', 'cold')) l(category, kind) USING (category)
     WHERE ${MEMBER} GROUP BY 1`,
  `SELECT sum(extract(month FROM age(day, first))) FROM purchase JOIN (SELECT email, min(contact_day) AS first FROM contact GROUP BY 1) c USING (email)`,
])('%s', async (sql) => {
  expect(await expectSame(sql, weekly)).toBeGreaterThan(0);
});

test('a full join on an identifier that may be NULL is refused, since SQL counts some people twice there', () =>
  expect(
    exactResults(`${THREE} SELECT count(*) FROM a FULL JOIN b ON a.email = b.email FULL JOIN c ON c.email = a.email`),
  ).rejects.toThrow(/this email can be NULL.*USING \(email\)/));

test.each([
  [
    'SELECT sum(n) FROM (SELECT rank() OVER (PARTITION BY email ORDER BY day) n FROM purchase) p',
    'PARTITION BY email, vault',
  ],
  [
    'SELECT sum(n) FROM (SELECT rank() OVER (PARTITION BY email, p.vault ORDER BY day) n FROM purchase p JOIN contact USING (email)) p',
    'before they are joined',
  ],
  ['SELECT sum(round(ln(n))) FROM (SELECT count(*) AS n FROM purchase GROUP BY email) p', 'whole numbers only'],
])('only the joiner could compute %s', (sql, advice) => expect(exactResults(sql)).rejects.toThrow(advice));

test('a row keeps the latest events, and the answer counts the members who had more', async () => {
  const sql = (purchase: string): string =>
    `SELECT sum(spend) FROM ${purchase} p JOIN (SELECT email, min(contact_day) AS first FROM contact GROUP BY 1) c USING (email) WHERE day >= first`;
  const ranked =
    'SELECT *, dense_rank() OVER (PARTITION BY vault, email ORDER BY day DESC NULLS LAST) AS place FROM purchase';
  const [{ rows, clipped } = expect.unreachable()] = await exactResults(sql('purchase(events => 2)'));
  expect([[rows[0]![0]!.text]]).toEqual(await truthOf(sql(`(FROM (${ranked}) WHERE place <= 2)`)));
  expect([[String(clipped!.value)]]).toEqual(
    await truthOf(`SELECT count(DISTINCT email) FROM (${ranked}) WHERE place > 2 AND ${MEMBER}`),
  );
  expect(clipped!.value).toBeGreaterThan(0);
});

test('J3: generated joins', { timeout: 60_000 + STATEMENTS * 2000 }, async () => {
  const first = Number(process.env['SCS_SEED'] ?? 1) * 1_000_000;
  let answered = 0;
  for (let seed = first; seed < first + STATEMENTS; seed++) {
    const sql = generatedJoin(seed);
    try {
      answered += Math.sign(await expectSame(sql));
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      expect.soft(error.message, sql).toMatch(/No value of this meets the conditions/);
    }
  }
  expect(answered).toBeGreaterThan(0.8 * STATEMENTS);
});
