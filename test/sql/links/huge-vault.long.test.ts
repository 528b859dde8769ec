/**
 * A join over 500 million rows, in simulated time (B4, M1). The Vault cuts one real range, and then
 * lists it 500 times. The real executor says how long it pads that range.
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { explain } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import type { VaultSpec } from '@scs/protocol/resources';
import type { SqlPlan } from '@scs/protocol/sql';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { subjectsParquet } from '@scs/proto';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { demandsOf } from '@scs/executor/demands';
import type { Timer } from '@scs/executor/internal/locked-database.ts';
import { runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { insertRecords } from '@scs/vault/internal/store/records.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { RangeDealer } from '@scs/vault/internal/tasks/ranges/range-dealer.ts';
import { podsOfTask } from '@scs/vault/internal/tasks/slice-estimate.ts';
import { manifestOf, mastersOf, OURS } from '@scs/vault/testing/a-group.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { repeatSegment } from '@scs/vault/testing/many-ranges.ts';
import { plainSegment } from '@scs/vault/testing/store-contents.ts';
import { SHOP } from './shop-vault.ts';

const JOIN = `SELECT sum(quantity) FROM line JOIN orders USING (order_id) WHERE ordered >= '2026-01-01'`;
const SCAN = 'SELECT count(*), sum(quantity) FROM line';
const RANGE = { records: 1_000_000, subjects: 2_000 };
const RANGES = 500;
const WINDOW_MS = 600_000;
/** The slices' machines have half the reference speed. */
const SLOWNESS = 2;
/** Allowances for a pod's start, and for the calls around each range. */
const START_MS = 10_000;
const CALLS_MS = 200;
const OFFERS: VaultSpec['domains'] = SHOP.domains.map((name) => ({ name, usages: ['marketing'], classes: ['query'] }));

let store: VaultStore;
let inputs: PlanInputs;
let rangeMs: number;
let tasks = 0;

/** Submits a statement in a new group, and lets the Vault answer. */
const ask = async (mostPods: number, { executionMs = WINDOW_MS, deadlineSeconds = 7200, text = JOIN } = {}) => {
  const policy = aPolicy();
  const windows = { ...policy.windows, executionMs, maxTaskMs: 7_200_000 };
  const world = new World(aGenesis({ catalogue: SHOP.catalogue, policy: { ...policy, windows } }));
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, domains: OFFERS, sizeBand: 3 })));
  world.fund('roastery', '1000000');
  world.observe();
  const sql = wholePlan(planReport({ text, name: 'statement' }, SHOP.catalogue, await loadPostgres())) as SqlPlan;
  const task = aTask().named(`join-${++tasks}`).sql(sql).quorum(1);
  const uid = world.submit(task.epsilon('0.1').with({ deadlineSeconds, maxFee: '1000' }));
  const { genesis, genesisDigest } = world;
  const manifest = manifestOf({ domains: OFFERS, sizeBand: 3 });
  const context = { store, masters: mastersOf(world), genesis, genesisDigest, manifest, mostPods };
  await new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
  const record = world.task(uid);
  return {
    world,
    record,
    told: record.rejection ? explain(record.rejection) : '',
    pods: await podsOfTask(uid, context),
  };
};

/** Runs the real range under a clock that stands still, and returns the wait that follows. */
const paddingMs = async (plan: Plan): Promise<number> => {
  const limits = { memoryBytes: 512 * 1024 ** 2, threads: 1, timeoutMs: WINDOW_MS };
  let waitedMs = 0;
  const timer: Timer = (ms, fire) => {
    waitedMs = ms;
    if (ms < WINDOW_MS) fire();
    return () => undefined;
  };
  const machine = { now: () => 0, slowness: () => Promise.resolve(SLOWNESS) };
  expect(await runPlan(plan, inputs, limits, timer, undefined, { machine })).toMatchObject({ ok: true });
  return waitedMs;
};

/** The pod that is free first claims the next range. Returns when the last one is done. */
const countingMs = async (pods: number): Promise<number> => {
  const dealer = new RangeDealer();
  const freeAt = Array.from({ length: pods }, () => START_MS);
  for (;;) {
    const pod = freeAt.indexOf(Math.min(...freeAt));
    const claim = { task: 't', snapshot: 's', lead: '0', sealKey: String(pod), counted: [], waitMs: 0 };
    if ((await dealer.claim(claim, RANGES)).range === undefined) return Math.ceil(Math.max(...freeAt));
    freeAt[pod]! += rangeMs + CALLS_MS;
  }
};

