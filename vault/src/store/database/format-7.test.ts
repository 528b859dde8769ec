/** The seventh release's Vault in `testing/release-c2e230c1/study` opens whole, and goes on. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import { TaskFollower } from '../../tasks/follower.ts';
import { OURS } from '../../testing/a-group.ts';
import { aFolder } from '../../testing/a-store.ts';
import { manifest, recorded, releasedStore, releasedWorld, WRITTEN_AT } from '../../testing/releases/format-7.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownToOwners, vaultOf, verdictOn, type ReleasedVault } from '../../testing/releases/released-vault.ts';
import { shownBy } from '../../testing/store-contents.ts';
import { missingImports } from '../imports/lost-imports.ts';
import { firstBrokenSequence } from '../journaling/table.ts';
import { readSubjectUses } from '../subjects/subject-view.ts';

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT }));
afterAll(() => void vi.useRealTimers());

const shown = recorded<{ subjects: object; taken: string }>('shown.json');
const tasks = recorded<{ verdict: string; task: AdmitCommand }[]>('tasks.json');

describe.each([
  ['volume', openVolume, shown],
  ['backup', openBackup, { ...shown, ...recorded<object>('shown-restored.json') }],
])('the %s', (kind, open, { taken, ...before }) => {
  let vault: ReleasedVault;
  beforeAll(async () => {
    const { folder, remove } = await aFolder();
    const world = releasedWorld();
    vault = await vaultOf(await open(releasedStore(world), folder), world, manifest());
    return () => vault.store.close().then(remove);
  }, 120_000);
  const takenByStudy = async (): Promise<bigint> => BigInt((await vault.approvals.listed())[0]!.study!.taken!);

  test('shows its subjects, owners and auditors all that it showed', async () => {
    expect({ ...(await shownBy(vault.store)), ...(await shownToOwners(vault)) }).toMatchObject(before);
    expect(await takenByStudy()).toBe(BigInt(taken));
    expect(await vault.store.database.read(firstBrokenSequence)).toBeUndefined();
  });

  test('C5: its approvals allow the same steps and statements, without renewal', () => {
    expect(tasks.map(({ task }) => [task.name, verdictOn(vault, task)])).toEqual(
      tasks.map(({ task, verdict }) => [task.name, verdict]),
    );
  });

  test('B8: knows which imports it lacks', async () => {
    const { world, store } = vault;
    const lost = kind === 'backup' ? ['patient-late.csv', 'visit-late.csv'] : [];
    const missing = await store.database.read((sql) => missingImports(sql, store.domains));
    expect(missing.map(({ digest }) => digest)).toEqual(
      lost.map((name) => hash('sha256', readFileSync(join(releasedStore(world).path, 'import', name)))),
    );
  });

  if (kind === 'volume')
    test("C4, C5: a further step adds to the study's total, and charges those who still consent", async () => {
      const { world, store } = vault;
      const uid = world.submit(tasks[0]!.task);
      await new TaskFollower(vault).reconcile(world.task(uid));
      expect(world.vaultsIn(uid, 'reserved')).toEqual([OURS]);
      expect(await takenByStudy()).toBe(BigInt(taken) + world.task(uid).plan!.microRho);
      const charged = [];
      for (const subject of Object.keys(shown.subjects)) {
        const { uses } = await readSubjectUses(store, subject);
        if (uses.some(({ task }) => task === uid)) charged.push(subject);
      }
      expect(charged.toSorted()).toEqual(['Ben', 'Dora', 'Lea', 'MAX', 'P-007a', 'Zoë', 'ann', 'dora', 'Émile']);
    });
});
