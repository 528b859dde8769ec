/** The routes of the owners' console. */
import { aborted } from 'node:util';
import * as z from 'zod';
import { DAY_MS } from '@scs/protocol/core';
import { NewOffer, Offer, useOutcomes, type UseQuery } from '@scs/protocol/rules';
import { ScsError } from '@scs/client/core';
import type { ConsoleSettings } from '../settings.ts';
import type { ShownUse } from './shown-use.ts';
import type { HealthStatus } from '../api.ts';
import { ShownDomain } from '../in-force.ts';
import { showPage } from '../show-page.ts';
import { cachedFor, ConsoleSources } from '../sources.ts';
import type { RoutesOf } from '../sql/sql-routes.ts';
import type { OwnerApi } from './api.ts';
import { decisionRoutes } from './decision-routes.ts';
import { formInput } from './form-input.ts';
import { budgetsOf, overviewOf } from './overview.ts';
import type { VaultAccess } from './vault-access.ts';

const VIEW_CACHE_MS = 60_000;
/** The page gets the file as one text. `vault log` has no such limit. */
const MAX_CSV_LINES = 20_000;

const day = z.union([z.literal(''), z.iso.date()]);
const Filter = z.object({
  since: day,
  until: day,
  submitter: z.string().max(66),
  outcome: z.enum(['', ...useOutcomes]),
  column: z.string().max(200),
});
const LogPage = z.object({ filter: Filter, limit: z.int().min(1).max(MAX_CSV_LINES) });
const Audience = z.object({ task: z.string().min(1).max(64) });
const OneUse = z.object({ uid: z.string().max(64) });

const queryOf = ({ since, until, submitter, outcome, column }: z.infer<typeof Filter>): UseQuery => ({
  ...(since && { since: Date.parse(since) }),
  ...(until && { until: Date.parse(until) + DAY_MS }),
  ...(submitter && { submitter }),
  ...(outcome && { outcome }),
  ...(column && { column }),
});

const backupOf = async (sources: ConsoleSources, vault: VaultAccess): Promise<HealthStatus> => {
  const read = await sources.toReply(() => vault.backup());
  return 'problem' in read
    ? { name: vault.name, mood: 'waiting', message: `Its backups are not known here. ${read.problem.message}` }
    : read.value;
};

const routesOf = (sources: ConsoleSources, vault: VaultAccess): RoutesOf<OwnerApi> => {
  const { settings } = sources;
  const view = cachedFor(VIEW_CACHE_MS, () => vault.view());
  const now = (): number => settings.now().getTime();
  const readLog = async (query: UseQuery): Promise<ShownUse[]> => (await view()).log(query);
  const fullName = (): string => `${sources.kube.namespace}/${vault.name}`;
  return {
    ...decisionRoutes({ vault, view, now, fullName }),
    'owner/session': async () => ({
      vault: fullName(),
      context: settings.text('context') ?? '',
      outcomes: useOutcomes,
      chainless: await sources.isChainless(),
    }),
    'owner/overview': async () => {
      const [{ nameOf }, summary] = await Promise.all([view(), vault.summary()]);
      const budgets = await sources.toReply(async () => {
        const odometers = (await sources.list('domains', ShownDomain)).flatMap(({ status }) => status.odometers ?? []);
        return budgetsOf(summary, odometers, nameOf);
      });
      const imports = summary.reports.map((report) => vault.importLines(report));
      return { ...overviewOf(summary, nameOf, now()), backup: await backupOf(sources, vault), budgets, imports };
    },
    'owner/submitters': async () => {
      const { members, nameOf } = await view();
      return members
        .filter(({ role }) => role !== 'producer')
        .map(({ address }) => ({ address, name: nameOf(address) }));
    },
    'owner/audiences': async () => {
      const [{ nameOf }, audiences] = await Promise.all([view(), vault.audiences()]);
      return audiences.map((one) => ({ ...one, name: one.name ?? one.task, submitter: nameOf(one.submitter) }));
    },
    'owner/offer': async (input) => {
      const { task, ...offer } = formInput(Audience.extend(NewOffer.shape), input);
      await vault.showOffer(task, offer, null);
      return null;
    },
    'owner/withdraw-offer': async (input) => {
      const { task, seen } = formInput(Audience.extend({ seen: Offer }), input);
      await vault.withdrawOffer(task, seen);
      return null;
    },
    'owner/log': (input) => {
      const { filter, limit } = formInput(LogPage, input);
      return readLog({ ...queryOf(filter), limit });
    },
    'owner/csv': async (input) => {
      const uses = await readLog({ ...queryOf(formInput(Filter, input)), limit: MAX_CSV_LINES + 1 });
      if (uses.length <= MAX_CSV_LINES) return vault.csv(uses);
      const command = `kubectl symphony vault log ${vault.name} -n ${sources.kube.namespace} -o csv`;
      throw new ScsError(
        'RequestInvalid',
        `There are more than ${MAX_CSV_LINES} lines. Choose fewer days, or run: ${command}`,
      );
    },
    'owner/verify': async (input) => {
      const [use] = await readLog({ task: formInput(OneUse, input).uid, limit: 1, verify: 'lines' });
      return use ?? { verified: 'failed', problem: 'the log no longer has this line' };
    },
  };
};

/** Runs until the user interrupts. */
export const runOwnerConsole = (settings: ConsoleSettings, vault: VaultAccess, port: number): Promise<void> => {
  const sources = new ConsoleSources(settings);
  const { signal } = settings;
  return showPage(sources, {
    port,
    page: 'owner.html',
    power: 'can approve statements with your rights',
    routes: routesOf(sources, vault),
    run: () => aborted(signal, sources),
  });
};
