/**
 * A binding is a digest of a join's inputs. The Vault stores the first binding of each task, so
 * that its noise is added to one set of inputs only (rule J6, ADR 0103).
 */
import * as z from 'zod';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import type { Reservation } from '../budget/reservations.ts';
import type { Sql } from '../database/database.ts';

export const JoinBinding = z.object({
  task: z.string(),
  binding: z.string().regex(/^[0-9a-f]{64}$/),
  /** The hosts that the manifest listed then. They may replay the join. */
  hosts: z.array(z.string()),
});
export type JoinBinding = z.infer<typeof JoinBinding>;

export const bindingOfTask = async (sql: Sql, task: string): Promise<JoinBinding | undefined> => {
  const [row] = await sql.rows('SELECT value FROM meta WHERE key = $key', { key: `join/${task}` });
  return row && JoinBinding.parse(decodeCanonical(Uint8Array.from(row['value'] as Uint8Array)));
};

/** Holds the ID of the Vault's last reservation when it first bound a join. */
const BOUND_AFTER = 'joins/bound-after';

/**
 * Whether the Vault has bound this join, or had bound another before it agreed to this one.
 *
 * Old protocol versions bind no join. Once the Vault has bound one, masters can't avoid the binding
 * of later joins by claiming such a version.
 */
export const mustBind = async (sql: Sql, { id, task }: Pick<Reservation, 'id' | 'task'>): Promise<boolean> => {
  const [row] = await sql.rows('SELECT decode(value)::BIGINT AS id FROM meta WHERE key = $key', { key: BOUND_AFTER });
  return row !== undefined && (id > (row['id'] as bigint) || (await bindingOfTask(sql, task)) !== undefined);
};

export const recordBinding = async (sql: Sql, { task, binding, hosts }: JoinBinding): Promise<void> => {
  await sql.run('INSERT INTO meta VALUES ($key, $value)', {
    key: `join/${task}`,
    value: encodeCanonical({ task, binding, hosts }),
  });
  await sql.run('INSERT OR IGNORE INTO meta SELECT $key, encode(coalesce(max(id), 0)::VARCHAR) FROM reservations', {
    key: BOUND_AFTER,
  });
};

/** Returns the task's binding. The first one is final. */
export const bindOnce = async (
  { sql, journal }: { sql: Sql; journal: (kind: 'join', entry: JoinBinding) => void },
  given: JoinBinding,
): Promise<JoinBinding> => {
  const known = await bindingOfTask(sql, given.task);
  if (known) return known;
  await recordBinding(sql, given);
  journal('join', given);
  return given;
};
