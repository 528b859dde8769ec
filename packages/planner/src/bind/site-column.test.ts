/** test/sql/sites holds the answers against DuckDB's. */
import { expect, test } from 'vitest';
import { isBySite } from '../formats/site-key.ts';
import { planReport } from '../plan-report.ts';
import { loadPostgres } from '../postgres/postgres.ts';
import { aSqlCatalogue } from '../testing/catalogue.ts';

const postgres = await loadPostgres();
const plan = (text: string) => planReport({ text, name: 'it' }, aSqlCatalogue(), postgres);

const COMPUTED = 'nothing is computed from vault';
const PER_PERSON = '(SELECT subject, vault AS site FROM purchase GROUP BY 1, 2)';

test.each([
  ["SELECT count(*) FILTER (WHERE vault = 'a/main') FROM purchase", COMPUTED],
  ["SELECT count(*) FROM purchase WHERE vault <> 'a/main'", COMPUTED],
  ["SELECT count(*) FROM purchase WHERE vault = 'a/main' OR spend > 1", COMPUTED],
  ['SELECT count(DISTINCT vault) FROM purchase', COMPUTED],
  ["SELECT split_part(vault, '/', 1), count(*) FROM purchase GROUP BY 1", COMPUTED],
  [`SELECT count(*) FROM ${PER_PERSON} p WHERE site LIKE 'a%'`, COMPUTED],
  ['SELECT count(*) FROM purchase p WHERE brand IN (SELECT vault FROM purchase WHERE subject = p.subject)', COMPUTED],
  ["SELECT n, count(*) FROM purchase JOIN (VALUES ('a/main', 1)) s (vault, n) USING (vault) GROUP BY 1", COMPUTED],
  ["SELECT n, count(*) FROM purchase p JOIN (VALUES ('a/main', 1)) s (v, n) ON p.vault = v GROUP BY 1", COMPUTED],
  ['SELECT vault, count(*) FROM purchase', 'Add it to GROUP BY'],
  [`SELECT site, count(*) FROM purchase LEFT JOIN ${PER_PERSON} p USING (subject) GROUP BY 1`, 'can be NULL'],
  ["SELECT count(*) FROM purchase WHERE vault = 'North'", "such as 'north/main'"],
  [
    "SELECT count(*) * 1.0 / (SELECT count(*) FROM purchase) FROM purchase WHERE vault = 'a/main'",
    'another part of it reads other Vaults',
  ],
  [
    "SELECT count(*) FROM purchase WHERE vault = 'a/main' AND spend > (SELECT avg(spend) FROM purchase)",
    'another part of it reads other Vaults',
  ],
  [
    "SELECT count(*) FROM purchase WHERE vault = 'a/main' UNION ALL SELECT count(*) FROM purchase WHERE vault = 'b/main'",
    'another part of it reads other Vaults',
  ],
  ["SELECT count(*) FROM purchase(vaults => 'b/main') WHERE vault = 'a/main'", 'asks one set of Vaults'],
  [
    `SELECT count(*) FROM purchase WHERE spend > (SELECT max(m) FROM (SELECT avg(spend) m FROM purchase GROUP BY vault) s)`,
    "can't depend on a result by vault",
  ],
])('%s is refused', (text, advice) => expect(() => plan(text)).toThrow(advice));

test('a list in WHERE is a choice of Vaults, and leaves the plan as it is', () => {
  const keysOf = (text: string) => plan(text).statements[0]!.aggregates.map(({ key }) => key);
  const listed = "SELECT count(*) FROM purchase WHERE vault IN ('b/main', 'a/main') AND spend > 1";
  expect(plan(listed).vaults).toEqual({ names: ['b/main', 'a/main'] });
  expect(keysOf(listed)).toEqual(keysOf('SELECT count(*) FROM purchase WHERE spend > 1'));
});

test("a statement's own name vault keeps its meaning", () => {
  const { statements } = plan('SELECT brand AS vault, count(*) FROM purchase GROUP BY vault');
  expect(statements[0]!.aggregates.map(isBySite)).toEqual([false]);
});
