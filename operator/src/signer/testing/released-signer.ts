/** For tests: today's signer in a cluster that a release left. The README of each folder lists its Tasks. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { onTestFinished } from 'vitest';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import type { Task } from '@scs/protocol/resources';
import { ApiError } from '../../kube/errors.ts';
import type { KubeObject } from '../../kube/objects.ts';
import type { AppliedTask } from '../applied-task.ts';
import { openGroup } from '../masters/group.ts';
import { mastersOf } from '../masters/masters.ts';
import { allSteps } from '../steps.ts';
import { replyFrom } from './served-masters.ts';
import { DENIAL, PROBES, TestSigner } from './test-signer.ts';

const FOLDERS = { 8: 'release-f44df17a', 9: 'release-a9ba7116', 10: 'release-10a6ce59' };
type Format = keyof typeof FOLDERS;

const at = (format: Format, name: string): string => join(import.meta.dirname, FOLDERS[format], name);

/** The signers ran with these settings, but in the namespace of their Tasks. */
const environmentOf = (format: Format): NodeJS.ProcessEnv => ({
  SCS_NAMESPACE: 'signer',
  SCS_TASK_NAMESPACE: 'roastery',
  SCS_KEYS: at(format, 'keys'),
  SCS_GENESIS: at(format, 'genesis.bin'),
  SCS_POLICY: 'scs-signer-roastery',
  SCS_MAX_FEE_PER_TASK: '2000',
  SCS_MAX_FEE_PER_DAY: '9000',
  SCS_MAX_EPSILON_PER_TASK: '1',
  SCS_MAX_EPSILON_PER_DAY: '10',
});

export interface ReleasedCluster {
  readonly format: Format;
  /** The masters' time, in RFC 3339. */
  readonly time: string;
  readonly objects: readonly KubeObject[];
}

export const releasedCluster = (format: Format, moment: 'stopped' | 'later'): ReleasedCluster => {
  const json = zstdDecompressSync(readFileSync(at(format, `${moment}.json.zst`))).toString();
  return { ...(JSON.parse(json) as ReleasedCluster), format };
};

export const releasedManifests = (format: Format): AppliedTask[] =>
  JSON.parse(readFileSync(at(format, 'manifests.json'), 'utf8')) as AppliedTask[];

export interface TakeOver {
  readonly signer: TestSigner;
  /** Counts the new signatures, and says of each created Task whether the release had signed it. */
  readonly spending: () => Promise<{ signed: number; sent: ('recorded' | 'new')[] }>;
}

/** The upgrade notes move these Secrets into the signer's own namespace. */
const moved = (object: KubeObject): KubeObject =>
  object.kind === 'Secret' && /^scs-(question-|schedule-shares$)/.test(object.metadata.name)
    ? { ...object, metadata: { ...object.metadata, namespace: 'signer' } }
    : object;

/** Starts a signer with the real client, at the cluster's time. It ends with the test. */
export const takeOver = async ({ format, time, objects }: ReleasedCluster): Promise<TakeOver> => {
  const signer = new TestSigner(environmentOf(format));
  const { cluster, clock, context } = signer;
  clock.stepCivil(Date.parse(time) - clock.now());
  for (const object of objects) cluster.put(moved(object));
  for (const probe of PROBES)
    signer.failures.set(probe, new ApiError('Forbidden', 403, DENIAL.replaceAll('only-users', context.config.policy)));

  const ending = new AsyncDisposableStack();
  onTestFinished(() => ending.disposeAsync());
  const server = ending.use(await testApiServer((path, body, { method }) => replyFrom(cluster, method, path, body)));
  const groupKubeconfig = join(ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-signer-'))).path, 'kubeconfig');
  writeFileSync(groupKubeconfig, server.kubeconfig);
  const group = await openGroup({ ...context.config, groupKubeconfig }, clock, context.signal);
  signer.context = { ...context, masters: mastersOf(group) };

  const signatures = async (): Promise<string[]> =>
    (await context.records.all()).flatMap(allSteps).map(({ signature }) => signature);
  const released = await signatures();
  const spending: TakeOver['spending'] = async () => ({
    signed: (await signatures()).filter((signature) => !released.includes(signature)).length,
    sent: cluster
      .written<Task>('create')
      .filter(({ kind }) => kind === 'Task')
      .map(({ spec }) => (released.includes(spec.authorization!.signature) ? 'recorded' : 'new')),
  });
  return { signer, spending };
};
