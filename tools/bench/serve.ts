/** `kubectl symphony serve` beside `kubectl symphony sql`, on real masters, Vaults and enclaves. */
import { run } from '../scripts/host/run.ts';
import { startSystem, type ConsoleSystem } from '../../test/integration/console/system.ts';
import { until } from '../../test/integration/masters/group.ts';
import { servePlugin } from '../../test/integration/sql/served-plugin.ts';
import { connectTo, type TestClient } from '../../test/sql/serve/served.ts';
import { mebibytes, median, milliseconds, quantile } from './figures.ts';
import { usageOf, type ProcessUsage } from './processes.ts';
import type { BenchReport } from './report.ts';

const VAULTS = 3;
const CONNECTIONS = 30;
const BUYERS = 'SELECT age_group, count(DISTINCT subject) FROM retail.purchase GROUP BY 1';
const SHARES = BUYERS.replace(' FROM', ' / sum(count(DISTINCT subject)) OVER () FROM');
const TERMS = { budget: '2%', bound: 'count(DISTINCT subject)=1' };

const timed = async (work: () => Promise<unknown>): Promise<number> => {
  const start = performance.now();
  await work();
  return performance.now() - start;
};
const repeated = async (count: number, work: () => Promise<unknown>): Promise<number[]> => {
  const times: number[] = [];
  while (times.length < count) times.push(await timed(work));
  return times;
};

type Row = readonly string[];

const timeRow = (label: string, serverMs: readonly number[], commandMs?: readonly number[]): Row => [
  label,
  milliseconds(median(serverMs)),
  milliseconds(quantile(serverMs, 1)),
  commandMs ? milliseconds(median(commandMs)) : '',
];

const memoryRow = (label: string, { resident, peak }: ProcessUsage): Row => [
  label,
  mebibytes(resident),
  mebibytes(peak),
];

const showsAllVaults = async (system: ConsoleSystem): Promise<boolean> => {
  const description = await system.command(['describe', 'purchase']);
  const vaults = description.match(/\/shoppers/g) ?? [];
  return vaults.length >= VAULTS;
};

const runSqlCommand = (system: ConsoleSystem, ...args: string[]): Promise<string> => {
  const env = { SCS_GENESIS: system.at('genesis.bin'), SCS_KEYS: system.at('roastery') };
  const flags = ['-n', 'roastery', '--kubeconfig', system.kubeconfig, '--budget', TERMS.budget, '--bound', TERMS.bound];
  return run(process.execPath, [system.at('kubectl-symphony'), 'sql', ...flags, ...args], { env });
};

const measureStart = async (system: ConsoleSystem, runs: number): Promise<Row> => {
  const serverMs: number[] = [];
  for (let i = 0; i < runs; i++) {
    const start = performance.now();
    await using _ = await servePlugin(system);
    serverMs.push(performance.now() - start);
  }
  const commandMs = await repeated(runs, () => runSqlCommand(system, '--check', BUYERS));
  return timeRow('start, beside sql --check', serverMs, commandMs);
};

const measureFresh = async (system: ConsoleSystem, client: TestClient, runs: number): Promise<Row> => {
  // The first Task of a system is slower than all others.
  await client.query(`${BUYERS}; SET scs.fresh = on`);
  const serverMs: number[] = [];
  const commandMs: number[] = [];
  for (let i = 0; i < runs; i++) {
    serverMs.push(await timed(() => client.query(BUYERS)));
    commandMs.push(await timed(() => runSqlCommand(system, '--fresh', BUYERS)));
  }
  await client.query('RESET scs.fresh');
  return timeRow('a fresh result', serverMs, commandMs);
};

const measureStored = async (
  system: ConsoleSystem,
  clients: readonly TestClient[],
  runs: number,
  repeats: number,
): Promise<Row[]> => {
  const client = clients[0]!;
  const commandMs = await repeated(runs, () => runSqlCommand(system, BUYERS));
  const serverMs = await repeated(repeats, () => client.query(BUYERS));
  const firstSharesMs = await timed(() => client.query(SHARES));
  const sharesMs = await repeated(repeats, () => client.query(SHARES));
  const filterListMs = await repeated(repeats, () => client.query('SELECT DISTINCT brand FROM retail.purchase'));
  const togetherMs = await timed(() => Promise.all(clients.map((one) => one.query(BUYERS))));
  return [
    timeRow('a stored result', serverMs, commandMs),
    timeRow('shares of a stored result, for the first time', [firstSharesMs]),
    timeRow('the same shares again', sharesMs),
    timeRow("a filter's list", filterListMs),
    timeRow(`a stored result on ${CONNECTIONS} connections at once, to the last`, [togetherMs]),
  ];
};

/** Measures the first client while the second keeps an engine busy. */
const measureBesideEndless = async (
  clients: readonly TestClient[],
  serverPid: number,
  repeats: number,
): Promise<{ time: Row; memory: Row }> => {
  const client = clients[0]!;
  const cancelled = clients[1]!.refusal('SELECT pg_sleep(3600)');
  const serverMs = await repeated(repeats, () => client.query('SELECT 1'));
  const usage = usageOf(serverPid);
  await client.query(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'`);
  await cancelled;
  return {
    time: timeRow('SELECT 1, while another statement computes without end', serverMs),
    memory: memoryRow('with a second engine, beside the endless statement', usage),
  };
};

export const serve = async (runs: number, repeats: number): Promise<BenchReport> => {
  await using ending = new AsyncDisposableStack();
  const system = await startSystem(ending);
  await until('the Vaults are shown', () => showsAllVaults(system), 60_000);
  const start = await measureStart(system, runs);

  const server = ending.use(await servePlugin(system, '--cap', '100', '--budget', TERMS.budget));
  const clients = await Promise.all(Array.from({ length: CONNECTIONS }, () => connectTo(ending, server.url)));
  for (const client of clients) await client.query(`SET scs.bound = '${TERMS.bound}'`);
  const fresh = await measureFresh(system, clients[0]!, runs);
  const stored = await measureStored(system, clients, runs, repeats);
  const memory = memoryRow(`with ${CONNECTIONS} connections`, usageOf(server.pid));
  const endless = await measureBesideEndless(clients, server.pid, repeats);
  return {
    name: 'serve',
    work: [
      `Starts and fresh results are measured ${runs} times, and repeated statements ${repeats} times. The namespace holds ${(await system.tasks()).length} Tasks.`,
    ],
    tables: [
      {
        head: ['work', 'serve, median', 'serve, longest', 'sql, median'],
        rows: [start, fresh, ...stored, endless.time],
      },
      { head: ['memory of the server', 'resident', 'peak'], rows: [memory, endless.memory] },
    ],
  };
};
