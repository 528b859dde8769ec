import { beforeEach, expect, test } from 'vitest';
import { fromHex } from '@scs/protocol/core';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { commit, consentCommitment, listOfReceipt, SubjectSet, type SnapshotInput } from '@scs/protocol/task';
import { MastersUnavailable } from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { withPlaces } from '@scs/protocol/testing/many-vaults.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { certifiedTask } from '../masters/certified.ts';
import { TaskFollower } from './follower.ts';
import { openSlice } from './open-slice.ts';
import { storeAndRelease } from './release.ts';
import { aGroup, genesisFor, manifestOf, OTHERS, OURS } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { aFolder, bought, fill, granted, openStore } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import type { ReleaseContext } from './release.ts';
import type { VaultStore } from '../store/vault-store.ts';

let store: VaultStore;
let masters: WorldMasters;
let context: ReleaseContext;
let follower: TaskFollower;
beforeEach(async () => {
  ({ store } = await aFilledStore(['ann', 'bob', 'cem'].map(bought), ['ann', 'bob'].map(granted), OURS));
  ({ masters, context } = aGroup(store));
  follower = new TaskFollower({ ...context, masters, log: silent });
});

const world = () => masters.world;
/** Admitted and resolved; our Vault and the others have answered: dispatched. */
const dispatched = async (task: TaskBuilder = aTask().asking()): Promise<string> => {
  const uid = world().submit(task);
  await follower.reconcile(world().task(uid));
  if (world().task(uid).state === 'resolving') world().answer(uid, OTHERS);
  return uid;
};
const enclaveFor = async (uid: string, name = 'first'): Promise<SliceEnclave> => {
  const enclave = await SliceEnclave.start(world().genesisDigest, name);
  world().block(enclave.ready(uid));
  return enclave;
};
const opened = async (uid: string, enclave: SliceEnclave, held = '') => {
  const slice = await openSlice(uid, enclave.sealKey, context, { held });
  if (!slice.ok) throw new Error(slice.refusal.code);
  return enclave.receive(slice.parts, world().task(uid).envelope!);
};
const snapshotInput = async (uid: string, enclave: SliceEnclave): Promise<SnapshotInput> => {
  const { input } = await opened(uid, enclave);
  if (input.kind !== 'snapshot') throw new Error('stored');
  return input;
};
const refusalOf = async (uid: string, sealKey: string, with_ = context) => {
  const slice = await openSlice(uid, sealKey, with_);
  return slice.ok ? undefined : slice.refusal.code;
};
const ledger = () =>
  store.database.read(
    async (sql) =>
      (
        await sql.rows(
          'SELECT coalesce(sum(reserved), 0)::BIGINT AS reserved, coalesce(sum(spent), 0)::BIGINT AS spent FROM ledger',
        )
      ).map((r) => [r['reserved'], r['spent']])[0],
  );
const part = (uid: string) =>
  world()
    .task(uid)
    .parts.find((p) => p.vault === OURS)!;

test('one slice from question to release: reserved, opened, released, committed (B2, B3, A2)', async () => {
  const uid = await dispatched();
  expect(world().task(uid).state).toBe('dispatched');
  expect(await ledger()).toEqual([250_000n, 0n]);
  const enclave = await enclaveFor(uid);
  const { input, files } = await opened(uid, enclave);
  if (input.kind !== 'snapshot') throw new Error('stored');
  const answered = (commitment: string) => commit('answer', input.consent.nonce, fromHex(commitment));
  expect(answered(input.snapshot.commitment)).toBe(part(uid).snapshotCommitment);
  expect(answered(input.consent.commitment)).toBe(part(uid).consentCommitment);
  expect(consentCommitment(input.consent.nonce, input.consent.receipt)).toBe(input.consent.commitment);
  expect(SubjectSet.fromBytes(files).digest()).toBe(listOfReceipt(input.consent.receipt));
  const computed = await enclave.compute(uid, input, [3n, 4n, 5n]);
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: true });
  expect(part(uid)).toMatchObject({ state: 'released', release: { microRho: 125_000n } });
  expect(await ledger()).toEqual([0n, 250_000n]);
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: true });
  expect(await ledger()).toEqual([0n, 250_000n]);
});

test('A5: in a wide task the Vault needs only its own part, and its release brings the evidence', async () => {
  ({ masters, context } = aGroup(store, withPlaces(genesisFor(12), 9)));
  const more = [1, 2, 3, 4, 5, 6].map((i) => `birch/more-${i}`);
  world().block(...more.map((vault) => registerCommand(world(), anOffer(vault))));
  const uid = world().submit(aTask().asking().maxFee('50'));
  await new TaskFollower({ ...context, masters, log: silent }).reconcile((await certifiedTask(masters, uid))!);
  world().answer(uid);
  const enclave = await enclaveFor(uid);
  const computed = await enclave.compute(uid, await snapshotInput(uid, enclave), [3n, 4n, 5n]);
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: true });
  expect([world().task(uid).wide, part(uid).state]).toEqual([true, 'released']);
});

