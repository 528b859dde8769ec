/**
 * A Vault that its enterprise removed (rules B1, M4), from the second version of the protocol on.
 */
import { describe, expect, test } from 'vitest';
import { signStatement } from '../../core/statements.ts';
import { vaultNames } from '../../testing/genesis.ts';
import { actorKey } from '../../testing/keys.ts';
import { anOffer, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const again = (world: World, vault: string) =>
  registerCommand(world, anOffer(vault, { revision: 1, uid: 'ab', journal: world.state.must('journal', vault) }));

test('tasks stop asking it; registered again, it is asked again', () => {
  const world = World.ready();
  world.block(removeCommand(world, alder));
  expect(world.task(world.submit(aTask())).parts.map(({ vault }) => vault)).toEqual([birch, cedar]);
  world.block(again(world, alder));
  expect(world.task(world.submit(aTask())).parts).toHaveLength(3);
});

describe('C5: who may say so, and of which registration', () => {
  const signed = (world: World, statement: { vault: string; revision: number }, by = 'alder') =>
    ({
      type: 'vault.remove',
      statement,
      signature: signStatement(actorKey(by).seed, 'vault.remove', world.genesisDigest, statement),
    }) as const;
  test.each<[string, string, (world: World) => ReturnType<typeof signed>]>([
    ['another enterprise', 'SignatureInvalid', (w) => signed(w, { vault: alder, revision: 0 }, 'birch')],
    ['a Vault that there never was', 'VaultUnknown', (w) => signed(w, { vault: 'alder/other', revision: 0 })],
    ['a registration to come', 'Conflicts', (w) => signed(w, { vault: alder, revision: 1 })],
  ])('%s is refused: %s', (_, code, command) => {
    const world = World.ready();
    expect(world.faultOf(command(world))).toBe(code);
  });
  test('a second time, and an old statement after it was registered again, are refused', () => {
    const world = World.ready();
    const old = removeCommand(world, alder);
    world.block(old);
    expect(world.faultOf(old)).toBe('AlreadyDecided');
    expect(world.faultOf(registerCommand(world, anOffer(alder)))).toBe('RevisionNotNewer');
    world.block(again(world, alder));
    expect(world.faultOf(old)).toBe('Conflicts');
  });
});

describe('M4: a task under way goes on without it at once', () => {
  const stages: readonly (readonly [string, (world: World, uid: string) => void, readonly string[]])[] = [
    ['before anybody answered', () => undefined, ['refused', 'asked', 'asked']],
    ['when it alone has not answered', (w, uid) => w.answer(uid, [birch, cedar]), ['refused', 'reserved', 'reserved']],
    ['when it alone has answered', (w, uid) => w.answer(uid, [alder]), ['refused', 'asked', 'asked']],
    ['when all have answered', (w, uid) => w.answer(uid), ['late', 'reserved', 'reserved']],
    [
      'when it alone has not delivered',
      (w, uid) => {
        w.answer(uid);
        w.ready(uid);
        w.release(uid, [birch, cedar]);
      },
      ['late', 'released', 'released'],
    ],
  ];
  test.each(stages)('%s', (_, reach, states) => {
    const world = World.ready();
    const uid = world.submit(aTask());
    reach(world, uid);
    world.block(removeCommand(world, alder));
    world.followUp();
    expect(world.task(uid).parts.map(({ state }) => state)).toEqual(states);
    expect(world.task(uid).parts[0]!.refusal?.code).toBe('VaultRemoved');
    // B2: what its enclave may have read is spent.
    const spent = world.task(uid).parts[0]!.enclave ? 125_000n : 0n;
    expect(world.state.must('odometer', `${alder}/marketing/retail.purchase`)).toMatchObject({ reserved: 0n, spent });
    const before = world.time;
    world.answer(uid);
    if (!world.task(uid).survivors) world.runTo(uid, 'verifying');
    else {
      world.aggregatorReady(uid);
      world.aggregate(uid);
    }
    expect([world.task(uid).state, world.time]).toEqual(['verifying', before]);
  });

  test('what it has released counts, and is in the result', () => {
    const world = World.ready();
    const uid = world.submit(aTask());
    world.answer(uid);
    world.ready(uid);
    world.release(uid, [alder]);
    world.block(removeCommand(world, alder));
    world.release(uid, [birch, cedar]);
    expect(world.task(uid).survivors).toEqual([alder, birch, cedar]);
  });
  test.each<[string, (world: World, uid: string) => void]>([
    ['before', () => undefined],
    ['after its dispatch', (world, uid) => world.answer(uid)],
  ])('without a quorum the task ends at once and says why, %s', (_, reach) => {
    const world = World.ready();
    const uid = world.submit(aTask().quorum(3));
    reach(world, uid);
    world.block(removeCommand(world, alder));
    expect(world.task(uid)).toMatchObject({
      state: 'rejected',
      locked: 0n,
      rejection: { code: 'QuorumUnreachable', possible: 2 },
    });
    expect(JSON.stringify(world.task(uid).rejection)).toContain('removed');
  });
});
