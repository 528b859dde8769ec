/** Tests the cluster-scoped objects, using state from the real rules (rule G7). */
import { describe, expect, test } from 'vitest';
import { CanonicalAttribute, Domain, OwnAttribute, QueryAttribute } from '@scs/protocol/catalogue';
import { parseSym } from '@scs/protocol/core';
import {
  ActorSpec,
  ActorStatus,
  CanonicalAttributeSpec,
  DomainSpec,
  EpochSpec,
  EpochStatus,
  PolicyVersionSpec,
  QueryAttributeSpec,
  QueryAttributeStatus,
  SettlementSpec,
  SettlementStatus,
} from '@scs/protocol/resources';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { moveToVersion } from '@scs/protocol/testing/governance/version-change.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { clusterKinds, desiredNames, desiredObject, objectsOfKey, type ProjectionSources } from './cluster-objects.ts';

const sourcesOf = (world: World): ProjectionSources => ({
  genesis: world.genesis,
  state: world.state,
  leaf: (key) => world.state.map.get(key) && certifiedLeaf(world, key),
});

describe('G7: cluster-scoped objects', () => {
  const schemas = {
    PolicyVersion: PolicyVersionSpec,
    Epoch: EpochSpec,
    Settlement: SettlementSpec,
    Actor: ActorSpec,
    Domain: DomainSpec,
    CanonicalAttribute: CanonicalAttributeSpec,
    QueryAttribute: QueryAttributeSpec,
  };
  test.each([
    ['Domain', Domain],
    ['CanonicalAttribute', CanonicalAttribute],
    ['QueryAttribute', QueryAttribute],
  ] as const)('a %s declares every field of the catalogue, since the API server refuses others', (kind, { shape }) => {
    expect(Object.keys(shape).filter((field) => field !== 'state' && !(field in schemas[kind].shape))).toEqual([]);
  });
  test('one of each kind at least, with names that Kubernetes takes and specs that fit their schema', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('counted').signed(world.genesis));
    world.runTo(uid, 'completed');
    const sources = sourcesOf(world);
    const names = desiredNames(sources);
    expect(new Set(names.map(([kind]) => kind))).toEqual(new Set(clusterKinds));
    for (const [kind, name] of names) {
      expect(name).toMatch(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);
      const wanted = desiredObject(sources, kind, name);
      expect(schemas[kind].parse(wanted?.spec)).toEqual(wanted?.spec);
    }
    const settlement = desiredObject(sources, 'Settlement', 'settlement-1');
    expect(SettlementStatus.parse(settlement?.status)).toEqual(settlement?.status);
    expect(settlement?.status['state']).toBe('finalized');
    const epoch = desiredObject(sources, 'Epoch', 'epoch-0');
    expect(EpochStatus.parse(epoch?.status)).toEqual(epoch?.status);
    const actors = names
      .filter(([kind]) => kind === 'Actor')
      .map(([kind, name]) => desiredObject(sources, kind, name)?.status);
    for (const status of actors) expect(ActorStatus.parse(status)).toEqual(status);
  });
  test('S1, G5: a change of the catalogue shows from the next epoch on, with the leaf that two masters certified', () => {
    const world = World.ready();
    const name = 'age-group';
    const of = () => desiredObject(sourcesOf(world), 'QueryAttribute', name)!;
    const before = of();
    world.block(
      aCatalogueChange(world, [
        { kind: 'move', layer: 'query', name: 'age_group', to: 'deprecated', successor: 'product_group' },
      ]),
    );
    expect([of().spec, of().status['state']]).toEqual([before!.spec, 'active']);
    world.advance(world.genesis.policy.epoch.lengthMs);
    expect(of().spec).toMatchObject({ successor: 'product_group' });
    expect(QueryAttributeStatus.parse(of().status)).toMatchObject({
      state: 'deprecated',
      semanticVersion: world.state.must('meta').semanticVersion,
    });
    expect(of().status['semanticVersion']).not.toBe(before!.status['semanticVersion']);
    const changed = objectsOfKey('semantics/', sourcesOf(world));
    expect(changed).toContainEqual(['QueryAttribute', name]);
    expect(changed).toContainEqual(['Domain', 'retail.purchase']);
  });
  test('S3: a Vault’s own attribute is shown from the epoch that it begins with, under a name that no other object has', () => {
    const world = World.ready();
    const vault = vaultNames[0]!;
    const attributes = [
      OwnAttribute.parse({
        name: 'is_big',
        domain: 'retail.purchase',
        local: 'STORE ID',
        type: 'string',
        kind: 'boolean',
        values: ['1'],
      }),
    ];
    world.block(registerCommand(world, anOffer(vault, { revision: 1, attributes })));
    const shown = () => desiredNames(sourcesOf(world)).filter(([, name]) => name.includes('--'));
    expect(shown()).toEqual([]);
    world.advance(world.genesis.policy.epoch.lengthMs);
    expect(shown()).toEqual([['QueryAttribute', 'alder.shoppers--is-big']]);
    const wanted = desiredObject(sourcesOf(world), 'QueryAttribute', 'alder.shoppers--is-big')!;
    expect(QueryAttributeSpec.parse(wanted.spec)).toEqual(wanted.spec);
    expect(wanted.spec).toMatchObject({
      name: 'alder/shoppers/is_big',
      vault,
      derivation: { kind: 'boolean', from: 'STORE ID' },
    });
    expect(JSON.stringify(wanted.spec)).not.toContain('local/');
    expect(QueryAttributeStatus.parse(wanted.status)).toMatchObject({
      state: 'active',
      proof: { key: `own/${vault}` },
    });
    expect(objectsOfKey(`own/${vault}`, sourcesOf(world))).toEqual(shown());
    expect(objectsOfKey('epoch/1', sourcesOf(world))).toContainEqual(shown()[0]);
    expect(desiredObject(sourcesOf(world), 'QueryAttribute', 'alder.shoppers--nothing')).toBeUndefined();
  });
  test('P1: a batch is shown from its first waiting task on, in each of its states', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('shown').signed(world.genesis));
    world.runTo(uid, 'awaiting_settlement');
    const shown = () => desiredObject(sourcesOf(world), 'Settlement', 'settlement-1');
    expect(shown()).toBeUndefined();
    const { windows, settlement } = world.genesis.policy;
    world.advance(windows.challengeMs);
    expect(shown()).toMatchObject({
      spec: { kind: 'batch', number: 1, taskCount: 1 },
      status: { state: 'collecting' },
    });
    expect(desiredNames(sourcesOf(world))).toContainEqual(['Settlement', 'settlement-1']);
    world.time += settlement.maxDelayMs;
    world.block();
    expect(shown()?.status['state']).toBe('verifying_inputs');
    world.followUp();
    expect(shown()?.status['state']).toBe('finalizing');
    world.observe();
    expect(shown()?.status['state']).toBe('finalized');
  });
  test('K7: node rewards are shown too, with what they give out', () => {
    const world = World.ready();
    world.mint(parseSym('10'));
    world.observe();
    world.advance(world.genesis.policy.epoch.lengthMs);
    const sources = sourcesOf(world);
    expect(desiredNames(sources)).toContainEqual(['Settlement', 'settlement-node-rewards-1']);
    const wanted = desiredObject(sources, 'Settlement', 'settlement-node-rewards-1');
    expect(SettlementSpec.parse(wanted?.spec)).toEqual({ kind: 'node-rewards', number: 1, epoch: 0, taskCount: 0 });
    expect(SettlementStatus.parse(wanted?.status)).toMatchObject({ state: 'finalizing', distributed: '4' });
    world.observe();
    expect(desiredObject(sourcesOf(world), 'Settlement', 'settlement-node-rewards-1')?.status['state']).toBe(
      'finalized',
    );
  });
  test("N3, G3: an enterprise's bond and credits stand in its Actor", () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('credited').signed(world.genesis));
    world.bond({ role: 'enterprise', holder: world.address('alder'), bonded: parseSym('500') });
    world.runTo(uid, 'completed');
    const [, name] = desiredNames(sourcesOf(world)).find(([kind, n]) => kind === 'Actor' && n.startsWith('alder'))!;
    const status = desiredObject(sourcesOf(world), 'Actor', name)?.status;
    expect(ActorStatus.parse(status)).toMatchObject({ state: 'active', bonded: '500', credits: '0.175' });
    const changedBy = (key: string) => objectsOfKey(`${key}${world.address('alder')}`, world);
    for (const key of ['credit/', 'conduct/']) expect(changedBy(key)).toEqual([['Actor', name]]);
    for (const key of ['bond/enterprise/', 'actor/']) {
      expect(changedBy(key)).toContainEqual(['Actor', name]);
      expect(changedBy(key)).toContainEqual(['Domain', 'retail.purchase']);
    }
  });
  test('what nobody decided is not wanted', () => {
    const sources = sourcesOf(World.ready());
    for (const kind of clusterKinds) expect(desiredObject(sources, kind, 'made-up-7')).toBeUndefined();
    expect(desiredObject(sources, 'Settlement', 'settlement-1')).toBeUndefined();
  });
});

test('X4: the active policy shows a version of the protocol that came after the genesis', () => {
  const world = World.ready(aGenesis({ protocolVersion: 10 }));
  const decide = world.block.bind(world);
  let shown: object | undefined;
  world.block = (...commands) => {
    const touched = decide(...commands);
    for (const [kind, name] of touched.flatMap((key) => objectsOfKey(key, world)))
      if (kind === 'PolicyVersion')
        shown = desiredObject({ genesis: world.genesis, state: world.state, leaf: () => undefined }, kind, name);
    return touched;
  };
  moveToVersion(world, 11);
  expect(shown).toMatchObject({ status: { protocolVersion: 11 } });
});
