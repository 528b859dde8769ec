/** T9: a master forgets, archives and recalls, through crashes, losses and lying peers. */
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { hex, leafFault, utf8 } from '@scs/protocol/core';
import { committeeOf } from '@scs/protocol/log';
import { API_VERSION } from '@scs/protocol/resources';
import { forgottenIn, itemOf } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aWideTask, aWorldOfEnterprises } from '@scs/protocol/testing/many-vaults.ts';
import { closeEpoch } from '@scs/protocol/testing/governance/proposals.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { CloudError } from '@scs/runtime/cloud';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { Archive } from '../log/archive/archive.ts';
import { ArchiveError } from '../log/archive/archive-file.ts';
import { folderStore, type ArchiveStore } from '../log/archive/archive-store.ts';
import { BucketStore, type Bucket } from '../log/archive/bucket-store.ts';
import { openMasterFile } from '../log/storage/sqlite-disk.ts';
import type { ResultConfigMap } from '../projection/results/result-files.ts';
import { openStorage } from '../storage.ts';
import { sweep } from '../sweep.ts';
import type { TaskObject } from '../task-objects.ts';
import { BatchArchivist, type BatchPeer } from './batch-archivist.ts';
import { decodeArchiveBatch, encodeArchiveBatch, unpackArchiveBatch } from './batch-file.ts';
import { ArchiveBatches, viewNow } from './archive-batches.ts';
import { loneMaster, type LoneMaster } from './testing/lone-master.ts';

const HOUR = 3_600_000;
const DAY = 86_400_000;
const world = World.ready(aGenesis({ policy: { ...aPolicy(), epoch: { lengthMs: DAY, retentionMs: HOUR } } }));
const genesis = world.genesisDigest;
const committee = committeeOf(world.genesis);
// Two tasks of one settlement, in two epochs, so that each is in an archive batch of its own.
const kept = world.runTo(world.submit(aTask().named('kept')), 'dispatched').uid;
closeEpoch(world);
const brief = world.submit(
  aTask()
    .named('brief')
    .with({ ttlSecondsAfterFinished: DAY / 1000 }),
);
for (const uid of [kept, brief]) world.runTo(uid, 'awaiting_settlement');
world.settle();
closeEpoch(world);
const keys = [kept, brief].flatMap((uid) => [`task/${uid}`, `envelope/${uid}`]);
const sealedOf = (uid: string): Uint8Array => utf8(`sealed result of ${uid}`);
const { signal } = new AbortController();

/** All that outlives a master's process. */
interface Site {
  readonly folder: string;
  readonly bucket: Map<string, Uint8Array>;
  readonly cluster: MemoryCluster;
}
const root = mkdtempSync(join(tmpdir(), 'scs-forgetting-'));
const running: LoneMaster[] = [];
afterAll(() => {
  for (const { disk } of running) disk.close();
  rmSync(root, { recursive: true });
});
const emptySite = (): Site => ({
  folder: mkdtempSync(join(root, 'site-')),
  bucket: new Map(),
  cluster: new MemoryCluster(),
});
/** A copy of the files of a running master is what `kill -9` would leave at that moment. */
const copyOf = ({ folder, bucket, cluster }: Site): Site => {
  const copy = { ...emptySite(), bucket: new Map(bucket), cluster: new MemoryCluster(cluster.all()) };
  cpSync(folder, copy.folder, { recursive: true });
  return copy;
};

const bucketIn = (objects: Site['bucket'], prefix: string, step: () => void): Bucket => ({
  get: async (name) => {
    const content = objects.get(prefix + name);
    if (!content) throw new CloudError('CloudMissing', name);
    return Uint8Array.from(content);
  },
  put: async (name, chunks) => {
    objects.set(prefix + name, await buffer(Readable.from(chunks)));
    step();
  },
  remove: async (name) => void objects.delete(prefix + name),
  async *list() {},
});
const stepping = (store: ArchiveStore, step: () => void): ArchiveStore => ({
  get: (name) => store.get(name),
  names: () => store.names(),
  put: (name, content) => (step(), store.put(name, content).then(step)),
  drop: (name) => store.drop(name).then(step),
});
/** `step` is called around each write to the volume, the bucket or the cluster. */
const start = (site: Site, { step = (): void => {}, now = world.time + HOUR, homes = {} } = {}) => {
  const { disk, file } = openMasterFile({ file: join(site.folder, 'log.db'), genesis, master: 0 });
  const storeOf = (part: string): BucketStore =>
    new BucketStore(stepping(folderStore(join(site.folder, part)), step), bucketIn(site.bucket, `${part}/`, step));
  const store = storeOf('folds');
  const results = storeOf('results');
  const archiveBatches = new (class extends ArchiveBatches {
    override keep(...command: Parameters<ArchiveBatches['keep']>): void {
      super.keep(...command);
      step();
    }
  })({ file, store, genesis, committee });
  const archive = new Archive({ file, disk, store: storeOf('archive'), genesis, committee });
  const { cluster } = site;
  cluster.onWrite = step;
  const clock = fakeClock(now);
  const master = loneMaster({
    ...homes,
    world,
    disk,
    archive,
    archiveBatches,
    results,
    buckets: [store, results],
    cluster,
    clock,
  });
  master.log.onDecided(step);
  running.push(master);
  return { ...master, clock, site };
};
const archivistOf = (master: LoneMaster, peers: readonly BatchPeer[] = []): BatchArchivist =>
  new BatchArchivist({ ...master, peers, state: () => master.log.state() });
