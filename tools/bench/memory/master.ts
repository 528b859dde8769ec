/**
 * Runs the parts of a master that keep state per task, in a separate process. It takes a folder and
 * task counts, and prints a measurement at the start and at each count.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { committeeOf } from '@scs/protocol/log';
import { API_VERSION, SUBMITTED_BY } from '@scs/protocol/resources';
import { realClock, sleep } from '@scs/runtime';
import { Blobs } from '@scs/operator/internal/master/api/blobs.ts';
import { TaskStreams } from '@scs/operator/internal/master/api/task-streams.ts';
import { LoneLog } from '@scs/operator/internal/master/forgetting/testing/lone-master.ts';
import { Projector } from '@scs/operator/internal/master/projection/projector.ts';
import { openStorage } from '@scs/operator/internal/master/storage.ts';
import { TaskIndex } from '@scs/operator/internal/master/task-index.ts';
import { TaskObjects } from '@scs/operator/internal/master/task-objects.ts';
import { until } from '../../cluster/api.ts';
import { diskCluster } from './disk-cluster.ts';
import { BATCH, copyingRules, evidenceAt, original, uidsAt, world } from './settled-copies.ts';

/** All fields except the first two are in bytes. */
export interface MemorySample {
  readonly tasks: number;
  readonly processorMs: number;
  readonly used: number;
  readonly resident: number;
  readonly disk: number;
}

const [folder = '', ...counts] = process.argv.slice(2);
const began = process.cpuUsage();
const { genesis, genesisDigest } = world;
const { namespace, spec } = original;
const file = join(folder, 'log.db');
const storage = openStorage({ folder, genesis: genesisDigest, committee: committeeOf(genesis), master: 0 });
const { disk } = storage;
const cluster = diskCluster(join(folder, 'cluster.db'));
const shared = { ...storage, cluster, clock: realClock, logger: console, committee: committeeOf(genesis) };
const log = new LoneLog({ ...shared, world, rules: copyingRules });
const index = new TaskIndex(log);
const blobs = new Blobs(disk, index, [], console);
void new TaskStreams(log, index, realClock);
const objects: TaskObjects = new TaskObjects({
  ...shared,
  namespaces: [namespace],
  isAdmitted: (uid) => log.state().map.has(`task/${uid}`),
  onChange: (change) => projector.taskChanged(change),
});
const projector = new Projector({
  ...shared,
  log,
  blobs,
  genesis,
  genesisDigest,
  tasks: () => objects,
  blockAt: (height) => Promise.resolve(evidenceAt(height)),
  events: { record: () => {} },
  isCurrent: () => true,
  notAdmitting: () => undefined,
});
projector.start();
while (!objects.isSynced(namespace)) await sleep(10);

const finishBatch = async (): Promise<void> => {
  const uids = uidsAt(log.height() + 1n);
  for (const uid of uids) {
    const metadata = {
      name: uid,
      namespace,
      uid,
      creationTimestamp: new Date().toISOString(),
      annotations: { [SUBMITTED_BY]: 'roastery' },
    };
    await cluster.create({ apiVersion: API_VERSION, kind: 'Task', metadata, spec });
  }
  disk.transaction(false, () => {
    for (const task of uids)
      disk.putBlob({ task, name: `result/${original.sealedResult}`, bytes: new Uint8Array(1024) });
  });
  log.decideNext();
  const isShown = () =>
    Promise.resolve(uids.every((uid) => objects.byUid(uid)?.status?.state === 'completed') || undefined);
  await until('the status of a batch', isShown, { timeoutMs: 60_000, everyMs: 100 });
};
const report = async (): Promise<void> => {
  const { user, system } = process.cpuUsage(began);
  blobs.collectGarbage((uid) => objects.byUid(uid) !== undefined);
  globalThis.gc?.();
  await sleep(500); // buffers are freed after the collection
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  const tasks = Number(log.height()) * BATCH;
  const reading: MemorySample = {
    tasks,
    processorMs: (user + system) / 1000,
    used: heapUsed + external,
    resident: rss,
    disk: statSync(file).size,
  };
  console.log(JSON.stringify(reading));
};

await report();
for (const count of counts) {
  while (Number(log.height()) * BATCH < Number(count)) await finishBatch();
  await report();
}
process.exit();
