import { expect, test } from 'vitest';
import { DomainStatus } from '@scs/protocol/resources';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand, removeCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { desiredObject } from './cluster-objects.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];

test('B1: a domain shows who holds its places, who is away, and when the place of one that went is free', () => {
  const world = World.ready();
  const status = () =>
    DomainStatus.parse(
      desiredObject({ genesis: world.genesis, state: world.state, leaf: () => undefined }, 'Domain', 'retail.purchase')
        ?.status,
    );
  expect(status()).toMatchObject({ vaults: 3, away: 0, heldBy: `${alder}, ${birch}, ${cedar}` });

  const uid = world.submit(aTask());
  world.answer(uid, [alder, birch]);
  world.advance(world.genesis.policy.windows.answerMs);
  world.runTo(uid, 'verifying');
  world.block(removeCommand(world, alder));
  expect(status()).toMatchObject({
    vaults: 3,
    away: 1,
    heldBy: `${alder} (gone), ${birch}, ${cedar} (away)`,
    places: [
      { vault: alder, state: 'Gone', freeAfter: ['marketing'] },
      { vault: birch, state: 'Serving' },
      { vault: cedar, state: 'Away' },
    ],
  });
});

test('a domain shows the period that a Vault states', () => {
  const period = { first: '2017-01-01', last: '2017-12-31' };
  const stating = (world: World) => registerCommand(world, anOffer(alder, { revision: 9, period }));
  const world = World.ready();
  world.block(stating(world));
  const log = { genesis: world.genesis, state: world.state, leaf: () => undefined };
  const { places } = DomainStatus.parse(desiredObject(log, 'Domain', 'retail.purchase')?.status);
  expect(places?.map((place) => place.period)).toEqual([period, undefined, undefined]);
});
