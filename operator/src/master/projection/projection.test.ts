/** Tests the projected objects, using records from the real rules (rules N6, G7, T6, T8). */
import { beforeAll, describe, expect, test } from 'vitest';
import { CanonicalAttribute, Domain, OwnAttribute, QueryAttribute } from '@scs/protocol/catalogue';
import {
  decideMessage,
  decodeCanonical,
  entryDigest,
  fromHex,
  hex,
  parseSym,
  sign,
  utf8,
  type Certificate,
  type CertifiedLeaf,
} from '@scs/protocol/core';
import { decodeBatch, encodeSettlementLeaf, rootFromPath } from '@scs/protocol/economy';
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
  TaskStatus,
} from '@scs/protocol/resources';
import { settlementLeafOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { clusterKinds, objectsOfKey, desiredNames, desiredObject, type ProjectionSources } from './cluster-objects.ts';
import { taskConditions, waitingReason } from './conditions.ts';
import { evidenceInConfigMap, evidenceInLog } from './results/result-evidence.ts';
import { resultFiles, sameFiles } from './results/result-files.ts';
import { proofOf } from './results/proof.ts';
import { sameStatus } from './compare-status.ts';
import { readinessConditions, unadmittedStatus } from './readiness.ts';
import { taskStatus } from './task-status.ts';

const committee = { generation: 0n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };
/** The leaf of a world's state with two real votes. */
const leafOf = (world: World, key: string): CertifiedLeaf | undefined => {
  const value = world.state.map.get(key);
  const path = world.state.map.prove(key);
  if (!value || !path) return undefined;
  const stateRoot = hex(world.state.root());
  const head = {
    genesis: world.genesisDigest,
    generation: 0n,
    height: world.height,
    stateRoot,
    block: world.state.must('meta').block,
  };
  const votes = [0, 1].map((master) => ({ master, signature: sign(masterKey(master).seed, decideMessage(head)) }));
  const certificate: Certificate = { head, votes };
  return { key, value: hex(value), siblings: path.siblings.map(hex), certificate };
};
const sourcesOf = (world: World): ProjectionSources => ({
  genesis: world.genesis,
  state: world.state,
  leaf: (key) => leafOf(world, key),
});
const logOf = (world: World) => ({
  state: () => world.state,
  leaf: (key: string) => leafOf(world, key),
});
const evidenceOf = (world: World, record: TaskRecord): Promise<string | undefined> =>
  evidenceInLog(record, async (height) => world.blocks[Number(height) - 1]);

type Stage = readonly [reached: string, record: TaskRecord];
const stages = (): readonly Stage[] => {
  const world = World.ready();
  const task = aTask().named('staged').signed(world.genesis);
  const seen: Stage[] = [];
  const note = (name: string): void => void seen.push([name, world.task(task.uid)]);
  world.block(task);
  note('accepted');
  world.followUp();
  note('resolving');
  world.answer(task.uid, [vaultNames[0]!]);
  note('one answered');
  world.answer(task.uid, vaultNames.slice(1));
  note('dispatched');
  world.ready(task.uid);
  note('enclaves ready');
  world.release(task.uid);
  note('released');
  world.aggregatorReady(task.uid);
  note('aggregator ready');
  world.aggregate(task.uid);
  note('verifying');
  world.followUp();
  note('awaiting');
  world.settle();
  note('completed');
  return seen;
};
let byName: ReadonlyMap<string, TaskRecord>;
beforeAll(() => {
  byName = new Map(stages());
});
const conditionsAt = (stage: string) => taskConditions(byName.get(stage)!);
const brief = (stage: string): string =>
  conditionsAt(stage)
    .map((c) => `${c.type}=${c.status === 'True' ? 'True' : c.reason}`)
    .join(' ');

describe('conditions', () => {
  test.each([
    [
      'accepted',
      'Accepted=True Resolved=Resolving Dispatched=Pending Verified=Pending AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'resolving',
      'Accepted=True Resolved=True Dispatched=WaitingForVaults Verified=Pending AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'dispatched',
      'Accepted=True Resolved=True Dispatched=True Verified=WaitingForEnclaves AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'enclaves ready',
      'Accepted=True Resolved=True Dispatched=True Verified=WaitingForReleases AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'released',
      'Accepted=True Resolved=True Dispatched=True Verified=WaitingForAggregator AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'aggregator ready',
      'Accepted=True Resolved=True Dispatched=True Verified=WaitingForAggregate AwaitingSettlement=Pending Completed=Pending',
    ],
    [
      'awaiting',
      'Accepted=True Resolved=True Dispatched=True Verified=True AwaitingSettlement=True Completed=ChallengeWindowOpen',
    ],
    [
      'completed',
      'Accepted=True Resolved=True Dispatched=True Verified=True AwaitingSettlement=Settled Completed=True',
    ],
  ])('of a task that is %s', (stage, expected) => expect(brief(stage)).toBe(expected));

  test('T6: a task that does not resolve was accepted, and its lock is freed', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('odd').query('nonsense').signed(world.genesis));
    const status = taskStatus(world.task(uid), undefined);
    expect(status.fee).toMatchObject({ locked: '0', charged: '0', freed: '10' });
    expect(status.conditions?.find((c) => c.type === 'Accepted')?.status).toBe('True');
    expect(status.conditions?.find((c) => c.type === 'Resolved')).toMatchObject({
      status: 'False',
      reason: status.reason,
    });
  });

  test('a message names whom it waits for', () =>
    expect(conditionsAt('one answered').find((c) => c.type === 'Dispatched')?.message).toBe(
      `1 of 3 Vaults have answered; waiting for ${vaultNames[1]}, ${vaultNames[2]}.`,
    ));

  test('a wait for the joiner names those who may list slices', () => {
    const record = byName.get('aggregator ready')!;
    const join = { ...record, plan: { ...record.plan, join: {} } } as TaskRecord;
    expect(waitingReason(join).message).toContain("its host and the Vaults' owners can see why");
  });

  test('T6: a task refused at admission was never accepted, and says why', () => {
    const world = World.ready();
    const task = aTask().named('dear').maxFee('5000').signed(world.genesis);
    world.block(task);
    const status = taskStatus(world.task(task.uid), undefined);
    expect(status).toMatchObject({
      state: 'rejected',
      reason: 'EscrowInsufficient',
      fee: { locked: '0', charged: '0', freed: '0' },
    });
    expect(status.conditions?.every((c) => c.reason === 'EscrowInsufficient')).toBe(true);
    expect(status.conditions?.filter((c) => c.status === 'True')).toMatchObject([{ type: 'Stalled' }]);
  });

  test.each([
    ['one answered', 'Reconciling', `waiting for ${vaultNames[1]}`],
    ['dispatched', 'Reconciling', vaultNames[0]!],
    ['enclaves ready', 'Reconciling', vaultNames[0]!],
    ['verifying', 'Reconciling', 'handed over next'],
    ['awaiting', 'Ready', 'can be challenged until'],
    ['completed', 'Ready', 'is final'],
  ])('for Helm and Flux, a task that is %s is only %s', (stage, type, words) =>
    expect(readinessConditions(byName.get(stage)!).filter((c) => c.status === 'True')).toMatchObject([
      { type, message: expect.stringContaining(words) as unknown },
    ]),
  );

  test.each([
    ['WaitingForMasters', 'Reconciling'],
    ['SpecInvalid', 'Stalled'],
  ])("outside the log, %s is %s, and an older build's status is left alone", (reason, type) => {
    const status = unadmittedStatus({ reason, message: '' }, undefined);
    expect(status.conditions?.filter((c) => c.status === 'True')).toMatchObject([{ type }]);
    const older = { conditions: status.conditions?.filter((c) => c.type === 'Accepted') };
    expect(sameStatus(older, status, '', committee)).toBe(true);
  });
});

