/**
 * A lift study over two Vaults, beside DuckDB in the clear and OpenMined PSI
 * (docs/design/joins.md, "The oblivious joiner").
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DuckDBInstance, type DuckDBConnection } from '@duckdb/node-api';
import { build } from 'esbuild';
import { outputVectors, unitsOf } from '@scs/protocol/sql';
import { ARMS, EMAIL, liftPlan } from '@scs/protocol/testing/sql/sql-join.ts';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { run } from '../../scripts/host/run.ts';
import { LEFT_OUT, mebibytes, seconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installForOlderPython } from '../python.ts';
import type { BenchReport } from '../report.ts';
import type { Step, StepReport } from './step.ts';

const PSI = 'openmined-psi==2.0.6';
const PSI_PEOPLE = 20_000;
const OVERLAP_SHARE = 0.3;
/** A Vault ends a range at 16 MiB, which holds about so many of these records. */
const PER_RANGE = 500_000;
/**
 * A wide row has room for `WIDE_DAYS` days of purchases. A Vault's enclave holds all its rows in
 * memory, so wide rows are measured only up to this many people.
 */
const MOST_WITH_WIDE_ROWS = 1_000_000;
const WIDE_DAYS = 16;

const count = (number: number): string => number.toLocaleString('en-US');

/** Writes contacts as side 0 and purchases as side 1, with one file for each range of subjects. */
const writeSides = async (database: DuckDBConnection, folder: string, people: number): Promise<void> => {
  const sides = [
    {
      firstEmail: 0,
      values: `'spring' AS "contact.campaign", ['${ARMS.join("', '")}'][1 + i % 2] AS "contact.arm",
        DATE '2017-03-01' + CAST(i % 61 AS INTEGER) AS "contact.day"`,
    },
    {
      firstEmail: people - Math.round(OVERLAP_SHARE * people),
      values: `DATE '2017-03-01' + CAST(i % 89 AS INTEGER) AS "purchase.day", i % 5003 AS "purchase.cents"`,
    },
  ];
  for (const [side, { firstEmail, values }] of sides.entries())
    for (let from = 0; from < people; from += PER_RANGE) {
      const rows = `SELECT i AS subject, CAST(md5(CAST(${firstEmail} + i AS VARCHAR)) AS UUID) AS "${EMAIL}", ${values}
        FROM range(${from}, ${Math.min(people, from + PER_RANGE)}) t(i)`;
      const path = join(folder, `${side}-${from / PER_RANGE}.parquet`);
      await database.run(`COPY (${rows}) TO '${path}' (PARQUET_VERSION 'V2', COMPRESSION zstd, COMPRESSION_LEVEL 1)`);
    }
};

/** Returns the CPU time, and people, buyers and spend of each arm in the plan's output order. */
const inTheClear = async (database: DuckDBConnection, folder: string): Promise<{ ms: number; numbers: number[] }> => {
  const began = processorMs();
  const result = await database.runAndReadAll(
    `SELECT count(*), count(*) FILTER (bought), sum(cents) FILTER (bought) FROM (
       SELECT "contact.arm" AS arm, "purchase.cents" AS cents, "purchase.day" - "contact.day" BETWEEN 0 AND 13 AS bought
       FROM '${folder}/0-*.parquet' LEFT JOIN '${folder}/1-*.parquet' USING ("${EMAIL}")
       WHERE "contact.campaign" = 'spring') GROUP BY arm ORDER BY arm DESC`,
  );
  return { ms: processorMs() - began, numbers: result.getColumns().flat().map(Number) };
};

const programIn = (folder: string): string => join(folder, 'step.mjs');
/**
 * Bundles step.ts, as the product's programs are bundled. Run from its sources, it would take more
 * memory and spend longer in garbage collection.
 */
const bundleStep = async (folder: string): Promise<void> => {
  const duckdb = import.meta.resolve('@duckdb/node-api');
  await build({
    entryPoints: [join(import.meta.dirname, 'step.ts')],
    outfile: programIn(folder),
    bundle: true,
    platform: 'node',
    format: 'esm',
    alias: { '@duckdb/node-api': duckdb },
    external: [duckdb],
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
  });
};

const runStep = async (step: Step): Promise<StepReport> =>
  JSON.parse(
    await run(process.execPath, [programIn(step.folder), JSON.stringify(step)], { timeoutMs: 600_000 }),
  ) as StepReport;

