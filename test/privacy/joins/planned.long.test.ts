/**
 * Each kind of plan that the planner chooses for a join reveals no more of a person than their Vaults charge, and
 * leaves the joiner's accesses and messages alone (J3, J5). The records belie the catalogue's claims on purpose.
 */
import { afterAll, expect, test } from 'vitest';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { withTableFile } from '@scs/client/tables';
import { loadPostgres } from '@scs/client/postgres';
import type { TestRecord } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { ANN } from '@scs/executor/testing/people.ts';
import { planReport, textWithPlacement } from '@scs/planner';
import { JoinPlan, TABLE_COLUMN } from '@scs/protocol/sql';
import { BRAND, CAMPAIGNS, EMAIL, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { exactLoss, leaksIn, type Observation } from '../exact/exact-loss.ts';
import { certifiedPlan, JoinAudit, type JoinedRecords } from './joins.ts';

const MEMBER = 'brand.member';
const TICKET = 'brand.ticket';
const withMembers = withTableFile(
  `table: ${MEMBER}
parent: global
rows: one-per-subject
subject: member_id
unshared: [email]
joins: [${BRAND}]
columns: { tier: [a, b, c], email: { identifier: email, joins: [${DOMAIN}] } }`,
  'tables.yaml',
  'CatalogueInvalid',
  joinCatalogue(),
);
const catalogue = withTableFile(
  `table: ${TICKET}
parent: global
subject: member_id
key: [ticket_id]
joins: [${MEMBER}]
columns:
  ticket_id: key
  price: { type: decimal, places: 2 }
  seats: { type: integer, range: [2, 8] }
  email: { identifier: email, joins: [${DOMAIN}] }`,
  'tables.yaml',
  'CatalogueInvalid',
  withMembers,
);
const audit = new JoinAudit(catalogue);
afterAll(() => audit[Symbol.asyncDispose]());

const DAYS = ['2017-03-01', '2017-06-01', '2017-09-01'];
/** Three rows in each table, also in the one that claims a single row, and with one value of a key. */
const recordsOf = (vault: number, subject: string, identifier: string): TestRecord[] =>
  DAYS.flatMap((day, i): TestRecord[] => {
    const who = { subject, [EMAIL]: identifier };
    if (vault > 0)
      return [{ ...who, 'purchase.day': day, 'purchase.cents': (-1) ** i * 900_000, 'purchase.basket': subject + day }];
    const ticket = { [`${TICKET}.price`]: 150 + i, [`${TICKET}.seats`]: subject === ANN ? 8 : 2 };
    return [
      { ...who, [TABLE_COLUMN]: BRAND, 'contact.campaign': CAMPAIGNS[i], 'contact.day': day },
      { ...who, [TABLE_COLUMN]: MEMBER, [`${MEMBER}.tier`]: subject === ANN ? 'c' : ['a', 'b'][i % 2] },
      { ...who, [TABLE_COLUMN]: TICKET, [`${TICKET}.ticket_id`]: subject, ...ticket },
    ];
  });
/** Bob is in every Vault, and Cyd in all but the last. */
const withAnn = (...identifiers: readonly string[]): JoinedRecords =>
  identifiers.map((identifier, vault) => [
    ...recordsOf(vault, ANN, identifier),
    ...['bob', 'cyd'].slice(0, vault < 2 ? 2 : 1).flatMap((who) => recordsOf(vault, who, who)),
  ]);
/** Where Ann shares an address, her event takes the one place of its row, and so moves another person. */
const PEOPLE = [withAnn(ANN, ANN, ANN), withAnn('bob', 'bob', 'cyd'), withAnn('cyd', ANN, 'bob')];

const OWN = 'member m JOIN contact c ON c.email = m.email';
const ALL = `${OWN} JOIN purchase p ON p.email = m.email`;

/** The plan of the last Task under bounds of 1, or that of the first for a statement with `search`. */
const planOf = async (statement: string): Promise<JoinPlan> => {
  const text = textWithPlacement(statement, {
    sides: [[BRAND, MEMBER, TICKET], [DOMAIN]],
    pooled: statement.includes('pooled') ? [MEMBER] : [],
  });
  const report = planReport({ text, name: 'statement' }, catalogue, await loadPostgres());
  const budget = { rho: 0.1, maxRho: 0.1, fresh: true };
  const setting = { draws: 3, threshold: 10, hasCellLosses: true };
  const preparation = await prepare(report, budget, setting, { stored: async () => [] });
  const { plan } = plannedRequests(preparation).at(statement.includes('search') ? 0 : -1)!;
  // Ann must exceed every bound, or missing clipping would not show.
  const statements = plan.statements.map((one) =>
    one.kind === 'sums' ? { ...one, sums: one.sums.map((sum) => ({ ...sum, length: '1' })) } : one,
  );
  return JoinPlan.parse({ ...plan, statements });
};

/** With two events a table, a window's plan stays small, and Ann has one event too many. */
const TOUCHES = `member m JOIN contact(events => 2) c ON c.email = m.email JOIN purchase(events => 2) p ON p.email = m.email`;

const hasOneEvent = ({ sides }: JoinPlan): boolean =>
  sides.length === 2 && sides[0]!.carries.some(({ limit }) => limit === 1);
const hasLosses = ({ statements }: JoinPlan): boolean => statements.some((one) => 'losses' in one);
const hasOperator =
  (name: string) =>
  ({ relations }: JoinPlan): boolean =>
    relations.some((one) => (one.op === 'pair' ? one.kind : one.op) === name);
const hasText =
  (text: string) =>
  (plan: JoinPlan): boolean =>
    JSON.stringify(plan).includes(`"${text}"`);

/** The last column says how a plan of that kind is known, so that a changed planner can't leave the kind untested. */
test.each<[string, string, (plan: JoinPlan) => boolean]>([
  [
    'two tables on one side, with one event for a row',
    `SELECT tier, count(*), sum(spend) FROM ${ALL} GROUP BY 1`,
    hasOneEvent,
  ],
  [
    'subjects and keys, counted once',
    `SELECT tier, count(DISTINCT member_id), count(DISTINCT basket) AS pooled FROM ${ALL} GROUP BY 1`,
    hasText('countDistinct'),
  ],
  ['the loss of each cell', `SELECT campaign, sum(spend), avg(spend) FROM ${ALL} GROUP BY 1`, hasLosses],
  [
    'the first row by DISTINCT ON',
    `SELECT campaign, count(*), sum(spend) FROM (
       SELECT DISTINCT ON (m.email, day) campaign, spend FROM ${TOUCHES} ORDER BY m.email, day, contact_day) t GROUP BY 1`,
    hasOperator('first'),
  ],
  [
    "a mean of each person's first row",
    `SELECT campaign, avg((spend > 0)::int) FROM (
       SELECT DISTINCT ON (m.email) campaign, spend FROM ${TOUCHES} ORDER BY m.email, day, contact_day) t GROUP BY 1`,
    hasText('limitedBy'),
  ],
  [
    'the first rows beside all rows',
    `SELECT campaign, count(*), sum(CASE WHEN n = 1 THEN 1 ELSE 0 END) FROM (
       SELECT campaign, row_number() OVER (PARTITION BY m.email ORDER BY contact_day) n FROM ${TOUCHES}) t GROUP BY 1`,
    hasOperator('union'),
  ],
  ...['row_number', 'rank'].map((fn): [string, string, (plan: JoinPlan) => boolean] => [
    `the first rows by ${fn}`,
    `SELECT campaign, count(*) FROM (
       SELECT campaign, ${fn}() OVER (PARTITION BY m.email ORDER BY day - contact_day) AS place FROM ${TOUCHES}) t
     WHERE place = 1 GROUP BY 1`,
    hasOperator('first'),
  ]),
  [
    'an aggregate of a partition',
    `SELECT campaign, sum(1.0 / n) FROM (
       SELECT campaign, count(*) OVER (PARTITION BY m.email, day) AS n FROM ${TOUCHES}) t GROUP BY 1`,
    hasOperator('first'),
  ],
  [
    'the matches of each key, with single decimals',
    `SELECT least(n, 2), count(*), sum(price) FROM (SELECT ticket_id, price, count(*) AS n
       FROM ticket(events => 2) t JOIN (SELECT * FROM purchase(events => 2) p WHERE email IN (SELECT email FROM contact)) p
       ON p.email = t.email AND spend > price GROUP BY 1, 2) k GROUP BY 1`,
    hasText('_exact0'),
  ],
  [
    'EXISTS over two tables of a side',
    `SELECT count(*), sum(spend) FROM purchase(events => 2) p WHERE EXISTS (
       SELECT 1 FROM contact(events => 2) c JOIN member m ON m.member_id = c.subject
       WHERE m.email = p.email AND day - contact_day BETWEEN 0 AND 13)`,
    hasOperator('first'),
  ],
  [
    'a full join',
    `SELECT tier, count(*), sum(spend) FROM (${OWN}) FULL JOIN purchase p ON p.email = m.email GROUP BY 1`,
    hasOperator('union'),
  ],
  [
    'a union',
    `SELECT n, count(*) FROM (SELECT m.email, 1 AS n FROM ${OWN} UNION ALL SELECT email, 2 FROM purchase) u GROUP BY 1`,
    hasOperator('union'),
  ],
  ['a quotient', `SELECT sum(mean) FROM (SELECT avg(spend) AS mean FROM ${ALL} GROUP BY m.email) t`, hasText('divide')],
  [
    'a centred rate',
    `SELECT tier, sample_avg(bought) FROM (
       SELECT m.email, tier, least(count(spend), 1) AS bought FROM ${OWN} LEFT JOIN purchase p ON p.email = m.email GROUP BY 1, 2) t
     GROUP BY 1`,
    hasText('limitedBy'),
  ],
  [
    'a mean over several rows',
    `SELECT tier, avg(seats) FROM ticket t JOIN member m ON m.member_id = t.member_id
     WHERE m.email IN (SELECT email FROM purchase) AND m.email IN (SELECT email FROM contact) GROUP BY 1`,
    hasText('limitedBy'),
  ],
  [
    'counts that share a bound',
    `SELECT email IN (SELECT email FROM purchase), count(*) FILTER (WHERE tier = 'a'), count(*) FILTER (WHERE tier = 'c')
     FROM member WHERE email IN (SELECT email FROM contact) GROUP BY 1`,
    hasText('sharedBound'),
  ],
  [
    'a search for cells',
    `SELECT n AS search, count(*) FROM (SELECT count(*) AS n FROM ${ALL} GROUP BY m.email) t GROUP BY 1`,
    hasText('greatest'),
  ],
])('J3, J5: %s', async (_, statement, isOfKind) => {
  const asked = await planOf(statement);
  expect(isOfKind(asked)).toBe(true);
  const plan = certifiedPlan(asked, catalogue);
  const observations: Observation[] = [];
  for (const records of PEOPLE) observations.push(...(await audit.observe(plan, records, [[0], [1], [0, 1, 2]])));
  const losses = observations.map(exactLoss);
  expect(leaksIn(losses)).toEqual([]);
  expect(Math.max(...losses.map(Number))).toBeGreaterThan(0.1);
  expect(await audit.distinctTraces(plan, [PEOPLE[0]!, withAnn('ann 1', 'bob', 'ann 3')])).toHaveLength(1);
});
