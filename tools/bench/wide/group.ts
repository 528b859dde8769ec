/**
 * Benchmarks tasks over a hundred Vaults through three real masters, from `kubectl apply` to the
 * settlement on the devnet. In the first task all Vaults deliver, and in the second one is stuck.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { generateSealKey } from '@scs/proto';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { step } from '../../scripts/host/progress.ts';
import { until } from '../../cluster/api.ts';
import { mebibytes, seconds } from '../figures.ts';
import { usageByName, type ProcessUsage } from '../processes.ts';
import type { BenchReport } from '../report.ts';
import { EPSILON, SUBMITTER } from '../throughput/group.ts';
import { startBenchSystem, type BenchSystem } from '../throughput/system.ts';

const MASTERS = ['master-0', 'master-1', 'master-2'];
const GRACE_MS = 10_000;
const HOUR_MS = 3_600_000;
const FINAL_STATES = ['completed', 'rejected', 'timed_out'];

interface MeasuredTask {
  readonly task: Task;
  readonly appliedAtMs: number;
  /** Both are keyed by the name of the process. */
  readonly usageBefore: ReadonlyMap<string, ProcessUsage>;
  readonly usageAfter: ReadonlyMap<string, ProcessUsage>;
}

const waitForEnd = (system: BenchSystem, name: string): Promise<Task> => {
  const throwIfProcessDied = (): undefined => {
    system.mustLive();
  };
  return until(
    `task ${name} to end`,
    async () => {
      const task = await system.cluster.get<KubeObject & Task>({ kind: scpKind('Task'), namespace: SUBMITTER, name });
      return FINAL_STATES.includes(task?.status?.state ?? '') ? task : undefined;
    },
    { timeoutMs: 300_000, everyMs: 500, failed: throwIfProcessDied },
  );
};

/**
 * Has the plugin verify the task on the chain. The result's first count must be the sum of what the
 * enterprises released.
 */
const assertCorrect = async (system: BenchSystem, { metadata, status }: Task, keysFolder: string): Promise<void> => {
  assert.equal(status?.state, 'completed', status?.message ?? 'it ended otherwise');
  const groupFlags = [
    '-n',
    SUBMITTER,
    '--kubeconfig',
    system.plane.user(SUBMITTER),
    '--genesis',
    system.group.genesisFile,
  ];
  const taskArgs = [`task/${metadata.name}`, ...groupFlags, '--keys', keysFolder];
  const verified = await symphony(['verify', ...taskArgs, '--chain-url', system.chainUrl]);
  assert.equal(verified.code, 0, verified.out + verified.err);

  const { out } = await symphony(['result', ...taskArgs, '-o', 'json']);
  let releasedSum = 0n;
  for (const enterprise of system.enterprises) releasedSum += enterprise.releasedCells(metadata.uid!)?.[0] ?? 0n;
  const { cells } = JSON.parse(out) as { cells: { count: unknown }[] };
  assert.equal(String(cells[0]?.count), String(releasedSum));
};

const applyAndMeasure = async (system: BenchSystem, manifest: KubeObject): Promise<MeasuredTask> => {
  const usageBefore = usageByName(system.processes());
  const appliedAtMs = Date.now();
  await system.asSubmitter.create(manifest);
  const task = await waitForEnd(system, manifest.metadata.name);
  return { task, appliedAtMs, usageBefore, usageAfter: usageByName(system.processes()) };
};

/** Runs a task that needs `quorum` Vaults, and throws unless its result is correct. */
const runTask = async (system: BenchSystem, name: string, quorum: number): Promise<MeasuredTask> => {
  const { publicKey: resultKey, privateKey: seed } = await generateSealKey();
  const keysFolder = join(system.plane.folder, `keys-${name}`);
  await submitterFolder(keysFolder, SUBMITTER, { publicKey: resultKey, seed });

  const expiry = new Date(Date.now() + HOUR_MS).toISOString();
  const draft = aTask()
    .asking()
    .named(name)
    .epsilon(EPSILON)
    .maxFee('2000')
    .quorum(quorum)
    .expiring(expiry)
    .with({ resultKey });
  const { namespace, spec } = draft.signed(system.group.genesis);
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace }, spec } as KubeObject;

  const measured = await applyAndMeasure(system, manifest);
  await assertCorrect(system, measured.task, keysFolder);
  return measured;
};

const tableRow = (label: string, { task, appliedAtMs, usageBefore, usageAfter }: MeasuredTask): string[] => {
  const { history, coverage } = task.status!;
  const msUntil = (state: string): number => {
    const transition = history!.find((entry) => entry.state === state)!;
    return Date.parse(transition.time) - appliedAtMs;
  };
  const cpuMsOf = (name: string): number => usageAfter.get(name)!.processor - usageBefore.get(name)!.processor;
  const peakBytesOf = (name: string): number => usageAfter.get(name)!.peak;
  return [
    label,
    coverage!.summary,
    seconds(msUntil('verifying')),
    seconds(msUntil('completed')),
    seconds(Math.max(...MASTERS.map(cpuMsOf))),
    mebibytes(Math.max(...MASTERS.map(peakBytesOf))),
    seconds(cpuMsOf('harness')),
  ];
};

export const wideGroup = async (vaults: number): Promise<BenchReport> => {
  const system = await startBenchSystem('50000', { vaults, graceMs: GRACE_MS });
  try {
    const allDeliver = await step('all Vaults deliver', () => runTask(system, 'all', vaults));
    system.enterprises.at(-1)!.neverReleases = true;
    const oneStuck = await step('one is stuck', () => runTask(system, 'stuck', vaults - 1));
    return {
      name: 'wide-group',
      work: [
        `The demo's query over ${vaults} enterprises with a Vault each. Real: API server, three master processes, the devnet with the contracts, and the plugin. One process stands in for all agents, Vaults and pods, with a connection and a stream for each enterprise. It computes nothing, but signs and attests as they do, and masks and adds with the sidecar's own code. The plugin verifies each task on the chain, and its first count must be the sum of what the slices released. The grace is ${GRACE_MS / 1000} s.`,
      ],
      tables: [
        {
          head: [
            'task',
            'Vaults in the result',
            'result after',
            'settled after',
            'CPU time of the busiest master',
            'its memory',
            'beside: of all stand-ins',
          ],
          rows: [tableRow('all must deliver', allDeliver), tableRow('one never releases, and need not', oneStuck)],
        },
      ],
    };
  } finally {
    await step('stopping', () => system.stop());
  }
};
