/**
 * A clinic whose real Vault lives through some days. Each person has her own acts, and all share
 * the manifest's changes, the restarts and the restores.
 */
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { aLoadingVault, purchasesOf } from '@scs/vault/testing/a-loading-vault.ts';
import { DOMAIN } from '@scs/vault/testing/a-store.ts';
import { aRequest } from '@scs/vault/testing/budget/task-requests.ts';

export const USAGES = ['marketing', 'analytics', 'training'] as const;
export type Usage = (typeof USAGES)[number];

/**
 * - `page` is the person's own page.
 * - `form` is a row with its own time, in a folder without a schedule.
 * - `crm` is a row that only its folder dates. The CRM decides marketing, and repeats itself each night.
 */
export type Act =
  | { readonly does: 'visits' }
  | { readonly does: 'granted' | 'revoked'; readonly usage: Usage; readonly where: 'page' | 'form' | 'crm' }
  | { readonly does: 'erases'; readonly by: 'subject' | 'operator' };
/** A person's acts, for each day. */
export type Life = readonly (readonly Act[])[];
export interface Day {
  /** The usages for which the manifest states a legal basis. */
  readonly grant: readonly Usage[];
  readonly isReversed: boolean;
  readonly mishap: 'restart' | 'restore' | undefined;
}
/** The usages for which a Task reads a person, and the number of her records. */
export interface Seen {
  readonly usages: readonly Usage[];
  readonly records: number;
}
export type Sight = (name: string) => Seen;

const schedule = { cron: '0 0 * * *' };
const VISITS = { format: 'csv', path: 'visits/', domain: DOMAIN, schedule };
const FORMS = {
  format: 'csv',
  path: 'forms/',
  consents: {
    subject: 'who',
    purpose: 'usage',
    state: 'state',
    time: ['time'],
    timeIsOwnAct: true,
    usages: USAGES.map((usage) => ({ usage, purposes: [usage] })),
  },
};
const CRM = {
  format: 'csv',
  path: 'crm/',
  schedule,
  consents: { subject: 'who', usages: [{ usage: 'marketing' }], state: 'state', time: ['exported'], timeZone: 'UTC' },
};
const sourcesOf = ({ grant, isReversed }: Day): object[] => {
  const sources = [{ ...VISITS, ...(grant.length > 0 && { grant, basis: 'ethics vote 12' }) }, FORMS, CRM];
  return isReversed ? sources.toReversed() : sources;
};

const DAY_MS = 86_400_000;
const midnightAfter = (time: number): number => time - (time % DAY_MS) + DAY_MS;

export const aClinic = async (lives: ReadonlyMap<string, Life>) => {
  const vault = await aLoadingVault();
  const { volume } = vault;
  const crm = new Map([['passer-by', 'granted']]);
  let tasks = 0;

  const look = async (): Promise<Sight> => {
    const { store } = volume;
    const readBy = new Map<Usage, ReadonlySet<number>>();
    for (const usage of USAGES) {
      const reserved = await store.reserve(aRequest(`task-${++tasks}`, { usage, ask: 1n }));
      if (!reserved.ok) throw new Error(reserved.code);
      readBy.set(usage, new Set((await store.eligible(reserved.reservation)).ids()));
    }
    const held = await store.database.read((sql) =>
      sql.rows(
        `SELECT s.subject, s.id, count(*) AS records FROM subjects s JOIN ${recordsTable(DOMAIN)} r ON r.subject = s.id GROUP BY ALL`,
      ),
    );
    return (name) => {
      const row = held.find(({ subject }) => subject === name);
      const usages = USAGES.filter((usage) => readBy.get(usage)!.has(Number(row?.['id'])));
      return { usages, records: Number(row?.['records'] ?? 0) };
    };
  };

  /** Lets everybody act, and returns that night's rows of visits and forms. */
  const letPeopleAct = async (day: number): Promise<Record<'visits' | 'forms', string[]>> => {
    // The first name makes each night's file a new one.
    const visits = [`visitor-${day}`];
    const forms: string[] = [];
    for (const [subject, life] of lives)
      for (const act of life[day]!) {
        vault.pass(0.01);
        if (act.does === 'visits') visits.push(subject);
        else if (act.does === 'erases') await volume.store.erase(subject, act.by);
        else if (act.where === 'crm') crm.set(subject, act.does);
        else if (act.where === 'form') forms.push([subject, act.usage, act.does, new Date().toISOString()].join());
        else await volume.store.consent({ subject, usage: act.usage, state: act.does, time: Date.now() });
      }
    return { visits, forms };
  };

  return {
    /** Returns what Tasks read after the night's exports. */
    live: async (day: number, events: Day): Promise<Sight> => {
      const { visits, forms } = await letPeopleAct(day);
      const midnight = midnightAfter(Date.now());
      const date = new Date(midnight).toISOString().slice(0, 10);
      await volume.put(`visits/${date}.csv`, purchasesOf(visits, `2017-03-0${day + 1}`));
      await volume.put(`forms/${date}.csv`, ['who,usage,state,time', ...forms]);
      const exported = Array.from(crm, (row) => row.join());
      await volume.put(`crm/exported=${date}/all.csv`, ['who,state', ...exported, `visitor-${day},granted`]);
      vault.manifest.sources = sourcesOf(events);
      if (events.mishap) await vault.reopen(events.mishap);
      const status = await vault.after((midnight - Date.now()) / 3_600_000 + 0.001);
      if (status !== 'Serving') throw new Error(JSON.stringify(vault.loader.problem));
      return look();
    },
    /** Loses the volume, and reads every file again with the sources in the other order. */
    readAgain: async (): Promise<Sight> => {
      vault.manifest.sources = vault.manifest.sources.toReversed();
      await vault.reopen('restore');
      await vault.after(1);
      return look();
    },
  };
};
