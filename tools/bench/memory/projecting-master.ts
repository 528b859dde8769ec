/**
 * Wires up the parts of a master that keep state per task, so that their memory can be measured.
 * Each block settles a batch of copied tasks, whose status the projector writes to the cluster.
 */
import { committeeOf } from '@scs/protocol/log';
import { API_VERSION, SUBMITTED_BY } from '@scs/protocol/resources';
import { sleep, type Clock } from '@scs/runtime';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { Blobs } from '@scs/operator/internal/master/api/blobs.ts';
import { TaskStreams } from '@scs/operator/internal/master/api/task-streams.ts';
import { LoneLog } from '@scs/operator/internal/master/forgetting/testing/lone-master.ts';
import { Projector } from '@scs/operator/internal/master/projection/projector.ts';
import { openStorage } from '@scs/operator/internal/master/storage.ts';
import { TaskIndex } from '@scs/operator/internal/master/task-index.ts';
import { TaskObjects } from '@scs/operator/internal/master/task-objects.ts';
import { until } from '../../cluster/api.ts';
import { BATCH, copyingRules, evidenceAt, original, uidsAt, world } from './settled-copies.ts';

interface ProjectingMaster {
  /** The number of finished tasks. */
  readonly finished: () => number;
  readonly finishUpTo: (count: number) => Promise<void>;
  readonly collectBlobs: () => ReturnType<Blobs['collectGarbage']>;
  readonly stop: () => Promise<void>;
}

const createTask = (cluster: Cluster, uid: string): Promise<unknown> => {
  const { namespace, spec } = original;
  const metadata = {
    name: uid,
    namespace,
    uid,
    creationTimestamp: new Date().toISOString(),
    annotations: { [SUBMITTED_BY]: 'roastery' },
  };
  return cluster.create({ apiVersion: API_VERSION, kind: 'Task', metadata, spec });
};

export const projectingMaster = async (folder: string, cluster: Cluster, clock: Clock): Promise<ProjectingMaster> => {
  const { genesis, genesisDigest } = world;
  const { namespace } = original;
  const storage = openStorage({ folder, genesis: genesisDigest, committee: committeeOf(genesis), master: 0 });
  const { disk } = storage;
  const shared = { ...storage, cluster, clock, logger: console, committee: committeeOf(genesis) };
  const log = new LoneLog({ ...shared, world, rules: copyingRules });
  const index = new TaskIndex(log);
  const blobs = new Blobs(disk, index, [], console);
  // Nobody reads the streams, but their memory must count.
  void new TaskStreams(log, index, clock);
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
  const stopping = new AbortController();
  const watching = projector.watchResults(namespace, stopping.signal);
  while (!objects.isSynced(namespace)) await sleep(10);

  const finishBatch = async (): Promise<void> => {
    const uids = uidsAt(log.height() + 1n);
    for (const uid of uids) await createTask(cluster, uid);
    disk.transaction(false, () => {
      for (const task of uids)
        disk.putBlob({ task, name: `result/${original.sealedResult}`, bytes: new Uint8Array(1024) });
    });
    log.decideNext();
    const isCompleted = (uid: string): boolean => objects.byUid(uid)?.status?.state === 'completed';
    const isShown = async (): Promise<true | undefined> => (uids.every(isCompleted) ? true : undefined);
    await until('the status of a batch', isShown, { timeoutMs: 60_000, everyMs: 100 });
  };
  const finished = (): number => Number(log.height()) * BATCH;
  return {
    finished,
    finishUpTo: async (count: number): Promise<void> => {
      while (finished() < count) await finishBatch();
    },
    collectBlobs: () => blobs.collectGarbage((uid) => objects.byUid(uid) !== undefined),
    stop: async (): Promise<void> => {
      stopping.abort();
      await Promise.all([watching, objects.stop(), projector.stop()]);
      disk.close();
    },
  };
};
