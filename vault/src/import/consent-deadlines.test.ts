/** A Vault takes no new Task while a read of its consents is overdue (rule C4). */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { Source } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { SourceLoader } from '../loading.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { aGroup, OURS } from '../testing/a-group.ts';
import { bought, DOMAIN, fill, granted } from '../testing/a-store.ts';
import { aRestorableStore, type RestorableStore } from '../testing/restorable-store.ts';

const consents = { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] };
const UNSCHEDULED = Source.parse({ format: 'csv', path: 'c.csv', whole: true, consents });
const NIGHTLY: Source = { ...UNSCHEDULED, schedule: { cron: '0 0 * * *' } };
const START = Date.parse('2026-03-01T00:00:00Z');

let vault: RestorableStore;
let loader: SourceLoader;
let sources: readonly Source[];
let hours: number;
const startLoader = (): void => {
  loader = new SourceLoader({
    store: vault.store,
    catalogues: { learnInForce: () => Promise.resolve() },
    sources: () => sources,
    places: { folder: vault.importFolder, bucket: () => expect.unreachable() },
    log: silent,
    now: () => START + hours * 3_600_000,
    signal: new AbortController().signal,
  });
};
beforeEach(async () => {
  vault = await aRestorableStore({ vault: OURS });
  sources = [NIGHTLY];
  startLoader();
});
const exportWith = (state: string) => vault.put('c.csv', ['who,state,time', `bob,${state},2025-01-01T00:00:00Z`]);
const isStoppedAt = async (time: number): Promise<boolean> => {
  hours = time;
  await loader.readDue();
  return (await loader.refusal()) !== undefined;
};

test('a failing source warns its owner, stops Tasks after a day, and a good file ends that', async () => {
  await fill(vault.store, [bought('bob')], [granted('bob')]);
  const { context, masters } = aGroup(vault.store);
  const answer = async () => {
    const task = masters.world.task(masters.world.submit(aTask()));
    await new TaskFollower({ ...context, sources: loader, log: silent }).reconcile(task);
    return masters.submitted.findLast((command) => command.type === 'vault.answer')?.statement.answer;
  };
  await exportWith('pending');
  expect([await isStoppedAt(0), await isStoppedAt(23.5)]).toEqual([false, false]);
  expect(loader.report!.sources).toMatchObject([{ state: 'Failed', overdueTime: '2026-03-02T00:00:00Z' }]);

  expect(await isStoppedAt(24)).toBe(true);
  expect(loader.problem?.reason).toBe('ConsentsOverdue');
  expect(loader.problem?.message).toMatch(/c.csv has been due since 2026-03-01T00:00:00Z.*column state, row 1/);
  expect(await answer()).toMatchObject({ kind: 'refused', code: 'ConsentsOverdue' });

  await exportWith('granted');
  expect(await isStoppedAt(25)).toBe(false);
  expect(loader.report!.sources[0]).not.toHaveProperty('overdueTime');
  expect(await answer()).toMatchObject({ kind: 'reserved' });
});

test('a source with nothing new is not overdue, and neither is one of records', async () => {
  await exportWith('granted');
  const monthly = { ...NIGHTLY, schedule: { cron: '@monthly', lateAfterHours: 1 } };
  sources = [NIGHTLY, UNSCHEDULED, monthly, { domain: DOMAIN, format: 'csv', path: 'missing.csv' }];
  for (const time of [0, 24, 100]) expect(await isStoppedAt(time)).toBe(false);
});

test.each([
  ['with', NIGHTLY],
  ['without', UNSCHEDULED],
])('no restart, restore or edit gives a source %s a schedule more time', async (_, source) => {
  sources = [source];
  await isStoppedAt(0);
  await vault.restart().then(startLoader);
  await isStoppedAt(5);
  await vault.restore().then(startLoader);
  await isStoppedAt(10);
  sources = [{ ...source, path: 'other.csv' }];
  expect([await isStoppedAt(23), await isStoppedAt(24)]).toEqual([false, true]);
});

test('a Vault that was away for days reads its consents before it takes a Task', async () => {
  await exportWith('granted');
  await isStoppedAt(0);
  await vault.restore().then(startLoader);
  hours = 48;
  expect(await loader.refusal()).toMatchObject({ code: 'ConsentsOverdue' });
  expect(await isStoppedAt(48)).toBe(false);
});

test("in release 7's store, the schedule tells since when a read is due", async () => {
  await exportWith('granted');
  await isStoppedAt(0);
  await exportWith('unanswered');
  await vault.store.saveDueReads([], false).then(startLoader);
  expect([await isStoppedAt(47), await isStoppedAt(48)]).toEqual([false, true]);
});

