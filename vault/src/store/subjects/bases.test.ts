import { expect, test } from 'vitest';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { coveredEntries, recordBases, replayCovered } from './bases.ts';

const { sql, insert, lines } = await rolledBackTables();
const entriesFor = (ids: string, change: { source: string; time?: bigint }) =>
  Array.fromAsync(coveredEntries(sql, `(SELECT unnest(${ids}) AS id)`, change));
const replay = async (...args: Parameters<typeof entriesFor>): Promise<void> => {
  for (const entry of await entriesFor(...args)) await replayCovered(sql, entry);
};

test("C4: the journal's entries add people to one source, and take them out of it", async () => {
  await replay('[1, 2, 3]', { source: 'shop', time: 5n });
  await replay('[1]', { source: 'web', time: 6n });
  await replay('[1, 3]', { source: 'shop' });
  expect(await lines('FROM covered')).toEqual(['1 web 6', '2 shop 5']);
});

test.each([
  [0, 0],
  [8000, 1],
  [8001, 2],
])('%i people take %i entries', async (people, entries) => {
  expect(await entriesFor(`range(${people})`, { source: 'shop' })).toHaveLength(entries);
});

const basis = (source: string, more = {}) => ({
  source,
  usage: 'analytics' as const,
  basis: 'vote',
  since: 5n,
  named: null,
  ...more,
});
/** Release 9 has granted to three people. The shop covers the first, and the web the second. */
const withCopies = async (): Promise<void> => {
  await insert({
    covered: "(1, 'shop', 5), (2, 'web', 5)",
    copied_bases: '(5)',
    consents: "SELECT unnest([1, 2, 3]), 'analytics', true, 0",
    grounds: "SELECT unnest([1, 2, 3]), 'analytics', 'vote', 5",
  });
  await recordBases(sql, { bases: [basis('shop'), basis('web')] });
};

test.each([
  [
    [basis('shop'), basis('web')],
    ['1', '2', '3'],
  ],
  [[basis('web')], ['2', '3']],
  [[basis('shop', { basis: 'other' }), basis('web', { usage: 'training' })], []],
])("C4: release 9's grants end with the basis that they copied: %#", async (bases, granted) => {
  await withCopies();
  await recordBases(sql, { bases });
  expect([await lines('SELECT id FROM consents'), await lines('SELECT id FROM grounds')]).toEqual([granted, granted]);
});

test("C4: a person who leaves a source loses release 9's grant", async () => {
  await withCopies();
  await replay('[1]', { source: 'shop' });
  await replay('[2]', { source: 'other' });
  expect(await lines('SELECT id FROM consents')).toEqual(['2', '3']);
});
