/** N3, C5: an agent signs with a key of its own, which its enterprise appoints and replaces. */
import { describe, expect, test } from 'vitest';
import type { Command } from '../../log/commands.ts';
import { signStatement } from '../../core/statements.ts';
import { Genesis } from '../../governance/genesis.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { actorKey, testKey } from '../../testing/keys.ts';
import { anOffer, appointCommand } from '../../testing/statements.ts';
import { World } from '../../testing/world.ts';
import { revokedTlsKeys } from './agents.ts';

const [alder] = vaultNames as [string];
const enterprise = actorKey('alder');
const first = testKey('agent 1');
const second = testKey('agent 2');
/** The Vault of alder is registered, and then removed, by the agent who has that key. */
const registering = (world: World, seed: string): Command => {
  const offer = anOffer(alder);
  return {
    type: 'vault.register',
    offer,
    signature: signStatement(seed, 'vault.register', world.genesisDigest, offer),
  };
};
const removing = (world: World, seed: string): Command => {
  const statement = { vault: alder, revision: 0 };
  return {
    type: 'vault.remove',
    statement,
    signature: signStatement(seed, 'vault.remove', world.genesisDigest, statement),
  };
};
const appointed = (...keys: readonly { readonly publicKey: string }[]): World => {
  const world = new World();
  keys.forEach(({ publicKey }, i) => world.block(appointCommand(world, 'alder', publicKey, i + 1)));
  return world;
};

test.each`
  appointed          | signer               | heard
  ${[]}              | ${enterprise}        | ${true}
  ${[]}              | ${first}             | ${false}
  ${[first]}         | ${first}             | ${true}
  ${[first]}         | ${enterprise}        | ${true}
  ${[first]}         | ${actorKey('birch')} | ${false}
  ${[first, second]} | ${first}             | ${false}
  ${[first, second]} | ${second}            | ${true}
`('$appointed.length appointments: who speaks for the enterprise', ({ appointed: keys, signer, heard }) => {
  const world = appointed(...keys);
  const expected = heard ? undefined : 'SignatureInvalid';
  expect(world.faultOf(registering(world, signer.seed))).toBe(expected);
  world.block(registering(world, enterprise.seed));
  expect(world.faultOf(removing(world, signer.seed))).toBe(expected);
});

test("an agent's key speaks for its own enterprise alone", () => {
  const world = appointed(first);
  const offer = anOffer(vaultNames[1]!);
  const signature = signStatement(first.seed, 'vault.register', world.genesisDigest, offer);
  expect(world.faultOf({ type: 'vault.register', offer, signature })).toBe('SignatureInvalid');
});

describe('appointments', () => {
  const by =
    (signer: string, number: number, enterpriseName = 'alder') =>
    (world: World) =>
      appointCommand(world, enterpriseName, second.publicKey, number, actorKey(signer).seed);
  test.each<[string, string | undefined, (world: World) => Command]>([
    ['the next one', undefined, by('alder', 2)],
    ['the same again', 'AlreadyDecided', (world) => appointCommand(world, 'alder', first.publicKey, 1)],
    ['another of the same number', 'Conflicts', by('alder', 1)],
    ['one too far', 'Conflicts', by('alder', 3)],
    ["another enterprise's word", 'SignatureInvalid', by('birch', 2)],
    [
      "the present agent's word",
      'SignatureInvalid',
      (world) => appointCommand(world, 'alder', second.publicKey, 2, first.seed),
    ],
    ['for a submitter', 'ActorUnknown', by('roastery', 1, 'roastery')],
    ['for nobody', 'ActorUnknown', by('nobody', 1, 'nobody')],
  ])('%s: %s', (_, code, command) => {
    const world = appointed(first);
    expect(world.faultOf(command(world))).toBe(code);
  });
  test('none comes back after the next', () => {
    const world = appointed(first, second);
    expect(world.faultOf(appointCommand(world, 'alder', first.publicKey, 1))).toBe('Conflicts');
  });
});

describe('G7: a genesis that names the key', () => {
  const { actors } = aGenesis();
  const named = { actors: actors.map((a) => (a.name === 'alder' ? { ...a, agentKey: first.publicKey } : a)) };
  test('begins with it, and the first appointment ends it', () => {
    const world = new World(aGenesis(named));
    expect(world.faultOf(registering(world, first.seed))).toBeUndefined();
    world.block(appointCommand(world, 'alder', second.publicKey, 1));
    expect(world.faultOf(registering(world, first.seed))).toBe('SignatureInvalid');
  });
  test('is valid', () => {
    expect(Genesis.safeParse(aGenesis(named)).success).toBe(true);
  });
});

describe('N10: revoked certificates', () => {
  const ONE = '1'.repeat(64);
  const OTHER = '2'.repeat(64);
  const revoking = (world: World, number: number, revoked: string[]): Command => {
    const statement = { enterprise: enterprise.address, key: first.publicKey, number, revoked };
    return {
      type: 'agent.appoint',
      statement,
      signature: signStatement(enterprise.seed, 'agent.appoint', world.genesisDigest, statement),
    };
  };

  test('stay revoked through later appointments, for their enterprise alone', () => {
    const world = new World();
    world.block(
      revoking(world, 1, [ONE]),
      appointCommand(world, 'alder', second.publicKey, 2),
      revoking(world, 3, [OTHER]),
    );
    expect(revokedTlsKeys(world.state, enterprise.address)).toEqual([ONE, OTHER]);
    expect(revokedTlsKeys(world.state, actorKey('birch').address)).toEqual([]);
  });

  test('are not reported as decided under the number of an appointment that lacked them', () => {
    const world = appointed(first);
    expect(world.try(revoking(world, 1, [ONE]))).toMatchObject({ fault: { code: 'Conflicts' } });
  });
});
