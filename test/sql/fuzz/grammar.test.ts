/** The quick part of the fuzzer. `make fuzz` runs it for long, and SCS_SEED chooses other statements here. */
import { expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { isFault, trials } from './fuzz.ts';
import { oracleOf } from './oracle.ts';
import { list, ofKind, optional, shrunk, sql, textsOf, type Texts } from './sql.ts';
import { System } from './system.ts';
import { verdictOn } from './verdict.ts';
import { worldOf } from './world.ts';

const SEEDS = Number(process.env['SCS_TEST_STATEMENTS'] ?? soak({ short: 200, long: 2000 }));
const FIRST = Number(process.env['SCS_SEED'] ?? 1) * 1_000_000;
const FIT = { kind: 'linear', label: 'y' } as const;

test("each statement gives PostgreSQL's answer, or is refused", { timeout: 300_000 + SEEDS * 2000 }, async () => {
  const all = await Array.fromAsync(trials(Array.from({ length: SEEDS }, (_, i) => FIRST + i)));
  expect(all.filter(isFault)).toEqual([]);
  // A planner that refused everything would pass the test above.
  const agreed = all.filter(({ outcome }) => outcome === 'agreed');
  expect(agreed.length).toBeGreaterThan(all.length / 2);
  // A mistake in an oracle's form would make its statements invalid.
  expect(all.filter(({ outcome }) => outcome === 'invalid').length).toBeLessThan(all.length / 8);
  expect(new Set(agreed.map(({ purpose }) => purpose))).toEqual(new Set(['report', 'join', 'audience', 'fit']));
});

test('forms that the grammar seldom draws agree', async () => {
  const world = worldOf(1209);
  using system = await System.of(world);
  await using oracle = await oracleOf(world);
  for (const text of [
    'SELECT sum(pulse * 2) / count(*), 100 / sum(pulse + n::int), 100 / sum(pulse::bigint) FROM lab',
    "SELECT sum(nullif(day, timestamp '2020-01-01') - DATE '2020-01-01') FROM visit",
    "SELECT count(*) FROM lab WHERE least(login, 'BO') = 'BO' OR greatest(opens, '9:00') = '09:00'",
  ]) {
    const verdict = await verdictOn({ scs: text, oracle: text }, { purpose: 'report', fit: FIT }, system, oracle);
    expect(verdict, text).toEqual({ outcome: 'agreed', hasValues: true });
  }
});

test('a wrong answer is noticed for each purpose, and shrinks to its cause', async () => {
  const world = worldOf(1);
  using system = await System.of(world);
  await using oracle = await oracleOf(world);
  // This oracle reads another condition, as if the planner had made a mistake.
  const other = Object.assign((text: string) => oracle(text.replace('p.age > 1', 'p.age > 45')), oracle);
  const mistaken = ofKind('boolean', 'p.age > 1');
  const where = sql` WHERE ${ofKind('boolean', sql`(${mistaken} AND ${ofKind('boolean', 'p.age < 99')})`)}`;
  const subject = world.tables[0]!.subject!;
  const trees = {
    report: sql`SELECT ${list([sql`count(p.sex) AS a`, sql`count(*) AS b`])} FROM person p${optional(where)}`,
    join: sql`SELECT count(*) FROM person p LEFT JOIN (SELECT DISTINCT email FROM ad) a USING (email)${where}`,
    audience: sql`SELECT ${subject} FROM person p${where}`,
    fit: sql`SELECT ${subject}, coalesce(p.member, false) AS x, p.age AS y FROM person p${where}`,
  };
  const differs = (purpose: keyof typeof trees) => async (texts: Texts) =>
    (await verdictOn(texts, { purpose, fit: FIT }, system, other)).outcome === 'differed';
  for (const purpose of ['report', 'join', 'audience', 'fit'] as const)
    expect(await differs(purpose)(textsOf(trees[purpose])), purpose).toBe(true);
  expect((await shrunk(trees.report, differs('report'))).scs).toBe(
    'SELECT count(*) AS b FROM person p WHERE p.age > 1',
  );
});
