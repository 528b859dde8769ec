/** Applies `vault.return`, in which an absent Vault reports that it serves again (rule M4). */
import { verifyStatement } from '../../core/statements.ts';
import { fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { isVaultAbsent } from './absent-vaults.ts';
import { stopWaitingFor } from './interrupted-rounds.ts';

export const recordVaultPresent = (draft: Draft, vault: string, ctx: RuleContext): void => {
  const known = draft.must('vault', vault);
  if (!isVaultAbsent(known)) return;
  draft.put('vault', vault, { ...known, away: { ...known.away!, until: ctx.height } });
  stopWaitingFor(draft, vault);
};

export const applyVaultReturn: Rule<'vault.return'> = (draft, { statement, signature }, ctx) => {
  const { vault, since } = statement;
  const known = draft.get('vault', vault);
  if (!known) return fault('VaultUnknown', `there is no Vault ${vault}`);
  if (!verifyStatement(known.publicKey, 'vault.return', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the report is not signed by ${vault}`);
  if (!isVaultAbsent(known) || known.away?.since !== since)
    return fault('AlreadyDecided', `${vault} is not away since height ${since}`);
  recordVaultPresent(draft, vault, ctx);
  return undefined;
};
