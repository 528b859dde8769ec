/** One hospital's real store, and the events on its own side. */
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { vi } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { missingSummary, waiveImports } from '@scs/vault/internal/import/missing.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { OURS, ROASTERY } from '@scs/vault/testing/a-group.ts';
import { copiedIn, openStore } from '@scs/vault/testing/a-store.ts';
import { ANN, CATALOGUE, HEADINGS, ordinaryPatient, TABLES, type Patient } from './patients.ts';
import type { SiteEvent } from './script.ts';

const HOUR_MS = 3_600_000;
const FIRST_PATIENTS = 60;
const MAPPING = { subject: 'subject', attributes: [], producerColumn: 'producer', unmatched: 'refuse' as const };
/** A later grant brings back a patient whom the owner has erased. */
const OWN_ACTS = ConsentMapping.parse({
  usages: [{ usage: 'training' }],
  state: 'state',
  time: ['time'],
  timeIsOwnAct: true,
});
const quiet = (): void => undefined;
const pass = (ms: number): void => void vi.setSystemTime(Date.now() + ms);

export class Site implements AsyncDisposable {
  store!: VaultStore;
  /** Cutting a snapshot takes long enough for the masters to notice. */
  snapshotsCut = 0;
  readonly #folder: string;
  readonly #ann: Patient;
  readonly #others: string[] = [];
  #admitted = 0;
  #hasBackup = false;
  /** A restore can lose her rows too. */
  #mayLackAnn = false;

  constructor(folder: string, rows: Patient['rows']) {
    this.#folder = folder;
    this.#ann = { name: ANN, rows };
  }

  async start(): Promise<this> {
    await this.#open();
    await this.#admit(FIRST_PATIENTS, [this.#ann]);
    return this;
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.store.close();
  }

  async happen(event: SiteEvent): Promise<void> {
    pass(1000);
    await this.#events[event]();
  }

  readonly #events: Record<SiteEvent, () => unknown> = {
    import: () => this.#admit(1),
    'Ann revokes': () => this.#decide([ANN], 'revoked'),
    'Ann is erased': () => {
      this.#mayLackAnn = true;
      return this.store.erase(ANN);
    },
    'Ann returns': async () => {
      if (!this.#mayLackAnn) return this.#decide([ANN], 'granted');
      this.#mayLackAnn = false;
      await this.store.erase(ANN);
      pass(1000);
      return this.#admit(1, [this.#ann]);
    },
    'another is erased': () => this.store.erase(this.#others.shift()!),
    'all others revoke': () => this.#decide(this.#others, 'revoked'),
    'all others consent': () => this.#decide(this.#others, 'granted'),
    'the owner resumes': () => this.store.suspensions.submitters.length > 0 && this.store.suspensions.resume(ROASTERY),
    compaction: () => this.store.compact(),
    restart: () => this.#whileStopped(() => Promise.resolve()),
    backup: () => {
      this.#hasBackup = true;
      return this.#whileStopped(() => this.#copy('data', 'backup'));
    },
    restore: async () => {
      this.#mayLackAnn = true;
      if (!this.#hasBackup) return;
      await this.#whileStopped(() => this.#copy('backup', 'data'));
      // Without a waiver, the rest of the script would meet only refusals.
      const missing = await this.store.database.read((sql) => missingSummary(sql, TABLES));
      for (const table of missing?.tables ?? []) await waiveImports(this.store, table, quiet);
    },
    'an hour passes': () => pass(HOUR_MS),
    'a month passes': async () => {
      pass(31 * 24 * HOUR_MS);
      await this.store.cleanUp();
    },
  };

  /** The journal's copy lies outside of `data`, so a restored Vault catches up with it. */
  async #open(): Promise<void> {
    const onStep = (step: string): void => {
      if (step === 'segments:after') this.snapshotsCut++;
    };
    const options = { vault: OURS, catalogue: CATALOGUE, domains: TABLES, onStep };
    this.store = await openStore(this.#folder, { ...options, ...copiedIn(this.#folder, OURS) });
  }
  async #whileStopped(work: () => Promise<void>): Promise<void> {
    await this.store.close();
    await work();
    await this.#open();
  }
  async #copy(from: string, to: string): Promise<void> {
    await rm(join(this.#folder, to), { recursive: true, force: true });
    await cp(join(this.#folder, from), join(this.#folder, to), { recursive: true });
  }

  async #file(lines: readonly string[]) {
    const path = join(this.store.folders.incoming, 'file.csv');
    await writeFile(path, `${lines.join('\n')}\n`);
    return { path, format: 'csv' as const };
  }
  async #decide(names: readonly string[], state: 'granted' | 'revoked'): Promise<void> {
    const lines = names.map((name) => `${name},training,${state},${new Date().toISOString()}`);
    await importConsents(this.store, await this.#file(['subject,usage,state,time', ...lines]), Date.now(), quiet, {
      mapping: OWN_ACTS,
    });
  }
  /** The time of a table's import is no secret, so each import has rows for every table. */
  async #admit(count: number, more: readonly Patient[] = []): Promise<void> {
    const newcomers = Array.from({ length: count }, () => ordinaryPatient(this.#admitted++));
    this.#others.push(...newcomers.map(({ name }) => name));
    const patients = [...more, ...newcomers];
    await this.#decide(
      patients.map(({ name }) => name),
      'granted',
    );
    for (const table of TABLES) {
      const lines = patients.flatMap(({ name, rows }) => (rows[table] ?? []).map((row) => `${name},${row}`));
      await importRecords(this.store, table, await this.#file([HEADINGS[table], ...lines]), quiet, {
        mapping: MAPPING,
      });
    }
  }
}
