/** A join reveals no more of a person than the Vaults that hold them charge (J5). */
import { afterAll, expect, test } from 'vitest';
import { planLookalike } from '@scs/client/internal/fit/joined/plan.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { loadPostgres } from '@scs/client/postgres';
import { withFinding } from '@scs/client/sql';
import { planReport, preliminariesOf } from '@scs/client/planner';
import { JoinPlan, type JoinerRelation, type NormsStatement, type SumsStatement } from '@scs/protocol/sql';
import {
  attributionPlan,
  BRAND,
  CAMPAIGNS,
  EMAIL,
  joinCatalogue,
  sideOf,
  withLosses,
} from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, DOMAIN, integer, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import type { TestRecord } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { exactLoss, leaksIn, type Observation } from '../exact/exact-loss.ts';
import { certifiedPlan, JoinAudit, type JoinedRecords } from './joins.ts';
import { sampledLeak } from '../measured-loss.ts';
import { ANN } from '@scs/executor/testing/people.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';

const audit = new JoinAudit();
afterAll(() => audit[Symbol.asyncDispose]());

const DAYS = ['2017-03-01', '2017-06-01', '2017-09-01'];
/** These records exceed every bound, in every cell. They take turns with the identifiers. */
const recordsOf = (vault: number, subject: string, identifiers: readonly (string | null)[]): TestRecord[] =>
  DAYS.map((day, i) => ({
    subject,
    [EMAIL]: identifiers[i % identifiers.length],
    ...(vault === 0
      ? { 'contact.campaign': CAMPAIGNS[i], 'contact.arm': 'sent', 'contact.day': day }
      : { 'purchase.day': day, 'purchase.age': ['19-24', '65+', '?'][i], 'purchase.cents': (-1) ** i * 900_000 }),
  }));

/** Bob is in every Vault, and each other person in one. */
const OTHERS = [
  ['bob', 'cyd'],
  ['bob', 'dan'],
  ['bob', 'eve'],
];
/** Ann has these identifiers in each of the Vaults. */
const withAnn = (...identifiers: readonly (readonly (string | null)[])[]): JoinedRecords =>
  OTHERS.map((others, vault) => [
    ...recordsOf(vault, ANN, identifiers[vault]!),
    ...others.flatMap((who) => recordsOf(vault, who, [who])),
  ]);

const ONE = withAnn([ANN], [ANN], [ANN]);
const SEVERAL = withAnn(['ann 1'], ['ann 2'], ['ann 3']);
const PEOPLE: Readonly<Record<string, JoinedRecords>> = {
  'one identifier': ONE,
  'another identifier in each Vault': SEVERAL,
  'the identifiers of others, and none': withAnn(['dan', 'eve', null], ['cyd', 'eve'], ['bob']),
};
const REMOVALS = [[0], [1], [0, 1, 2]];

const leftJoin = (left: number, right: number, matched: string): JoinerRelation => ({
  op: 'pair',
  kind: 'left',
  left,
  right,
  on: { op: 'constant', type: 'boolean', value: true },
  order: [],
  matched,
});
/** Statements over the full join of brand and retailers. */
const ofAnybody = (...statements: (Pick<SumsStatement, 'dimensions' | 'sums' | 'losses'> | NormsStatement)[]) =>
  certifiedPlan({
    identifier: EMAIL,
    sides: [BRAND, DOMAIN].map((domain) => sideOf(domain, [scan()], [], [], 1)),
    relations: [
      { op: 'anybody' },
      { op: 'carried', side: 0, carry: 0 },
      { op: 'carried', side: 1, carry: 0 },
      leftJoin(0, 1, 'member'),
      leftJoin(3, 2, 'shopper'),
    ],
    statements: statements.map((one) => ('kind' in one ? one : { kind: 'sums', input: 4, scaledDown: [], ...one })),
  });

