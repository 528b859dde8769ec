/** B4: one charge buys one computation, under any profile and protocol version. */
import { expect, test } from 'vitest';
import { asCertified } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { aTrainTask, roundCommand } from '@scs/protocol/testing/rounds.ts';
import { IncidentReports } from '../../permissions/incident-reports.ts';
import { MAX_RUNS } from '../../store/tasks/openings.ts';
import { genesisFor, manifestOf, OTHERS, OURS, ROASTERY } from '../../testing/a-group.ts';
import { SliceEnclave } from '../../testing/a-slice.ts';
import { chargesOf } from '../../testing/store-contents.ts';
import { asking, aVaultUnderLiars, type VaultUnderLiars } from '../../testing/under-liars.ts';
import { storeAndRelease } from '../release.ts';
import { journalOpening, refuseChanged, runRefusal } from './reservation-check.ts';
import { ownResolution } from '../../permissions/task-checks.ts';

const firstRound = ({ world }: VaultUnderLiars): string =>
  world.submit(roundCommand(world, world.submit(aTrainTask().epsilon('0.1'))));
const asSecondRound = ({ context }: VaultUnderLiars, first: TaskRecord, model: string): TaskRecord => {
  const round = { ...first.spec.round!, number: 2, from: digestOf(model) };
  const record = { ...first, name: first.name.replace(/1$/, '2'), spec: { ...first.spec, round } };
  const own = ownResolution(record, context);
  if (!own?.ok) throw new Error('the round does not resolve');
  return { ...record, plan: asCertified(own.value.plan, first.plan) };
};

test.each([
  ['a pilot', undefined],
  ['a group with fees', genesisFor(4)],
])('B4: in %s, a reservation serves no other signed question of the same cost', async (_, genesis) => {
  const vault = await aVaultUnderLiars({}, genesis);
  const { world } = vault;
  const restore = await vault.backUp();
  const uid = await vault.dispatch();
  const reserved = world.task(uid);
  const other = world.task(world.submit(asking('0.1', 'tea')));
  await restore();
  vault.swap(uid, other);
  expect(await vault.run(uid)).toBe('TaskChanged');
  expect(await vault.show({ ...other, uid })).toBe('TaskChanged');

  vault.swap(uid, reserved);
  const output = await vault.compute(uid);
  vault.certify({ ...world.task(uid), name: other.name, spec: other.spec, plan: other.plan! });
  expect(await storeAndRelease(output, vault.context)).toMatchObject({ refusal: { code: 'TaskChanged' } });
  vault.swap(uid, reserved);
  expect(await vault.alerts()).toBe(1);
});

test('B4: a round opens for one model and one envelope', async () => {
  const vault = await aVaultUnderLiars();
  const uid = firstRound(vault);
  const first = vault.world.task(uid);
  const second = asSecondRound(vault, first, 'honest');
  vault.certify(second);
  await vault.dispatch(uid);
  expect(await vault.run(uid)).toBe('opened');
  vault.swap(uid, asSecondRound(vault, first, 'forged'));
  expect(await vault.run(uid)).toBe('TaskChanged');
  vault.swap(uid, second, { deadline: 1n });
  expect(await vault.run(uid)).toBe('TaskChanged');
  vault.swap(uid, second);
  expect(await vault.run(uid)).toBe('opened');
});

test('B4: a reservation of release 6 is bound by its first opening', async () => {
  const vault = await aVaultUnderLiars();
  const uid = await vault.dispatch();
  await vault.context.store.database.write((sql) => sql.run('DELETE FROM task_events; DELETE FROM uses'));
  expect(await vault.run(uid)).toBe('opened');
  vault.swap(uid, vault.world.task(vault.world.submit(asking('0.1', 'tea'))));
  expect(await vault.run(uid)).toBe('TaskChanged');
});

test('B4, C2: restarts are limited across a restore, and helpers and recounts are none', async () => {
  const vault = await aVaultUnderLiars();
  const restore = await vault.backUp();
  const uid = await vault.dispatch();
  for (let run = 1; run < MAX_RUNS; run++) expect(await vault.run(uid)).toBe('opened');
  await restore();
  const last = await vault.seat(uid);
  const { signKey, sealKey, attestation } = (await SliceEnclave.start(vault.world.genesisDigest)).ready(uid).statement;
  const helper = { signKey, sealKey, attestation };
  expect([await vault.open(uid, last), await vault.open(uid, last, { helper })]).toEqual(['opened', 'opened']);
  await vault.context.store.consent({ subject: 'ann', usage: 'marketing', state: 'revoked', time: Date.now() });
  expect(await vault.open(uid, last, { held: digestOf('snapshot') })).toBe('opened');
  expect(await chargesOf(vault.context.store)).toEqual([5000n, 5000n]);

  const further = await vault.seat(uid);
  for (const options of [{}, { helper }, { held: digestOf('snapshot') }])
    expect(await vault.open(uid, further, options)).toBe('TooManyRuns');
  const [line] = await vault.lines();
  expect(line?.openings?.map(({ by }) => by)).toEqual([...Array(MAX_RUNS).fill('slice'), 'helper']);
});

