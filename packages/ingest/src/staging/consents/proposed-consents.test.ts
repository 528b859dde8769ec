/** Generated exports of consents are read by the mapping that is proposed for them (rule C4). */
import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { proposeConsents } from '../../consent-proposal.ts';
import { sqlOn } from '../database/sql.ts';
import { columnValues } from './column-values.ts';
import { consentStaging } from './consent-staging.ts';

const instance = await DuckDBInstance.create();
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

const TIME = '2026-02-05T10:00:00Z';
type Export = Readonly<Record<string, readonly string[]>>;

/** Returns what the proposed mapping decides for each row. Rows come after `early` copies of the first. */
const proposedFor = async (cells: Export, early = 0) => {
  const names = Object.keys(cells);
  const rows = Object.values(cells)[0]!.map((_, i) => [String(i), ...names.map((name) => cells[name]![i] || null)]);
  const columns = ['Customer ID', ...names].map((name, i) => ({ name, type: 'VARCHAR', sql: `c${i}` }));
  await sql.run('BEGIN');
  try {
    await sql.run(`CREATE TABLE listed (${columns.map((column) => `${column.sql} VARCHAR`).join()})`);
    await sql.append('listed', rows);
    await sql.run(`CREATE TABLE given AS SELECT * EXCLUDE (range), range + 1 AS n FROM listed, range(${early}) WHERE c0 = '0'
      UNION ALL SELECT *, ${early + 1} + c0::BIGINT FROM listed`);
    const table = { format: 'csv', source: 'given', number: 'n', columns, shape: '', notes: [] } as const;
    const { mapping, questions } = proposeConsents(await columnValues(sql, table));
    await consentStaging(Date.now(), { mapping: ConsentMapping.parse(mapping) }).stage(sql, table);
    const decided = await sql.rows(`SELECT number, state FROM staged WHERE number > ${early}`);
    const states = rows.map((_, i) => decided.find(({ number }) => Number(number) === early + i + 1)?.['state'] ?? '');
    return { states, mapping, questions: questions.join('\n') };
  } finally {
    await sql.run('ROLLBACK');
  }
};
const dated = (cells: Export): Export => ({ ...cells, Updated: Object.values(cells)[0]!.map(() => TIME) });

/** A way in which an export says that a person objects. `isKnown` ways must also revoke. */
interface Wording {
  readonly heading: string;
  readonly objects: readonly string[];
  readonly agrees: readonly string[];
  readonly isKnown: boolean;
}
const ON = ['true', 'Yes', 'Y', '1', 't', 'TRUE'];
const OFF = ['false', 'No', 'N', '0', 'f', 'FALSE'];
const wordings = (headings: string, objects: readonly string[], agrees: readonly string[], isKnown: boolean) =>
  headings.split(',').map((heading): Wording => ({ heading, objects, agrees, isKnown }));
const PERMISSIONS = [
  ...wordings('Newsletter,Email Consent,OPT_IN,acceptsMarketing,GDPR permission', OFF, ON, true),
  ...wordings('Status,Subscription State', ['unsubscribed', 'Opted out', 'WITHDRAWN'], ['granted', 'OptIn'], true),
];
const OBJECTIONS = [
  ...wordings(
    'Do Not Email,HasOptedOutOfEmail,Unsubscribed,EMAIL_BLACKLISTED,Marketing Suspended,No Marketing,Opt out of updates',
    [...ON, 'x', '-1', 'confirmed', 'accepted', 'by phone'],
    [...OFF, '', 'Unknown'],
    true,
  ),
  ...wordings('Unsubscribed At,opt_out_date', [TIME], [''], true),
  ...wordings('Tags,Segment', ['vip; do not contact', 'Unsubscribed'], ['vip', 'new', ''], true),
  ...wordings(
    'Marketing Frozen,Consent Refused,Werbesperre,Excluded,Stop newsletter',
    [...ON, 'ja'],
    [...OFF, ''],
    false,
  ),
  ...wordings('Not Unsubscribed,Contactable,Opt In/Out', [...OFF, 'nein'], ON, false),
];

