/** From a join's text to its printed answer, through the real joiner and noise. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { rhoFor, textsOf } from '@scs/protocol/core';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { BRAND, EMAIL, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { Engine } from '@scs/pg-server/internal/engine/engine.ts';
import { DEFAULT_SETTINGS } from '@scs/pg-server/internal/settings.ts';
import { NO_PARAMETERS } from '@scs/pg-server/internal/wire/messages.ts';
import type { AskOptions } from '@scs/client/internal/api/options.ts';
import type { KubeAccess } from '@scs/client/internal/kube/client.ts';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { intervalAround } from '@scs/statistics/internal/answer/intervals/simulation.ts';
import { noisedSum } from '@scs/statistics/internal/answer/clipping/restored-sum.ts';
import { noisedValue } from '@scs/statistics/internal/answer/estimate/statistics.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { StoredTask, TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import { forecast } from '@scs/client/internal/sql/asking/forecast.ts';
import { reportQuoteContext } from '@scs/client/internal/sql/asking/join-quote-context.ts';
import { leftOutWarnings, obstacleTo } from '@scs/client/internal/sql/asking/quote-context.ts';
import { termsOf } from '@scs/client/internal/sql/asking/budget-request.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planMismatch } from '@scs/planner/internal/assemble/plan-mismatch.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, startPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { joinStarter } from '@scs/client/internal/sql/starters.ts';
import type { LocalGroup } from '@scs/trial';
import { groupOf, MEMBERS, pooled, someRows, vaultsOf } from './people.ts';

const catalogue = joinCatalogue(7);
const setting = { draws: 3, threshold: 10 };
const budgetRequest = { rho: 20, maxRho: 20, fresh: false };
const NOW = new Date('2030-01-01T03:00:00Z');
const ending = new AsyncDisposableStack();
let postgres: Postgres;
let group: LocalGroup;
let truthOf: Awaited<ReturnType<typeof pooled>>;
beforeAll(async () => {
  const rows = someRows(500);
  postgres = await loadPostgres();
  group = groupOf(catalogue, await vaultsOf(ending, rows));
  truthOf = await pooled(ending, rows);
});
afterAll(() => ending.disposeAsync());

const plan = (text: string, of = catalogue) => planReport({ text, name: 'report' }, of, postgres);
const starter = (kind: 'lift' | 'attribution'): string =>
  joinStarter(
    kind,
    catalogue,
    tablesOf(catalogue).map((table) => ({ table, vaults: undefined })),
  );
const MEMBER = 'email IN (SELECT email FROM contact)';
const OVERLAP = `SELECT count(DISTINCT email) AS people FROM purchase WHERE ${MEMBER}`;

describe('an answer', () => {
  test('is combined with the difference that a larger budget buys', async () => {
    const vaults = MEMBERS.map(({ vault }) => ({ vault, imports: 1 }));
    const local = group.runner({ seed: 'again' });
    const tasks: StoredTask[] = [];
    const runner: TaskRunner = {
      stored: async () => tasks.toReversed(),
      run: async (request) => {
        const release = { ...(await local.run(request)), importCounts: vaults };
        tasks.push({ ...request, name: release.task, open: async () => release });
        return release;
      },
    };
    const halfWidthAt = async (rho: number): Promise<number> => {
      const request = { rho, maxRho: rho, fresh: false, adding: { vaults, epochRho: 1, period: 'year' as const } };
      const { statements } = await ask(await prepare(plan(OVERLAP), request, setting, runner), runner, postgres);
      const { low, high } = statements[0]!.result.rows[0]![0]!.interval!;
      return (high - low) / 2;
    };
    expect((await halfWidthAt(0.01)) / (await halfWidthAt(0.04))).toBeCloseTo(2, 0.7);
    expect(tasks.map(({ epsilon }) => rhoFor(epsilon))).toEqual([0.01, 0.03].map((rho) => expect.closeTo(rho, 4)));
  });

  test('holds the truth, has the error that was foretold, and is free the second time', async () => {
    const vaults = group.runner({ seed: 1 });
    const text = `${OVERLAP}; ${starter('lift')}`;
    const preparation = await prepare(plan(text), budgetRequest, setting, vaults);
    const { statements } = answerOf(await ask(preparation, vaults, postgres), NOW);
    for (const { sql, rows, notes } of statements) {
      const [truth] = await truthOf(sql);
      for (const [i, estimate] of Object.values(rows[0]!).entries())
        expect(estimate).toSatisfy(
          ({ low, high }) => low <= Number(truth![i]) && Number(truth![i]) <= high && high - low < 100,
        );
      expect(notes.at(-1)).toMatch(/matched by email .* does not consent to matching there, looks like a stranger/);
    }
    expect(statements[1]!.notes.join()).toContain('the error of sampling as well as the noise');
    const { low, high } = statements[0]!.rows[0]!['people'] as { low: number; high: number };
    expect(Math.abs((high - low) / 2 - forecast(preparation)[0]!.columns[0]!.sums[0]!.halfWidth!)).toBeLessThan(1);
    for (const request of vaults.requests)
      expect(planMismatch(encodeSqlPlan(request.plan), plan(request.text), tablesOf(catalogue))).toBeUndefined();
    expect(
      plannedRequests(await prepare(plan(starter('lift')), { ...budgetRequest, rho: 8 }, setting, vaults)),
    ).toEqual([]);
  });

  test('says in every format how many people had more events than a row carries', async () => {
    const vaults = group.runner({ seed: 1 });
    const text = starter('attribution').replace('FROM retail.purchase', '$&(events => 1)');
    const answer = await ask(await prepare(plan(text), budgetRequest, setting, vaults), vaults, postgres);
    const { value, low } = answerOf(answer, NOW).statements[0]!.clipped!;
    expect(low).toBeGreaterThan(50);
    expect(answerLines(answer, NOW).join('\n')).toMatch(
      new RegExp(
        `May be biased: about ${value} people .* the latest 1 event of retail.purchase .* retail.purchase\\(events => 2\\)`,
      ),
    );
    expect(answerCsv(answer)).toMatch(
      new RegExp(`,people_clipped,matched_by,noise_only,\\w+_clipped,.*\\n.*,${value},email,\\w+;\\w+,`),
    );
  });

  test('with a side that is empty is suppressed, and says what to check', async () => {
    const shoppers = someRows(20).filter(({ vault }) => vault !== 'club/main');
    const vaults = groupOf(catalogue, await vaultsOf(ending, shoppers)).runner({ seed: 1 });
    const answer = await ask(await prepare(plan(OVERLAP), budgetRequest, setting, vaults), vaults, postgres);
    const { rows, notes } = answerOf(answer, NOW).statements[0]!;
    expect(rows).toEqual([{ people: null }]);
    expect(notes.join()).toMatch(/is suppressed.*spell and hash email by the same rules/);
  });

  test('asks the Vaults of a table that only an answered statement reads', async () => {
    const report = plan(`${OVERLAP}; SELECT count(*) FROM contact WHERE email IS NOT NULL`);
    const { bounds } = await prepare(report, budgetRequest, setting, group.runner({ seed: 1 }));
    expect(bounds!.plan).toMatchObject({ sides: [{ domain: BRAND }, { domain: 'retail.purchase' }] });
  });
});

if (LONG_RUN)
  test("the interval of a lift holds the population's, whether sampling or noise is larger", () => {
    const [measure] = plan(starter('lift')).statements[0]!.blocks[0]!.measures.filter(({ sums }) => sums.length === 3);
    const normal = seededNormal(7);
    let seed = 0;
    /** An arm of 400 people who spend `mean` with a deviation of 10. */
    const armOf = (mean: number, noise: number) => {
      const spent = Array.from({ length: 400 }, () => mean + 10 * normal());
      const sums = [0, 1, 2].map((power) => {
        const deviation = noise * 50 ** power;
        const noised = { values: [spent.reduce((sum, x) => sum + x ** power, 0) + deviation * normal()], deviation };
        return { ...noisedSum(noised, ++seed), noised };
      });
      return noisedValue({ ...measure!, sums: [0, 1, 2] }, sums, 0, ++seed);
    };
    for (const noise of [0.1, 4, 20]) {
      const covered = Array.from({ length: 300 }, () => {
        const sent = armOf(23, noise);
        const control = armOf(20, noise);
        const draws = sent.draws().map((draw, run) => draw - control.draws()[run]!);
        const { low, high } = intervalAround(sent.value - control.value, draws);
        return low <= 3 && high >= 3;
      });
      expect(covered.filter(Boolean).length / 300).toSatisfy((share: number) => share > 0.92 && share < 0.99);
    }
  });

