/** The Vault that the sixth release left in `testing/release-60317ccb` opens whole, and goes on. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Usage } from '@scs/protocol/governance';
import { aTask, type AdmitCommand } from '@scs/protocol/testing/task.ts';
import { TaskFollower } from '../../tasks/follower.ts';
import { openSlice } from '../../tasks/open-slice.ts';
import { OURS } from '../../testing/a-group.ts';
import { SliceEnclave } from '../../testing/a-slice.ts';
import { aFolder } from '../../testing/a-store.ts';
import {
  manifest,
  OBJECTORS,
  recorded,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '../../testing/releases/format-6.ts';
import { withoutObjectors, type Shown } from '../../testing/releases/objectors.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownToOwners, vaultOf, verdictOn, type ReleasedVault } from '../../testing/releases/released-vault.ts';
import { shownBy } from '../../testing/store-contents.ts';
import { firstBrokenSequence } from '../journaling/table.ts';
import { readSubjectUses } from '../subjects/subject-view.ts';

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT }));
afterAll(() => void vi.useRealTimers());

const released = recorded<Shown>('shown.json');
// Release 6 left out the person who granted and revoked within one month.
const consents = released.summary.consents.with(0, { usage: 'analytics', month: '2026-12', granted: 11, revoked: 1 });
const shown = { ...released, summary: { ...released.summary, consents } };
const tasks = recorded<{ verdict: string; task: AdmitCommand }[]>('tasks.json');

describe.each([
  ['volume', openVolume, shown],
  ['backup', openBackup, { ...shown, ...recorded<object>('shown-restored.json') }],
])('the %s', (_, open, before) => {
  let vault: ReleasedVault;
  beforeAll(async () => {
    const { folder, remove } = await aFolder();
    const world = releasedWorld();
    vault = await vaultOf(await open(releasedStore(world), folder), world, manifest());
    return () => vault.store.close().then(remove);
  }, 120_000);
  const follow = (uid: string): Promise<void> => new TaskFollower(vault).reconcile(vault.world.task(uid));
  const logged = (name: string): AdmitCommand =>
    vault.world.blocks
      .flatMap(({ commands }) => commands.filter((command) => command.type === 'task.admit'))
      .find((command) => command.name === name)!;
  const answerToCount = async (submitter: string, usage: Usage, epsilon: string): Promise<string | undefined> => {
    const { world } = vault;
    const { sql, sqlPlan } = logged('running').spec;
    const task = aTask().by(submitter).usage(usage).epsilon(epsilon).expiring('2026-12-30T09:55:00Z');
    const uid = world.submit(task.with({ query: undefined, sql, sqlPlan }));
    await follow(uid);
    const { parts, rejection } = world.task(uid);
    const part = parts.find((one) => one.vault === OURS);
    return part?.refusal?.code ?? rejection?.code ?? part?.state;
  };

  test('shows its subjects, owners and auditors all that it showed, but for the objectors', async () => {
    const { store } = vault;
    const incidents = store.suspensions.waiting;
    const corrected = withoutObjectors(before, OBJECTORS);
    expect({ ...(await shownBy(store)), ...(await shownToOwners(vault)), incidents }).toMatchObject(corrected);
    expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
  });

  test('C5: its approvals allow the same reports and fits, without renewal', () => {
    expect(tasks.map(({ task }) => [task.name, verdictOn(vault, task)])).toEqual(
      tasks.map(({ task, verdict }) => [task.name, verdict]),
    );
  });

  test('B4: a suspension holds until an owner ends it, and the spent share still counts', async () => {
    expect(await answerToCount('stranger', 'analytics', '0.02')).toBe('SubmitterSuspended');
    await vault.store.suspensions.resume(vault.world.address('stranger'));
    // The share is 17,958 micro-rho, of which 650 are spent. These ask for 17,672 and 17,113.
    expect(await answerToCount('stranger', 'analytics', '0.188')).toBe('ShareExhausted');
    expect(await answerToCount('stranger', 'analytics', '0.185')).toBe('reserved');
  });

  test('B1: a spent year stays spent', async () => {
    expect(await answerToCount('roastery', 'marketing', '0.02')).toBe('BudgetExhausted');
  });

  test('B4: the open reservation serves a restarted slice, and the log has that opening', async () => {
    const { uid } = logged('running');
    const enclave = await SliceEnclave.start(vault.genesisDigest, 'restarted');
    vault.world.block(enclave.ready(uid));
    expect(await openSlice(uid, enclave.sealKey, vault)).toMatchObject({ ok: true });
    expect((await vault.uses.read({ task: uid })).lines).toMatchObject([{ openings: [{ by: 'slice' }] }]);
  });

  test('B4: the open reservation is charged when its Task is cancelled', async () => {
    const { world, store } = vault;
    const { uid } = logged('running');
    world.block({ type: 'task.cancel', uid });
    await follow(uid);
    expect(await store.reservation(uid)).toMatchObject({ state: 'committed' });
  });

  test('C4, C5: a Task that waited is approved, and charges those who still consent', async () => {
    const { world, store, approvals } = vault;
    const waiting = logged('waiting');
    const request = approvals.requests.find(({ state }) => state === 'waiting')!;
    await approvals.decide({ kind: 'approve', number: request.number, parameters: [] });
    await follow(waiting.uid);
    await follow(world.submit(waiting));
    expect(world.vaultsIn(waiting.uid, 'reserved')).toEqual([OURS]);
    const isCharged = async (subject: string): Promise<boolean> =>
      (await readSubjectUses(store, subject)).uses.some(({ task }) => task === waiting.uid);
    expect([await isCharged('ann'), await isCharged('ida')]).toEqual([true, false]);
  });
});
