/** Across Vaults, long intervals, Unix times and large amounts give what PostgreSQL gives. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { checkJoiner } from '@scs/client/internal/offers/group-view.ts';
import { parseTimestamp } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LocalGroup } from '@scs/trial';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';

const catalogue = withTableFile(
  `table: stay
columns:
  email: { identifier: email }
  seen: timestamp
  ended: timestamp
  millis: integer
  price: { type: decimal, places: 6 }
---
table: contact
columns:
  email: { identifier: email, joins: [stay] }
  born: timestamp
  sent: integer`,
  'tables.yaml',
  'Usage',
);
const EMAIL = catalogue.canonicalAttributes.find(({ type }) => type === 'identifier')!.name;

/** Two subjects share the address a, so their rows are pooled. */
const STAYS = [
  ['a1', 'a', '2024-01-01 08:00:00', '2024-01-21 08:00:00', 1_704_096_000_000, '2500000.000001'],
  ['a2', 'a', '2024-03-01 00:00:00', '2024-04-10 12:00:00', 1_709_251_200_000, '7000000.500000'],
  ['b1', 'b', '2024-02-01 00:00:00', '2024-02-14 00:00:00', 1_706_745_600_001, '4000000000.000000'],
  ['c1', 'c', '2024-02-01 00:00:00', '2024-02-01 02:00:00', -1_706_745_600_000, '1500.000000'],
] as const;
const CONTACTS = [
  ['a', '1950-06-01 00:00:00', 1_705_000_000_000],
  ['b', '1985-01-01 00:00:00', 1_706_745_600_000],
  ['c', '2001-01-01 00:00:00', -1_706_745_600_000],
] as const;

const valuesOf = (rows: readonly (readonly unknown[])[]): string => rows.map((row) => `('${row.join("','")}')`).join();
const ROWS = `WITH stay AS (SELECT email, seen::timestamp, ended::timestamp, millis::bigint, price::numeric
    FROM (VALUES ${valuesOf(STAYS)}) v(subject, email, seen, ended, millis, price)),
  contact AS (SELECT email, born::timestamp, sent::bigint FROM (VALUES ${valuesOf(CONTACTS)}) v(email, born, sent))`;

const ending = new DisposableStack();
let group: LocalGroup;
beforeAll(async () => {
  const stays = STAYS.map(([subject, email, seen, ended, millis, price]) => ({
    subject,
    [EMAIL]: email,
    'stay.seen': parseTimestamp(seen),
    'stay.ended': parseTimestamp(ended),
    'stay.millis': BigInt(millis),
    'stay.price': BigInt(price.replace('.', '')),
  }));
  const contacts = CONTACTS.map(([email, born, sent]) => ({
    subject: email,
    [EMAIL]: email,
    'contact.born': parseTimestamp(born),
    'contact.sent': BigInt(sent),
  }));
  const vaults = [
    { vault: 'clinic/main', domain: 'stay', snapshot: ending.use(await snapshotOfRows(catalogue, stays)) },
    { vault: 'brand/main', domain: 'contact', snapshot: ending.use(await snapshotOfRows(catalogue, contacts)) },
  ];
  group = new LocalGroup({ catalogue, policy: aPolicy(), vaults });
});
afterAll(() => ending.dispose());

const JOINED = 'stay JOIN contact USING (email)';
const ofPeople = (value: string, select: string): string =>
  `SELECT ${select} FROM (SELECT email, ${value} AS v FROM ${JOINED} GROUP BY 1) p`;

test.each([
  ofPeople('sum(ended - seen)', "count(*) FILTER (WHERE v > interval '12 days')"),
  ofPeople('max(ended - seen)', 'sum(extract(epoch FROM v) / 3600)'),
  ofPeople('avg(ended - seen)', 'sum(extract(epoch FROM v) / 3600)'),
  ofPeople('avg(extract(epoch FROM seen))', 'count(*) FILTER (WHERE v > 1706700000)'),
  ofPeople('max(millis) - min(sent)', 'sum(v / 1000), count(*) FILTER (WHERE v = 1)'),
  ofPeople('avg(millis)', 'count(*) FILTER (WHERE v > 1706673600000 - 1)'),
  ofPeople('sum(price)', 'count(*) FILTER (WHERE v = 9500000.500001)'),
  ofPeople('avg(price)', 'sum(round(v / 1000))'),
  ofPeople('max(price) / (extract(epoch FROM max(ended) - min(born)) / 86400)', 'sum(round(v))'),
  `SELECT count(*) FROM ${JOINED} WHERE seen - born > interval '20000 days'`,
  `SELECT sum(round((extract(epoch FROM seen) - extract(epoch FROM born)) / 86400)) FROM ${JOINED}`,
  `SELECT count(*) FILTER (WHERE millis > sent), count(*) FILTER (WHERE millis = sent) FROM ${JOINED}`,
  `SELECT count(*) FILTER (WHERE millis * 1000000 <= sent * 1000000), count(*) FILTER (WHERE millis * 1000000 >= sent * 1000000) FROM ${JOINED}`,
  `SELECT count(*) FROM ${JOINED} WHERE millis > 1700000000000 AND millis < sent`,
])('%s', async (text) => {
  const postgres = await loadPostgres();
  const [result] = await group.truth(planReport({ text, name: 'statement' }, catalogue, postgres), postgres);
  const truth = postgres.query(`${ROWS} ${text}`).rows[0]!.map((cell) => expect.closeTo(Number(cell), 3) as unknown);
  expect(result!.rows[0]!.map((value) => Number(value.text))).toEqual(truth);
});

test('a group of protocol version 10 refuses an interval for free, and takes a difference of dates', async () => {
  const postgres = await loadPostgres();
  const check = (value: string, isRevised: boolean): Promise<void> => {
    const report = planReport({ text: ofPeople(value, 'sum(v)'), name: 'statement' }, catalogue, postgres);
    return checkJoiner(report, () => Promise.resolve(isRevised));
  };
  await expect(check('max(ended - seen)', false)).rejects.toThrow(/Below protocol version 11.*subtract dates/);
  await expect(check('max(ended - seen)', true)).resolves.toBeUndefined();
  await expect(check('max(ended::date - seen::date)', false)).resolves.toBeUndefined();
});
