import { expect, test } from 'vitest';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { consentHistory } from './consent-history.ts';

const { sql, insert } = await rolledBackTables();
const at = (day: string): number => Date.parse(`2026-${day}`);
const yes = (time: number, id = 1, usage = 'marketing'): string => `(${id}, '${usage}', true, ${time})`;
const no = (time: number, id = 1): string => `(${id}, 'marketing', false, ${time})`;
/** The history from March until the middle of June. */
const history = async (consents: readonly string[]): Promise<readonly string[]> => {
  await insert({ consents: consents.join(), accounts: "SELECT DISTINCT id, '' FROM consents" });
  const counts = await consentHistory(sql, '2026-03', at('06-15'));
  return counts.map(
    ({ usage, month, granted, revoked, uncounted }) =>
      `${usage} ${month || 'before'} +${granted} -${revoked}${uncounted ? ` (-${uncounted})` : ''}`,
  );
};

test.each<[string, string[], string[]]>([
  ['the first instant', [yes(at('03-01'))], ['2026-03 +1 -0']],
  ['the instant before it', [yes(at('03-01') - 1)], ['before +1 -0']],
  ['changes before it', [yes(at('01-01')), no(at('02-01'))], ['before +0 -0 (-1)']],
  ['a time to come', [yes(at('09-01'))], ['2026-06 +1 -0']],
  ['three changes', [yes(at('04-01')), no(at('04-02')), yes(at('04-03'))], ['2026-04 +2 -1']],
  ['repeats', [yes(at('04-01')), yes(at('04-02')), no(at('04-03')), no(at('04-04'))], ['2026-04 +1 -1']],
  ['a tie', [yes(at('04-01')), no(at('04-01'))], ['2026-04 +0 -0 (-1)']],
  ["another person's revocation", [yes(at('04-01')), no(at('04-02'), 2)], ['2026-04 +1 -0 (-1)']],
])('the history of %s', async (_, consents, months) => {
  expect(await history(consents)).toEqual(months.map((month) => `marketing ${month}`));
});

test.each<[string, string, string[]]>([
  ['a later revocation', no(at('05-01')), ['marketing 2026-04 +1 -0', 'marketing 2026-05 +0 -1']],
  ['an earlier revocation', no(at('03-01')), ['marketing 2026-03 +0 -0 (-1)']],
  ['an earlier grant', yes(at('03-01')), ['marketing 2026-03 +1 -0']],
  ['another person', yes(0, 2), ['marketing before +1 -0', 'marketing 2026-04 +1 -0']],
  ['another usage', yes(0, 1, 'training'), ['marketing 2026-04 +1 -0', 'training before +1 -0']],
])('a ground of April, and %s', async (_, other, expected) => {
  await insert({ grounds: `(1, 'marketing', 'contract', ${at('04-01')})` });
  expect(await history([yes(0), other])).toEqual(expected);
});

test('the counts of several reads are added and sorted', async () => {
  const changes = [262_143, 262_144].flatMap((id) => [yes(at('04-01'), id), no(at('05-01'), id)]);
  expect(await history([...changes, yes(at('05-01'), 262_144, 'analytics')])).toEqual([
    'analytics 2026-05 +1 -0',
    'marketing 2026-04 +2 -0',
    'marketing 2026-05 +0 -2',
  ]);
});

test('revocations of people who never counted are added over several reads, and left out if there are none', async () => {
  await history([no(at('04-01'), 1), no(at('04-01'), 262_144), yes(at('05-01'), 2)]);
  expect(await consentHistory(sql, '2026-03', at('06-15'))).toStrictEqual([
    { usage: 'marketing', month: '2026-04', granted: 0, revoked: 0, uncounted: 2 },
    { usage: 'marketing', month: '2026-05', granted: 1, revoked: 0 },
  ]);
});

test('an end counts as a revocation once it has passed', async () => {
  await insert({ consent_ends: `(1, 'marketing', 1, ${at('05-01')}), (2, 'marketing', 1, ${at('07-01')})` });
  expect(await history([yes(1), yes(1, 2)])).toEqual(['marketing before +2 -0', 'marketing 2026-05 +0 -1']);
});
