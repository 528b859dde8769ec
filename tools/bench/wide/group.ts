/** Tasks over a hundred Vaults through three real masters, from `kubectl apply` to the devnet. */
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
import { usageByName } from '../processes.ts';
import type { BenchReport } from '../report.ts';
import { EPSILON, SUBMITTER } from '../throughput/group.ts';
import { startBenchSystem, type BenchSystem } from '../throughput/system.ts';

const MASTERS = ['master-0', 'master-1', 'master-2'];
const GRACE_MS = 10_000;

const completed = (system: BenchSystem, name: string): Promise<Task> => {
  const failed = (): undefined => {
    system.mustLive();
  };
  return until(
    `task ${name} to end`,
    async () => {
      const task = await system.cluster.get<KubeObject & Task>({ kind: scpKind('Task'), namespace: SUBMITTER, name });
      return ['completed', 'rejected', 'timed_out'].includes(task?.status?.state ?? '') ? task : undefined;
    },
    { timeoutMs: 300_000, everyMs: 500, failed },
  );
};

/** Has the plugin verify the task on the chain, and holds a count against the slices' outputs. */
const check = async (system: BenchSystem, { metadata, status }: Task, keys: string): Promise<void> => {
  assert.equal(status?.state, 'completed', status?.message ?? 'it ended otherwise');
  const groupFlags = [
    '-n',
    SUBMITTER,
    '--kubeconfig',
    system.plane.user(SUBMITTER),
    '--genesis',
    system.group.genesisFile,
  ];
  const asking = [`task/${metadata.name}`, ...groupFlags, '--keys', keys];
  const verified = await symphony(['verify', ...asking, '--chain-url', system.chainUrl]);
  assert.equal(verified.code, 0, verified.out + verified.err);
  const { out } = await symphony(['result', ...asking, '-o', 'json']);
  const sum = system.enterprises.reduce((total, one) => total + (one.releasedCells(metadata.uid!)?.[0] ?? 0n), 0n);
  assert.equal(String((JSON.parse(out) as { cells: { count: unknown }[] }).cells[0]?.count), String(sum));
};

const runOne = async (system: BenchSystem, name: string, label: string, quorum: number): Promise<string[]> => {
  const { publicKey: resultKey, privateKey: seed } = await generateSealKey();
  const keys = join(system.plane.folder, `keys-${name}`);
  await submitterFolder(keys, SUBMITTER, { publicKey: resultKey, seed });
  const expiry = new Date(Date.now() + 3_600_000).toISOString();
  const asked = aTask().named(name).epsilon(EPSILON).maxFee('2000').quorum(quorum).expiring(expiry).with({ resultKey });
  const { namespace, spec } = asked.signed(system.group.genesis);
  const before = usageByName(system.processes());
  const applied = Date.now();
  await system.asSubmitter.create({
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name, namespace },
    spec,
  } as KubeObject);
  const task = await completed(system, name);
  const after = usageByName(system.processes());
  await check(system, task, keys);
  const reached = (state: string) => Date.parse(task.status!.history!.find((one) => one.state === state)!.time);
  const spent = (of: string): number => after.get(of)!.processor - before.get(of)!.processor;
  return [
    label,
    task.status!.coverage!.summary,
    seconds(reached('verifying') - applied),
    seconds(reached('completed') - applied),
    seconds(Math.max(...MASTERS.map(spent))),
    mebibytes(Math.max(...MASTERS.map((master) => after.get(master)!.peak))),
    seconds(spent('harness')),
  ];
};

export const wideGroup = async (vaults: number): Promise<BenchReport> => {
  const system = await startBenchSystem('50000', { vaults, graceMs: GRACE_MS });
  try {
    const rows = [await step('all Vaults deliver', () => runOne(system, 'all', 'all must deliver', vaults))];
    system.enterprises.at(-1)!.neverReleases = true;
    rows.push(
      await step('one is stuck', () => runOne(system, 'stuck', 'one never releases, and need not', vaults - 1)),
    );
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
          rows,
        },
      ],
    };
  } finally {
    await step('stopping', () => system.stop());
  }
};
