import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { moveToVersion } from '@scs/protocol/testing/governance/version-change.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { desiredObject, objectsOfKey } from './cluster-objects.ts';

test('X4: the active policy shows a version of the protocol that came after the genesis', () => {
  const world = World.ready(aGenesis({ protocolVersion: 6 }));
  const decide = world.block.bind(world);
  let shown: object | undefined;
  world.block = (...commands) => {
    const touched = decide(...commands);
    for (const [kind, name] of touched.flatMap((key) => objectsOfKey(key, world)))
      if (kind === 'PolicyVersion')
        shown = desiredObject({ genesis: world.genesis, state: world.state, leaf: () => undefined }, kind, name);
    return touched;
  };
  moveToVersion(world, 7);
  expect(shown).toMatchObject({ status: { protocolVersion: 7 } });
});
