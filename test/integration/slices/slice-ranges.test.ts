/**
 * Slices over a real Vault of several ranges, while people revoke and pods die. Sidecars, executors
 * and the Vault are the real ones, and talk over gRPC.
 */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { fromHex } from '@scs/protocol/core';
import { noiseOutput } from '@scs/protocol/plan';
import { decodeSliceOutput } from '@scs/protocol/task';
import { S3Bucket } from '@scs/runtime/cloud';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { aCatalogueOfNumbers } from '@scs/protocol/testing/genesis.ts';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import { enclaveKey } from '@scs/protocol/testing/statements.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { startEnclave, type SliceOptions, type TestEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { RANGE_LIMITS } from '@scs/vault/internal/store/snapshots/segment-writer.ts';
import type { OutputToStore } from '@scs/vault/internal/store/tasks/task-steps.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { noiseSeed } from '@scs/vault/internal/tasks/noise-seed.ts';
import { openSlice } from '@scs/vault/internal/tasks/open-slice.ts';
import { SegmentBucket } from '@scs/vault/internal/tasks/ranges/segment-bucket.ts';
import { genesisFor, OURS } from '@scs/vault/testing/a-group.ts';
import { SliceEnclave } from '@scs/vault/testing/a-slice.ts';
import { aFolder, DOMAIN, openStore, parquetOf, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { access, Moto, REGION } from '@scs/vault/testing/cloud/moto.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { asking, written } from '../../privacy/questions.ts';
import { allowing, PodOfProcesses } from '../../group/pod-of-processes.ts';
import { aServingVault, type ServingVault } from '../../group/serving-vault.ts';

interface PodOptions extends Pick<SliceOptions, 'measurement' | 'signer'> {
  /** Runs before each round of the executor, with the number of rounds so far. */
  readonly beforeRun?: (runs: number) => Promise<unknown> | undefined;
}
/** `runs` counts the rounds that its executor has finished. */
type PodInProcess = TestEnclave & { readonly runs: () => number };

const PEOPLE = 300;
/** The second program that the policy allows. */
const OTHER_RELEASE = 'ab'.repeat(48);
const coffeeDrinkers = asking({ where: [{ attribute: 'product_group', in: ['coffee'] }] });

let store: VaultStore;
let vault: ServingVault;
let cleanup: AsyncDisposableStack;
/** The Vault gives URLs only while this is set. */
let bucket: SegmentBucket | undefined;
const revoked = new Set<number>();
const pods: PodInProcess[] = [];
let tasks = 0;

/** Each of these people buys three times. Those whose number three divides buy coffee. */
const buy = async (people: string, day: string): Promise<void> => {
  const select = `SELECT 'p' || i AS subject, DATE '${day}' + j::INTEGER AS "purchase.day",
    CASE WHEN i % 3 = 0 THEN 'COFFEE' ELSE 'TEAS' END AS "purchase.commodity",
    CASE WHEN i % 2 = 0 THEN '19-24' ELSE '45-54' END AS "household.age", (37 * i + j) % 9000 AS "purchase.cents",
    '${PRODUCER}' AS producer FROM ${people} t(i), range(3) u(j)`;
  await importRecords(store, DOMAIN, { path: await parquetOf(store, select), format: 'parquet' }, () => undefined);
};
/** These people buy coffee and have consented. One after the other lie far apart. */
const drinkers = Array.from({ length: PEOPLE / 3 }, (_, i) => (3 * 41 * i + 3) % PEOPLE).filter((i) => i % 10 !== 1);
const revoke = async (): Promise<void> => {
  const person = drinkers.find((i) => !revoked.has(i) && i !== 150)!;
  revoked.add(person);
  for (const usage of ['marketing', 'training'] as const)
    await store.consent({ subject: `p${person}`, usage, state: 'revoked', time: Date.now() });
};

beforeAll(async () => {
  cleanup = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  cleanup.defer(remove);
  const catalogue = aCatalogueOfNumbers();
  store = await openStore(folder, { vault: OURS, catalogue, rangeLimits: { ...RANGE_LIMITS, rows: 200 } });
  cleanup.defer(() => store.close());
  await buy(`range(${PEOPLE})`, '2017-03-01');
  const consents = `SELECT 'p' || i AS subject, usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01 00:00:00Z' AS time
    FROM range(${PEOPLE}) t(i), (VALUES ('marketing'), ('training')) u(usage) WHERE i % 10 <> 1`;
  await importConsents(
    store,
    { path: await parquetOf(store, consents), format: 'parquet' },
    Date.now(),
    () => undefined,
  );
  const plain = allowing({ ...genesisFor(400), catalogue });
  const enclave = { ...plain.policy.enclave, measurements: [...plain.policy.enclave.measurements, OTHER_RELEASE] };
  const urlsOf: SegmentBucket['urlsOf'] = async (segments) => bucket?.urlsOf(segments);
  const rowUrls: SegmentBucket['rowUrls'] = (...request) => bucket!.rowUrls(...request);
  vault = cleanup.use(
    await aServingVault(store, { ...plain, policy: { ...plain.policy, enclave } }, { bucket: { urlsOf, rowUrls } }),
  );
  // The first snapshot cuts the ranges. Later changes become further segments of them.
  await dispatched(coffeeDrinkers);
  await store.erase('p150');
  await store.consent({ subject: 'p150', usage: 'marketing', state: 'granted', time: Date.now() });
  await buy('range(0, 300, 25)', '2017-06-01');
});
afterEach(async () => {
  await killAll();
  vault.beforeOutput = () => Promise.resolve();
});
afterAll(() => cleanup.disposeAsync());

const dispatched = (task = coffeeDrinkers): Promise<string> => {
  const { world } = vault;
  const uid = world.submit(task.named(`task-${++tasks}`).maxFee('100'));
  return vault.dispatch(world.task(uid).spec.train ? world.submit(roundCommand(world, uid)) : uid);
};
const pod = async (
  task: string,
  role: SliceOptions['role'],
  { beforeRun, ...options }: PodOptions = {},
): Promise<PodInProcess> => {
  let runs = 0;
  const executor = realExecutor(async (plan, files, limits) => {
    await beforeRun?.(runs);
    return runPlan(plan, files, { ...limits, threads: 1 }).finally(() => runs++);
  });
  const enclave = await startEnclave(vault.group, { ...options, task, role, vault: vault.listening, executor });
  const started = { ...enclave, runs: () => runs };
  pods.push(started);
  return started;
};
const killAll = (): Promise<unknown> => Promise.all(pods.splice(0).map(({ stop }) => stop()));
const unlessFailed = <T>(waiting: Promise<T>): Promise<T> =>
  Promise.race([waiting, ...pods.map(({ failed }) => failed)]);
const snapshotOf = async (uid: string) => store.snapshotOf((await store.reservation(uid))!);
const HANDED_IN = 'the sum of a range was handed in';
const NEVER = new Promise<never>(() => undefined);

/** Starts a helper, and a leading pod that counts nothing before the helper has handed in a sum. */
const withHelper = async (uid: string, role: 'slice' | 'review', options: PodOptions = {}): Promise<void> => {
  const helper = await pod(uid, 'helper');
  await pod(uid, role, { ...options, beforeRun: () => helper.says(HANDED_IN) });
};
/** Holds the released count of coffee drinkers against the truth, under the noise of its list. */
const expectTrueCount = async (uid: string): Promise<void> => {
  const { envelope, plan } = vault.world.task(uid);
  const seed = noiseSeed(store.keys.noiseKey, {
    envelope: envelope!,
    snapshotCommitment: (await snapshotOf(uid)).commitment,
    list: (await store.eligible((await store.reservation(uid))!)).digest(),
    vault: OURS,
  });
  const truth = BigInt(drinkers.length - revoked.size);
  expect(decodeSliceOutput((await store.output(uid))!.output).cells).toEqual(
    noiseOutput(fromHex(seed), [truth], plan!),
  );
};
const reviewOf = async (uid: string, start: () => Promise<unknown>): Promise<string | undefined> => {
  const { world } = vault;
  await killAll();
  await vault.aggregate(uid);
  challenge(world, uid, { target: 'slice', vault: OURS });
  await start();
  await unlessFailed(vault.group.until(() => world.task(uid).reviews?.[0]?.finding !== undefined));
  return world.task(uid).reviews![0]!.finding;
};

const OTHER_QUESTIONS = [
  "a query's audience",
  'a report',
  "a module's vector",
  'the best part',
  'kept features',
  'a vector over kept features',
];
test.each(['two cells of three, with a sum and a mean', ...(LONG_RUN ? OTHER_QUESTIONS : [])])(
  'C2, B6, M1: %s has the same bytes from two pods that subtract as from one on the final list',
  async (title) => {
    const uid = await dispatched(written.find((question) => question.title === title)!.task);
    const offered: OutputToStore[] = [];
    const third = Promise.withResolvers<void>();
    vault.beforeOutput = async (given) => {
      if (offered.push(given) <= 2) return revoke();
      third.resolve();
      throw new Error('the Vault does not store it');
    };
    await withHelper(uid, 'slice');
    await unlessFailed(third.promise);
    await killAll();
    const last = Promise.withResolvers<OutputToStore>();
    vault.beforeOutput = async (given) => last.resolve(given);
    await pod(uid, 'slice');
    await unlessFailed(vault.released(uid));
    const { evidence: _, ...direct } = await last.promise;
    expect({ ...offered[2], evidence: undefined }).toEqual(direct);
    expect(offered[1]!.output).not.toEqual(direct.output);
  },
);

test('C2, H3: the count lacks exactly those who revoked before it was stored, and a review replays it', async () => {
  const uid = await dispatched();
  const { ranges } = await snapshotOf(uid);
  expect(ranges.length).toBeGreaterThan(4);
  expect(ranges.some(({ segments }) => segments.length > 1)).toBe(true);
  let releases = 0;
  vault.beforeOutput = async () => releases++ < 2 && revoke();
  const lead = await pod(uid, 'slice', {
    signer: enclaveKey(uid, OURS, 0),
    beforeRun: (runs) => (runs === 1 ? revoke() : undefined),
  });
  await unlessFailed(vault.released(uid));
  expect(lead.runs()).toBe(ranges.length + 2);
  await expectTrueCount(uid);
  await revoke();
  expect(await reviewOf(uid, () => withHelper(uid, 'review'))).toBe('ReplayMatches');
});

test('M1: when the leading pod dies, its helper seals its sums again, and only the other ranges run', async () => {
  const uid = await dispatched();
  const ranges = (await snapshotOf(uid)).ranges.length;
  const first = await pod(uid, 'slice', { beforeRun: () => NEVER });
  const helper = await pod(uid, 'helper');
  // The first pod has the range that it counts, and the next.
  await helper.says(HANDED_IN, ranges - 2);
  await first.stop();
  const second = await pod(uid, 'slice', { beforeRun: () => helper.says('sealed again') });
  await unlessFailed(vault.released(uid));
  expect(second.runs()).toBeLessThan(ranges);
  await expectTrueCount(uid);
});

test('A2: a helper of another program counts nothing, and one that is not allowed gets no keys', async () => {
  const uid = await dispatched();
  const other = await pod(uid, 'helper', { measurement: OTHER_RELEASE });
  const checked = Promise.withResolvers<void>();
  await pod(uid, 'slice', { beforeRun: () => checked.promise });
  await other.says('is of another program');
  const { sealKey, signKey, attestation } = (
    await SliceEnclave.start(vault.world.genesisDigest, 'unknown', '00'.repeat(48))
  ).ready(uid).statement;
  const lead = vault.world.task(uid).parts.find((part) => part.vault === OURS)!.enclave!;
  expect(
    await openSlice(uid, lead.sealKey, vault.context, { helper: { sealKey, signKey, attestation } }),
  ).toMatchObject({
    refusal: { code: 'AttestationInvalid' },
  });
  checked.resolve();
  await unlessFailed(vault.released(uid));
  expect(other.runs()).toBe(0);
});

if (LONG_RUN)
  test('M1, A2: as processes, a helper is killed, and its sums stand while its open ranges run again', async () => {
    const uid = await dispatched();
    const ranges = (await snapshotOf(uid)).ranges.length;
    await using lead = new PodOfProcesses(vault, uid, 'slice');
    await using helper = new PodOfProcesses(vault, uid, 'helper').startExecutor();
    await helper.says(HANDED_IN);
    await helper[Symbol.asyncDispose]();
    await Promise.race([vault.released(uid), lead.startExecutor().failed]);
    expect(lead.count('work received')).toBeLessThanOrEqual(ranges - helper.count(HANDED_IN));
    await expectTrueCount(uid);
  });

test('A2: slices read from the bucket what earlier ones have read, and from the Vault what it has lost', async () => {
  const moto = await Moto.start();
  cleanup.defer(() => moto.stop());
  await moto.bucket('segments');
  const objects = new S3Bucket({ bucket: 'segments', prefix: 'v/', region: REGION, endpoint: moto.endpoint }, access);
  const names = async (): Promise<string[]> => {
    const found: string[] = [];
    for await (const { name } of objects.list()) found.push(name);
    return found;
  };
  await objects.put('gone.sealed/0', [Uint8Array.of(1)]);
  bucket = new SegmentBucket(store, objects, silent);
  const counted = async (): Promise<PodInProcess> => {
    const uid = await dispatched();
    const lead = await pod(uid, 'slice');
    await unlessFailed(vault.released(uid));
    await expectTrueCount(uid);
    return lead;
  };
  await counted();
  await bucket.sweep();
  expect(await names()).not.toContain('gone.sealed/0');
  const segmentPath = store.segmentPath.bind(store);
  // The name of each file stays, but none can be read.
  store.segmentPath = (segment) => join('/nowhere', segmentPath(segment));
  await counted().finally(() => (store.segmentPath = segmentPath));
  await objects.put((await names())[0]!, [Uint8Array.of(1)]);
  await (await counted()).says('reading from the Vault');
  bucket = undefined;
});
