/**
 * The masters' runbooks on a cluster of their own, under a steady stream of tasks (rules N1, N2,
 * N6-N9, X1, X4). Masters are killed, partitioned, and lose a disk and the chain. All are upgraded,
 * one is replaced, and all are recovered. After each fault, a task gets its result. At the end,
 * every task passes `verify` and was paid once, and each master's log replays.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import type { UnpackedImage } from '../../tools/images/oci/build-image.ts';
import { prepareData } from '../../tools/demo/data.ts';
import type { DemoGroup } from '../../tools/demo/group.ts';
import { demoScript, ESCROW, setUp, type DemoScenario } from '../../tools/demo/scenario.ts';
import { diagnose, SYSTEM } from '../../tools/demo/system.ts';
import { untilChainAnswers, upgradeChart } from './agreement/chart.ts';
import { nextImage } from './agreement/images.ts';
import { indexes, MastersUnderTest, REPLAYED, type MasterRow } from './agreement/masters.ts';
import { recover } from './agreement/recover.ts';
import { handOver, upgradeEnterprises, upgradeMasters } from './agreement/replace-master.ts';
import { TaskStream } from './agreement/task-stream.ts';
import { sampleOf } from './installation/sample.ts';
import { CLUSTER } from './names.ts';
import { useOwnCluster } from './own-cluster.ts';

const MINUTES = 60_000;
/** Background tasks, in addition to those that the tests wait for. */
const IN_FLIGHT = 1;
const MORE_ESCROW = '400';
let scenario: DemoScenario;
let masters: MastersUnderTest;
let stream: TaskStream;
let upgraded: UnpackedImage;

const install = async (): Promise<void> => {
  // A replacement takes effect at the end of an epoch, and a task's windows outlast the minute
  // without a chain.
  const group = demoScript.files.group
    .replace('epoch: { length: 10m }', 'epoch: { length: 20s }')
    .replace('answer: 60s, execution: 180s', 'answer: 300s, execution: 300s')
    .replace('aggregatorReplace: 60s', 'aggregatorReplace: 280s')
    .replace('maxDelay: 6s', 'maxDelay: 1s');
  const files = { ...demoScript.files, group };
  scenario = await setUp(CLUSTER, undefined, {
    ...demoScript,
    files,
    clusterName: CLUSTER,
    prepare: () => prepareData().then(sampleOf),
    unusedImages: ['scs-reader'],
  });
  masters = new MastersUnderTest(scenario);
  upgraded = await nextImage();
  await scenario.cluster.load([upgraded]);
  const { keys, symphony } = scenario.group;
  await symphony(
    'account',
    'deposit',
    MORE_ESCROW,
    '--keys',
    keys('submitter-roastery'),
    '--chain-url',
    `${scenario.chainUrl}/v1`,
  );
  stream = await TaskStream.start(scenario, IN_FLIGHT);
  await stream.answered();
};
useOwnCluster(install, async () => {
  await stream?.stop();
  await masters?.heal();
  scenario?.stop();
});

const asRoastery = (...args: readonly string[]) =>
  scenario.group.symphony(
    ...args,
    '--keys',
    scenario.group.keys('submitter-roastery'),
    '--chain-url',
    `${scenario.chainUrl}/v1`,
  );

/** Waits until the group is healthy and a task from after the fault has its result. */
const whole = async (): Promise<readonly MasterRow[]> => {
  const { rows } = await masters.untilHealthy();
  await stream.answered();
  return rows;
};
/** Verifies the task with the current genesis file. */
const proven = async (task: string): Promise<void> => {
  const stdout = await asRoastery('verify', `task/${task}`, '-n', 'roastery', '--kubeconfig', scenario.as.roastery);
  expect(stdout).toMatch(/^ok +chain /m);
  expect(stdout).not.toMatch(/FAIL/);
};
/** Defines a test with a limit in minutes. A failure includes diagnostics. */
const stage = (name: string, run: () => Promise<void>, limit = 10): void =>
  test(name, { timeout: limit * MINUTES }, async () => {
    await run().catch(async (cause: unknown) => {
      const said = await Promise.all(
        indexes.map(async (i) => `\nlog of master ${i}\n${await masters.recentLogLines(i)}`),
      );
      throw new Error(
        `${String(cause)}\n${(await masters.table()).text}\n${await diagnose(scenario.kubeconfig)}${said.join('')}`,
        { cause },
      );
    });
  });
/** Continues with a later genesis file. */
const goOnWith = (group: DemoGroup): void => {
  scenario = { ...scenario, group };
  masters = new MastersUnderTest(scenario);
};

stage('two are killed and come back: alone the third decides nothing, and says so', async () => {
  const [here, ...away] = indexes;
  await Promise.all(away.map((i) => masters.signal(i, 'SIGKILL')));
  await Promise.all(away.map((i) => masters.scale(i, 0)));
  const seen = await masters.untilShown('a master that hears nobody', (table) =>
    table.rows[here]?.condition === 'PeersAway' && table.rows.filter((row) => !row.answers).length === 2
      ? table
      : undefined,
  );
  expect(seen.text).toMatch(/the group is read-only/);
  const later = await masters.untilShown('the same one again', ({ rows }) =>
    rows[here]?.answers ? rows[here] : undefined,
  );
  expect(later.height).toBe(seen.rows[here]?.height);
  await Promise.all(away.map((i) => masters.scale(i, 1)));
  expect(await whole()).toHaveLength(3);
});

