/** For tests: a Vault that reads its manifest's sources, under a calendar that the test moves. */
import assert from 'node:assert/strict';
import { onTestFinished, vi } from 'vitest';
import { Source } from '@scs/protocol/resources';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { SourceLoader } from '../loading.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aRestorableStore } from './restorable-store.ts';

export const FIRST_NIGHT = Date.parse('2026-03-01T00:00:00Z');
/** As it is, this source stops Tasks, because its file may be overwritten. */
export const CHANGES = {
  format: 'csv',
  path: 'changes.csv',
  consents: { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] },
  schedule: { cron: '0 0 * * *' },
};
export const WHOLE_FILE = { ...CHANGES, whole: true };
export const CHANGES_FOLDER = { ...CHANGES, path: 'changes/' };
/** A file of that folder which each export overwrites, against the manual's advice. */
export const LATEST_CHANGES = 'changes/latest.csv';
export const CHANGES_HEADER = 'who,state,time,note';
export const purchasesOf = (people: readonly string[], day = '2017-03-01'): string[] => [
  'subject,purchase.day,purchase.commodity,household.age',
  ...people.map((name) => `${name},${day},coffee,25-34`),
];

export const aLoader = (store: VaultStore, folder: string, sources: () => readonly object[]): SourceLoader =>
  new SourceLoader({
    store,
    catalogues: { learnInForce: () => Promise.resolve() },
    sources: () => Source.array().parse(sources()),
    places: { folder, bucket: () => assert.fail('there is no bucket') },
    log: silent,
    now: () => Date.now(),
    signal: new AbortController().signal,
  });

export const aLoadingVault = async (...given: readonly object[]) => {
  vi.useFakeTimers({ toFake: ['Date'], now: FIRST_NIGHT });
  onTestFinished(() => void vi.useRealTimers());
  const volume = await aRestorableStore();
  const manifest = { sources: given };
  const start = (): SourceLoader => aLoader(volume.store, volume.importFolder, () => manifest.sources);
  const vault = {
    volume,
    manifest,
    loader: start(),
    reopen: async (how: 'restart' | 'restore'): Promise<void> => {
      await volume[how]();
      vault.loader = start();
    },
    pass: (hours: number): void => void vi.setSystemTime(Date.now() + hours * 3_600_000),
    /** Lets time pass, reads what is due, and returns the reason of the Vault's status. */
    after: async (hours: number): Promise<string> => {
      vault.pass(hours);
      await vault.loader.readDue();
      return vault.loader.problem?.reason ?? 'Serving';
    },
  };
  return vault;
};
