/**
 * C4, K4: where a subject's records came from and how good they are, shown to the subject and, by
 * producer, to the operator.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { importRecords } from '../import/import.ts';
import { importReports } from '../import/report.ts';
import { aFolder, DOMAIN, openStore, PRODUCER } from '../testing/a-store.ts';
import { readSubjectRecords } from './subjects/subject-view.ts';
import type { VaultStore } from './vault-store.ts';

const OTHER = `0x${'88'.repeat(32)}`;
const DAY_MS = 86_400_000;
let store: VaultStore;
let folder: string;
let remove: () => Promise<void>;
beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  store = await openStore(folder);
});
afterEach(async () => {
  await store.close();
  await remove();
});

const daysAgo = (days: number): string => new Date(Date.now() - days * DAY_MS).toISOString().slice(0, 10);
const bring = async (name: string, rows: readonly string[]): Promise<void> => {
  const path = join(store.folders.incoming, 'file.csv');
  await writeFile(path, `subject,purchase.day,purchase.commodity,household.age,producer\n${rows.join('\n')}\n`);
  await importRecords(store, DOMAIN, { path, format: 'csv' }, () => undefined, { name });
};
const recordsOf = async (subject: string) => (await readSubjectRecords(store, subject, 10))[0]!.records;

test('C4: each record says which import brought it, when, and how complete and fresh it was', async () => {
  const tenDays = daysAgo(10);
  const today = daysAgo(0);
  await bring('a.csv', [`ann,${tenDays},coffee,25-34,${PRODUCER}`, `bob,${today},tea,25-34,${PRODUCER}`]);
  await bring('', [`ann,${today},,,${OTHER}`]);
  const [whole, poor] = (await recordsOf('ann')).toSorted((a, b) => Number(b['daysOld']) - Number(a['daysOld']));
  expect(whole).toMatchObject({ importedFrom: 'a.csv', attributesFilled: '3/3', producer: PRODUCER });
  // The day may have turned in between.
  expect(['10', '11']).toContain(whole!['daysOld']);
  expect(Math.abs(Date.parse(whole!['importedAt']!) - Date.now())).toBeLessThan(DAY_MS);
  expect(poor).toMatchObject({ importedFrom: null, attributesFilled: '1/3', producer: OTHER });
});

test('K4: an import says by producer how good the records are that are held of it; those erased count no more', async () => {
  await bring('a.csv', [
    `ann,${daysAgo(10)},coffee,25-34,${PRODUCER}`,
    `bob,${daysAgo(30)},,,${PRODUCER}`,
    `ann,,coffee,25-34,${OTHER}`,
  ]);
  const producers = async () => (await importReports(store)).map((report) => report.producers);
  const [before] = await producers();
  expect(before).toMatchObject([
    { producer: PRODUCER, records: '2', completeness: 6_666 },
    { producer: OTHER, records: '1', completeness: 6_666, daysOld: null },
  ]);
  expect(Math.abs(before![0]!.daysOld! - 20)).toBeLessThanOrEqual(1);
  await store.erase('ann');
  expect(await producers()).toMatchObject([[{ producer: PRODUCER, records: '1', completeness: 3_333 }]]);
});
