/** The import count follows the owner's imports, and nothing that one person does or has. */
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { Source } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { undoImport } from '../../import/delivery/undo.ts';
import { importConsents, importRecords } from '../../import/import.ts';
import { decideAnswer } from '../../tasks/answer.ts';
import { TaskFollower } from '../../tasks/follower.ts';
import { tablesReport } from '../../tasks/supply.ts';
import { aGroup, genesisFor, manifestOf, OURS } from '../../testing/a-group.ts';
import { purchasesOf } from '../../testing/a-loading-vault.ts';
import { DOMAIN } from '../../testing/a-store.ts';
import { importSources } from '../../testing/import-sources.ts';
import { aRestorableStore } from '../../testing/restorable-store.ts';
import { recordsTable } from '../database/schema.ts';

const quiet = (): void => undefined;
const EXPORT = Source.parse({ name: 'export', domain: DOMAIN, format: 'csv', path: 'all.csv', whole: true });

const aVault = async (protocolVersion = 11) => {
  const volume = await aRestorableStore({ vault: OURS });
  const { masters, context } = aGroup(volume.store, { ...genesisFor(20), protocolVersion });
  const { world } = masters;
  const contextNow = () => ({ ...context, store: volume.store, log });
  let files = 0;
  const vault = {
    volume,
    import: async (...people: string[]) =>
      importRecords(volume.store, DOMAIN, await volume.put(`${++files}.csv`, purchasesOf(people)), quiet),
    /** The owner's nightly job writes the whole table, and the Vault reads it. */
    export: async (...people: string[]) => {
      const { path } = await volume.put('all.csv', purchasesOf(people));
      await utimes(path, ++files, files);
      await vault.poll();
    },
    poll: (source = EXPORT) =>
      importSources(volume.store, [source], { folder: volume.importFolder, bucket: () => assert.fail() }, quiet),
    decide: (subject: string, state: 'granted' | 'revoked') =>
      volume.store.consent({ subject, usage: 'marketing', state, time: Date.now() + ++files }),
    ask: async () => {
      const record = world.task(world.submit(aTask()));
      await new TaskFollower(contextNow()).reconcile(record);
      const [part] = world.task(record.uid).parts;
      expect(part?.state).toBe('reserved');
      return { signed: part?.imports, answerAgain: () => decideAnswer(record, contextNow()) };
    },
    offered: async () => (await tablesReport({ store: volume.store, manifest: manifestOf() })).imports,
  };
  return vault;
};
type Vault = Awaited<ReturnType<typeof aVault>>;

test('the count rises once after a Task, however many imports follow it, and a restore keeps it', async () => {
  const vault = await aVault();
  await vault.import('ann');
  const first = await vault.ask();
  expect([first.signed, await vault.offered()]).toEqual([0, 0]);

  await vault.import('bob');
  await vault.import('cyd');
  expect(await vault.offered()).toBe(1);
  // The first snapshot lacks those imports.
  expect(await first.answerAgain()).toEqual(expect.not.objectContaining({ imports: 1 }));
  expect([(await vault.ask()).signed, (await vault.ask()).signed]).toEqual([1, 1]);

  await undoImport(vault.volume.store, 3n, quiet);
  expect(await vault.offered()).toBe(2);
  await vault.volume.restore();
  expect(await vault.offered()).toBe(2);
});

test('a Vault sends no count to masters of protocol version 10', async () => {
  const vault = await aVault(10);
  await vault.import('ann');
  expect((await vault.ask()).signed).toBeUndefined();
});

const OTHERS = ['bob', 'cyd', 'dan'];

