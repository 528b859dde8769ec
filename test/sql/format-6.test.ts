/** The sixth release's tables, plans and approvals mean what they meant to it (X3, X4, C5). */
import { afterAll, expect, test, vi } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { plannedForApproval } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { partsOf, questionOf, standingOf, withoutLosses, type StatementRequest } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import {
  OBJECTORS,
  recorded,
  recordedText,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '@scs/vault/testing/releases/format-6.ts';
import { letObjectorsGrant } from '@scs/vault/testing/releases/objectors.ts';
import { openVolume } from '@scs/vault/testing/releases/released-stores.ts';
import { StoredSums, type Sums } from './stored-sums.ts';

const postgres = await loadPostgres();
vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT });
const world = releasedWorld();
const { catalogue } = world.genesis;
const { folder, remove } = await aFolder();
const store = await openVolume(releasedStore(world), folder);
afterAll(async () => {
  vi.useRealTimers();
  await store.close();
  await remove();
});
const tasks = recorded<{ verdict: string; task: AdmitCommand; sums: Sums }[]>('tasks.json');

test('S1: the table file gives the catalogue of the genesis', () => {
  expect(withTableFile(recordedText('tables.yaml'), 'tables.yaml', 'CatalogueInvalid')).toEqual(catalogue);
});

// The recorded sums have these people, who count only by a grant of their own.
await letObjectorsGrant(store, OBJECTORS);
const stored = new StoredSums(store, world);
test.each(tasks)('X3: $task.name has the same plan and the same exact sums', async ({ task, sums }) =>
  expect(await stored.of(task)).toEqual(sums),
);

const { requests } = recorded<{ requests: StatementRequest[] }>('shown.json');
const patterns = requests.map((request) => ({ ...request, parts: partsOf(request) }));
const approved = tasks.filter(
  ({ task, verdict }) => verdict === 'allowed' && !/-(sketch|keys|bounds)$/.test(task.name),
);

test.each(approved)('C5: $task.name, planned again, is still approved', ({ task: { name, spec } }) => {
  const released = questionOf(spec, store.vault);
  const { sqlPlan } = plannedForApproval({ text: spec.sql!, name }, released, catalogue, postgres)!;
  expect(standingOf(withoutLosses({ ...released, sqlPlan }), patterns, WRITTEN_AT, tablesOf(catalogue)).state).toBe(
    'approved',
  );
});