stage('all three are killed at once, and one is cut off when they are back: they go on where they were', async () => {
  await Promise.all(indexes.map((i) => masters.signal(i, 'SIGKILL')));
  await masters.untilHealthy();
  await masters.cutOff(1);
  await masters.untilShown('PeersAway', ({ rows }) => (rows[1]?.condition === 'PeersAway' ? true : undefined));
  await stream.answered();
  await masters.heal();
  expect(await whole()).toHaveLength(3);
});

stage(
  'the disk of one is lost while the chain is away for a minute: nothing is decided, nothing is lost, and it is told everything',
  async () => {
    await scenario.kubectl('scale', '-n', SYSTEM, 'statefulset/scs-devnet', '--replicas=0');
    // The fault lasts longer than the signatures of every block in flight are valid.
    const aMinute = sleep(MINUTES);
    await masters.untilShown('ChainAway', ({ rows }) =>
      rows.every(({ condition }) => condition === 'ChainAway') ? true : undefined,
    );
    await masters.scale(2, 0);
    await masters.gone(2);
    await scenario.kubectl('delete', 'pvc', '-n', SYSTEM, 'data-scs-master-2-0', '--timeout=300s');
    await masters.scale(2, 1);
    await aMinute;
    await upgradeChart(scenario, scenario.group, scenario.images.master);
    await untilChainAnswers(scenario);
    expect(await whole()).toHaveLength(3);
  },
);

stage('X4: an upgrade, one master after the other: the group never loses its two', async () => {
  await upgradeChart(scenario, scenario.group, upgraded.ref);
  for (const index of indexes) {
    const { rows } = await masters.untilHealthy();
    await masters.restart([index]);
    await masters.untilShown('the others go on', (table) => {
      const others = table.rows.filter((row) => row.index !== index);
      if (others.some((row) => !row.answers)) return undefined; // A busy master may miss a poll.
      expect(others.map((row) => row.condition)).toEqual(['fine', 'fine']);
      return others.some((row) => row.height > (rows[row.index]?.height ?? 0)) ? true : undefined;
    });
    await scenario.kubectl(
      'wait',
      '-n',
      SYSTEM,
      `pod/${masters.podOf(index)}`,
      '--for=condition=Ready',
      '--timeout=300s',
    );
  }
  expect(await whole()).toHaveLength(3);
  const running = await scenario.kubectl(
    'get',
    'pods',
    '-n',
    SYSTEM,
    '-l',
    'app.kubernetes.io/name=scs-master',
    '-o',
    'jsonpath={..image}',
  );
  expect(running).not.toContain(scenario.images.master);
});

stage(
  "G5, P5: another durable key takes a master's seat, by the runbook; each task stays proven by the masters of its time",
  async () => {
    const place = { scenario, masters, seat: 1, image: upgraded.ref };
    const next = await handOver(place);
    await upgradeMasters(place, next);
    goOnWith(next);
    // The enterprises' programs learn the next committee from the masters. Their charts follow in
    // the next scenario.
    expect(await whole()).toHaveLength(3);
    await proven(stream.submitted[0]!);
  },
);

stage('N9: recovered by offline keys, by the runbook, the group goes on with the tasks that were running', async () => {
  const place = { scenario, masters, image: upgraded.ref };
  // Without one agent, a task stays in the others' enclaves until the recovery is over.
  const agents = (replicas: number) =>
    scenario.kubectl('scale', '-n', 'alder', 'deployment/scs-agent', `--replicas=${replicas}`);
  await agents(0);
  await scenario.kubectl(
    'wait',
    '-n',
    'alder',
    'pod',
    '-l',
    'app.kubernetes.io/name=scs-agent',
    '--for=delete',
    '--timeout=300s',
  );
  await stream.dispatched();
  const next = await recover(place);
  goOnWith(next);
  await agents(1);
  await upgradeEnterprises(scenario, next);
  expect(await whole()).toHaveLength(3);
  await proven(stream.submitted[0]!);
});

stage(
  'no task is lost, none is settled twice: the escrow has paid each charge once',
  async () => {
    await stream.finish();
    for (const master of indexes) expect(await masters.replayed(master)).toMatch(REPLAYED);
    for (const task of stream.submitted) await proven(task);
    const { items } = JSON.parse(await scenario.kubectl('get', 'tasks', '-n', 'roastery', '-o', 'json')) as {
      items: Task[];
    };
    expect(items.map((task) => task.metadata.name).toSorted()).toEqual(stream.submitted.toSorted());
    expect(items.filter((task) => task.status?.state !== 'completed')).toEqual([]);
    const charges = items.map((task) => task.status?.fee?.charged ?? '');
    expect(new Set(charges).size).toBe(1);
    const paid = charges.reduce((sum, charge) => sum + parseSym(charge), 0n);
    const stdout = await asRoastery('account', '-o', 'json');
    const left = parseSym(ESCROW) + parseSym(MORE_ESCROW) - paid;
    expect((JSON.parse(stdout) as { escrow: string }).escrow).toBe(formatSym(left));
  },
  5,
);
