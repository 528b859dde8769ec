/** A legal basis misses those who also have records without one, or who object to another usage (rule C4). */
import { beforeEach, expect, test } from 'vitest';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { countObjectors, countUncovered, missedSql } from './consents.ts';
import { LISTED, uncoveredSql } from './uncovered.ts';

const { sql, insert, lines } = await rolledBackTables();
beforeEach(() =>
  insert({
    bases: `('shop', 'analytics', 'vote', 5, NULL), ('shop', 'training', 'vote', 5, NULL), ('web', 'training', 'vote', 5, NULL)`,
    covered: `SELECT id, 'shop', 5 FROM range(1, 7) t(id) UNION ALL SELECT unnest([2, 3, 4]), '${LISTED}web', 5`,
    consents: "(3, 'analytics', true, 6), (5, 'marketing', false, 6), (6, 'analytics', false, 6)",
  }),
);

test('a person is uncovered for each usage that one of her sources lacks, and then needs a grant', async () => {
  expect(await lines(`FROM ${uncoveredSql('id < 4')}`)).toEqual(['2 analytics', '3 analytics']);
  expect(await lines(`FROM ${missedSql('id < 4')}`, { usage: 'analytics' })).toEqual(['2']);
});

test.each([
  ['1, 2, 3, 4, 5, 6', ['analytics'], 2, 1],
  ['1, 2, 3, 4, 5, 6', ['training'], 0, 2],
  ['1, 2, 3, 4, 5, 6', ['analytics', 'training'], 2, 2],
  ['1, 2, 3', ['analytics'], 1, 0],
  ['1, 5', ['analytics'], 0, 1],
])('among the people %s, a basis for %j misses %i uncovered and %i objectors', async (ids, usages, ...counts) => {
  const people = `(SELECT unnest([${ids}]) AS id)`;
  expect([await countUncovered(sql, people, usages), await countObjectors(sql, people, usages)]).toEqual(counts);
});
