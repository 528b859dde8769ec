/** Whether an idle master's requests, and the start of `sql`, grow with finished Tasks. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { answerLabelsOf } from '@scs/client/internal/task/answer-labels.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { decodeReportPlan } from '@scs/protocol/sql';
import { ConcurrencyLimiter } from '@scs/runtime';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { startSystem, type ConsoleSystem } from '../../test/integration/console/system.ts';
import { until } from '../../test/integration/masters/group.ts';
import { ensureComponents } from '../cluster/tools/tools.ts';
import { step } from '../scripts/host/progress.ts';
import { run } from '../scripts/host/run.ts';
import { digits, median, milliseconds } from './figures.ts';
import { diskCluster } from './memory/disk-cluster.ts';
import { projectingMaster } from './memory/projecting-master.ts';
import { world } from './memory/settled-copies.ts';
import type { BenchReport } from './report.ts';

const DAY_MS = 86_400_000;
const ISO_DATES = /\d{4}-\d\d-\d\d/g;
const VAULTS = 3;
const QUESTION = `SELECT age_group, count(DISTINCT subject) FROM retail.purchase
  WHERE purchase_day BETWEEN '2017-02-01' AND '2017-03-31' GROUP BY 1`;
const TERMS = ['--budget', '2%', '--bound', 'count(DISTINCT subject)=1'];

/** One figure, measured before and after the finished Tasks are added. */
interface Comparison {
  readonly none: number;
  readonly many: number;
}

/** Counts the requests of a master's idle hour. */
const idleRequests = async (count: number): Promise<Comparison> => {
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(mkdtempSync(join(tmpdir(), 'scs-bench-')), (path) => rmSync(path, { recursive: true }));
  const clock = fakeClock(world.time);
  let requests = 0;
  const cluster = diskCluster(join(folder, 'cluster.db'), () => void (requests += 1));
  const master = ending.adopt(await projectingMaster(folder, cluster, clock), ({ stop }) => stop());
  const requestsOfAnHour = async (): Promise<number> => {
    requests = 0;
    for (let second = 0; second < 3_600; second++) {
      clock.advance(1_000);
      await turn();
    }
    return requests;
  };
  const idleHour = async (): Promise<number> => {
    // The first hour finishes the work of the last block.
    await requestsOfAnHour();
    return requestsOfAnHour();
  };
  const none = await idleHour();
  await master.finishUpTo(count);
  return { none, many: await idleHour() };
};

/** Adds the same report for each earlier day. */
const addHistory = async (system: ConsoleSystem, count: number): Promise<void> => {
  const { metadata, spec, status, ...type } = (await system.tasks())[0]!;
  const user = system.group.clusterAs(system.kubeconfig, 'kubectl-symphony');
  const copy = async (daysAgo: number): Promise<void> => {
    const earlier = (day: string): string => new Date(Date.parse(day) - daysAgo * DAY_MS).toISOString().slice(0, 10);
    const sqlPlan = spec!.sqlPlan!.replaceAll(ISO_DATES, earlier);
    const labels = Object.fromEntries(answerLabelsOf(decodeReportPlan(sqlPlan)).map((label) => [label, '']));
    const created = await user.create<TaskObject>({
      ...type,
      metadata: { name: `report-${daysAgo}`, namespace: 'roastery', labels, annotations: metadata.annotations! },
      spec: { ...spec!, sqlPlan },
    });
    await user.replaceStatus({ ...created, status });
  };
  const lane = new ConcurrencyLimiter(8);
  await Promise.all(Array.from({ length: count }, (_, i) => lane.run(() => copy(i + 1))));
};

/** Asks the question once, and then stops the Vaults and the masters. */
const storeAnswer = async (system: ConsoleSystem): Promise<void> => {
  await until('the Vaults are shown', async () => {
    const description = await system.command(['describe', 'purchase']);
    const vaults = description.match(/\/shoppers/g) ?? [];
    return vaults.length >= VAULTS;
  });
  await system.command(['sql', QUESTION, ...TERMS, '--name', 'first']);
  await system.settled('first');
  // The masters would reject the copies. Without them, only a stored answer can be printed.
  await system.stopVaults();
  await Promise.all([0, 1, 2].map((master) => system.group.stopMaster(master)));
};

/** Times `sql` in milliseconds. */
const startsOfSql = async (count: number, runs: number): Promise<Comparison> => {
  await using ending = new AsyncDisposableStack();
  const system = await startSystem(ending);
  await storeAnswer(system);
  const env = { SCS_GENESIS: system.at('genesis.bin'), SCS_KEYS: system.at('roastery') };
  const args = [system.at('kubectl-symphony'), 'sql', QUESTION, ...TERMS, '-n', 'roastery'];
  const timeOnce = async (): Promise<number> => {
    const start = performance.now();
    await run(process.execPath, [...args, '--kubeconfig', system.kubeconfig], { env });
    return performance.now() - start;
  };
  const medianMs = async (): Promise<number> => {
    const times: number[] = [];
    while (times.length < runs) times.push(await timeOnce());
    return median(times);
  };

  await step('a first question, which is not counted', timeOnce);
  const none = await medianMs();
  await step(`${count.toLocaleString('en-US')} copies`, () => addHistory(system, count));
  return { none, many: await medianMs() };
};

const etcdVersion = async (): Promise<string> => {
  const components = await ensureComponents(['etcd', 'kube-apiserver']);
  const output = await run(components.path('etcd'), ['--version']);
  return /[\d.]+/.exec(output)![0];
};

const row = (name: string, format: (value: number) => string, { none, many }: Comparison): string[] => [
  name,
  format(none),
  format(many),
  (many / none).toFixed(2),
];

export const history = async (count: number, runs: number): Promise<BenchReport> => {
  const requests = await step('two idle hours of a master', () => idleRequests(count));
  const starts = await startsOfSql(count, runs);
  const etcd = await etcdVersion();
  return {
    name: 'history',
    work: [
      "The requests are those of a master's cache of Tasks and its projection, on a fake API server and clock. They leave out the probes and the register, which don't depend on Tasks.",
      `The command sql prints a stored answer from a real API server, as the median of ${runs} waits. The finished Tasks are the same report for earlier days. KUBEBUILDER_ASSETS may name a folder with a newer etcd and control plane.`,
    ],
    tables: [
      {
        head: ['work', 'no other Task', `${count.toLocaleString('en-US')} finished Tasks`, 'ratio'],
        rows: [
          row('API requests in an idle hour', digits, requests),
          row(`sql, with etcd ${etcd}`, milliseconds, starts),
        ],
      },
    ],
  };
};