test('B6: sending a stored output again is no run', async () => {
  const vault = await aVaultUnderLiars();
  const uid = await vault.dispatch();
  await storeAndRelease(await vault.compute(uid), vault.context);
  for (let run = 0; run <= MAX_RUNS; run++) expect(await vault.run(uid)).toBe('opened');
});

test.each([
  ['open:before', []],
  ['open:uncommitted', [5000n, 5000n, 5000n]],
  ['open:after', [5000n, 5000n, 5000n]],
])('B8: after a crash at %s, a refund follows the journal', async (step, charges) => {
  const vault = await aVaultUnderLiars();
  const uid = await vault.dispatch();
  vault.faults.at = step;
  await expect(vault.run(uid)).rejects.toThrow('died here');
  await vault.show(vault.refunded(uid));
  expect(await chargesOf(vault.context.store)).toEqual(charges);
});

test('B4: runs that overlap count their overruns apart, and the resumed task never runs again', async () => {
  const vault = await aVaultUnderLiars();
  const restore = await vault.backUp();
  const task = firstRound(vault);
  const resolving = vault.world.task(task);
  await vault.dispatch(task);
  const innocent = await vault.dispatch();
  const leads: string[] = [];
  for (let run = 0; run < 3; run++) {
    const enclave = await vault.seat(task);
    await vault.open(task, enclave);
    leads.push(enclave.sealKey);
  }
  const reports = new IncidentReports(vault.context);
  for (const lead of [...leads, '']) await reports.take({ task, pod: '', lead, code: 'CpuOverrun' });
  expect(await vault.run(innocent)).toBe('SubmitterSuspended');
  expect(await vault.context.store.suspensions.resume(ROASTERY)).toHaveLength(3);
  await restore();
  expect([await vault.run(task), await vault.run(innocent)]).toEqual(['TaskStopped', 'opened']);
  expect(await vault.show({ ...asSecondRound(vault, resolving, 'next'), uid: 'ab' })).toBe('TaskStopped');
});

test('B4: a log that is rolled back or forked gets no second run of a finished task', async () => {
  const vault = await aVaultUnderLiars();
  const { world } = vault;
  const resolving = world.task(world.submit(asking()));
  const { uid } = resolving;
  await vault.show(resolving);
  world.answer(uid, OTHERS);
  const dispatched = world.state;
  await storeAndRelease(await vault.compute(uid), vault.context);
  await vault.show({ ...world.task(uid), state: 'completed' });
  world.state = dispatched;
  expect(await vault.run(uid)).toBe('NotReserved');
  expect(await vault.show(resolving)).toBeUndefined();
  expect(await vault.show({ ...resolving, uid: 'ab' })).toBe('NonceReused');
  expect(await vault.show({ ...vault.afterRollback(asking()), uid })).toBe('TaskChanged');
  expect(await chargesOf(vault.context.store)).toEqual([5000n, 5000n, 5000n]);
});

test('C5: a limit that the owner lowers stops a reserved task', async () => {
  const { context, dispatch, run } = await aVaultUnderLiars();
  const uid = await dispatch();
  context.manifest = manifestOf({ ...context.manifest, limits: [{ usage: 'marketing', microRho: '0' }] });
  expect(await run(uid)).toBe('BudgetExhausted');
});

test('B4: only an open reservation computes, and an older copy of the volume journals nothing for it', async () => {
  const { context, world, dispatch } = await aVaultUnderLiars();
  const { store } = context;
  const record = world.task(world.submit(asking()));
  const opening = { what: 'slice', run: 'first', isRecount: false } as const;
  const { state } = world;
  const journal = await store.journal();
  world.state = state.put('journal', OURS, { sequence: 99n, head: digestOf('later') });
  expect(await journalOpening(record, opening, context)).toMatchObject({ code: 'JournalBehind' });
  expect(await refuseChanged(record.uid, { envelope: 'ab' }, context)).toMatchObject({ code: 'TaskChanged' });
  expect(await store.journal()).toEqual(journal);

  world.state = state;
  expect(await journalOpening(record, opening, context)).toMatchObject({ code: 'NotReserved' });
  const reservation = (await store.reservation(await dispatch(record.uid)))!;
  expect(runRefusal(reservation, context)).toBeUndefined();
  expect(runRefusal({ ...reservation, state: 'committed' }, context)?.code).toBe('NotReserved');
});