const work = async (master: LoneMaster): Promise<void> => {
  await master.proposer.readState(signal);
  await master.proposer.proposeDue(signal);
  await archivistOf(master).tick(signal);
  await master.check();
  for (const bucket of master.buckets) await bucket.send(signal);
};
const recalled = async (master: LoneMaster) => {
  const view = await master.archiveBatches.recall(viewNow(master.log), keys);
  return keys.map((key) => view.leaf(key)).map((leaf) => leaf && [leaf.value, leafFault(leaf, genesis, committee)]);
};
const CERTIFIED = keys.map((key) => [hex(world.state.map.get(key)!), undefined]);
const taskIn = ({ cluster }: Site, name: string): TaskObject | undefined => cluster.find('Task', name);
const resultIn = ({ cluster }: Site, name: string): ResultConfigMap | undefined =>
  cluster.find('ConfigMap', `${name}-result`);

/** A master that has both tasks and their results, before it has forgotten anything. */
const before = emptySite();
{
  const { log, disk } = start(before);
  for (const block of world.blocks) log.decide(block);
  for (const uid of [kept, brief]) {
    const { name, namespace, spec, sealedResult } = world.task(uid);
    disk.putBlob({ task: uid, name: `result/${sealedResult}`, bytes: sealedOf(uid) });
    const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace, uid }, spec };
    before.cluster.put(task);
  }
  disk.close();
}
const afterwards = async () => {
  const master = start(copyOf(before));
  await work(master);
  return master;
};

test('killed at any step and started again, a master ends as if it had not been', async () => {
  const outcome = async (master: ReturnType<typeof start>) => ({
    forgotten: forgottenIn(master.log.state()),
    leaves: await recalled(master),
    bucket: [...master.site.bucket.keys()].toSorted(),
    onVolume: [
      master.disk.blobTasks(),
      ...['folds', 'results'].map((part) => readdirSync(join(master.site.folder, part))),
    ],
    tasks: ['kept', 'brief'].map((name) => [
      taskIn(master.site, name)?.status?.state,
      taskIn(master.site, name)?.status?.forgotten,
      resultIn(master.site, name)?.binaryData,
      Object.keys(resultIn(master.site, name)?.data ?? {}),
    ]),
  });
  const site = copyOf(before);
  const kills: Site[] = [];
  const unharmed = start(site, { step: () => void kills.push(copyOf(site)) });
  await work(unharmed);
  const expected = await outcome(unharmed);
  expect(expected).toMatchObject({ forgotten: { folds: 2, tasks: 2 }, leaves: CERTIFIED, onVolume: [[], [], []] });
  expect(expected.bucket).toHaveLength(4);
  expect(expected.tasks[0]).toEqual([
    'completed',
    true,
    { 'result.sealed': Buffer.from(sealedOf(kept)).toString('base64') },
    ['evidence.json', 'task.leaf', 'envelope.leaf', 'batch.leaf', 'settlement.json', 'provisional'],
  ]);
  expect(kills.length).toBeGreaterThan(20);
  for (const kill of kills) {
    const again = start(kill, { now: world.time + HOUR + 60_000 });
    await work(again);
    expect(await outcome(again)).toEqual(expected);
  }
});

test('nothing is forgotten before the retention time has passed', async () => {
  const master = start(copyOf(before), { now: world.time });
  await work(master);
  expect(forgottenIn(master.log.state()).folds).toBe(0);
});