/** Returns all counts that leave a Vault. Ann is at the source of only one of the two neighbours. */
const countsOf = async (vault: Vault, hasAnn: boolean): Promise<(number | undefined)[]> => {
  const { volume } = vault;
  const withAnn = hasAnn ? ['ann', ...OTHERS] : OTHERS;
  const ofAnn = (step: () => Promise<unknown>) => (hasAnn ? step : () => Promise.resolve());
  const consents = ['subject,usage,state,time', 'ann,marketing,granted,2024-01-01T00:00:00Z'];
  const steps = [
    () => vault.export(...withAnn),
    ofAnn(async () => importConsents(volume.store, await volume.put('consents.csv', consents), Date.now(), quiet)),
    ofAnn(() => vault.decide('ann', 'revoked')),
    ofAnn(() => vault.decide('ann', 'granted')),
    ofAnn(() => volume.store.erase('ann')),
    () => vault.poll(),
    // The owner has deleted her row at the source, so only one neighbour's export differs from the last.
    () => vault.export(...OTHERS),
  ];
  const counts: (number | undefined)[] = [];
  for (const step of steps) {
    await step();
    counts.push(await vault.offered(), (await vault.ask()).signed);
  }
  await volume.restore();
  return [...counts, await vault.offered()];
};

test("C4: one person's rows, consents, erasure and spent budget don't move the count", async () => {
  const withoutAnn = await countsOf(await aVault(), false);
  expect(withoutAnn).toEqual([...Array<number>(12).fill(0), 1, 1, 1]);
  expect(await countsOf(await aVault(), true)).toEqual(withoutAnn);
});

const [HEADING, ANNS_ROW] = purchasesOf(['ann']);
const ANNS_OBJECT = JSON.stringify({
  subject: 'ann',
  'purchase.day': '2017-03-01',
  'purchase.commodity': 'coffee',
  'household.age': '25-34',
});

test.each([
  ['only a heading', 'csv', `${HEADING}\n${ANNS_ROW}\n`, `${HEADING}\n`],
  ['no bytes', 'jsonl', `${ANNS_OBJECT}\n`, ''],
])("C4: a night's file with %s counts as one with Ann's row does", async (_, format, withAnn, withoutAnn) => {
  const source = Source.parse({ name: 'nightly', domain: DOMAIN, format, path: 'nights/' });
  const vault = await aVault();
  const folder = join(vault.volume.importFolder, 'nights');
  await mkdir(folder);
  await vault.import(...OTHERS);
  const counts: (number | undefined)[] = [];
  for (const [night, text] of [withoutAnn, withAnn, withoutAnn].entries()) {
    await vault.ask();
    await writeFile(join(folder, `${night}.${format}`), text);
    await vault.poll(source);
    counts.push(await vault.offered());
  }
  await vault.ask();
  await vault.poll(source);
  expect([...counts, await vault.offered()]).toEqual([1, 2, 3, 3]);
});

// Counting a refusal would hide nothing, because answers lack the other people's rows too.
test('one row holds back its file, the later ones and the count, until the owner has corrected it', async () => {
  const source = Source.parse({ name: 'nightly', domain: DOMAIN, format: 'csv', path: 'nights/' });
  const vault = await aVault();
  const folder = join(vault.volume.importFolder, 'nights');
  await mkdir(folder);
  await vault.import(...OTHERS);
  const deliver = async (name: string, lines: readonly string[]) => {
    await writeFile(join(folder, name), `${lines.join('\n')}\n`);
    await vault.poll(source);
  };
  const records = () =>
    vault.volume.store.database.read((sql) => sql.bigint(`SELECT count(*) FROM ${recordsTable(DOMAIN)}`));
  const before = await records();

  await vault.ask();
  await expect(deliver('1.csv', [...purchasesOf(['eve']), `${ANNS_ROW},a cell too many`])).rejects.toThrow('1.csv');
  await expect(deliver('2.csv', purchasesOf(['fay']))).rejects.toThrow('1.csv');
  expect([await vault.offered(), await records()]).toEqual([0, before]);

  await deliver('1.csv', purchasesOf(['eve', 'ann']));
  expect([await vault.offered(), await records()]).toEqual([1, before + 3n]);
});
