/** The console of `try`. It has the SQL screen and the dashboard, and asks a trial. */
import { once } from 'node:events';
import { usages } from '@scs/protocol/governance';
import type { FitOptions } from '@scs/client';
import { ScsError, UsageError } from '@scs/client/core';
import type { SqlSource } from '@scs/client/planner';
import { quoteTrialFit, trialFit, type FileRecords, type Trial, type TrialRecords } from '@scs/trial';
import type { Invocation } from '../shell/command.ts';
import type { ConsoleApi } from './api.ts';
import { defectPrinter, showPage } from './show-page.ts';
import type { SqlSources } from './sql-asking.ts';
import { sqlRoutes, type RoutesOf } from './sql-routes.ts';

const areFiles = (records: TrialRecords): records is FileRecords => !records.isDummy;

const fitterOf = (trial: Trial, records: TrialRecords, { now }: Invocation): SqlSources['fitter'] => {
  const files = (): FileRecords => {
    if (areFiles(records)) return records;
    throw new UsageError('Dummy data have nothing to learn from. Start the trial with --data FILE.');
  };
  const quoteFit = async (source: SqlSource, options: FitOptions) =>
    quoteTrialFit(files(), source, options, now(), (await trial.rules()).policy);
  return { quoteFit, fit: async (source, options) => trialFit(files(), await quoteFit(source, options)) };
};

/** Runs until the user interrupts. */
export const runTrialConsole = (invocation: Invocation, trial: Trial, records: TrialRecords): Promise<void> => {
  const { signal } = invocation;
  const sources: SqlSources = {
    invocation,
    session: trial,
    fitter: fitterOf(trial, records, invocation),
    toReply: async (work) => {
      try {
        return { value: await work() };
      } catch (cause) {
        if (cause instanceof ScsError) return { problem: { code: cause.code, message: cause.message } };
        throw cause;
      }
    },
  };
  const actor = { value: { name: 'Trial', kind: 'submitter' } };
  const around: RoutesOf<Pick<ConsoleApi, 'session' | 'rights' | 'tasks'>> = {
    session: async () => ({ context: 'this machine', namespace: 'trial', actor, usages, trial: trial.warning }),
    rights: async () => ({ health: false }),
    tasks: async () => ({ revision: 0, changed: [], deleted: [], listed: true }),
  };
  invocation.err(trial.warning);
  return showPage(sources, {
    port: 0,
    routes: { ...sqlRoutes(sources, defectPrinter(invocation)), ...around },
    power: 'shows the truth about your files',
    run: async () => signal.aborted || once(signal, 'abort'),
  });
};