test('the owner can set another limit, or remove the source', async () => {
  sources = [{ ...NIGHTLY, overdueAfterHours: 2 }];
  expect([await isStoppedAt(0), await isStoppedAt(2)]).toEqual([false, true]);
  sources = [{ ...NIGHTLY, overdueAfterHours: 72 }];
  expect([await isStoppedAt(71), await isStoppedAt(72)]).toEqual([false, true]);
  sources = [];
  expect(await isStoppedAt(73)).toBe(false);
});

const REVOCATION = ['who,state,time', 'bob,revoked,2025-01-01T00:00:00Z'];

test('a folder that was emptied after a read has nothing new, and one that was never read fails', async () => {
  sources = [{ ...NIGHTLY, path: 'drop/' }];
  await vault.put('drop/.keep', []);
  expect([await isStoppedAt(0), await isStoppedAt(24)]).toEqual([false, true]);
  await vault.put('drop/c.csv', REVOCATION);
  await isStoppedAt(25);
  await rm(join(vault.importFolder, 'drop/c.csv'));
  await vault.put('drop/export.done', ['ok']);
  expect([await isStoppedAt(48), await isStoppedAt(72), loader.problem]).toEqual([false, false, undefined]);
  await vault.put('drop/c.pdf', REVOCATION);
  expect([await isStoppedAt(96), await isStoppedAt(120)]).toEqual([false, true]);
});

test('a single file of changes stops Tasks at once, until its source has a safe form', async () => {
  await fill(vault.store, [bought('bob')], []);
  await exportWith('granted');
  await vault.put('drop/1.csv', REVOCATION);
  const unsafe = { ...NIGHTLY, whole: false };
  for (const remedy of [{ whole: true }, { path: 'drop/' }]) {
    sources = [unsafe];
    expect(await isStoppedAt(0)).toBe(true);
    expect(loader.problem?.message).toMatch(/c.csv: revocations are lost .* a folder.* whole: true/);
    expect(loader.report!.sources).toMatchObject([{ state: 'Failed', overdueTime: '2026-03-01T00:00:00Z' }]);
    sources = [{ ...unsafe, ...remedy }];
    expect([await isStoppedAt(0), loader.problem]).toEqual([false, undefined]);
  }
});

test('hidden files, markers and empty files beside the consents stop nothing', async () => {
  sources = [{ ...NIGHTLY, path: 'drop/' }];
  const names =
    'c.csv README.md readme.txt manifest.json _metadata.json c.csv.md5 _SUCCESS ~$late.xlsx .late.xlsx d.csv.tmp';
  for (const name of names.split(' ')) await vault.put(`drop/${name}`, REVOCATION);
  await writeFile(join(vault.importFolder, 'drop/finished.txt'), '');
  expect([await isStoppedAt(0), await isStoppedAt(48), loader.problem]).toEqual([false, false, undefined]);
});

test.each(['late.xlsx', 'late.txt', 'late.csv.gpg'])(
  '%s among CSV files is a failed read, until it is replaced',
  async (name) => {
    sources = [{ ...NIGHTLY, path: 'drop/' }];
    await fill(vault.store, [bought('bob')], []);
    await vault.put('drop/c.csv', ['who,state,time', 'bob,granted,2024-01-01T00:00:00Z']);
    await vault.put(`drop/${name}`, REVOCATION);
    expect([await isStoppedAt(0), await isStoppedAt(24), await vault.consenting()]).toEqual([false, true, ['bob']]);
    expect(loader.report!.sources[0]?.message).toContain(`drop/${name} may hold revocations`);
    await rm(join(vault.importFolder, 'drop', name));
    await vault.put('drop/late.csv', REVOCATION);
    expect([await isStoppedAt(25), await vault.consenting()]).toEqual([false, []]);
  },
);

test("a second source may read a folder's other format", async () => {
  const folder = { ...NIGHTLY, path: 'drop/' };
  sources = [folder];
  await vault.put('drop/c.csv', REVOCATION);
  await vault.put('drop/late.jsonl', ['{"who":"ann","state":"revoked","time":"2025-01-01T00:00:00Z"}']);
  expect([await isStoppedAt(0), await isStoppedAt(24)]).toEqual([false, true]);
  sources = [folder, { ...folder, name: 'late', format: 'jsonl' }];
  expect([await isStoppedAt(25), loader.problem]).toEqual([false, undefined]);
});
