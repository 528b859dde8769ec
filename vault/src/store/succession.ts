/**
 * A successor takes over the journal of a deleted Vault (rule B8; docs/design/storage.md, "Successors"). It keeps that
 * Vault's consents, erasures and spent budgets, and gets its own keys for signing, noise and journal.
 */
import * as z from 'zod';
import { utf8 } from '@scs/protocol/core';
import { AWAITS_COUNT } from './budget/replenish.ts';
import type { Sql } from './database/database.ts';

export const Succession = z.object({ predecessor: z.string(), isOtherGroup: z.boolean() });

/** Marks a new successor until it has the whole journal. */
export const SUCCESSION_OPEN = 'succession/open';

/** Keys of the table `meta`, with the number of the predecessor's last entry and last reservation. */
export const INHERITED = { entries: 'succession/entry', reservations: 'succession/reservation' } as const;
/** Selects one of these numbers, or 0 in a Vault without a predecessor. */
export const lastInheritedSql = (what: keyof typeof INHERITED): string =>
  `(SELECT coalesce(max(decode(value)::BIGINT), 0) FROM (FROM meta WHERE key = '${INHERITED[what]}'))`;

/** These tables concern the predecessor's tasks and pots, which the masters know under its name. */
const LEFT_BEHIND = [
  'outputs',
  'uses',
  'audiences',
  'audience_members',
  'offers',
  'feature_sets',
  'accruals',
  'accrued_epochs',
  'deferred_earnings',
  'lapsed_earnings',
  'held_payouts',
  'dividend_leaves',
  'dividend_roots',
];

/** Ends the predecessor's part of the journal, at the entry `sequence`. */
export const applySuccession = async (
  sql: Sql,
  { isOtherGroup }: z.infer<typeof Succession>,
  sequence: bigint,
): Promise<void> => {
  // An open task's slice may have read records.
  await sql.run("UPDATE reservations SET state = 'committed', used = ask WHERE state = 'reserved'");
  await sql.run('UPDATE reservations SET ended = true');
  for (const table of LEFT_BEHIND) await sql.deleteRows(table);
  await sql.run('INSERT OR IGNORE INTO dividend_tasks SELECT task, -1, 0 FROM reservations');
  if (isOtherGroup) {
    await sql.deleteRows('replenishments');
    await sql.run(`INSERT INTO replenishments SELECT DISTINCT usage, 0, ${AWAITS_COUNT} FROM reservations`);
  }
  const reservation = await sql.bigint('SELECT coalesce(max(id), 0)::BIGINT FROM reservations');
  for (const [key, last] of [
    [INHERITED.entries, sequence],
    [INHERITED.reservations, reservation],
  ] as const)
    await sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key, value: utf8(String(last)) });
  await sql.run('DELETE FROM meta WHERE key = $key', { key: SUCCESSION_OPEN });
};
