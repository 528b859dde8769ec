import { expect, test } from 'vitest';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { answerCommand, readyCommand, releaseCommand, sliceReadyCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { awaitsMore } from './block-delay.ts';

const asked = (world: World, name: string): string =>
  world.submit(aTask().named(name).epsilon('0.02').signed(world.genesis));
const answers = (world: World, uid: string) =>
  vaultNames.map((vault) => answerCommand(world, world.task(uid), vault, 100n));

test('answers wait until the last one of some task is among them', () => {
  const world = World.ready();
  const one = answers(world, asked(world, 'one'));
  const other = answers(world, asked(world, 'other'));
  expect(awaitsMore(world.state, [...one.slice(1), ...other.slice(1)])).toBe(true);
  expect(awaitsMore(world.state, [...one, ...other.slice(1)])).toBe(false);
});

test('an answer does not wait for Vaults whose answers are decided', () => {
  const world = World.ready();
  const uid = asked(world, 'late');
  const [last] = answers(world, uid);
  world.answer(uid, vaultNames.slice(1));
  expect(awaitsMore(world.state, [last!])).toBe(false);
});

test("enclaves wait for each other and for the aggregator's", () => {
  const world = World.ready();
  const uid = asked(world, 'starting');
  world.answer(uid);
  const slices = vaultNames.map((vault) => sliceReadyCommand(world, world.task(uid), vault));
  const { address, name } = world.aggregator(uid);
  const aggregator = readyCommand(world, world.task(uid), 'aggregator', address, name);
  expect(awaitsMore(world.state, slices)).toBe(true);
  expect(awaitsMore(world.state, [aggregator, ...slices.slice(1)])).toBe(true);
  expect(awaitsMore(world.state, [aggregator, ...slices])).toBe(false);
  world.ready(uid);
  expect(awaitsMore(world.state, [aggregator])).toBe(false);
});

test('releases wait for each other, but not beside an enclave that is ready', () => {
  const world = World.ready();
  const uid = asked(world, 'released');
  world.answer(uid);
  const ready = sliceReadyCommand(world, world.task(uid), vaultNames[0]!);
  world.ready(uid);
  const releases = vaultNames.map((vault) => releaseCommand(world, world.task(uid), vault, 100n));
  expect(awaitsMore(world.state, releases.slice(1))).toBe(true);
  expect(awaitsMore(world.state, releases)).toBe(false);
  expect(awaitsMore(world.state, [...releases.slice(1), ready])).toBe(false);
});

test('a word about no task waits for nothing', () => {
  const world = World.ready();
  const before = world.state;
  expect(awaitsMore(before, answers(world, asked(world, 'unknown')).slice(1))).toBe(false);
});
