/** Tests the pool of waiting commands and their callers (N1). */
import { beforeEach, expect, test } from 'vitest';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { releaseCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { bytesOfCommand } from './command-bytes.ts';
import { nameOf, toyCommand } from '../testing/toy-rules.ts';
import { WaitingCommands } from './waiting-commands.ts';

let now = 0;
let commands: WaitingCommands;
beforeEach(() => {
  now = 0;
  commands = new WaitingCommands(0, () => now);
});
const bring = (name: string, from: number): boolean => commands.addFromPeer(bytesOfCommand(toyCommand(name)), from);
const ready = (): string[] => commands.ready().map(({ command }) => nameOf(command));

test('a caller has the whole time, though another master brought the command long before', async () => {
  bring('a', 1);
  now = 8_900;
  const { decision } = commands.addLocal(toyCommand('a'));
  now = 10_000;
  commands.expire();
  expect(commands.withCallers()).toHaveLength(1);
  now = 17_900;
  commands.expire();
  expect(await decision).toMatchObject({ code: 'TimedOut' });
});
test('of a master that brought something untrue one command at a time is offered, but never those with a caller here', () => {
  for (const name of ['lie', 'b', 'c', 'd']) bring(name, 1);
  commands.markDisputed(toyCommand('lie'));
  expect(ready()).toEqual([]);
  void commands.addLocal(toyCommand('d'));
  expect(ready()).toEqual(['d']);
  now = 1_000;
  expect(ready()).toEqual(['lie', 'd']);
});
test('T5: a release is offered, whatever else its bringer has brought', () => {
  const world = World.ready();
  const task = world.runTo(world.submit(aTask()), 'dispatched');
  world.ready(task.uid);
  bring('lie', 1);
  commands.addFromPeer(bytesOfCommand(releaseCommand(world, world.task(task.uid), vaultNames[0]!, 100n)), 1);
  commands.markDisputed(toyCommand('lie'));
  expect(ready()).toEqual(['slice.release']);
});
test('one master can not fill the room of another', () => {
  for (let i = 0; i < 5_000; i += 1) bring(`${i}`, 1);
  expect([bring('more', 1), bring('more', 2), bring('more', 2)]).toEqual([false, true, false]);
});
