/** The masters' real rules end a Task, and their real status carries its proof. */
import { expect, test } from 'vitest';
import { genesisDigest } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '@scs/protocol/testing/rounds.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { sameStatus } from '@scs/operator/internal/master/projection/compare-status.ts';
import { cancellationProof } from '@scs/operator/internal/master/projection/results/cancellation-proof.ts';
import { taskStatus } from '@scs/operator/internal/master/projection/task-status.ts';
import { GENESIS, ServedMasters } from '@scs/operator/internal/signer/testing/served-masters.ts';

const shown = (world: World, uid: string, isOfSigner = true): Task => {
  const record = world.task(uid);
  const { name, namespace, spec } = record;
  const status = taskStatus(record, certifiedLeaf(world, `task/${uid}`), isOfSigner);
  return { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace, uid }, spec, status };
};

/** Runs a Task that needs all three Vaults, and lets its time run out after `work`. */
const ended = (work: (world: World, uid: string) => unknown, task = aTask()) => {
  const world = World.ready(GENESIS);
  const uid = world.submit(task.quorum(3));
  work(world, uid);
  world.advance(3_600_000);
  return { world, uid, task: shown(world, uid) };
};
const failureOf = async (task: Task) => (await (await ServedMasters.start()).connect()).failure(task);
const oneIsAway = (world: World, uid: string): void => world.answer(uid, vaultNames.slice(1));

test.each<[string, (world: World, uid: string) => unknown, boolean, boolean]>([
  ['a Vault is away', oneIsAway, true, true],
  ['no slice starts', (world, uid) => world.runTo(uid, 'dispatched'), true, true],
  ['a Vault lags behind', (world, uid) => world.refuse(uid, vaultNames[0]!, 'CatalogueUnknown'), true, true],
  ['an owner declines', (world, uid) => world.refuse(uid, vaultNames[0]!, 'ApprovalDeclined'), true, false],
  [
    'a slice has started',
    (world, uid) => world.ready(world.runTo(uid, 'dispatched').uid, vaultNames.slice(2)),
    false,
    true,
  ],
])('if %s, the failure is free or passing as the record says', async (_, work, isFree, isPassing) => {
  const { task } = ended(work);
  expect([task.status?.fee?.charged, await failureOf(task)]).toMatchObject(['0', { isFree, isPassing }]);
});

test('an escrow that is too small needs a person', async () => {
  const { task } = ended(() => undefined, aTask().with({ maxFee: '99999999' }));
  expect(await failureOf(task)).toMatchObject({ reason: 'EscrowInsufficient', isFree: true, isPassing: false });
});

test.each(['roastery', 'master'])('the rejected copy that %s makes of a paid Task is not free', async (user) => {
  const world = World.ready(GENESIS);
  const { name, namespace, spec } = world.runTo(world.submit(aTask()), 'awaiting_settlement');
  const copy = world.submit({ type: 'task.admit', uid: 'c0', name, namespace, spec, user });
  expect(await failureOf(shown(world, copy))).toMatchObject({ isFree: false });
});

test('a status without its own certified, final record proves nothing', async () => {
  const { world, uid, task } = ended(oneIsAway);
  const proof = task.status!.proof!;
  const other = World.ready(GENESIS);
  const running = shown(other, other.submit(aTask()));
  const { value } = certifiedLeaf(other, `task/${running.metadata.uid}`);
  const lies: Task[] = [
    shown(world, uid, false),
    { ...task, metadata: { ...task.metadata, uid: 'c0' } },
    { ...task, status: { ...task.status, proof: { ...proof, votes: proof.votes.slice(0, 1) } } },
    { ...running, status: { state: 'rejected', proof: { ...running.status!.proof!, value } } },
    { ...running, status: { state: 'rejected', proof: { ...running.status!.proof!, value: proof.value } } },
  ];
  for (const lie of lies) expect(await failureOf(lie)).toBeUndefined();
});

test('the other masters put back a record that one has taken out of the status', () => {
  const { world, uid, task } = ended(oneIsAway);
  const { status } = shown(world, uid, false);
  expect(sameStatus(status, task.status!, genesisDigest(GENESIS), committeeOf(GENESIS))).toBe(false);
});

test.each([true, false])("a training is free only if its first round's record says so: %s", async (isFree) => {
  const served = await ServedMasters.start();
  const masters = await served.connect();
  const world = aWorldForTraining(GENESIS);
  const parent = world.submit(aTrainTask().quorum(3));
  const round = world.submit(roundCommand(world, parent));
  if (isFree) oneIsAway(world, round);
  else world.ready(world.runTo(round, 'dispatched').uid);
  world.advance(3_600_000);
  expect(await masters.failure(shown(world, parent))).toBeUndefined();
  served.objects.put(shown(world, round));
  expect(await masters.failure(shown(world, parent))).toMatchObject({ reason: 'RoundFailed', isFree, isPassing: true });
});

test('an expired signature is free only in the first object that had it, and not on the word of one home', async () => {
  const earlier = World.ready(GENESIS);
  const { name, namespace, spec } = earlier.task(earlier.submit(aTask()));
  const world = World.ready(GENESIS);
  world.advance(Date.parse(spec.authorization!.expiry) - GENESIS.time);
  const task = shown(world, world.submit({ type: 'task.admit', uid: 'c0', name, namespace, spec, user: 'roastery' }));
  const masters = await (await ServedMasters.start()).connect();
  const reason = 'AuthorizationExpired';
  expect(await masters.failure(task, 'c0')).toMatchObject({ reason, isFree: true, isPassing: true });
  for (const other of ['c1', undefined]) expect(await masters.failure(task, other)).toMatchObject({ isFree: false });

  const vouched = { ...world.task('c0'), rateUnits: 1 };
  const state = world.state.put('task', 'c0', vouched);
  const leaf = certifiedLeaf(Object.assign(world, { state }), 'task/c0');
  const inHome = { ...task, status: taskStatus(vouched, leaf, true) };
  expect(await masters.failure(inHome, 'c0')).toMatchObject({ reason, isFree: false });
});

test.each([
  ['query', true],
  ['query', false],
  ['training', true],
  ['training', false],
])('a cancelled %s is free only if no slice has started: %s', async (kind, isFree) => {
  const served = await ServedMasters.start();
  const masters = await served.connect();
  const world = kind === 'query' ? World.ready(GENESIS) : aWorldForTraining(GENESIS);
  const uid = world.submit(kind === 'query' ? aTask() : aTrainTask());
  const working = kind === 'query' ? uid : world.submit(roundCommand(world, uid));
  if (!isFree) world.ready(world.runTo(working, 'dispatched').uid);
  const { name, spec } = world.task(uid);
  const step = { name, signature: spec.authorization!.signature };
  const publish = () =>
    served.objects.put(cancellationProof(world.task(uid), { leaf: (key) => certifiedLeaf(world, key) }));
  expect(await masters.cancellation(step)).toBeUndefined();
  publish();
  expect(await masters.cancellation(step)).toBeUndefined();
  world.block({ type: 'task.cancel', uid });
  publish();
  expect(await masters.cancellation(step)).toMatchObject({ reason: 'Cancelled', isFree });
  expect(await masters.cancellation({ name, signature: 'another' })).toBeUndefined();
});