const people = (weight: number) => sum({ fn: 'people' }, '1', { weight });
const plusOrMinus = call('case', column('member'), integer(1000), integer(-1000));
/** A person who leaves the brand moves to the other cell, and turns their sum around. */
const moving = ofAnybody(
  { dimensions: [{ value: column('member'), cells: [true, false] }], sums: [people(20)] },
  { dimensions: [], sums: [people(1), sum({ fn: 'sum', value: plusOrMinus }, '10', { weight: 20 })] },
);
const counting = ofAnybody({ dimensions: [], sums: [people(1)] });
const oneOrThousand = call('case', column('shopper'), integer(1000), integer(1));
/** A mean, whose sum and count share a factor, and the bins of percentiles. */
const averaging = ofAnybody({
  dimensions: [{ value: column('member'), cells: [true, false] }],
  sums: [
    people(1),
    sum({ fn: 'count' }, '100', { sharedFactor: 0 }),
    sum({ fn: 'sum', value: plusOrMinus }, '10', { sharedFactor: 0 }),
    sum({ fn: 'histogram', value: oneOrThousand, edges: ['10'] }),
  ],
});
const findingBounds = ofAnybody({
  kind: 'lengths',
  input: 4,
  dimensions: [],
  histograms: [{ of: { fn: 'sum', value: oneOrThousand }, edges: ['10'], weight: 1 }],
});
/** Ann has a row at each of two retailers, and so reaches the bound of 10. */
const atBoundOrFarAbove = call('greatest', call('case', column('member'), integer(1000), integer(5)), integer(0));
/** A person who leaves the brand falls to the bound, and so turns their loss around, although no entry is negative. */
const losing = ofAnybody({
  dimensions: [],
  sums: [people(1), sum({ fn: 'sum', value: atBoundOrFarAbove }, '10')],
  losses: [{ sum: 1, weight: 40 }],
});
const byMember = [{ value: column('member'), cells: [true, false] }];
const turning = sum({ fn: 'sum', value: plusOrMinus }, '10.3', { weight: 30, limitedBy: 0 });
const turningAround = ofAnybody({ dimensions: [], sums: [people(10), turning] });
const movingLimited = ofAnybody({ dimensions: byMember, sums: [people(30), turning] });
/** The count holds nobody, so only the joiner's limit keeps the sum from turning around. */
const nobody = sum({ fn: 'people', filter: call('and', column('member'), call('not', column('member'))) }, '1', {
  weight: 90,
});
const limitedByNobody = ofAnybody({ dimensions: [], sums: [people(1), nobody, { ...turning, limitedBy: 1 }] });
/** The plan claims that nobody is in both counts, and Ann is. */
const sharing = sum({ fn: 'people' }, '1', { weight: 20, sharedBound: 0 });
const inBoth = ofAnybody({ dimensions: byMember, sums: [people(1), sharing, sharing] });
const TIED = [turningAround, movingLimited, limitedByNobody, inBoth];
const attributing = certifiedPlan(withLosses(attributionPlan(2), 1));
const QUESTIONS = [moving, counting, averaging, findingBounds, losing, attributing];

test("J5, B7: a loss that turns around takes nearly all of Ann's charge", async () =>
  expect(exactLoss((await audit.observe(losing, ONE, [[0]]))[0]!)).toBeCloseTo(40 / 42, 2));

test("J5, B7: tied sums take all of Ann's charge and no more, and the joiner stays oblivious", async () => {
  const losses: unknown[] = [];
  for (const plan of TIED) {
    const [seen] = await audit.observe(plan, ONE, [[0]]);
    losses.push(exactLoss(seen!));
    expect(sampledLeak(seen!)).toBeUndefined();
    for (const records of Object.values(PEOPLE))
      expect(leaksIn((await audit.observe(plan, records, REMOVALS)).map(exactLoss))).toEqual([]);
    expect(await audit.distinctTraces(plan, [ONE])).toHaveLength(1);
  }
  expect(losses).toEqual([1, 1, 0, 1].map((loss) => expect.closeTo(loss, 2)));
});

test.each(Object.keys(PEOPLE))(
  'J5, B7: with %s, Ann loses no more than she pays when she leaves one Vault or all',
  async (title) => {
    const observations: Observation[] = [];
    for (const plan of QUESTIONS) observations.push(...(await audit.observe(plan, PEOPLE[title]!, REMOVALS)));
    const losses = observations.map(exactLoss);
    expect(leaksIn(losses)).toEqual([]);
    // Questions in which Ann stays far below the bounds would hide missing clipping.
    expect(Math.max(...losses.map(Number))).toBeGreaterThan(0.8);
    expect(observations.flatMap((seen) => sampledLeak(seen) ?? [])).toEqual([]);
  },
);