describe('the Task of a forgotten record', () => {
  test('gets its deleted result back from the archive', async () => {
    const master = await afterwards();
    const result = resultIn(master.site, 'kept');
    master.site.cluster.remove('ConfigMap', 'kept-result');
    await master.archiveBatches.recheck(0);
    await master.check();
    const identity = { uid: expect.any(String), resourceVersion: expect.any(String) };
    expect(resultIn(master.site, 'kept')).toEqual({ ...result, metadata: { ...result?.metadata, ...identity } });
  });

  test('takes its result along when it is deleted, by its owner or after its time to live (T7)', async () => {
    const master = await afterwards();
    const results = () => [...master.site.bucket.keys()].filter((name) => name.startsWith('results/')).toSorted();
    // This master's clock alone deletes nothing.
    master.clock.advance(DAY);
    await master.check();
    expect(results()).toHaveLength(2);
    master.clock.advance(HOUR);
    master.log.decideNext();
    await master.check();
    expect([taskIn(master.site, 'brief'), results()]).toEqual([undefined, [`results/${kept}.sealed`]]);
    master.site.cluster.remove('Task', 'kept');
    await master.archiveBatches.recheck(0);
    await master.check();
    expect(results()).toEqual([]);
  });

  test('N11: in another home, keeps its result here until that home reports it deleted', async () => {
    const reported = new Set<string>();
    const homes = { home: { serves: () => false }, foreignTasks: { deleted: async () => reported } };
    const master = start({ ...copyOf(before), cluster: new MemoryCluster() }, { homes });
    await work(master);
    expect(hex((await master.results.get(`${kept}.sealed`))!)).toBe(hex(sealedOf(kept)));
    expect([master.disk.blobTasks(), master.site.cluster.all()]).toEqual([[], []]);
    reported.add(kept);
    await master.archiveBatches.recheck(0);
    await master.check();
    expect(await master.results.get(`${kept}.sealed`)).toBeUndefined();
  });

  test('is told from a new Task of the same age', async () => {
    const { archiveBatches, log } = await afterwards();
    const creationTimestamp = new Date(world.genesis.time).toISOString();
    const ask = (uid: string): boolean => archiveBatches.mayHaveForgotten({ uid, creationTimestamp }, log.state());
    expect([kept, 'ab'].map(ask)).toEqual([true, false]);
  });
});

test('N6: a Task that a lying master marks as forgotten keeps its result, and is shown again', async () => {
  const master = start(copyOf(before), { now: world.time });
  const hidden = { ...taskIn(master.site, 'kept')!, status: { forgotten: true } };
  master.site.cluster.put(hidden);
  master.site.cluster.remove('Task', 'brief');
  const stop = new AbortController();
  const objects = {
    byUid: () => undefined,
    read: async (_: string, name: string) => taskIn(master.site, name),
  };
  const sweeping = sweep(
    { ...master, objects, isServed: () => true, proposer: { checkGone: async () => {} } },
    stop.signal,
  );
  await master.clock.untilSleeping();
  stop.abort();
  await sweeping;
  await master.check();
  const { status } = taskIn(master.site, 'kept')!;
  expect([master.disk.blobTasks(), status?.state, status?.forgotten]).toEqual([[kept], 'completed', undefined]);
});

