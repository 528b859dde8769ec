import { expect, test } from 'vitest';
import { hex, type CertifiedLeaf } from '@scs/protocol/core';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { deregisterDeletedVaults, type DeletedVaultsContext } from './deleted-vaults.ts';

/** Builds alder's agent with masters faked by a test world. `objects` are its Vaults. */
const agentOf = (world: World, objects: readonly string[], deleting: readonly string[] = []): DeletedVaultsContext => ({
  cluster: new MemoryCluster(
    objects.map((name) => ({
      kind: 'Vault',
      metadata: {
        name,
        namespace: 'alder',
        ...(deleting.includes(name) && { deletionTimestamp: '2026-01-01T00:00:00Z' }),
      },
    })),
  ),
  masters: {
    getLeaf: async (key) => {
      const value = world.state.map.get(key);
      return value && ({ key, value: hex(value) } as CertifiedLeaf);
    },
    submit: async (command) => {
      const code = world.propose(command)[0];
      return code === undefined ? { ok: true, height: world.height } : { ok: false, code, message: '' };
    },
  },
  config: { namespace: 'alder' },
  enterprise: actorKey('alder'),
  genesisDigest: world.genesisDigest,
});
const removed = (world: World): string[] =>
  vaultNames.filter((vault) => world.state.must('vault', vault).removedAt !== undefined);
const { signal } = new AbortController();

test.each<[string, readonly string[], readonly string[], readonly string[]]>([
  ['an object that is there', ['shoppers'], [], []],
  ['one that was deleted', [], [], ['alder/shoppers']],
  ['one that is being deleted', ['shoppers'], ['shoppers'], ['alder/shoppers']],
])('B1: %s', async (_, objects, deleting, expected) => {
  const world = World.ready();
  await deregisterDeletedVaults(agentOf(world, objects, deleting), signal);
  expect(removed(world)).toEqual(expected);
  const { height } = world;
  await deregisterDeletedVaults(agentOf(world, objects, deleting), signal);
  expect(world.height).toBe(height);
});
