/** Tells the masters that this Vault serves again, after they have marked it absent (rule M4). */
import { signStatement } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import { isVaultAbsent } from '@scs/protocol/rules';
import { missingImports } from '../store/imports/lost-imports.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import type { StatementSender } from '../masters/statements.ts';

const TIMEOUT_MS = 8_000;

/** Throws MastersUnavailable. */
export const reportBackIfAbsent = async (sender: StatementSender): Promise<void> => {
  const { store, masters, genesisDigest } = sender;
  const leaf = await masters.getLeaf(`vault/${store.vault}`, { timeoutMs: TIMEOUT_MS });
  const record = leaf && decodeRecord('vault', leaf.value);
  if (!record?.away || !isVaultAbsent(record)) return;
  // A refusal would end the trainings that wait for this Vault.
  const refused = await cachedRollbackRefusal(sender);
  if (refused) return;
  const missing = await store.database.read((sql) => missingImports(sql, store.domains));
  if (missing.length > 0) return;
  const statement = { vault: store.vault, since: record.away.since };
  const signature = signStatement(store.keys.signSeed, 'vault.return', genesisDigest, statement);
  await masters.submit({ type: 'vault.return', statement, signature }, { timeoutMs: TIMEOUT_MS });
};
