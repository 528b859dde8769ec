/**
 * The coupon example through the masters' rules: asked, selected, released, activated; and a Vault
 * that follows a replenishment.
 */
import { beforeEach, expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { audienceNonce, type KeptAudience, type SnapshotInput } from '@scs/protocol/task';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { audienceOf } from '@scs/protocol/plan';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { openSlice } from '../tasks/open-slice.ts';
import { storeAndRelease, type ReleaseContext } from '../tasks/release.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aGroup, OTHERS, OURS } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { bought, granted } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import { activate, listReadyAudiences } from './activate.ts';
import { activationCommands } from './commands.ts';

let store: VaultStore;
let masters: WorldMasters;
let context: ReleaseContext;
let follower: TaskFollower;
beforeEach(async () => {
  ({ store } = await aFilledStore(['ann', 'bob', 'cem'].map(bought), ['ann', 'bob', 'cem'].map(granted), OURS));
  ({ masters, context } = aGroup(store));
  follower = new TaskFollower({ ...context, masters, log: silent });
});

/** Asked for an audience and opened by the slice's enclave. */
const opened = async (): Promise<{ uid: string; enclave: SliceEnclave; input: SnapshotInput }> => {
  const { world } = masters;
  const uid = world.submit(aTask().asking({ audience: { expiresSeconds: 3600 } }));
  await follower.reconcile(world.task(uid));
  world.answer(uid, OTHERS);
  const enclave = await SliceEnclave.start(world.genesisDigest);
  world.block(enclave.ready(uid));
  const slice = await openSlice(uid, enclave.sealKey, context);
  if (!slice.ok) throw new Error(slice.refusal.code);
  const { input } = await enclave.receive(slice.parts, world.task(uid).envelope!);
  if (input.kind !== 'snapshot') throw new Error('stored');
  return { uid, enclave, input };
};
const audience = (input: SnapshotInput, bitmap: string): KeptAudience => ({
  bitmap,
  nonce: audienceNonce(input.noiseSeed),
});
const sent: string[] = [];
const activated = (task: string) =>
  activate(task, 'A coupon for coffee', {
    store,
    webhook: { send: ({ subjects }) => Promise.resolve(void sent.push(...subjects)) },
    log: silent,
    now: () => Date.now(),
  });

test('T1: the Vault’s operator reaches who was selected, once the masters decided the release', async () => {
  const { uid, enclave, input } = await opened();
  expect(audienceOf(input.plan)).toEqual({ expiresSeconds: 3600 });
  const computed = await enclave.compute(uid, input, [3n, 0n, 0n], audience(input, '05'));
  expect(await activated(uid)).toMatchObject({ code: 'AudienceUnknown' });
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: true });
  const { namespace, name } = masters.world.task(uid);
  const door = activationCommands({ store, manifest: {}, keyFolder: undefined, log: silent, now: Date.now });
  expect(await door.list()).toEqual([expect.stringMatching(new RegExp(`^${uid} .* task ${namespace}/${name}$`))]);
  expect(await activated(uid)).toEqual({ ok: true, activated: 2 });
  expect(sent).toHaveLength(2);
  expect(masters.world.task(uid).parts.find(({ vault }) => vault === OURS)!.state).toBe('released');
});

test.each([
  [{ state: 'completed' }, 1],
  [{ state: 'rejected', rejection: { code: 'ChallengeConfirmed', problem: 'A slice lied.' } }, 0],
] as const)('H3: a task that ends as %j leaves %i audiences to activate', async (end, left) => {
  const { uid, enclave, input } = await opened();
  await storeAndRelease(await enclave.compute(uid, input, [3n, 0n, 0n], audience(input, '00')), context);
  await follower.reconcile({ ...masters.world.task(uid), ...end });
  expect(await listReadyAudiences({ store, now: Date.now })).toHaveLength(left);
  expect((await activated(uid)).ok).toBe(left > 0);
});

test.each([
  ['no audience where the plan keeps one', undefined, 'EvidenceInvalid'],
  ['an audience of more subjects than were charged', 'ff', 'AudienceUnfit'],
  ['an audience of another size', '0000', 'AudienceUnfit'],
])('A3: %s is refused', async (_, bitmap, code) => {
  const { uid, enclave, input } = await opened();
  const computed = await enclave.compute(
    uid,
    input,
    [3n, 0n, 0n],
    bitmap === undefined ? undefined : audience(input, bitmap),
  );
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: false, refusal: { code } });
  expect(await store.output(uid)).toBeUndefined();
});

test('A3: an audience other than the one the evidence commits to is refused', async () => {
  const { uid, enclave, input } = await opened();
  const one = await enclave.compute(uid, input, [3n, 0n, 0n], audience(input, '05'));
  const other = await enclave.compute(uid, input, [3n, 0n, 0n], audience(input, '02'));
  const mixed = { ...one, sealedOutput: other.sealedOutput, enc: other.enc };
  expect(await storeAndRelease(mixed, context)).toMatchObject({ ok: false, refusal: { code: 'EvidenceInvalid' } });
});

test('B2: exhausted, refused by the Vault that was not told; replenished with the first task that says so', async () => {
  const { world } = masters;
  const asked = async (): Promise<string> => {
    const uid = world.submit(aTask());
    await follower.reconcile(world.task(uid));
    return uid;
  };
  const first = await asked();
  const record = world.task(first);
  const ask = { submitter: 'x', domain: 'retail.purchase', usage: 'marketing', limit: 500_000n } as const;
  await store.reserve({ ...ask, task: 'other', nonce: 'other', ask: 375_000n });
  await store.commit('other', 375_000n, 1n);
  const before = world.submit(aTask());
  await follower.reconcile(world.task(before));
  expect(world.task(before).parts.find(({ vault }) => vault === OURS)).toMatchObject({
    state: 'refused',
    refusal: { code: 'BudgetExhausted' },
  });
  const later = world.submit(aTask());
  await follower.reconcile({ ...world.task(later), replenished: 1 });
  expect(world.task(later).parts.find(({ vault }) => vault === OURS)!.state).toBe('reserved');
  expect(record.replenished).toBeUndefined();
});

test('B2, C5: by its manifest it follows every second replenishment alone', async () => {
  const { world } = masters;
  const manifest = { ...context.manifest, limits: [{ usage: 'marketing' as const, replenishEvery: 2 }] };
  follower = new TaskFollower({ ...context, manifest, masters, log: silent });
  const ask = { submitter: 'x', domain: 'retail.purchase', usage: 'marketing', limit: 500_000n } as const;
  await store.reserve({ ...ask, task: 'other', nonce: 'other', ask: 400_000n });
  await store.commit('other', 400_000n, 1n);
  const answers: string[] = [];
  for (const replenished of [1, 2, 3]) {
    const uid = world.submit(aTask());
    await follower.reconcile({ ...world.task(uid), replenished });
    answers.push(world.task(uid).parts.find(({ vault }) => vault === OURS)!.state);
  }
  expect(answers).toEqual(['refused', 'reserved', 'reserved']);
});