/** Says whether the masters still wait for the slice when so many pods have counted all ranges. */
const isInTime = async ({ world, record: { uid }, pods }: Awaited<ReturnType<typeof ask>>): Promise<boolean> => {
  expect(world.task(uid).state).toBe('dispatched');
  world.ready(uid);
  world.advance(await countingMs(pods));
  return world.task(uid).state === 'dispatched';
};

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
beforeAll(async () => {
  const { folder } = ending.adopt(await aFolder(), ({ remove }) => remove());
  store = await openStore(folder, { vault: OURS, ...SHOP });
  ending.defer(() => store.close());
  const orders = RANGE.records / 5;
  const insert = (table: string, column: string, value: string, rows: number): Promise<bigint> =>
    store.write('import receipt', (sql) =>
      insertRecords(
        sql,
        table,
        ['subject', 'producer', `"${table}.order_id"`, `"${table}.${column}"`],
        `SELECT i % ${RANGE.subjects}, 1, i % ${orders}, ${value} FROM range(${rows}) t(i)`,
      ),
    );
  await insert('shop.orders', 'ordered', "DATE '2026-02-01'", orders);
  await insert('shop.line', 'quantity', '1 + i % 7', RANGE.records - orders);

  const { record, pods, told } = await ask(8);
  assert.deepEqual([record.state, pods], ['dispatched', 1], told);
  const { ranges } = await store.snapshotOf((await store.reservation(record.uid))!);
  const only = ranges[0]!.segments[0]!;
  assert.equal(only.rows, RANGE.records);
  inputs = { snapshot: join(folder, 'range.parquet'), eligible: join(folder, 'eligible.parquet') };
  await writeFile(inputs.snapshot, await plainSegment(store, only));
  await writeFile(inputs.eligible, subjectsParquet(Uint32Array.from({ length: RANGE.subjects }, (_, i) => i)));
  rangeMs = await paddingMs(record.plan!);
  await repeatSegment(store, only, RANGES);
  await store.close();
  store = await openStore(folder, { vault: OURS, ...SHOP });
}, 120_000);

test('on eight pods the join fits its window, which one pod would miss', async () => {
  const asked = await ask(8);
  expect(asked.pods).toBe(8);
  expect(await isInTime(asked)).toBe(true);
  expect(await isInTime({ ...(await ask(8)), pods: 1 })).toBe(false);
});

test('on one pod it is refused before any charge, and each piece of advice works', async () => {
  // Even the smallest Vault of the size class, which has about half the ranges, would miss this window.
  const tooShort = { executionMs: Math.floor(0.45 * RANGES * rangeMs) };
  const { record, told } = await ask(1, tooShort);
  expect(record.state).toBe('rejected');
  expect(told).toContain('ReportTooSlow');
  expect(await store.reservation(record.uid)).toBeUndefined();
  const mostPods = Number(/slices\.mostPods to (\d+)/.exec(told)![1]);
  expect(await isInTime(await ask(mostPods, tooShort))).toBe(true);
  const executionMs = 1000 * Number(/windows\.execution to (\d+) s/.exec(told)![1]);
  expect(await isInTime(await ask(1, { executionMs }))).toBe(true);
});

test('a deadline that is too short is named, with one that works', async () => {
  const { told } = await ask(8, { deadlineSeconds: 30 });
  const deadlineSeconds = Number(/: raise the Task's deadlineSeconds to (\d+) s/.exec(told)![1]);
  expect(await isInTime(await ask(8, { deadlineSeconds }))).toBe(true);
});

test('it runs if a smaller Vault of its size class would fit', async () => {
  const { record } = await ask(1, { executionMs: Math.ceil(0.55 * RANGES * rangeMs) });
  expect(record.state).toBe('dispatched');
});

test.each([
  ['a count and a sum of one table', SCAN],
  ['a join of lines with their orders', JOIN],
])('the Vault knows the padding of %s, and the manual has its ceiling', async (name, text) => {
  const plan = (await ask(8, { text })).record.plan!;
  const paddedMs = await paddingMs(plan);
  expect(SLOWNESS * demandsOf(plan).paddedMs(RANGE)).toBeCloseTo(paddedMs);
  const ceilings = [1, 8].map((pods) => Number(((pods * WINDOW_MS) / paddedMs).toPrecision(2)).toLocaleString('en'));
  const manual = await readFile('docs/operate/vault-operations.md', 'utf8');
  expect(manual.split('\n').find((line) => line.includes(name))).toBe(`| ${name} | ${ceilings.join(' | ')} |`);
});