describe('status', () => {
  test('N6: fits the schema, and is the same whoever computes it', () => {
    const world = World.ready();
    const task = aTask().named('whole').signed(world.genesis);
    const uid = world.submit(task);
    world.runTo(uid, 'dispatched');
    world.ready(uid);
    const record = world.task(uid);
    const status = taskStatus(record, leafOf(world, `task/${uid}`));
    expect(TaskStatus.parse(status)).toEqual(status);
    expect(taskStatus(record, leafOf(world, `task/${uid}`))).toEqual(status);
  });

  test('N6: a proof names the entry by its digest, so that people find the rest of the status; one that carries the entry is as good', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('short').signed(world.genesis));
    world.runTo(uid, 'dispatched');
    const leaf = leafOf(world, `task/${uid}`)!;
    const status = taskStatus(world.task(uid), leaf);
    expect(status.proof).toMatchObject({ value: '', digest: entryDigest(leaf.value) });
    const same = (proof: TaskStatus['proof']) =>
      sameStatus({ ...status, proof }, status, world.genesisDigest, committee);
    const whole = proofOf(leaf)!;
    expect(same(whole)).toBe(true);
    expect(same({ ...whole, value: `${whole.value.slice(0, -2)}00` })).toBe(false);
    expect(same({ ...status.proof!, digest: '0'.repeat(64) })).toBe(false);
    expect(same({ ...whole, value: '00', digest: entryDigest(leaf.value) })).toBe(false);
  });

  test('N6: what masters of an older build wrote is left alone, or both would fix it for ever', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('older').signed(world.genesis));
    world.runTo(uid, 'dispatched');
    const status = taskStatus(world.task(uid), undefined);
    const { deadline, finalDeadline, suppression, ...rest } = status;
    expect([deadline, finalDeadline, suppression]).not.toContain(undefined);
    const older = { ...rest, conditions: status.conditions!.toSorted((a, b) => (a.type < b.type ? -1 : 1)) };
    const same = (found: TaskStatus) => sameStatus(found, status, world.genesisDigest, committee);
    expect(same(older)).toBe(true);
    expect(same({ ...older, conditions: [...taskConditions(world.task(uid))] })).toBe(true);
    expect(same({ ...older, conditions: older.conditions.filter((c) => c.type !== 'Reconciling') })).toBe(false);
    expect(same({ ...older, deadline: '2000-01-01T00:00:00Z' })).toBe(false);
    expect(same({ ...older, conditions: older.conditions.slice(1) })).toBe(false);
  });

  test('N6: an older proof that holds is as good; an altered one, or another word, is not', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('proved').signed(world.genesis));
    const older = taskStatus(world.task(uid), leafOf(world, `task/${uid}`));
    world.observe();
    const newer = taskStatus(world.task(uid), leafOf(world, `task/${uid}`));
    expect(older.proof?.head.height).not.toBe(newer.proof?.head.height);
    const same = (found: TaskStatus) => sameStatus(found, newer, world.genesisDigest, committee);
    expect(same(older)).toBe(true);
    expect(same({ ...older, state: 'completed' })).toBe(false);
    expect(
      same({ ...older, proof: { ...older.proof!, siblings: older.proof!.siblings.map(() => '0'.repeat(64)) } }),
    ).toBe(false);
    const { proof: _, ...unproved } = older;
    expect(same(unproved)).toBe(false);
  });
});