test('B6: a restarted slice gets what was stored, and the same noise before that', async () => {
  const uid = await dispatched();
  const first = await enclaveFor(uid, 'first');
  const input = await snapshotInput(uid, first);
  const second = await enclaveFor(uid, 'second');
  expect(await refusalOf(uid, first.sealKey)).toBe('EnclaveReplaced');
  const again = await snapshotInput(uid, second);
  expect(again.noiseSeed).toBe(input.noiseSeed);
  const computed = await second.compute(uid, again, [1n, 2n, 3n]);
  expect((await storeAndRelease(computed, context)).ok).toBe(true);
  const third = await enclaveFor(uid, 'third');
  const { input: stored } = await opened(uid, third);
  expect(stored).toMatchObject({ kind: 'stored', output: computed.output });
  expect(await storeAndRelease(await third.compute(uid, again, [9n, 9n, 9n]), context)).toMatchObject({
    ok: false,
    refusal: { code: 'AlreadyStored' },
  });
});

test('A2: a slice that holds the ranges is sent only the list of the eligible', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  const { commitment, nonce } = (await snapshotInput(uid, enclave)).snapshot;
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: 10 });
  const { input, files } = await opened(uid, enclave, commitment);
  expect((input as SnapshotInput).snapshot).toEqual({ commitment, nonce });
  expect(SubjectSet.fromBytes(files).size).toBe(1);
});

test('B3: a lost reply, or no master at all, loses nothing and releases nothing twice', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  const computed = await enclave.compute(uid, await snapshotInput(uid, enclave), [1n, 2n, 3n]);
  masters.before = (call) => {
    if (call === 'submit slice.release') throw new MastersUnavailable(call, undefined);
  };
  await expect(storeAndRelease(computed, context)).rejects.toThrow(MastersUnavailable);
  expect(part(uid).release).toBeUndefined();
  expect(await ledger()).toEqual([250_000n, 0n]);
  await expect(opened(uid, enclave)).rejects.toThrow(MastersUnavailable);
  masters.before = () => undefined;
  masters.after = (command) => {
    if (command.type === 'slice.release') throw new MastersUnavailable('lost', undefined);
  };
  await expect(follower.reconcile(world().task(uid))).rejects.toThrow(MastersUnavailable);
  expect(part(uid).state).toBe('released');
  await follower.reconcile(world().task(uid));
  expect(await ledger()).toEqual([0n, 250_000n]);
});

test('T4, B2: after a cancel decided before the release nothing leaves, and what the slice opened is paid', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  const computed = await enclave.compute(uid, await snapshotInput(uid, enclave), [1n, 2n, 3n]);
  world().block({ type: 'task.cancel', uid });
  world().followUp();
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: false, refusal: { code: 'TooLate' } });
  await follower.reconcile(world().task(uid));
  expect(await ledger()).toEqual([0n, 250_000n]);
  expect(await refusalOf(uid, enclave.sealKey)).toBe('TooLate');
});

test('B2, B3: stored, but cancelled before the receipt was decided: paid, and never sent', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  const computed = await enclave.compute(uid, await snapshotInput(uid, enclave), [1n, 2n, 3n]);
  masters.before = (call) => {
    if (call !== 'submit slice.release') return;
    world().block({ type: 'task.cancel', uid });
    world().followUp();
  };
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: false, refusal: { code: 'TooLate' } });
  expect(await ledger()).toEqual([0n, 250_000n]);
  expect(await store.output(uid)).toBeUndefined();
});

test('C2: a revocation between opening and release keeps the snapshot, and changes the list and the noise', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  const input = await snapshotInput(uid, enclave);
  const computed = await enclave.compute(uid, input, [2n, 0n, 0n]);
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: Date.now() });
  expect(await storeAndRelease(computed, context)).toMatchObject({ ok: false, refusal: { code: 'ConsentChanged' } });
  expect(await ledger()).toEqual([125_000n, 0n]);
  const fresh = await snapshotInput(uid, enclave);
  expect(fresh.snapshot.commitment).toBe(input.snapshot.commitment);
  expect(fresh.noiseSeed).not.toBe(input.noiseSeed);
  expect((await storeAndRelease(await enclave.compute(uid, fresh, [1n, 0n, 0n]), context)).ok).toBe(true);
  expect(await ledger()).toEqual([0n, 125_000n]);
});

