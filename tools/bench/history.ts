/** Whether an idle master's requests, and the start of `sql`, grow with finished Tasks. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { labelOf } from '@scs/client/internal/sql/asking/stored/row-labels.ts';
import { LABELLED_AT_ONCE, ROWS_LABEL } from '@scs/client/internal/task/rows-label.ts';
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
const QUESTION = `SELECT age_group, count(DISTINCT subject) FROM retail.purchase
  WHERE purchase_day BETWEEN '2017-02-01' AND '2017-03-31' GROUP BY 1`;
const TERMS = ['--budget', '2%', '--bound', 'count(DISTINCT subject)=1'];

/** Returns the requests of an idle hour without finished Tasks, and with them. */
const idleRequests = async (count: number): Promise<readonly [none: number, many: number]> => {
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
  // The first hour finishes the work of the last block.
  const idleHour = () => requestsOfAnHour().then(requestsOfAnHour);
  const none = await idleHour();
  await master.finishUpTo(count);
  return [none, await idleHour()];
};

/** These copies and the first Task are as many Tasks as one question labels. */
const UNLABELLED = LABELLED_AT_ONCE.most - 1;

/** Adds the same report for each earlier day. The older ones have the labels that questions set. */
const addHistory = async (system: ConsoleSystem, count: number): Promise<void> => {
  const { metadata, spec, status, ...type } = (await system.tasks())[0]!;
  const user = system.group.clusterAs(system.kubeconfig, 'kubectl-symphony');
  const copy = async (daysAgo: number): Promise<void> => {
    const earlier = (day: string): string => new Date(Date.parse(day) - daysAgo * DAY_MS).toISOString().slice(0, 10);
    const sqlPlan = spec!.sqlPlan!.replaceAll(/\d{4}-\d\d-\d\d/g, earlier);
    const labels = daysAgo > UNLABELLED ? { [ROWS_LABEL]: labelOf(decodeReportPlan(sqlPlan), 'ownPeriod') } : {};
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

const startsOfSql = async (count: number, runs: number) => {
  await using ending = new AsyncDisposableStack();
  const system = await startSystem(ending);
  const description = (): Promise<string> => system.command(['describe', 'purchase']);
  await until('the Vaults are shown', async () => (await description()).split('/shoppers').length > 3);
  await system.command(['sql', QUESTION, ...TERMS, '--name', 'first']);
  await system.settled('first');
  // The masters would reject the copies. Without them, only a stored answer can be printed.
  await system.stopVaults();
  await Promise.all([0, 1, 2].map((master) => system.group.stopMaster(master)));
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
  const first = await timeOnce();
  return { none, first, many: await medianMs() };
};

export const history = async (count: number, runs: number): Promise<BenchReport> => {
  const requests = await step('two idle hours of a master', () => idleRequests(count));
  const starts = await startsOfSql(count, runs);
  const [etcd] = /[\d.]+/.exec(
    await run((await ensureComponents(['etcd', 'kube-apiserver'])).path('etcd'), ['--version']),
  )!;
  const row = (name: string, format: (value: number) => string, none: number, many: number): string[] => [
    name,
    format(none),
    format(many),
    (many / none).toFixed(2),
  ];
  return {
    name: 'history',
    work: [
      "The requests are those of a master's cache of Tasks and its projection, on a fake API server and clock. They leave out the probes and the register, which don't depend on Tasks.",
      `The command sql prints a stored answer from a real API server, as the median of ${runs} waits. The finished Tasks are the same report for earlier days, and all but ${UNLABELLED} are created with their labels. KUBEBUILDER_ASSETS may name a folder with a newer etcd and control plane.`,
    ],
    tables: [
      {
        head: ['work', 'no other Task', `${count.toLocaleString('en-US')} finished Tasks`, 'ratio'],
        rows: [
          row('API requests in an idle hour', digits, ...requests),
          row(`sql, with etcd ${etcd}`, milliseconds, starts.none, starts.many),
          row(
            `the same while it labels ${Math.min(count, UNLABELLED) + 1} Tasks`,
            milliseconds,
            starts.none,
            starts.first,
          ),
        ],
      },
    ],
  };
};