describe('result', () => {
  const completed = (): { world: World; uid: string } => {
    const world = World.ready();
    const uid = world.submit(aTask().named('settled').signed(world.genesis));
    for (const state of ['dispatched', 'verifying', 'awaiting_settlement', 'completed'] as const)
      if (world.task(uid).state !== state) step(world, uid, state);
    return { world, uid };
  };
  const step = (world: World, uid: string, state: string): void => {
    if (state === 'dispatched') world.answer(uid);
    if (state === 'verifying') {
      world.ready(uid);
      world.release(uid);
      world.aggregatorReady(uid);
      world.aggregate(uid);
    }
    if (state === 'awaiting_settlement') world.followUp();
    if (state === 'completed') world.settle();
  };

  test('P3: the files lead from the sealed bytes to the root in the batch', async () => {
    const { world, uid } = completed();
    const record = world.task(uid);
    const files = resultFiles(record, utf8('sealed'), await evidenceOf(world, record), logOf(world));
    expect(Object.keys(files.data ?? {}).toSorted()).toEqual([
      'batch.leaf',
      'envelope.leaf',
      'evidence.json',
      'provisional',
      'settlement.json',
      'task.leaf',
    ]);
    const { index, count, path } = decodeCanonical(utf8(files.data!['settlement.json']!)) as {
      index: number;
      count: number;
      path: string[];
    };
    const batch = decodeCanonical(utf8(files.data!['batch.leaf']!)) as CertifiedLeaf;
    const root = rootFromPath(index, count, encodeSettlementLeaf(settlementLeafOf(record)), path.map(fromHex));
    expect(root && hex(root)).toBe(decodeBatch(fromHex(batch.value)).tasksRoot);
    expect(files.data!['provisional']).toBe('false');
  });

  test.each([
    ['nothing', {}, true],
    ['a leaf', { data: { 'task.leaf': '{}' } }, false],
    ['the evidence', { data: { 'evidence.json': '{}' } }, false],
    ['another file beside', { data: { extra: 'x' } }, false],
    ['the sealed bytes', { binaryData: { 'result.sealed': 'AAAA' } }, false],
  ])(
    'N6: with %s altered, they are written again: %o',
    async (_what, change: { data?: object; binaryData?: object }, same) => {
      const { world, uid } = completed();
      const wanted = resultFiles(
        world.task(uid),
        utf8('sealed'),
        await evidenceOf(world, world.task(uid)),
        logOf(world),
      );
      const found = {
        data: { ...wanted.data, ...change.data },
        binaryData: { ...wanted.binaryData, ...change.binaryData },
      };
      expect(sameFiles(found, wanted, world.genesisDigest, committee)).toBe(same);
    },
  );

  test('N6, X1: the evidence that lies there is believed by its certified digest, so that an old task needs no block out of the archive', async () => {
    const { world, uid } = completed();
    const record = world.task(uid);
    const text = (await evidenceOf(world, record))!;
    expect(evidenceInConfigMap(record, { data: { 'evidence.json': text } })).toBe(text);
    const other = { ...record, evidence: '0'.repeat(64) };
    expect(evidenceInConfigMap(other, { data: { 'evidence.json': text } })).toBeUndefined();
    for (const found of [
      undefined,
      {},
      { data: { 'evidence.json': '{}' } },
      { data: { 'evidence.json': text.slice(1) } },
    ])
      expect(evidenceInConfigMap(record, found)).toBeUndefined();
  });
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
    world.answer(uid);
    world.ready(uid);
    world.release(uid);
    world.aggregatorReady(uid);
    world.aggregate(uid);
    world.followUp();
    world.settle();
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
    for (const key of ['bond/enterprise/', 'credit/', 'conduct/'])
      expect(objectsOfKey(`${key}${world.address('alder')}`, world)).toEqual([['Actor', name]]);
  });
  test('what nobody decided is not wanted', () => {
    const sources = sourcesOf(World.ready());
    for (const kind of clusterKinds) expect(desiredObject(sources, kind, 'made-up-7')).toBeUndefined();
    expect(desiredObject(sources, 'Settlement', 'settlement-1')).toBeUndefined();
  });
});

test('M4: after a failover, the status names the aggregator that took over', () => {
  const [, record] = stages().find(([reached]) => reached === 'dispatched')!;
  const [first, second] = record.aggregators!;
  expect(first).not.toBe(second);
  expect([0, 1].map((aggregator) => taskStatus({ ...record, aggregator }, undefined).aggregator)).toEqual([
    first,
    second,
  ]);
});
