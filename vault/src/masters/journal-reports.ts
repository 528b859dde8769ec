/**
 * Reports the journal's blinded head to the masters at fixed times (rules B4, B8). Otherwise a Vault
 * without tasks would never notice that its volume and its journal's copy were rolled back together.
 * A report is sent whether or not the journal has grown, so it tells nothing of revocations.
 */
import { signStatement } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { Command } from '@scs/protocol/log';
import { journalReportPeriodMs } from '@scs/protocol/rules';
import { errorCode, type Clock, type Logger } from '@scs/runtime';
import { groupHas } from './group-version.ts';
import { nextJournalHead } from './rollback-check.ts';
import type { StatementSender } from './statements.ts';

export interface JournalReporter extends StatementSender {
  readonly genesis: Pick<Genesis, 'chain'>;
  readonly log: Logger;
}
/** Reading the head can wait for an import or a revocation, so the report is signed ahead of its time. */
const LEAD_MS = 30_000;
const WAITING = { timeoutMs: 8_000 };

/** Returns undefined if the masters would not take a report, or the Vault is rolled back. */
const signedReport = async (reporter: JournalReporter): Promise<Command | undefined> => {
  const { store, masters, genesisDigest } = reporter;
  if (!(await groupHas(masters, 'journalReports'))) return undefined;
  const journal = await nextJournalHead(reporter);
  if ('code' in journal) return undefined;
  const statement = { vault: store.vault, journal };
  const signature = signStatement(store.keys.signSeed, 'vault.journal', genesisDigest, statement);
  return { type: 'vault.journal', statement, signature };
};

/** Runs until the signal aborts. A refused report needs no retry: a later statement has overtaken it. */
export const reportJournal = async (reporter: JournalReporter, clock: Clock, signal: AbortSignal): Promise<void> => {
  const periodMs = journalReportPeriodMs(reporter.genesis);
  const warn = (error: unknown): undefined => {
    reporter.log.warn({ code: errorCode(error) }, "the journal's head is not reported in this period");
  };
  while (!signal.aborted) {
    const due = Math.ceil((clock.now() + LEAD_MS) / periodMs) * periodMs;
    await clock.sleep(due - LEAD_MS - clock.now(), signal);
    if (signal.aborted) return;
    const report = await signedReport(reporter).catch(warn);
    await clock.sleep(Math.max(0, due - clock.now()), signal);
    if (report && !signal.aborted) await reporter.masters.submit(report, { ...WAITING, signal }).catch(warn);
  }
};
