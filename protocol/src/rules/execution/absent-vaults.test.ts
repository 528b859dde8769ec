/** Tasks don't wait long for an absent Vault, and it returns by answering (rule M4). */
import { describe, expect, test } from 'vitest';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { answerCommand, returnCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { isVaultAbsent } from './absent-vaults.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const { answerMs } = aGenesis().policy.windows;
const away = (world: World): string[] => vaultNames.filter((vault) => isVaultAbsent(world.state.must('vault', vault)));
/** A task that these Vaults answer, and nobody else by its deadline. */
const missedBy = (world: World, answering: readonly string[]): void => {
  const uid = world.submit(aTask().quorum(1));
  world.answer(uid, [...answering]);
  world.advance(answerMs);
};
const without = (...missing: string[]): World => {
  const world = World.ready();
  missedBy(
    world,
    vaultNames.filter((vault) => !missing.includes(vault)),
  );
  return world;
};

describe('a Vault that let the answer window of a task pass', () => {
  test('is away: the next task asks it, and goes on as soon as the others have answered', () => {
    const world = without(cedar);
    expect(away(world)).toEqual([cedar]);
    const uid = world.submit(aTask());
    expect(world.vaultsIn(uid, 'asked')).toEqual(vaultNames);
    world.answer(uid, [alder]);
    expect(world.task(uid).state).toBe('resolving');
    world.answer(uid, [birch]);
    expect(world.task(uid)).toMatchObject({ state: 'dispatched', parts: [{}, {}, { state: 'absent' }] });
  });
  test('is waited for where the others are too few', () => {
    const world = without(cedar);
    const uid = world.submit(aTask().quorum(3));
    world.answer(uid, [alder, birch]);
    expect(world.task(uid).state).toBe('resolving');
    world.answer(uid, [cedar]);
    expect(world.task(uid).state).toBe('dispatched');
    expect(away(world)).toEqual([]);
  });
  test('is back with an answer that comes too late for its task, and the next task waits for it', () => {
    const world = without(cedar);
    const uid = world.submit(aTask());
    world.answer(uid, [alder, birch]);
    const late = answerCommand(world, world.task(uid), cedar, world.sequence(cedar));
    world.block(late);
    expect(away(world)).toEqual([]);
    expect(world.task(uid).parts[2]!.state).toBe('absent');
    expect(world.faultOf(late)).toBe('TooLate');
    const next = world.submit(aTask());
    world.answer(next, [alder, birch]);
    expect(world.task(next).state).toBe('resolving');
  });
  test('is not back with an answer after the window: it would be too slow for the next task, too', () => {
    const world = without(cedar);
    const uid = world.submit(aTask());
    world.answer(uid, [alder, birch]);
    world.advance(answerMs);
    expect(world.faultOf(answerCommand(world, world.task(uid), cedar, world.sequence(cedar)))).toBe('TooLate');
    expect(away(world)).toEqual([cedar]);
  });
});

test('after an outage of the masters all Vaults are away, and a task waits for all of them', () => {
  const world = without(...vaultNames);
  expect(away(world)).toEqual(vaultNames);
  const uid = world.submit(aTask().quorum(1));
  world.answer(uid, [alder]);
  world.answer(uid, [birch]);
  expect(world.task(uid).state).toBe('resolving');
  world.answer(uid, [cedar]);
  expect(world.task(uid)).toMatchObject({
    state: 'dispatched',
    parts: [{ state: 'reserved' }, { state: 'reserved' }, { state: 'reserved' }],
  });
});

test('a task with less time than the window makes nobody away', () => {
  const world = World.ready();
  world.submit(aTask().deadline(30));
  world.advance(answerMs * 2);
  expect(away(world)).toEqual([]);
});

describe('M4: a report that the Vault is back', () => {
  test('clears its mark, and the next task waits for it again', () => {
    const world = without(cedar);
    world.block(returnCommand(world, cedar));
    expect(away(world)).toEqual([]);
    const uid = world.submit(aTask());
    world.answer(uid, [alder, birch]);
    expect(world.task(uid).state).toBe('resolving');
  });

  test('needs its own key, and ends no later outage', () => {
    const world = without(cedar);
    expect(world.faultOf(returnCommand(world, cedar, birch))).toBe('SignatureInvalid');
    const report = returnCommand(world, cedar);
    world.block(report);
    missedBy(world, [alder, birch]);
    expect([world.faultOf(report), away(world)]).toEqual(['AlreadyDecided', [cedar]]);
  });
});