interface RoleUsage {
  /** The CPU time of the role's processes together. */
  readonly ms: number;
  /** The peak memory of the largest of them. */
  readonly peakBytes: number;
}

const usageOf = (...steps: StepReport[]): RoleUsage => ({
  ms: steps.reduce((sum, step) => sum + step.processorMs, 0),
  peakBytes: Math.max(...steps.map(({ peakBytes }) => peakBytes)),
});

const fromFixedPoint = (numbers: readonly string[]): number[] =>
  outputVectors(liftPlan()).flatMap(({ offset, size, length }) =>
    numbers.slice(offset, offset + size).map((number) => Number(number) / 2 ** unitsOf(length).shift),
  );

/** Runs each role as a process. Returns the usage of each role in turn, and the answer. */
const joinPrivately = async (
  settings: Omit<Step, 'role' | 'side'>,
): Promise<{ roles: RoleUsage[]; numbers: number[] }> => {
  const runRole = (role: Step['role'], side: number): Promise<StepReport> => runStep({ ...settings, role, side });
  const executors = usageOf(await runRole('executor', 0), await runRole('executor', 1));
  const sidecars = usageOf(await runRole('sidecar', 0), await runRole('sidecar', 1));
  const joiner = await runRole('joiner', 0);
  return { roles: [executors, sidecars, usageOf(joiner)], numbers: fromFixedPoint(joiner.numbers) };
};

const timePsi = async (people: number): Promise<number> => {
  const script = [join(import.meta.dirname, 'psi.py'), String(people), String(OVERLAP_SHARE * people)];
  const { python, folder } = await installForOlderPython(PSI);
  return Number(await run(python, script, { env: { ...process.env, PYTHONPATH: folder } }));
};

const timeCells = (roles: readonly RoleUsage[], clearMs: number): string[] => {
  const totalMs = roles.reduce((sum, { ms }) => sum + ms, 0);
  return [...roles.map(({ ms }) => seconds(ms)), seconds(totalMs), seconds(clearMs), times(totalMs, clearMs)];
};

export const joins = async (sizes: readonly number[], hasPeers: boolean): Promise<BenchReport> => {
  const psiMs = hasPeers ? await timePsi(PSI_PEOPLE) : undefined;
  const timeRows: string[][] = [];
  const memoryRows: string[][] = [];
  for (const people of sizes) {
    using folder = temporaryFolder();
    await bundleStep(folder.path);
    const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
    const database = await instance.connect();
    await writeSides(database, folder.path, people);
    const clear = await inTheClear(database, folder.path);
    database.closeSync();
    instance.closeSync();
    for (const days of people <= MOST_WITH_WIDE_ROWS ? [1, WIDE_DAYS] : [1]) {
      const name = days === 1 ? `${count(people)} people` : `${count(people)}, with room for ${days} days`;
      process.stderr.write(`joining ${name}\n`);
      const { roles, numbers } = await joinPrivately({ folder: folder.path, people, perRange: PER_RANGE, days });
      assert.deepEqual(numbers, clear.numbers);
      const scaledPsi = psiMs === undefined ? LEFT_OUT : seconds((psiMs * people) / PSI_PEOPLE);
      timeRows.push([name, ...timeCells(roles, clear.ms), scaledPsi]);
      memoryRows.push([name, ...roles.map(({ peakBytes }) => mebibytes(peakBytes))]);
    }
  }
  return {
    name: 'joins',
    work: [
      `A lift study counts people, buyers and spend by arm. Two Vaults have one record for each person, and ${100 * OVERLAP_SHARE} % of the people are in both. Executors, sidecars and the joiner are processes of their own with the product's code: they read Parquet, make rows, commit to them, sort, pad and seal them, and open and join them. Files stand in for gRPC and the bucket, and no segment is decrypted. Times are CPU time without the start of Node. The answer has no noise, and equals that of DuckDB, which joins the same files in the clear on one thread.`,
      psiMs === undefined
        ? 'This run leaves out OpenMined PSI.'
        : `OpenMined PSI (${PSI}) needs no enclave, and only counts the matches. It took ${seconds(psiMs)} for ${count(PSI_PEOPLE)} people a side; its column is that time scaled in proportion, and was not measured.`,
    ],
    tables: [
      {
        head: ['a side', 'two executors', 'two sidecars', 'joiner', 'together', 'DuckDB', 'ratio', 'PSI, scaled'],
        rows: timeRows,
      },
      { head: ['peak memory', 'an executor', 'a sidecar', 'the joiner'], rows: memoryRows },
    ],
  };
};
