/** The writer's step that stores a line of the Vault's log (ADR 0120). */
import type { VaultUse } from '@scs/protocol/rules';
import type { WriterTransaction } from '../writer.ts';
import { putUse, useEntry } from './use-table.ts';

export interface UseToSave {
  readonly use: VaultUse;
  readonly proof?: string;
  /** False for a line that the Vault can make again from a reservation. */
  readonly isJournaled: boolean;
}

/** A final line stays as it is. */
export const saveUse = async (
  { sql, cache, journal }: WriterTransaction,
  { use, proof, isJournaled }: UseToSave,
): Promise<void> => {
  const [known] = await sql.rows('SELECT is_final, line FROM uses WHERE task = $task', { task: use.uid });
  if (known?.['is_final'] === true || known?.['line'] === JSON.stringify(use)) return;
  if (isJournaled) journal('use', useEntry(use, proof));
  await putUse(sql, use, isJournaled ? cache.head.sequence : null);
};
