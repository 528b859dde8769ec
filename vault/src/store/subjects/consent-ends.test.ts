/** The end of a consent is stored, journaled and replayed, and yields only to a renewal (rules B8, C4). */
import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import { NO_ACCOUNTS } from './accounts.ts';
import { changedEnds, NEVER, passedEndsSql, replayEnds, storeEnds } from './consent-ends.ts';

const { sql, insert, lines, temporaryTables } = await rolledBackTables();
/** The grant of the time 10 ends at 50. */
const STORED: Rows = { consent_ends: "(12, 'marketing', 10, 50)" };
const stored = () => lines('SELECT id, since, ends FROM consent_ends');

test.each<[string, string, boolean, string[]]>([
  ['the same end', '12, 10, 50', true, ['12 10 50']],
  ['a later end', '12, 10, 60', true, ['12 10 60']],
  ['a later end in a refused file', '12, 10, 60', false, ['12 10 50']],
  ['an earlier end in a refused file', '12, 10, 40', false, ['12 10 40']],
  ['no end', '12, 10, NULL', true, [`12 10 ${NEVER}`]],
  ['no end in a refused file', '12, 10, NULL', false, ['12 10 50']],
  ['a renewal without an end', '12, 20, NULL', true, ['12 10 50', `12 20 ${NEVER}`]],
  ['an older grant without an end', '12, 5, NULL', true, ['12 10 50']],
  ["another person's grant without an end", '13, 20, NULL', true, ['12 10 50']],
  ["another person's end in a refused file", '13, 20, 70', false, ['12 10 50', '13 20 70']],
])('%s (%s) is stored and replayed alike', async (_, row, mayExtend, expected) => {
  await insert(STORED);
  const source = `(SELECT id, 'marketing' AS usage, since, ends::BIGINT AS ends FROM (VALUES (${row})) t(id, since, ends))`;
  const count = await storeEnds(sql, source, mayExtend);
  const changes = expected.filter((end) => end !== '12 10 50').map((end) => end.replace(' ', ' marketing '));
  expect(await Array.fromAsync(changedEnds(sql, count))).toEqual(
    changes.map((ends) => ({ accounts: NO_ACCOUNTS, packed: [], ends })),
  );
  expect([count, await stored(), await temporaryTables()]).toEqual([BigInt(changes.length), expected, []]);

  await sql.run('DELETE FROM consent_ends');
  await insert(STORED);
  for (const ends of changes) await replayEnds(sql, ends);
  expect([await stored(), await temporaryTables()]).toEqual([expected, []]);
});

test.each(['x12 marketing 10 50', '12 marketing 10 50x', '12 marketing 10'])('"%s" is not replayed', async (ends) => {
  await expect(replayEnds(sql, ends)).rejects.toThrow('malformed row');
});

const grantAt = (time: number): Rows => ({ consents: `(12, 'marketing', true, ${time})` });
const RENEWED_END: Rows = { consent_ends: "(12, 'marketing', 20, 90)" };
test.each<[string, number, Rows[], boolean]>([
  ['nothing', 49, [], false],
  ['nothing', 50, [], true],
  ['a grant from a file without ends', 50, [grantAt(20)], true],
  ['a grant from a file with ends', 50, [grantAt(20), RENEWED_END], false],
  ['an end from a refused file', 50, [RENEWED_END], true],
  ['her own grant', 50, [{ own_grants: "(12, 'marketing', 50)" }], false],
  ['her own grant of another usage', 50, [{ own_grants: "(12, 'training', 20)" }], true],
])('after %s, at %i, the consent has ended', async (_, clock, rows, hasEnded) => {
  for (const one of [STORED, ...rows]) await insert(one);
  expect(await lines(`FROM ${passedEndsSql('true')}`, { clock })).toEqual(hasEnded ? ['12 marketing false 50'] : []);
});
