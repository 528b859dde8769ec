/** For tests: a Vault that takes deliveries, and that can be restarted or restored. */
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { SubjectNaming } from '@scs/protocol/resources';
import { importConsents, importRecords, type RecordOptions } from '../import/import.ts';
import { CONSENTING } from '../store/subjects/consents.ts';
import { aFolder, copiedIn, DOMAIN, openStore } from './a-store.ts';
import { aMapping, type Given } from './files-for-test.ts';

const quiet = (): void => undefined;
export const aReceiver = async (naming: SubjectNaming = { kind: 'code' }) => {
  const { folder, remove } = await aFolder();
  const open = (subjects: SubjectNaming) => openStore(folder, { subjects, ...copiedIn(folder) });
  let store = await open(naming);
  onTestFinished(() => store.close().then(remove));
  const fileOf = async (text: string) => {
    const path = join(store.folders.incoming, 'a.csv');
    await writeFile(path, text);
    return { path, format: 'csv' } as const;
  };
  const column = async (select: string): Promise<readonly unknown[]> =>
    (await store.database.read((sql) => sql.rows(select, { usage: 'marketing' }))).map((row) => Object.values(row)[0]);
  const restart = async (subjects = naming, between?: () => Promise<void>): Promise<void> => {
    await store.close();
    await between?.();
    store = await open(subjects);
  };
  const copy = async (from: string, to: string): Promise<void> => {
    await rm(join(folder, to), { recursive: true, force: true });
    await mkdir(join(folder, to));
    await cp(join(folder, from), join(folder, to), { recursive: true });
  };
  return {
    get store() {
      return store;
    },
    column,
    restart,
    backUp: () => restart(naming, () => copy('data', 'backup')),
    restore: (subjects = naming) => restart(subjects, () => copy('backup', 'data')),
    /** Each row is `who,what,receipt`. */
    load: async (rows: string, mapping: Given = {}, options: RecordOptions = {}) =>
      importRecords(store, DOMAIN, await fileOf(`who,what,receipt\n${rows.replaceAll(';', '\n')}\n`), quiet, {
        mapping: aMapping(mapping),
        ...options,
      }),
    /** Records a decision on marketing in the given year. */
    say: async (who: string, state: string, year: number) =>
      importConsents(
        store,
        await fileOf(`subject,usage,state,time\n${who},marketing,${state},${year}-01-01T00:00:00Z\n`),
        Date.now(),
        quiet,
      ),
    held: () =>
      column(
        `SELECT concat(s.subject, ':', "purchase.commodity") FROM "records/${DOMAIN}" r JOIN subjects s ON s.id = r.subject ORDER BY 1`,
      ),
    consenting: () => column(`SELECT subject FROM subjects JOIN ${CONSENTING} USING (id) ORDER BY 1`),
  };
};
