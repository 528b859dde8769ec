/** The Vault that the fifth release left in `testing/release-a8b99ffa` opens whole, and goes on. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { aTask, type AdmitCommand } from '@scs/protocol/testing/task.ts';
import { activate } from '../../activation/activate.ts';
import type { WebhookBatch } from '../../activation/webhook.ts';
import { undoImport } from '../../import/delivery/undo.ts';
import { importReports } from '../../import/report.ts';
import { TaskFollower } from '../../tasks/follower.ts';
import { OURS } from '../../testing/a-group.ts';
import { aFolder } from '../../testing/a-store.ts';
import {
  manifest,
  OBJECTORS,
  recorded,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '../../testing/releases/format-5.ts';
import { withoutObjectors, type Shown } from '../../testing/releases/objectors.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownToOwners, vaultOf, verdictOn, type ReleasedVault } from '../../testing/releases/released-vault.ts';
import { shownBy } from '../../testing/store-contents.ts';
import { firstBrokenSequence } from '../journaling/table.ts';
import { readSubjectRecords, readSubjectUses } from '../subjects/subject-view.ts';

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT }));
afterAll(() => void vi.useRealTimers());

const shown = recorded<Shown & { log: unknown }>('shown.json');
const restored = recorded<object>('shown-restored.json');
const verdicts = recorded<{ verdict: string; task: AdmitCommand }[]>('verdicts.json');

describe.each([
  ['volume', openVolume, shown],
  // Release 5 failed to verify a refusal after a restore, so the volume's log is the true one.
  ['backup', openBackup, { ...shown, ...restored, log: shown.log }],
])('the %s', (_, open, before) => {
  let vault: ReleasedVault;
  beforeAll(async () => {
    const { folder, remove } = await aFolder();
    const world = releasedWorld();
    vault = await vaultOf(await open(releasedStore(world), folder), world, manifest());
    return () => vault.store.close().then(remove);
  });
  const follow = (uid: string): Promise<void> => new TaskFollower(vault).reconcile(vault.world.task(uid));

  test('shows its subjects, owners and auditors all that it showed, but for the objectors', async () => {
    // Release 5 wrongly dated the grants of a legal basis before all months.
    const consents = before.summary.consents.map((row) => ({ ...row, month: row.month || '2026-01' }));
    const corrected = withoutObjectors({ ...before, summary: { ...before.summary, consents } }, OBJECTORS);
    expect({ ...(await shownBy(vault.store)), ...(await shownToOwners(vault)) }).toMatchObject(corrected);
    expect(await vault.store.database.read(firstBrokenSequence)).toBeUndefined();
  });

  test('C5: its rules and approvals allow and refuse the same Tasks, without renewal', () => {
    expect(verdicts.map(({ task }) => [task.name, verdictOn(vault, task)])).toEqual(
      verdicts.map(({ task, verdict }) => [task.name, verdict]),
    );
  });

  test('C4, C5: a Task that waited is approved, and charges those who still consent', async () => {
    const { world, store, approvals } = vault;
    const waiting = recorded<AdmitCommand>('waiting-task.json');
    const request = approvals.requests.find(({ state }) => state === 'waiting')!;
    await approvals.decide({ kind: 'approve', number: request.number, parameters: [] });
    await follow(waiting.uid);
    await follow(world.submit(waiting));
    expect(world.vaultsIn(waiting.uid, 'reserved')).toEqual([OURS]);
    const isCharged = async (subject: string): Promise<boolean> =>
      (await readSubjectUses(store, subject)).uses.some(({ task }) => task === waiting.uid);
    expect([await isCharged('ann'), await isCharged('ida')]).toEqual([true, false]);
  });

  test("C5: a submitter's share counts what it has spent", async () => {
    const { world } = vault;
    const codeAt = async (epsilon: string): Promise<string | undefined> => {
      const task = aTask().by('agency').usage('analytics').epsilon(epsilon).quorum(1).choosing(OURS);
      const uid = world.submit(
        task.with({ query: { domain: 'study.visit', where: [] } }).expiring('2026-10-02T00:00:00Z'),
      );
      await follow(uid);
      await follow(uid);
      const [part] = world.task(uid).parts;
      return part?.refusal?.code ?? part?.state;
    };
    // The share is 3,206 micro-rho, of which 1,250 are spent. These ask for 2,450 and 1,800.
    expect([await codeAt('0.07'), await codeAt('0.06')]).toEqual(['ShareExhausted', 'reserved']);
  });

  test('its audience is sent, and a correction is taken back', async () => {
    const { store, uses } = vault;
    const [kept] = (await uses.read({ task: 'diabetics' })).lines;
    const sent: string[] = [];
    const webhook = { send: async (batch: WebhookBatch) => void sent.push(...batch.subjects) };
    await activate(kept!.uid, 'A leaflet', { store, webhook, log: vault.log, now: Date.now });
    expect(sent.toSorted()).toEqual(['ann', 'bob', 'eva', 'hal', 'ida', 'kim']);

    const costs = async (): Promise<unknown[]> =>
      (await readSubjectRecords(store, 'ann', 10))
        .find(({ domain }) => domain === 'study.visit')!
        .records.map((record) => record['study.visit.cost']);
    expect(await costs()).toContain('4200');
    const correction = (await importReports(store)).find(({ file }) => file === 'visits-corrected.csv');
    await undoImport(store, BigInt(correction!.id!), () => undefined);
    expect(new Set(await costs())).toEqual(new Set(['1500', '9419', '17338']));
  });
});
