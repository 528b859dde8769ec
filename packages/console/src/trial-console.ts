/** The console of `try`. It has the SQL screen and the dashboard, and asks a trial. */
import { once } from 'node:events';
import type { Note } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import { ScsError, UsageError } from '@scs/client/core';
import { trialFitter, type FileRecords, type Trial, type TrialRecords } from '@scs/trial';
import type { ConsoleSettings } from './settings.ts';
import type { ConsoleApi } from './api.ts';
import { showPage } from './show-page.ts';
import type { SqlSources } from './sql/sql-asking.ts';
import { sqlRoutes, type RoutesOf } from './sql/sql-routes.ts';

const areFiles = (records: TrialRecords): records is FileRecords => !records.isDummy;

const noFit = () =>
  Promise.reject(new UsageError('Dummy data have nothing to learn from. Start the trial with --data FILE.'));

/** A trial spends nothing, so it does not matter how long the budget would last. */
const withoutPace = <T extends { readonly warnings: readonly Note[] }>(value: T): T => ({
  ...value,
  warnings: value.warnings.filter(({ code }) => code !== 'budget-pace'),
});

const sessionOf = async (trial: Trial): Promise<SqlSources['session']> => {
  const { catalogue, tables } = await trial.overview();
  return {
    rules: async () => ({ catalogue }),
    tables: async () => tables,
    catalogueFor: (text) => trial.catalogueFor(text),
    plan: (source) => trial.plan(source),
    quote: async (source, options) => withoutPace(await trial.quote(source, options)),
    ask: async (source, options) => withoutPace(await trial.ask(source, options)),
  };
};

export const trialSources = async (
  settings: ConsoleSettings,
  trial: Trial,
  records: TrialRecords,
): Promise<SqlSources> => {
  const { policy } = await trial.rules();
  return {
    settings,
    session: await sessionOf(trial),
    fitter: areFiles(records) ? trialFitter(records, policy, settings.now) : { quoteFit: noFit, fit: noFit },
    toReply: async (work) => {
      try {
        return { value: await work() };
      } catch (cause) {
        if (cause instanceof ScsError) return { problem: { code: cause.code, message: cause.message } };
        throw cause;
      }
    },
  };
};

/** Runs until the user interrupts. */
export const runTrialConsole = async (
  settings: ConsoleSettings,
  trial: Trial,
  records: TrialRecords,
): Promise<void> => {
  const { signal } = settings;
  const sources = await trialSources(settings, trial, records);
  const actor = { value: { name: 'Trial', kind: 'submitter' } };
  const fixedRoutes: RoutesOf<Pick<ConsoleApi, 'session' | 'rights' | 'tasks'>> = {
    session: async () => ({ context: 'this machine', namespace: 'trial', actor, usages, trial: trial.warning.text }),
    rights: async () => ({ health: false }),
    tasks: async () => ({ revision: 0, changed: [], deleted: [], listed: true }),
  };
  settings.err(trial.warning.text);
  return showPage(sources, {
    port: 0,
    routes: { ...sqlRoutes(sources), ...fixedRoutes },
    power: 'shows the truth about your files',
    run: async () => signal.aborted || once(signal, 'abort'),
  });
};
