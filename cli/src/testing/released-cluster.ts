/** The masters' cluster as a release left it, behind a fake API server. It notes each new Task, and refuses it. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { onTestFinished, vi } from 'vitest';
import { forbidden, notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { selected } from '@scs/client/testing/selectors.ts';
import { definitions, type Task } from '@scs/protocol/resources';
import { symphony, type CliRun } from './cli.ts';

interface Snapshot {
  /** The masters' time, in RFC 3339. */
  readonly time: string;
  readonly objects: readonly { readonly kind: string; readonly metadata: { readonly name: string } }[];
}

const KINDS = new Map([['configmaps', 'ConfigMap'], ...definitions.map(({ plural, kind }) => [plural, kind] as const)]);

const isTask = (object: Snapshot['objects'][number]): object is Task => object.kind === 'Task';

const snapshotIn = (folder: string): Snapshot =>
  JSON.parse(zstdDecompressSync(readFileSync(join(folder, 'cluster.json.zst'))).toString()) as Snapshot;

export const releasedTasks = (folder: string): Task[] => snapshotIn(folder).objects.filter(isTask);

const replyToRead = (objects: Snapshot['objects'], { pathname, searchParams }: URL): FakeApiResponse => {
  const [plural = '', name = ''] = pathname.split('/').slice(-2);
  const ofKind = (word: string) => objects.filter(({ kind }) => kind === KINDS.get(word));
  if (name === 'tasks') return { body: { items: selected(objects.filter(isTask), Object.fromEntries(searchParams)) } };
  if (KINDS.has(name)) return { body: { items: ofKind(name) } };
  const found = ofKind(plural).find(({ metadata }) => metadata.name === name);
  return found ? { body: found } : notFound(plural, name);
};

export interface ReleasedCluster {
  /** The Tasks that the plugin has tried to create, as it sent them. */
  readonly created: readonly Task[];
  readonly files: { readonly genesis: string; readonly keys: string; readonly kubeconfig: string };
  /** A path for a folder that the plugin writes. It is removed with the test. */
  readonly out: string;
  /** Runs the plugin as the release's submitter, at the cluster's time. */
  readonly run: (...args: string[]) => Promise<CliRun>;
}

/** Serves `cluster.json.zst` of a release's folder until the test ends, without the Tasks whose names are `deleted`. */
export const releasedCluster = async (folder: string, deleted?: RegExp): Promise<ReleasedCluster> => {
  const snapshot = snapshotIn(folder);
  const objects = snapshot.objects.filter((object) => !(isTask(object) && deleted?.test(object.metadata.name)));
  const now = new Date(snapshot.time);
  const created: Task[] = [];

  const ending = new AsyncDisposableStack();
  onTestFinished(() => ending.disposeAsync());
  vi.useFakeTimers({ toFake: ['Date'], now });
  ending.defer(() => void vi.useRealTimers());
  const server = ending.use(
    await testApiServer((path, body, { method, url = '' }) => {
      if (method === 'GET') return replyToRead(objects, new URL(url, 'http://localhost'));
      if (path.endsWith('/selfsubjectreviews')) return { body: { status: { userInfo: { username: 'roastery' } } } };
      if (path.endsWith('/tasks')) created.push(body as Task);
      return forbidden('This cluster is read-only.');
    }),
  );
  const scratch = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-released-'))).path;
  const kubeconfig = join(scratch, 'kubeconfig');
  writeFileSync(kubeconfig, server.kubeconfig);
  const environment = { SCS_GENESIS: join(folder, 'genesis.bin'), SCS_KEYS: join(folder, 'keys') };
  return {
    created,
    files: { genesis: environment.SCS_GENESIS, keys: environment.SCS_KEYS, kubeconfig },
    out: join(scratch, 'out'),
    run: (...args) => symphony([...args, '-n', 'roastery', '--kubeconfig', kubeconfig], { environment, now }),
  };
};