test.each`
  rule    | wrong                                 | code
  ${'C5'} | ${'own measurements'}                 | ${'AttestationInvalid'}
  ${'A2'} | ${'a seal key that is not certified'} | ${'EnclaveReplaced'}
  ${'A2'} | ${'no enclave yet'}                   | ${'EnclaveMissing'}
  ${'B2'} | ${'an unknown task'}                  | ${'TaskUnknown'}
`('$rule: $wrong is refused with $code', async ({ wrong, code }: { wrong: string; code: string }) => {
  const uid = await dispatched();
  if (wrong === 'no enclave yet') return expect(await refusalOf(uid, digestOf('x'))).toBe(code);
  const enclave = await enclaveFor(uid);
  if (wrong === 'an unknown task') return expect(await refusalOf('00', enclave.sealKey)).toBe(code);
  if (wrong === 'own measurements')
    return expect(
      await refusalOf(uid, enclave.sealKey, { ...context, manifest: manifestOf({ measurements: ['ee'.repeat(48)] }) }),
    ).toBe(code);
  return expect(await refusalOf(uid, digestOf('another key'))).toBe(code);
});

test('C5: what the Vault did not answer, it does not serve', async () => {
  const uid = await dispatched();
  const enclave = await enclaveFor(uid);
  await store.write('tampering', (sql) => sql.run("UPDATE reservations SET first_snapshot = 'another'"));
  expect(await refusalOf(uid, enclave.sealKey)).toBe('EnvelopeMismatch');
});

test.each`
  rule    | manifest                                                                                 | code
  ${'C5'} | ${{ actors: [] }}                                                                        | ${'ActorNotPermitted'}
  ${'C1'} | ${{ domains: [{ name: 'retail.purchase', usages: ['analytics'], classes: ['query'] }] }} | ${'UsageNotOffered'}
  ${'B4'} | ${{ limits: [{ usage: 'marketing', microRho: '124999.9' }] }}                            | ${'BudgetExhausted'}
`(
  '$rule: a manifest narrower than what is registered refuses with $code',
  async ({ manifest, code }: { manifest: object; code: string }) => {
    follower = new TaskFollower({ ...context, manifest: manifestOf(manifest), masters, log: silent });
    const uid = await dispatched();
    expect(part(uid)).toMatchObject({ state: 'refused', refusal: { code } });
    expect(await ledger()).toEqual([0n, 0n]);
  },
);

test('B4: what is left is refused with asked and left in percent, and with what to change', async () => {
  const narrow = manifestOf({ limits: [{ usage: 'marketing', microRho: '100000' }] });
  follower = new TaskFollower({ ...context, manifest: narrow, masters, log: silent });
  expect(part(await dispatched()).refusal!.message).toBe(
    "the task takes 125 % of this Vault's budget for marketing, and 100 % is left: ask for a smaller epsilon, or wait: budgets come back only when two masters approve it",
  );
});

if (LONG_RUN)
  test('B4: refusals depend on public state only: the same with no subject, none consenting, or all', async () => {
    const answersOf = async (subjects: readonly string[], consenting: readonly string[]): Promise<unknown> => {
      const { folder, remove: removeFolder } = await aFolder();
      const other = await openStore(folder, { vault: OURS });
      if (subjects.length > 0) await fill(other, subjects.map(bought), consenting.map(granted));
      const group = aGroup(other);
      const following = new TaskFollower({ ...group.context, masters: group.masters, log: silent });
      const answers: unknown[] = [];
      for (let i = 0; i < 5; i++) {
        const uid = group.masters.world.submit(aTask().asking().named(`side-channel-${i}`));
        if (group.masters.world.task(uid).state === 'resolving')
          await following.reconcile(group.masters.world.task(uid));
        const { state, parts, rejection } = group.masters.world.task(uid);
        const ours = parts.find((p) => p.vault === OURS);
        answers.push([state, rejection?.code, ours?.state, ours?.refusal]);
      }
      await other.close();
      await removeFolder();
      return answers;
    };
    const nobody = await answersOf([], []);
    expect(await answersOf(['ann', 'bob'], [])).toEqual(nobody);
    expect(await answersOf(['ann', 'bob'], ['ann', 'bob'])).toEqual(nobody);
  });

test('the follower answers what it hears, and ends when told', async () => {
  const stop = new AbortController();
  const running = new TaskFollower({ ...context, masters, log: silent, sweepMs: 10 }).run(stop.signal);
  const uid = world().submit(aTask().asking());
  masters.changed();
  await expect.poll(() => part(uid).state).toBe('reserved');
  world().block({ type: 'task.cancel', uid });
  world().followUp();
  masters.changed();
  await expect.poll(async () => (await store.reservation(uid))?.state).toBe('released');
  stop.abort();
  await running;
});

test('restart: an answer and a receipt that were not sent are sent', async () => {
  const uid = world().submit(aTask().asking());
  masters.before = (call) => {
    if (call === 'submit vault.answer') throw new MastersUnavailable(call, undefined);
  };
  await expect(follower.reconcile(world().task(uid))).rejects.toThrow(MastersUnavailable);
  const before = (await store.reservation(uid))!;
  masters.before = () => undefined;
  await follower.reconcile(world().task(uid));
  expect(part(uid)).toMatchObject({
    state: 'reserved',
    snapshotCommitment: before.firstSnapshot,
    consentCommitment: before.firstConsent,
  });
  expect(await ledger()).toEqual([250_000n, 0n]);
});