describe('J2: the Vaults of a join', () => {
  const everybody = [...MEMBERS.map(({ vault }) => vault), 'cedar/main'];
  const slot = (vault: string, partners?: readonly string[], state = 'Serving') => ({
    vault,
    state,
    sizeBand: 1,
    classes: ['query'],
    ...(partners && { matching: { identifiers: [EMAIL], partners, hosts: ['alder'] } }),
  });
  const agreeing = [slot('alder/main', everybody), slot('birch/main', everybody)];
  const quoteContextOf = (text: string, retailers: readonly object[], options: AskOptions = {}) => {
    const vaultSlots = async (domain: string) => (domain === BRAND ? [slot('club/main', everybody)] : retailers);
    const kube = { vaultSlots, odometers: async () => [] } as unknown as KubeAccess;
    return reportQuoteContext(plan(text), aPolicy(), termsOf(options), kube);
  };

  test('are those that have a partner, and each adds its whole noise', async () => {
    const quoteContext = await quoteContextOf(OVERLAP, [...agreeing, slot('cedar/main'), slot('elm/main', everybody)]);
    expect(quoteContext).toMatchObject({ terms: { joined: MEMBERS }, quorum: 3, setting: { draws: 3 } });
    expect(textsOf(leftOutWarnings(quoteContext)).join()).toMatch(/will lack cedar\/main .*elm\/main/);
  });

  const named = (names: string): string => OVERLAP.replace('purchase', `purchase(vaults => '${names}')`);
  test.each([
    [named('cedar/main'), [slot('cedar/main')], {}, /cedar\/main does not let its people be matched by person.email/],
    [
      OVERLAP,
      [agreeing[0]!, slot('birch/main', ['club/main'])],
      {},
      /birch\/main does not match its people with alder.*vaults =>/,
    ],
    [`${OVERLAP} AND vault = 'brich/main'`, agreeing, {}, /names brich\/main, and the Vaults of this join are alder/],
    [
      'SELECT count(DISTINCT email) FROM contact',
      agreeing,
      {},
      /takes 2 to 8 Vaults, and this one has 1.*count by subject/,
    ],
    [OVERLAP, [], {}, /No Vault serves retail.purchase/],
    [OVERLAP, agreeing, { quorum: 2 }, /all 3 Vaults of this join must answer/],
    [OVERLAP, agreeing, { vaults: 'alder/main' }, /Each table of a join has its own Vaults/],
  ])('%s is refused before it is paid: %#', (text, retailers, options, problem) =>
    expect(quoteContextOf(text, retailers, options)).rejects.toThrow(problem),
  );

  test.each([
    [OVERLAP, [agreeing[0]!]],
    ['SELECT count(DISTINCT subject) FROM purchase', []],
  ])('M4: are asked although one is marked away: %#', async (text, others) => {
    const quoteContext = await quoteContextOf(text, [...others, slot('birch/main', everybody, 'Away')]);
    const requests = plannedRequests(await prepare(plan(text), budgetRequest, setting, { stored: async () => [] }));
    expect(obstacleTo(requests, { ...quoteContext, leftRho: Infinity })).toBeUndefined();
    expect(textsOf(leftOutWarnings(quoteContext))).toEqual([
      'birch/main missed an earlier Task, and may still be away. This Task then fails, and costs nothing.',
    ]);
  });
});