describe('a master that lacks archive batches', () => {
  /**
   * A master that began with a snapshot has the state, and none of the archive batches that led to
   * it.
   */
  const fromSnapshot = async (bucket: Site['bucket'] = new Map()) => {
    const source = await afterwards();
    const site = { ...emptySite(), bucket, cluster: new MemoryCluster(source.site.cluster.all()) };
    const { disk } = openMasterFile({ file: join(site.folder, 'log.db'), genesis, master: 0 });
    disk.append(source.disk.last()!, source.log.state().map.entries());
    disk.close();
    const peer: BatchPeer = { index: 2, archiveBatch: (number) => source.archiveBatches.content(number) };
    return { master: start(site), source, peer };
  };

  test('admits only Tasks that are newer than all forgotten ones', async () => {
    const { archiveBatches, log } = (await fromSnapshot()).master;
    const ask = (time: number): boolean =>
      archiveBatches.mayHaveForgotten({ uid: 'ab', creationTimestamp: new Date(time).toISOString() }, log.state());
    expect([archiveBatches.missing(log.state()), ask(world.genesis.time), ask(world.time + HOUR)]).toEqual([
      2,
      true,
      false,
    ]);
  });

  test.each<[string, (content: Uint8Array, other: Uint8Array) => Uint8Array]>([
    ['another archive batch', (_, other) => other],
    ['a file that is cut off', (content) => content.subarray(0, -20)],
  ])('fetches them from its peers, and does not take %s', async (_, lie) => {
    const { master, peer } = await fromSnapshot();
    const liar: BatchPeer = {
      index: 1,
      archiveBatch: async (n) => lie((await peer.archiveBatch(n))!, (await peer.archiveBatch(3 - n))!),
    };
    await archivistOf(master, [liar]).tick(signal);
    expect(master.archiveBatches.missing(master.log.state())).toBe(2);
    await archivistOf(master, [liar, peer]).tick(signal);
    expect([master.archiveBatches.missing(master.log.state()), await recalled(master)]).toEqual([0, CERTIFIED]);
  });

  test('takes no archive batch whose proofs are false, and no other bytes either', async () => {
    const { master, peer } = await fromSnapshot();
    const id = master.archiveBatches.wanted(master.log.state())[0]!;
    const batch = await unpackArchiveBatch(id, (await peer.archiveBatch(id.number))!);
    const entries = batch.entries.map((entry) => ({ ...entry, path: entry.path.subarray(32) }));
    const certificate = { ...batch.certificate, votes: batch.certificate.votes.slice(1) };
    for (const forged of [{ entries }, { certificate }])
      await expect(
        master.archiveBatches.fill(id, gzipSync(encodeArchiveBatch({ ...batch, ...forged }))),
      ).rejects.toThrow(ArchiveError);
    const plain = encodeArchiveBatch(batch);
    await fc.assert(
      fc.property(fc.nat(plain.length - 1), fc.uint8Array({ maxLength: 8 }), (at, tail) => {
        const cut = Buffer.concat([plain.subarray(0, Math.min(at, plain.length - 9)), tail]);
        expect(() => decodeArchiveBatch(id, cut)).toThrow(ArchiveError);
      }),
    );
  });

  test('finds them in the bucket of its predecessor', async () => {
    const { master } = await fromSnapshot((await afterwards()).site.bucket);
    await archivistOf(master).tick(signal);
    expect(await recalled(master)).toEqual(CERTIFIED);
  });

  test('takes the results from the cluster', async () => {
    const { master, peer } = await fromSnapshot();
    await archivistOf(master, [peer]).tick(signal);
    await master.check();
    expect(hex((await master.results.get(`${kept}.sealed`))!)).toBe(hex(sealedOf(kept)));
  });

  test('notices a damaged file, and fetches it again', async () => {
    const { source, peer } = await fromSnapshot();
    const master = start(copyOf(source.site));
    const name = [...master.site.bucket.keys()].find((key) => key.startsWith('folds/'))!;
    writeFileSync(join(master.site.folder, name), 'rotten');
    await expect(recalled(master)).rejects.toMatchObject({ code: 'ArchiveDamaged' });
    await archivistOf(master, [peer]).tick(signal);
    expect(await recalled(master)).toEqual(CERTIFIED);
  });
});

test('a wide task leaves memory and the state with all its pieces, and comes back whole', async () => {
  const wide = aWorldOfEnterprises(9);
  const record = wide.runTo(wide.submit(aWideTask()), 'completed');
  closeEpoch(wide);
  const open = (folder: string) => {
    const storage = openStorage({
      folder,
      genesis: wide.genesisDigest,
      committee: committeeOf(wide.genesis),
      master: 0,
    });
    return loneMaster({
      ...storage,
      world: wide,
      cluster: new MemoryCluster(),
      clock: fakeClock(wide.time + 7 * DAY),
    });
  };
  const entries = ({ log }: LoneMaster): boolean[] =>
    [...log.state().map.keys()]
      .filter((key) => itemOf(key) === `task/${record.uid}`)
      .map((key) => log.state().map.isEvicted(key));
  const { folder } = emptySite();
  const first = open(folder);
  for (const block of wide.blocks) first.log.decide(block);
  first.disk.close();
  const again = open(folder);
  running.push(again);
  for (const master of [first, again]) expect(new Set(entries(master))).toEqual(new Set([true]));
  await work(again);
  expect(entries(again)).toEqual([]);
  const view = await again.archiveBatches.recall(viewNow(again.log), [`task/${record.uid}`]);
  expect(view.state().get('task', record.uid)).toEqual(record);
});

test('a bucket that fails or alters a file leaves it on the volume', async () => {
  const folder = folderStore(emptySite().folder);
  const sound = bucketIn(new Map(), '', () => {});
  for (const broken of [
    { put: () => Promise.reject(new CloudError('CloudUnavailable', 'down')) },
    { get: async () => Uint8Array.of(2) },
  ]) {
    const store = new BucketStore(folder, { ...sound, ...broken });
    await store.put('file', Uint8Array.of(1));
    await expect(store.send(signal)).rejects.toThrow(/down|another/);
    expect([store.unsent(), await folder.names()]).toEqual([1, ['file']]);
  }
});
