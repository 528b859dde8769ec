/**
 * Tests which key the agent signs with, and that the masters accept it (docs/design/governance.md, "The agent's key").
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { hex, type CertifiedLeaf } from '@scs/protocol/core';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { appointCommand } from '@scs/protocol/testing/statements.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { MemoryCluster } from '../kube/testing/memory-cluster.ts';
import { checkAgentKey, readAgentKey } from './agent-key.ts';
import { deregisterDeletedVaults } from './vaults/deleted-vaults.ts';

const first = testKey('agent 1');
const second = testKey('agent 2');
const alder = actorKey('alder');
const { signal } = new AbortController();

/** Writes the key files as alder's agent pod finds them. */
const read = (files: Readonly<Record<string, string>>, namespace = 'alder') => {
  const keysFolder = mkdtempSync(join(tmpdir(), 'scs-agent-key-'));
  onTestFinished(() => rmSync(keysFolder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(keysFolder, name), `${text}\n`);
  return readAgentKey(aGenesis(), { keysFolder, namespace });
};
const own = { 'agent.key': first.seed };

test('the agent signs with its own key, for the enterprise of its namespace', async () => {
  expect(await read(own)).toEqual({ seed: first.seed, address: alder.address });
});

test.each<[string, Readonly<Record<string, string>>, string, string]>([
  ['no key', {}, 'alder', 'has no agent.key'],
  ['a namespace without an enterprise', own, 'elsewhere', 'no enterprise in namespace elsewhere'],
  ["only the key that moves the enterprise's money", { 'actor.key': alder.seed }, 'alder', 'a key of its own'],
])('%s is told at the start', async (_, files, namespace, sentence) => {
  await expect(read(files, namespace)).rejects.toThrow(sentence);
});

/** Fakes the masters with a test world. */
const mastersOf = (world: World) => ({
  getLeaf: async (key: string) => {
    const value = world.state.map.get(key);
    return value && ({ key, value: hex(value) } as CertifiedLeaf);
  },
  submit: async (command: Parameters<World['propose']>[0]) => {
    const code = world.propose(command)[0];
    return code === undefined
      ? ({ ok: true, height: world.height } as const)
      : ({ ok: false, code, message: '' } as const);
  },
});

test.each`
  appointed          | heard
  ${[]}              | ${false}
  ${[first]}         | ${true}
  ${[first, second]} | ${false}
`('after $appointed.length appointments, the masters hear the agent: $heard', async ({ appointed, heard }) => {
  const world = World.ready();
  for (const [i, { publicKey }] of appointed.entries()) world.block(appointCommand(world, 'alder', publicKey, i + 1));
  const enterprise = await read(own);
  const masters = mastersOf(world);
  const warnings: string[] = [];
  await checkAgentKey(enterprise, masters, (message) => void warnings.push(message), signal);
  expect(warnings).toHaveLength(heard ? 0 : 1);
  // Its Vault was deleted.
  const cluster = new MemoryCluster();
  await deregisterDeletedVaults(
    { cluster, masters, config: { namespace: 'alder' }, enterprise, genesisDigest: world.genesisDigest },
    signal,
  );
  expect(world.state.must('vault', vaultNames[0]!).removedAt !== undefined).toBe(heard);
});

test('an agent that starts before the first block warns of nothing', async () => {
  const warnings: string[] = [];
  await checkAgentKey(
    await read(own),
    { getLeaf: async () => undefined },
    (message) => void warnings.push(message),
    signal,
  );
  expect(warnings).toEqual([]);
});
