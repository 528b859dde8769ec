import { expect, test } from 'vitest';
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { chainOf } from '@scs/protocol/governance';
import type { Command } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aJoin, joiningWorld } from '@scs/protocol/testing/joins.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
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

test.each([0n, 1n, 2n])("N12: others' joins don't hold up a namespace, though master %s resolves none", (liar) => {
  const world = joiningWorld();
  const rules = rulesOf(world.genesis, world.genesisDigest);
  const flood = ['mill', 'press'].flatMap((namespace) => [1, 2, 3].map(() => aJoin().in(namespace)));
  const victim = aJoin().in('bakery');
  world.block(...[...flood, victim].map((task) => task.signed(world.genesis)));
  for (let blocks = 0; blocks < 6; blocks += 1) {
    const base = { height: world.height + 1n, generation: 0n, parent: '', time: world.time, proposer: 0 };
    if (base.height % 3n === liar) world.block();
    else world.block(...buildBlock({ rules, state: world.state, base, commands: [], refused: () => {} })!.commands);
  }
  expect(world.task(victim.uid).state).not.toBe('accepted');
});

test('P3: after an outage in which a submitter could withdraw, a batch follows a new reading', () => {
  const chain = { ...chainOf(aGenesis()), escrowDelaySeconds: 7_200n };
  const world = World.ready(aGenesis({ protocolVersion: NEWEST_PROTOCOL, chain }));
  const rules = rulesOf(world.genesis, world.genesisDigest);
  world.runTo(world.submit(aTask()), 'awaiting_settlement');
  world.advance(6_000);
  const proposedAt = (time: number, ...commands: Command[]): string[] => {
    const base = { height: world.height + 1n, generation: 0n, parent: '', time, proposer: 0 };
    const block = buildBlock({ rules, state: world.state, base, commands, refused: () => {} });
    return (block?.commands ?? []).map(({ type }) => type).filter((type) => type !== 'tick');
  };
  expect(proposedAt(world.time + 600_000)).toEqual(['settlement.batch']);
  const time = world.time + 7_200_000;
  expect(proposedAt(time)).toEqual([]);
  const ledgerVersion = world.state.must('meta').chain!.ledgerVersion + 1n;
  const reading: Command = { type: 'chain.observed', ledgerVersion, time, escrows: [], settled: [] };
  expect(proposedAt(time, reading)).toEqual(['chain.observed', 'settlement.batch']);
});