/** Ann has the greatest value of each feature, so she adds a whole bound to each sum. */
const LOOKALIKE = `SELECT email, email IN (SELECT email FROM contact) AS member,
  least(count(*), 3) AS lines, least(greatest(sum(spend), -500), 500) AS cents, bool_or(age = 'old') AS is_old
FROM purchase GROUP BY email`;

test('J5: a lookalike model tells no more of whether Ann is listed, or shops, than she pays', async () => {
  const source = { text: LOOKALIKE, name: 'statement' };
  const report = planLookalike(source, { kind: 'logistic', label: 'member' }, joinCatalogue(), await loadPostgres())!;
  const budget = { rho: 0.1, maxRho: 0.1, fresh: true };
  const preparation = await prepare(report, budget, { draws: 3, threshold: 10 }, { stored: async () => [] });
  const plan = certifiedPlan(JoinPlan.parse(plannedRequests(preparation)[0]!.plan));
  const observations: Observation[] = [];
  for (const records of Object.values(PEOPLE)) observations.push(...(await audit.observe(plan, records, REMOVALS)));
  const losses = observations.map(exactLoss);
  expect(leaksIn(losses)).toEqual([]);
  // Leaving the list moves only the sums by label, which have half of the budget.
  expect(losses[0]).toBeCloseTo(0.5, 1);
});

/** Ann has one text that the search has found, and two that it has not. */
const FOUND = ['spring', 'winter'];
const BY_TEXT = [
  'SELECT title, count(DISTINCT email), sum(spend) FROM contact JOIN purchase USING (email) GROUP BY 1',
  'SELECT left(title, 6), count(*) FROM purchase LEFT JOIN contact USING (email) GROUP BY 1',
  `SELECT title, count(*) FROM (SELECT DISTINCT email, title FROM contact) c
   WHERE email IN (SELECT email FROM purchase) GROUP BY 1`,
];

test.each(BY_TEXT)("J3, J5: one side's free text tells no more than Ann pays: %s", async (text) => {
  const listed = joinCatalogue();
  const campaign = listed.queryAttributes.find(({ name }) => name === 'campaign')!;
  const title = { ...campaign, name: 'title', derivation: { kind: 'text', from: 'contact.campaign' } } as const;
  const catalogue = { ...listed, queryAttributes: [...listed.queryAttributes, title] };
  const open = planReport({ text, name: 'statement' }, catalogue, await loadPostgres());
  const report = await withFinding(open, preliminariesOf(open)[0]!.id, { rows: [FOUND] });
  const budget = { rho: 0.1, maxRho: 0.1, fresh: true };
  const setting = { draws: 3, threshold: 10, hasCellLosses: true };
  const preparation = await prepare(report, budget, setting, { stored: async () => [] });
  const observations: Observation[] = [];
  for (const request of plannedRequests(preparation)) {
    const plan = certifiedPlan(JoinPlan.parse(request.plan), catalogue);
    for (const records of Object.values(PEOPLE)) observations.push(...(await audit.observe(plan, records, REMOVALS)));
    expect(await audit.distinctTraces(plan, [ONE])).toHaveLength(1);
  }
  const losses = observations.map(exactLoss);
  expect(leaksIn(losses)).toEqual([]);
  expect(Math.max(...losses.map(Number))).toBeGreaterThan(0.05);
});

const withoutReplacement = ({ plan, ...seen }: Observation): Observation => {
  const { join: _, sql, ...terms } = ofKind('join', plan);
  const report = { domain: DOMAIN, relations: [], sources: [], statements: sql.statements };
  return { ...seen, plan: { ...terms, kind: 'report', sql: report } };
};
const ofOneVault = (seen: Observation): Observation => ({ ...seen, vaults: seen.vaults.slice(0, 1) });

test.each([
  ['has the noise of a report within one Vault', moving, ONE, [0], withoutReplacement, 'more than their bound'],
  ['adds the noise of one Vault only', counting, SEVERAL, [0, 1, 2], ofOneVault, 'rho is'],
])('a join that %s is found out', async (_, plan, records, left, broken, told) => {
  const seen = broken((await audit.observe(plan, records, [left]))[0]!);
  expect(exactLoss(seen)).toContain(told);
  expect(sampledLeak(seen)).toContain('rho is');
});
