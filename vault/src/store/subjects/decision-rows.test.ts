/** The tables and the journal have the same facts of a person's own decision (rules B8, C4). */
import { expect, test } from 'vitest';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import { NO_ACCOUNTS } from './accounts.ts';
import { addDecision, journaledDecision, type Decision } from './decision-rows.ts';

const { sql, lines } = await rolledBackTables();
const KEYS = ['=ann', '~ann'];

test.each<[Pick<Decision, 'granted' | 'keys'>, object, string[]]>([
  [{ granted: true }, {}, ['1 marketing 5']],
  [{ granted: false, keys: [] }, {}, []],
  [{ granted: false, keys: KEYS }, { keys: KEYS }, []],
])('the decision %j is journaled with %j, and has the own grants %j', async (said, journaled, ownGrants) => {
  const decision = { id: 1n, usage: 'marketing', time: 5n, wasErased: false, hasRevoked: false, ...said };
  const entry = { accounts: NO_ACCOUNTS, account: 1n, usage: 'marketing', granted: said.granted, time: 5n };
  expect(journaledDecision(decision)).toStrictEqual({ ...entry, ...journaled });
  const buffer = new AppendBuffer(sql);
  addDecision(buffer, decision);
  await buffer.flush();
  expect([await lines('SELECT key FROM name_keys'), await lines('FROM own_grants')]).toEqual([
    said.keys ?? [],
    ownGrants,
  ]);
});
