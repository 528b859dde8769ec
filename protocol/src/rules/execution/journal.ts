/**
 * Detects a restored or forked Vault (rule B8). Each statement that a Vault signs names its
 * journal's sequence number and a hiding commitment to its head. An earlier number, or another head
 * at the same number, is refused.
 */
import { verifyStatement } from '../../core/statements.ts';
import type { Genesis } from '../../governance/genesis.ts';
import type { JournalRecord } from '../../task/task-record.ts';
import { fault, type Fault, type Rule } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { takeUnits } from '../common/rate-limit.ts';

export const journalFault = (draft: Draft, vault: string, next: JournalRecord): Fault | undefined => {
  const last = draft.get('journal', vault);
  if (!last || next.sequence > last.sequence) return undefined;
  if (next.sequence === last.sequence && next.head === last.head) return undefined;
  return fault(
    'JournalBehind',
    `the journal of ${vault} stands at ${last.sequence}; a statement at ${next.sequence} doesn't extend it`,
  );
};
export const recordJournalHead = (draft: Draft, vault: string, { sequence, head }: JournalRecord): void => {
  const last = draft.get('journal', vault);
  if (last?.sequence !== sequence) draft.put('journal', vault, { sequence, head });
};

const HOUR_MS = 3_600_000;
/** The time between a Vault's reports. With a chain, each block costs gas. */
export const journalReportPeriodMs = ({ chain }: Pick<Genesis, 'chain'>): number => (chain ? 24 * HOUR_MS : HOUR_MS);

/** Applies `vault.journal`, so that a Vault without tasks also notices a rollback. */
export const applyJournalReport: Rule<'vault.journal'> = (draft, { statement, signature }, ctx) => {
  const { vault, journal } = statement;
  const known = draft.get('vault', vault);
  if (!known || known.removedAt !== undefined) return fault('VaultUnknown', `there is no Vault ${vault}`);
  if (!verifyStatement(known.publicKey, 'vault.journal', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the report is not signed by ${vault}`);
  const refusal = journalFault(draft, vault, journal);
  if (refusal) return refusal;
  if (draft.get('journal', vault)?.sequence === journal.sequence)
    return fault('AlreadyDecided', `statement ${journal.sequence} of ${vault} is decided`);
  // Reports are free. Half a period allows for one that came late.
  const rate = { index: `rate/vault.journal/${vault}`, atOnce: 1, everyMs: journalReportPeriodMs(ctx.genesis) / 2 };
  if (!takeUnits(draft, rate, 1, ctx.time)) return fault('AlreadyDecided', `${vault} has reported in this period`);
  recordJournalHead(draft, vault, journal);
  return undefined;
};
