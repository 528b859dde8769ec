/** Tests a Task's conditions, status and result, on records from the real rules (N6, T6, T8). */
import { beforeAll, describe, expect, test } from 'vitest';
import { decodeCanonical, entryDigest, fromHex, hex, utf8, type CertifiedLeaf } from '@scs/protocol/core';
import { decodeBatch, encodeSettlementLeaf, rootFromPath } from '@scs/protocol/economy';
import { TaskStatus } from '@scs/protocol/resources';
import { settlementLeafOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { taskConditions, waitingReason } from './conditions.ts';
import { evidenceInConfigMap, evidenceInLog } from './results/result-evidence.ts';
import { resultFiles, sameFiles } from './results/result-files.ts';
import { proofOf } from './results/proof.ts';
import { sameStatus } from './compare-status.ts';
import { readinessConditions, unadmittedStatus } from './readiness.ts';
import { taskStatus } from './task-status.ts';

const committee = { generation: 0n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };
const logOf = (world: World) => ({
  state: () => world.state,
  leaf: (key: string) => world.state.map.get(key) && certifiedLeaf(world, key),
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
    const join = { ...record, plan: { ...record.plan, kind: 'join' } } as TaskRecord;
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
  ])('outside the log, %s is %s', (reason, type) => {
    const status = unadmittedStatus({ reason, message: '' }, undefined);
    expect(status.conditions?.filter((c) => c.status === 'True')).toMatchObject([{ type }]);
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
    const status = taskStatus(record, certifiedLeaf(world, `task/${uid}`));
    expect(TaskStatus.parse(status)).toEqual(status);
    expect(taskStatus(record, certifiedLeaf(world, `task/${uid}`))).toEqual(status);
  });

  test('N6: a proof names the entry by its digest, so that people find the rest of the status; one that carries the entry is as good', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('short').signed(world.genesis));
    world.runTo(uid, 'dispatched');
    const leaf = certifiedLeaf(world, `task/${uid}`);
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

  test('N6: a status is repaired if it lacks or changes anything, but not for the order of its conditions', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('shown').signed(world.genesis));
    world.runTo(uid, 'dispatched');
    const status = taskStatus(world.task(uid), undefined);
    const { deadline, finalDeadline, suppression, ...rest } = status;
    expect([deadline, finalDeadline, suppression]).not.toContain(undefined);
    const sorted = { ...status, conditions: status.conditions!.toSorted((a, b) => (a.type < b.type ? -1 : 1)) };
    const same = (found: TaskStatus) => sameStatus(found, status, world.genesisDigest, committee);
    expect(same(sorted)).toBe(true);
    expect(same(rest)).toBe(false);
    expect(same({ ...sorted, conditions: sorted.conditions.filter((c) => c.type !== 'Reconciling') })).toBe(false);
    expect(same({ ...sorted, deadline: '2000-01-01T00:00:00Z' })).toBe(false);
    expect(same({ ...sorted, conditions: sorted.conditions.slice(1) })).toBe(false);
  });

  test('N6: an sorted proof that holds is as good; an altered one, or another word, is not', () => {
    const world = World.ready();
    const uid = world.submit(aTask().named('proved').signed(world.genesis));
    const sorted = taskStatus(world.task(uid), certifiedLeaf(world, `task/${uid}`));
    world.observe();
    const newer = taskStatus(world.task(uid), certifiedLeaf(world, `task/${uid}`));
    expect(sorted.proof?.head.height).not.toBe(newer.proof?.head.height);
    const same = (found: TaskStatus) => sameStatus(found, newer, world.genesisDigest, committee);
    expect(same(sorted)).toBe(true);
    expect(same({ ...sorted, state: 'completed' })).toBe(false);
    expect(
      same({ ...sorted, proof: { ...sorted.proof!, siblings: sorted.proof!.siblings.map(() => '0'.repeat(64)) } }),
    ).toBe(false);
    const { proof: _, ...unproved } = sorted;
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

test('M4: after a failover, the status names the aggregator that took over', () => {
  const [, record] = stages().find(([reached]) => reached === 'dispatched')!;
  const [first, second] = record.aggregators!;
  expect(first).not.toBe(second);
  expect([0, 1].map((aggregator) => taskStatus({ ...record, aggregator }, undefined).aggregator)).toEqual([
    first,
    second,
  ]);
});