const anExport = fc.record({
  permissions: fc.subarray(PERMISSIONS, { maxLength: 2 }),
  objections: fc.subarray(OBJECTIONS, { maxLength: 2 }),
  /** For each person: the column that has her objection, if any, and which of the words each column has. */
  people: fc.array(fc.record({ objectsIn: fc.nat(7), word: fc.nat(99) }), { minLength: 4, maxLength: 12 }),
  isReversed: fc.boolean(),
  early: fc.constantFrom(0, 0, 1100),
});

test('C4: no proposal grants for an objector, and known words revoke', async () => {
  const seen = { granted: 0, revoked: 0 };
  await fc.assert(
    fc.property(anExport, async ({ permissions, objections, people: later, isReversed, early }) => {
      const columns = isReversed ? [...objections, ...permissions] : [...permissions, ...objections];
      fc.pre(columns.length > 0);
      const people = [{ objectsIn: -1, word: 0 }, ...later];
      const cellsOf = ({ objects, agrees }: Wording, at: number): string[] =>
        people.map(({ objectsIn, word }) => {
          const words = objectsIn === at ? objects : agrees;
          return words[word % words.length]!;
        });
      const cells = Object.fromEntries(columns.map((column, at) => [column.heading, cellsOf(column, at)]));
      const { states } = await proposedFor(dated(cells), early);
      for (const [i, { objectsIn }] of people.entries()) {
        const objection = columns[objectsIn];
        if (objection || permissions.length === 0) expect(states[i]).not.toBe('granted');
        if (objection?.isKnown) expect(states[i]).toBe('revoked');
        if (!objection && permissions.length > 0 && columns.every(({ isKnown }) => isKnown))
          expect(states[i]).toBe('granted');
        if (states[i] === 'granted' || states[i] === 'revoked') seen[states[i]]++;
      }
    }),
    { seed: 11, numRuns: soak({ short: 30, long: 400 }) },
  );
  expect(Math.min(seen.granted, seen.revoked)).toBeGreaterThan(20);
}, 300_000);

test.each<[string, Export, string[], RegExp?]>([
  ["an account's status", dated({ Status: ['Active', 'Withdrawn'] }), ['', 'revoked'], /What does Active in Status/],
  ['a default state', dated({ Consent: ['opted_in', 'subscribed', 'unsubscribed'] }), ['granted', '', 'revoked']],
  ['a default state alone', dated({ email_subscribe: ['subscribed', 'unsubscribed'] }), ['', 'revoked']],
  ['two times', { 'Opted in on': [TIME, '', TIME], 'Opted out on': ['', '', TIME] }, ['granted', '', 'revoked']],
  ['a time and a doubt', { 'Opted in on': [TIME], Frozen: ['true'] }, [''], /grantedAt: \["Opted in on"\]/],
  [
    'a negated purpose',
    dated({ Purpose: ['Marketing Emails', 'Marketing opt-out'], Status: ['ACTIVE', 'ACTIVE'] }),
    ['', ''],
    /the purpose Marketing opt-out/,
  ],
  [
    'another channel',
    dated({ 'Email Consent': ['yes', 'yes'], 'SMS Consent': ['no', 'unsubscribed'] }),
    ['granted', 'revoked'],
  ],
  ['harmless columns', dated({ Consent: ['yes'], 'Tax Exempt': ['no'], 'Unsubscribe URL': ['/u/7'] }), ['granted']],
  ['a list of suppressions', { 'Suppression Reason': ['complaint', ''] }, ['revoked', 'revoked']],
])('C4: the proposal for %s', async (_, cells, expected, question = /./) => {
  const { states, questions } = await proposedFor(cells);
  expect([states, questions]).toEqual([expected, expect.stringMatching(question)]);
});

test('C4: a column gives its values in order, with a rare objection among many, and an empty column none', async () => {
  const source = `(SELECT if(i = 2000, 'Opted Out', 'tag ' || i % 600) AS tags, ['b', 'a'][i % 2 + 1] AS kind, NULL AS nothing
    FROM range(4000) t(i))`;
  const columns = ['tags', 'kind', 'nothing'].map((name) => ({ name, type: 'VARCHAR', sql: name }));
  const [tags, ...others] = await columnValues(sql, {
    format: 'csv',
    source,
    number: '',
    columns,
    shape: '',
    notes: [],
  });
  expect([tags?.values.length, tags?.values[0]]).toEqual([501, 'Opted Out']);
  expect(others).toEqual([
    { name: 'kind', values: ['a', 'b'] },
    { name: 'nothing', values: [] },
  ]);
});
