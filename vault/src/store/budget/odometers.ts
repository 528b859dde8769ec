/**
 * The Vault's own totals of its tasks' charges since its last replenishment, in micro-rho (rules B4, C5). They follow
 * from the tasks alone, whoever was eligible, and never from a subject's ledger.
 */
import type { Usage } from '@scs/protocol/governance';
import type { OwnCharge } from '@scs/protocol/log';
import type { Sql } from '../database/database.ts';
import { AWAITS_COUNT } from './replenish.ts';

const TOTALS = `SELECT usage, sum(CASE state WHEN 'reserved' THEN ask ELSE 0 END)::BIGINT AS reserved,
    sum(CASE state WHEN 'committed' THEN used ELSE 0 END)::BIGINT AS spent
  FROM reservations r WHERE NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id) GROUP BY usage`;

/** Returns the reserved and spent amount of each usage. */
export const odometers = async (sql: Sql): Promise<Map<string, bigint>> => {
  const rows = await sql.rows(`SELECT usage, reserved + spent AS total FROM (${TOTALS})`);
  return new Map(rows.map((row) => [String(row['usage']), row['total'] as bigint]));
};

/** Returns the spent amounts for the Vault's offer. `everyOf` gives a usage's `replenishEvery`. */
export const ownCharges = async (sql: Sql, everyOf: (usage: Usage) => number): Promise<OwnCharge[]> => {
  const rows = await sql.rows(`FROM (${TOTALS}) LEFT JOIN replenishments USING (usage) WHERE spent > 0 ORDER BY usage`);
  return rows.map((row) => {
    const usage = row['usage'] as Usage;
    // Release 9 stored only its own count, which `replenish` reads in units of the present setting.
    const seen = Number(row['seen'] ?? Number(row['count'] ?? 0) * everyOf(usage));
    return { usage, spent: row['spent'] as bigint, ...(row['seen'] !== AWAITS_COUNT && { seen }) };
  });
};
