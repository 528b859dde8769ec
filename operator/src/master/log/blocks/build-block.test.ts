import { expect, test } from 'vitest';
import type { Command } from '@scs/protocol/log';
import { aJoin, joiningWorld } from '@scs/protocol/testing/joins.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { rulesOf } from '../../rules.ts';
import { buildBlock } from './build-block.ts';

test('a block resolves one join, and other tasks pass those that wait', () => {
  const world = joiningWorld();
  const rules = rulesOf(world.genesis, world.genesisDigest);
  const tasks = [aJoin(), aJoin(), aTask(), aJoin()].map((task) => task.signed(world.genesis));
  const resolvedByNextBlock = (...commands: Command[]): number[] => {
    const base = { height: world.height + 1n, generation: 0n, parent: '', time: world.time, proposer: 0 };
    const block = buildBlock({ rules, state: world.state, base, commands, refused: () => {} })!;
    world.block(...block.commands);
    return block.commands.flatMap((command) =>
      command.type === 'task.resolve' ? [tasks.findIndex(({ uid }) => uid === command.uid)] : [],
    );
  };
  expect([resolvedByNextBlock(...tasks), resolvedByNextBlock(), resolvedByNextBlock()]).toEqual([[0, 2], [1], [3]]);
  expect(world.state.get('queue', 'next')).toBeUndefined();
});
