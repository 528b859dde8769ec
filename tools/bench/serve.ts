/** `kubectl symphony serve` beside `kubectl symphony sql`, on real masters, Vaults and enclaves. */
import { run } from '../scripts/host/run.ts';
import { startSystem } from '../../test/integration/console/system.ts';
import { until } from '../../test/integration/masters/group.ts';
import { servePlugin } from '../../test/integration/sql/served-plugin.ts';
import { connectTo } from '../../test/sql/serve/served.ts';
import { mebibytes, median, milliseconds, quantile } from './figures.ts';
import { usageOf } from './processes.ts';
import type { BenchReport } from './report.ts';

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

export const serve = async (few: number, many: number): Promise<BenchReport> => {
  await using ending = new AsyncDisposableStack();
  const system = await startSystem(ending);
  const description = async (): Promise<string> => system.command(['describe', 'purchase']);
  await until('the Vaults are shown', async () => (await description()).split('/shoppers').length > 3, 60_000);
  const env = { SCS_GENESIS: system.at('genesis.bin'), SCS_KEYS: system.at('roastery') };
  const flags = ['-n', 'roastery', '--kubeconfig', system.kubeconfig, '--budget', TERMS.budget, '--bound', TERMS.bound];
  const sql = (...args: string[]) =>
    run(process.execPath, [system.at('kubectl-symphony'), 'sql', ...flags, ...args], { env });

  const starts: number[] = [];
  while (starts.length < few) {
    const start = performance.now();
    await using _ = await servePlugin(system);
    starts.push(performance.now() - start);
  }
  const bareStarts = await repeated(few, () => sql('--check', BUYERS));

  const server = ending.use(await servePlugin(system, '--cap', '100', '--budget', TERMS.budget));
  const clients = await Promise.all(Array.from({ length: CONNECTIONS }, () => connectTo(ending, server.url)));
  for (const one of clients) await one.query(`SET scs.bound = '${TERMS.bound}'`);
  const client = clients[0]!;
  const other = clients[1]!;
  // The first Task of a system is slower than all others.
  await client.query(`${BUYERS}; SET scs.fresh = on`);
  const fresh: { served: number[]; bare: number[] } = { served: [], bare: [] };
  while (fresh.served.length < few) {
    fresh.served.push(await timed(() => client.query(BUYERS)));
    fresh.bare.push(await timed(() => sql('--fresh', BUYERS)));
  }
  await client.query('RESET scs.fresh');
  const bareStored = await repeated(few, () => sql(BUYERS));
  const stored = await repeated(many, () => client.query(BUYERS));
  const [firstShares, ...shares] = await repeated(many + 1, () => client.query(SHARES));
  const filterLists = await repeated(many, () => client.query('SELECT DISTINCT brand FROM retail.purchase'));
  const together = await timed(() => Promise.all(clients.map((one) => one.query(BUYERS))));
  const memory = usageOf(server.pid);

  const endless = other.refusal('SELECT pg_sleep(3600)');
  const besideEndless = await repeated(many, () => client.query('SELECT 1'));
  const withSpare = usageOf(server.pid);
  await client.query(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'`);
  await endless;

  const row = (label: string, served: readonly number[], bare?: readonly number[]): string[] => [
    label,
    milliseconds(median(served)),
    milliseconds(quantile(served, 1)),
    bare ? milliseconds(median(bare)) : '',
  ];
  const rows = [
    row('start, beside sql --check', starts, bareStarts),
    row('a fresh result', fresh.served, fresh.bare),
    row('a stored result', stored, bareStored),
    row('shares of a stored result, for the first time', [firstShares!]),
    row('the same shares again', shares),
    row("a filter's list", filterLists),
    row(`a stored result on ${CONNECTIONS} connections at once, to the last`, [together]),
    row('SELECT 1, while another statement computes without end', besideEndless),
  ];
  return {
    name: 'serve',
    work: [
      `Starts and fresh results are measured ${few} times, and repeated statements ${many} times. The namespace holds ${(await system.tasks()).length} Tasks.`,
    ],
    tables: [
      { head: ['work', 'serve, median', 'serve, longest', 'sql, median'], rows },
      {
        head: ['memory of the server', 'resident', 'peak'],
        rows: [
          [`with ${CONNECTIONS} connections`, mebibytes(memory.resident), mebibytes(memory.peak)],
          [
            'with a second engine, beside the endless statement',
            mebibytes(withSpare.resident),
            mebibytes(withSpare.peak),
          ],
        ],
      },
    ],
  };
};
