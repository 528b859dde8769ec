import { expect, test } from 'vitest';
import { signStatement } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import { slashesOf } from '@scs/protocol/testing/challenges.ts';
import { aggregateCommand, enclaveKey } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import type { CommandOutcome } from '../log/log.ts';
import { proposeOrAccuse } from './accuse.ts';

test('G3: an aggregator that signs other parts than were released is refused, and penalized once', async () => {
  const world = World.ready();
  const { uid } = world.runTo(world.submit(aTask()), 'dispatched');
  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  const { address } = world.aggregator(uid);
  const honest = aggregateCommand(world, world.task(uid), address);
  const evidence = { ...honest.aggregate.evidence, inputs: honest.aggregate.evidence.inputs.slice(1) };
  const signature = signStatement(
    enclaveKey(uid, address, 0).seed,
    'aggregate.evidence',
    world.genesisDigest,
    evidence,
  );
  const lie = { ...honest, aggregate: { evidence, signature } };
  const propose = (command: Command): Promise<CommandOutcome> => {
    const [code] = world.propose(command);
    return Promise.resolve(
      code === undefined ? { ok: true, height: world.height } : { ok: false, code, message: code },
    );
  };

  expect(await proposeOrAccuse({ propose }, lie)).toMatchObject({ ok: false, code: 'EvidenceInvalid' });
  await proposeOrAccuse({ propose }, lie);
  expect(slashesOf(world)).toMatchObject([{ offender: address, offence: 'invalid_evidence' }]);
});