const JOINED = 'FROM purchase p JOIN contact c USING (email)';
test.each([
  ['SELECT count(*) FROM purchase JOIN contact USING (subject)', /join them on email, as in USING \(email\)/],
  [`SELECT email ${JOINED}`, /only aggregates across people can be shown/],
  [`SELECT count(*) ${JOINED} WHERE email = 'ann@example.org'`, /No statement can pick out or show a person: email/],
  [`SELECT count(DISTINCT p.subject) ${JOINED}`, /write email in place of subject/],
  ['SELECT count(p.email) FROM purchase p JOIN contact c ON day = contact_day', /Match both sides on email/],
  [`${OVERLAP}; SELECT count(*) FROM purchase`, /column 98:.*matches people by email, and this statement does not/s],
  [`SELECT p.vault, count(*) ${JOINED} GROUP BY 1`, /Name the Vaults, as in FROM retail.purchase\(vaults =>/],
  [`SELECT stddev(spend / 100.0) ${JOINED}`, /whole numbers only. Divide after the aggregate/],
  [
    `SELECT count(DISTINCT basket) ${JOINED} WHERE day > contact_day`,
    /A key or a subject stays in its Vault.*GROUP BY email/,
  ],
  [`SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY spend) ${JOINED}`, /a percentile takes the rows of a subquery/],
  [`SELECT sample_avg(spend) ${JOINED}`, /takes one row of each in a group/],
  [`SELECT count(*) ${JOINED} WHERE day = '2017-03-01'`, /day is asked in ranges of at least 7 days/],
  [
    'SELECT count(*) FROM contact c, LATERAL (SELECT sum(spend) FROM purchase p WHERE p.email = c.email) s',
    /write LEFT JOIN and GROUP BY email/,
  ],
  [
    'SELECT sum((SELECT spend FROM purchase p WHERE day > contact_day ORDER BY day LIMIT 1)), count(email) FROM contact',
    /rows of different people/,
  ],
  ['SELECT count(*) FROM purchase(events => 4)', /Only a join limits the events/],
  ['SELECT count(email) FROM purchase(events => 1000)', /from 1 to 128/],
])('%s is refused with a way that works', (text, problem) => expect(() => plan(text)).toThrow(problem));

test('bands of width_bucket need no fractions', () => {
  const text =
    'SELECT width_bucket(cents, 0, 500, 5), count(*) FROM (SELECT email, sum(spend) AS cents FROM purchase GROUP BY 1) p GROUP BY 1';
  expect(plan(text).statements[0]!.aggregates[0]!.dimensions[0]!.cells).toEqual([...'0123456'.split(''), null]);
});

test('S4: two tables need the approval of governance, and an alias makes no join', () => {
  const canonicalAttributes = catalogue.canonicalAttributes.map((one) => ({ ...one, joins: [] }));
  expect(() => plan(OVERLAP, { ...catalogue, canonicalAttributes })).toThrow(/Governance has not approved/);
  expect(plan('SELECT count(*) AS email FROM purchase ORDER BY email').join).toBeUndefined();
});

if (LONG_RUN)
  test("serve describes and plans a client's join", async () => {
    // The engine changes its PostgreSQL's role, and later files share this thread's.
    const engine = new Engine(await startPostgres());
    engine.install(catalogue);
    for (const sql of [starter('lift'), starter('attribution').replace('FROM retail.purchase', '$&(events => 4)')]) {
      const { key } = plan(sql).statements[0]!.aggregates[0]!;
      expect(engine.describe(sql, [], DEFAULT_SETTINGS).fields!.length).toBeGreaterThan(2);
      expect(
        engine.run({ sql, parameters: NO_PARAMETERS, formats: [], settings: DEFAULT_SETTINGS, periods: {} }),
      ).toMatchObject({
        kind: 'ask',
        question: { report: { join: { identifier: { name: 'email' } }, statements: [{ aggregates: [{ key }] }] } },
      });
    }
    // A dashboard's series gets its days from the table that it draws, whichever is scanned first.
    const sql = `SELECT date_trunc('month', day), count(*) FROM purchase WHERE ${MEMBER} GROUP BY 1`;
    const periods = { 'retail.purchase': { first: '2017-02-13', last: '2017-03-25' } };
    expect(
      engine.run({ sql, parameters: NO_PARAMETERS, formats: [], settings: DEFAULT_SETTINGS, periods }),
    ).toMatchObject({
      question: { notices: [{ message: expect.stringContaining('runs from 2017-02-01 to 2017-03-31') }] },
    });
  });
