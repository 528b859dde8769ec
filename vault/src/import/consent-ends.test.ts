/** A consent ends at the time that its row names, without another read (rule C4). */
import { expect, test } from 'vitest';
import { readSubjectConsents } from '../store/subjects/subject-view.ts';
import { aLoadingVault, CHANGES, purchasesOf } from '../testing/a-loading-vault.ts';
import { DOMAIN } from '../testing/a-store.ts';
import { aRequest } from '../testing/budget/task-requests.ts';
import type { RestorableStore } from '../testing/restorable-store.ts';

const SALES = { format: 'csv', path: 'sales/', domain: DOMAIN };
const FORMS = { ...CHANGES, path: 'forms/', consents: { ...CHANGES.consents, revokedAt: ['until'] } };
const HEADER = 'who,state,time,until';
const grant = (name: string, until: string, day = '02-01'): string =>
  `${name},granted,2026-${day}T00:00:00Z,${until && `2026-${until}T00:00:00Z`}`;

const chargedBy = async ({ store }: RestorableStore, task: string): Promise<readonly string[]> => {
  await store.reserve(aRequest(task, { ask: 1n }));
  const ids = [0, ...(await store.eligible((await store.refresh(task))!)).ids()];
  return store.database.read((sql) => sql.texts(`SELECT subject FROM subjects WHERE id IN (${ids.join()}) ORDER BY 1`));
};

test('it holds for new and running Tasks and on her page, and a renewal outlasts it', async () => {
  const vault = await aLoadingVault(SALES, FORMS);
  const { volume } = vault;
  const names = ['ends', 'extended', 'lifted', 'no-state', 'renewed', 'shortened'];
  await volume.put('sales/1.csv', purchasesOf(names));
  await volume.put('forms/1.csv', [
    HEADER,
    ...['ends', 'extended', 'lifted', 'renewed'].map((name) => grant(name, '03-10')),
    grant('shortened', '12-31'),
    grant('no-state', ''),
  ]);
  await volume.put('forms/2.csv', [
    HEADER,
    grant('extended', '12-31'),
    grant('lifted', ''),
    grant('renewed', '', '02-02'),
    grant('shortened', '03-10'),
    'no-state,,,2026-03-10T00:00:00Z',
  ]);
  await volume.put('forms/3.csv', ['who,state,time', 'ends,granted,2026-02-01T00:00:00Z']);
  expect([await vault.after(0), await chargedBy(volume, 'running')]).toEqual(['Serving', names]);

  vault.pass(9 * 24);
  const remaining = ['extended', 'lifted', 'renewed'];
  expect([await chargedBy(volume, 'new'), await chargedBy(volume, 'running')]).toEqual([remaining, remaining]);
  const { consents, history } = await readSubjectConsents(volume.store, 'ends');
  expect([consents.some(({ granted }) => granted), history.at(-1)]).toEqual([
    false,
    { usage: 'marketing', state: 'revoked', time: '2026-03-10T00:00:00.000Z' },
  ]);
  await vault.reopen('restore');
  expect([await vault.after(1), await chargedBy(volume, 'restored')]).toEqual(['Serving', remaining]);
});

test('a later grant that is silent on ends leaves one in force, whenever the files are read', async () => {
  const vault = await aLoadingVault(SALES, FORMS);
  const { volume } = vault;
  const names = ['again', 'early', 'herself', 'late', 'renewed', 'seamless'];
  const silent = (...rows: string[]): string[] => ['who,state,time', ...rows];
  const soonAfter = (name: string): string => `${name},granted,2026-02-01T00:00:05Z`;
  const terms = [
    HEADER,
    ...names.filter((name) => name !== 'late').map((name) => grant(name, '03-10')),
    grant('renewed', '', '02-02'),
  ];
  await volume.put('sales/1.csv', purchasesOf(names));
  await volume.put('forms/1.csv', terms);
  await volume.put('forms/2.csv', silent(...['again', 'early', 'late'].map(soonAfter)));
  await vault.after(0);
  await volume.store.consent({ subject: 'herself', usage: 'marketing', state: 'granted', time: Date.now() });
  await vault.after(10 * 24);
  expect(await chargedBy(volume, 'ended')).toEqual(['herself', 'late', 'renewed']);

  // The export repeats the renewed terms after they have run out.
  await volume.put('forms/3.csv', [...terms, grant('late', '03-10'), grant('seamless', '12-31', '03-10')]);
  await volume.put('forms/4.csv', silent('again,granted,2026-03-11T00:00:00Z'));
  const remaining = ['again', 'herself', 'renewed', 'seamless'];
  expect([await vault.after(24), await chargedBy(volume, 'repeated')]).toEqual(['Serving', remaining]);
  await vault.reopen('restore');
  expect([await vault.after(1), await chargedBy(volume, 'restored')]).toEqual(['Serving', remaining]);

  await volume.put('forms/5.csv', [HEADER, grant('renewed', '03-10', '02-02')]);
  await vault.after(24);
  expect(await chargedBy(volume, 'withdrawn')).not.toContain('renewed');
});

test('a refused file renews no consent', async () => {
  const vault = await aLoadingVault(SALES, FORMS);
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob']));
  await volume.put('forms/1.csv', [HEADER, grant('ann', '03-02'), grant('bob', '')]);
  await volume.put('forms/2.csv', [HEADER, grant('ann', '12-31', '02-02'), 'bob,maybe,,']);
  await vault.after(0);
  vault.pass(24);
  expect(await volume.consenting()).toEqual(['bob']);
});

test('a file with ends that is gone at the upgrade stays due, until it is back', async () => {
  const vault = await aLoadingVault(FORMS);
  const { volume } = vault;
  await volume.put('forms/3.csv', [HEADER, grant('cem', '03-10')]);
  await volume.store.database.write((sql) =>
    sql.append(
      'files_to_reread',
      [1, 2, 3].map((n) => ['forms/', `forms/${n}.csv`, n > 1]),
    ),
  );
  const lines: string[] = [];
  await vault.loader.readAll((line) => lines.push(line));
  expect(lines.filter((line) => line.includes('gone'))).toEqual([
    expect.stringMatching(/^forms\/1.csv: .* its decisions stay/),
    expect.stringMatching(/^forms\/2.csv: .* put it back/),
  ]);
  expect(await vault.after(25)).toBe('ConsentsOverdue');
  await volume.put('forms/2.csv', [HEADER, grant('ann', '03-10')]);
  expect(await vault.after(24)).toBe('Serving');
});
