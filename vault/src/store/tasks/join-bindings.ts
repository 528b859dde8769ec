/**
 * A binding is a digest of a join's inputs. The Vault stores the first binding of each task, so that its noise is added
 * to one set of inputs only (rule J6; docs/design/joins.md, "One answer for each join").
 */
import * as z from 'zod';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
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

export const recordBinding = async (sql: Sql, { task, binding, hosts }: JoinBinding): Promise<void> => {
  await sql.run('INSERT INTO meta VALUES ($key, $value)', {
    key: `join/${task}`,
    value: encodeCanonical({ task, binding, hosts }),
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
