/** The Vault beside bare DuckDB: growth from one to ten million records, and durable reservations. */
import { join } from 'node:path';
import { run } from '../../scripts/host/run.ts';
import { digits, mebibytes, milliseconds, perSecond, times } from '../figures.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import type { TimingPair, Timing } from './measure.ts';
import type { NightTiming } from './night.ts';

interface Large {
  readonly pairs: readonly TimingPair[];
  /** The peak memory up to the end of the Vault's imports. */
  readonly importPeakBytes: number;
  /** The peak memory of the whole run, which includes bare DuckDB in the same process. */
  readonly peakBytes: number;
}
interface Small {
  readonly tasks: number;
  /**
   * The times to reserve privacy budget one task at a time (`vault`), concurrently (`together`) and
   * in bare DuckDB (`bare`), and the time to spend the reserved budget (`committed`).
   */
  readonly reservations: Readonly<Record<'vault' | 'together' | 'committed' | 'bare', Timing>>;
  /** The CPU milliseconds of each statement that the Vault's caches save a reservation. */
  readonly spared: Readonly<Record<string, number>>;
  readonly fsyncMs: number;
}
/** Runs a script of this folder in a process of its own, and parses the JSON that it prints. */
const child = async <T>(script: string, ...sizes: readonly number[]): Promise<T> =>
  JSON.parse(
    await run(process.execPath, [join(import.meta.dirname, script), ...sizes.map(String)], { timeoutMs: 3_600_000 }),
  ) as T;

const timeOrRate = ({ count }: TimingPair, { wallMs }: Timing): string =>
  count === 1 ? milliseconds(wallMs) : perSecond(count, wallMs);
const growthTable = (records: number, { pairs, importPeakBytes, peakBytes }: Large): BenchTable => ({
  head: [
    `${records.toLocaleString('en-US')} records (memory at most: import ${mebibytes(importPeakBytes)}, all ${mebibytes(peakBytes)})`,
    'Vault',
    'bare DuckDB',
    'times',
    'by CPU time',
  ],
  rows: pairs.map((pair) => {
    const { what, vault, bare } = pair;
    if (!bare) return [what, timeOrRate(pair, vault), '', '', ''];
    return [
      what,
      timeOrRate(pair, vault),
      timeOrRate(pair, bare),
      times(vault.wallMs, bare.wallMs),
      times(vault.processorMs, bare.processorMs),
    ];
  }),
});

/** small.ts makes so many concurrent reservations for each one that it makes alone. */
const CONCURRENT_PER_TASK = 3;

const reservationTable = ({ reservations, tasks }: Small): BenchTable => {
  const concurrent = CONCURRENT_PER_TASK * tasks;
  const { bare } = reservations;
  const row = (what: string, count: number, { wallMs, processorMs }: Timing): readonly string[] => [
    what,
    perSecond(count, wallMs),
    `${digits(processorMs / count)} ms`,
    times(wallMs / count, bare.wallMs / tasks),
    times(processorMs / count, bare.processorMs / tasks),
  ];
  return {
    head: ['durable, each over 100 subjects', 'rate', 'CPU time each', 'times', 'by CPU time'],
    rows: [
      row(`Vault, ${tasks} reservations one after the other`, tasks, reservations.vault),
      row(`Vault, ${concurrent} reservations, 32 at a time`, concurrent, reservations.together),
      row(`Vault, ${tasks} commits one after the other`, tasks, reservations.committed),
      row('the two statements of a reservation in bare DuckDB', tasks, reservations.bare),
    ],
  };
};

const writerCacheTable = ({ spared, reservations, tasks }: Small): BenchTable => {
  const reservationMs = reservations.together.processorMs / (CONCURRENT_PER_TASK * tasks);
  return {
    head: [
      'what the writer’s memory spares each reservation',
      'CPU time, at best',
      'beside a whole one of 32 at a time',
    ],
    rows: Object.entries(spared).map(([what, ms]) => [what, `${digits(ms)} ms`, times(ms, reservationMs)]),
  };
};

export const vault = async (smallTasks: number, sizes: readonly number[]): Promise<BenchReport> => {
  const small = await child<Small>('small.ts', smallTasks);
  const growthTables: BenchTable[] = [];
  for (const size of sizes) growthTables.push(growthTable(size, await child<Large>('large.ts', size)));
  return {
    name: 'vault',
    work: [
      `Each size in a process of its own, two threads, 1 GiB for DuckDB; ten records a subject, all of whom consent. The Vault encrypts, checks each cell, numbers subjects by keyed hash, keeps journal and consents; bare DuckDB runs the statement alone on a plain file. One fsync of 512 bytes took ${digits(small.fsyncMs)} ms.`,
    ],
    tables: [reservationTable(small), writerCacheTable(small), ...growthTables],
  };
};

const took = ({ wallMs, processorMs }: Timing): readonly string[] => [milliseconds(wallMs), milliseconds(processorMs)];
export const delivery = async (records: number): Promise<BenchReport> => {
  const rows = Math.min(100_000, records / 10);
  const nights = await child<readonly NightTiming[]>('night.ts', records, rows);
  const held = records.toLocaleString('en-US');
  const delivered = rows.toLocaleString('en-US');
  return {
    name: 'delivery',
    work: [
      `A Parquet file of ${delivered} sales goes into a Vault of ${held} records, and into an empty one. The large Vault has ten records a subject, named by e-mail address, and one subject is erased. One sale in twenty is a new customer's; to the empty Vault all are new. Receipt numbers count up. Two threads, 1 GiB for DuckDB; the better of two runs by CPU time. The earlier records are written by SQL, as their imports would have left them.`,
    ],
    tables: [
      {
        head: [
          "a night's delivery",
          'large Vault',
          'CPU time, large',
          'empty Vault',
          'CPU time, empty',
          'times',
          'by CPU time',
        ],
        rows: nights.map(({ what, large, empty }) => [
          what,
          ...took(large),
          ...took(empty),
          times(large.wallMs, empty.wallMs),
          times(large.processorMs, empty.processorMs),
        ]),
      },
    ],
  };
};
