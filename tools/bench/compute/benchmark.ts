/**
 * Times one audience rule over a million subjects: built into the executor and as a WebAssembly
 * module, beside bare DuckDB and wasmtime.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { StartedDatabase } from '@scs/executor/internal/locked-database.ts';
import { runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { numbersOf } from '@scs/executor/internal/scan/vectors.ts';
import { aComputePlan, aFeature, aProgram } from '@scs/executor/testing/compute-plans.ts';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import { programMs, Sandbox, type PlanProgram } from '@scs/protocol/plan';
import { discreteGaussian, fastGaussian, gaussianVariance } from '@scs/protocol/privacy';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { python3 } from '../../scripts/host/interpreter.ts';
import { run } from '../../scripts/host/run.ts';
import { seconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installPythonPackages } from '../python.ts';
import type { BenchReport, BenchTable } from '../report.ts';

const WASMTIME = 'wasmtime==51.0.0';
const RECORDS_PER_SUBJECT = 10;
const COLUMNS = ['day', 'product', 'cents'];
const SLICE = { memoryBytes: 512 * 1024 ** 2, threads: 1, timeoutMs: 600_000 };
const DECLARED = { fuel: 1_000, pages: 1, mostRecords: RECORDS_PER_SUBJECT };

/**
 * The rule: spent over 100.00 after day 275, and bought product 7 at least three times. `BUILT_IN`
 * and `MODULE` state the same rule.
 */
const SQL = `SELECT count(*) FROM (SELECT subject FROM read_parquet($1) GROUP BY subject
  HAVING sum(cents) FILTER (day > 275) > 10000 AND count(*) FILTER (product = 7) >= 3)`;
const BUILT_IN: PlanProgram = {
  kind: 'rule',
  features: [
    aFeature('sum', 100_000, { column: 'cents', where: [[{ op: 'range', column: 'day', atLeast: 276 }]] }),
    aFeature('count', 10, { where: [[{ op: 'range', column: 'product', atLeast: 7, below: 8 }]] }),
  ],
  ranges: [
    { feature: 0, atLeast: 10_001 },
    { feature: 1, atLeast: 3 },
  ],
};
/** The records begin at byte 4096, as 12 bytes each: day, product, cents. The verdict goes to 0. */
const MODULE = aModule(`(local $at i32) (local $spent i32) (local $bought i32)
  (local.set $at (i32.mul (local.get $records) (i32.const 12)))
  (block (loop
    (br_if 1 (i32.eqz (local.get $at)))
    (local.set $at (i32.sub (local.get $at) (i32.const 12)))
    (if (i32.gt_s (i32.load offset=4096 (local.get $at)) (i32.const 275))
      (then (local.set $spent (i32.add (local.get $spent) (i32.load offset=4104 (local.get $at))))))
    (local.set $bought (i32.add (local.get $bought) (i32.eq (i32.load offset=4100 (local.get $at)) (i32.const 7))))
    (br 0)))
  (i32.store (i32.const 0) (i32.and (i32.gt_s (local.get $spent) (i32.const 10000)) (i32.ge_s (local.get $bought) (i32.const 3))))`);

const Measured = z.object({ selected: z.number(), ms: z.number() });
type Measured = z.infer<typeof Measured>;
const measured = async (work: () => Promise<number> | number): Promise<Measured> => {
  const begun = processorMs();
  return { selected: await work(), ms: processorMs() - begun };
};

const countInExecutor = async (program: PlanProgram, files: PlanInputs): Promise<number> => {
  const outcome = await runPlan(aComputePlan({ program, output: { kind: 'audience', atLeast: 1 } }), files, SLICE);
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return Number(outcome.value.cells[0]);
};

/** Times the rule in bare DuckDB, and also returns all records row by row. */
const inBareDuckDb = async (
  { snapshot }: PlanInputs,
  subjects: number,
): Promise<{ baseline: Measured; numbers: Int32Array }> => {
  using database = await (await StartedDatabase.start()).lock([snapshot], SLICE);
  const parameters = [snapshot] as const;
  const baseline = await measured(async () => Number((await database.rows({ sql: SQL, parameters }))[0]![0]));
  const numbers = new Int32Array(subjects * RECORDS_PER_SUBJECT * COLUMNS.length);
  let at = 0;
  await database.scan({ selected: COLUMNS, from: 'read_parquet($1) ORDER BY subject', parameters }, (vectors) => {
    const columns = vectors.map((vector) => numbersOf(vector, 1));
    for (let row = 0; row < columns[0]!.length; row++) for (const column of columns) numbers[at++] = column[row]!;
  });
  return { baseline, numbers };
};

const countInSandbox = (numbers: Int32Array): number => {
  const sandbox = new Sandbox(MODULE, { ...DECLARED, columns: COLUMNS.length, outputs: 1, parameters: 0 });
  const width = RECORDS_PER_SUBJECT * COLUMNS.length;
  let selected = 0;
  for (let at = 0; at < numbers.length; at += width)
    selected += sandbox.run(numbers.subarray(at, at + width), RECORDS_PER_SUBJECT).values[0]!;
  return selected;
};

const underWasmtime = async (folder: string, numbers: Int32Array): Promise<Measured> => {
  const module = join(folder, 'rule.wasm');
  const records = join(folder, 'records');
  await Promise.all([writeFile(module, MODULE), writeFile(records, numbers)]);
  const command = [
    `PYTHONPATH=${await installPythonPackages(WASMTIME)}`,
    python3(),
    join(import.meta.dirname, 'under-wasmtime.py'),
    module,
    records,
  ];
  return Measured.parse(JSON.parse(await run('env', command, { timeoutMs: 300_000 })));
};

interface Row extends Measured {
  readonly name: string;
}

/** The last row is the baseline. */
const table = (title: string, rows: readonly Row[]): BenchTable => ({
  head: [title, 'CPU time', 'times'],
  rows: rows.map(({ name, ms }) => [name, seconds(ms), times(ms, rows.at(-1)!.ms)]),
});

const noiseTable = async (length: number): Promise<BenchTable> => {
  const timeSampler = (sampler: typeof fastGaussian): Promise<Measured> =>
    measured(() => sampler(new Uint8Array(32), 0, length, gaussianVariance(4096n, 500_000n)).length);
  return table(`Gaussian noise for ${length.toLocaleString('en')} numbers, sigma 4,096`, [
    { name: 'all bits of each draw, as for quantiles', ...(await timeSampler(discreteGaussian)) },
    { name: 'the first 32 bits, as for vectors', ...(await timeSampler(fastGaussian)) },
  ]);
};

const writeInputs = async (folder: string, subjects: number): Promise<PlanInputs> => {
  const records = `SELECT i // ${RECORDS_PER_SUBJECT} AS subject, (hash(3 * i) % 365)::INTEGER AS day, (hash(3 * i + 1) % 20)::INTEGER AS product,
    (hash(3 * i + 2) % 5000)::INTEGER AS cents FROM range(${subjects * RECORDS_PER_SUBJECT}) t(i)`;
  return {
    snapshot: await writeQuery(join(folder, 'snapshot.parquet'), records),
    eligible: await writeQuery(join(folder, 'eligible.parquet'), `SELECT i AS subject FROM range(${subjects}) t(i)`),
    module: MODULE,
  };
};

const measureEndToEnd = async (files: PlanInputs, baseline: Measured): Promise<Row[]> => {
  const inputs = COLUMNS.map((column) => ({ kind: 'number' as const, column, low: 0, high: 5_000 }));
  const builtIn = await measured(() => countInExecutor(BUILT_IN, files));
  const asModule = await measured(() => countInExecutor(aProgram(MODULE, inputs, DECLARED), files));
  return [
    { name: 'executor, built-in rule', ...builtIn },
    { name: 'executor, module', ...asModule },
    { name: 'bare DuckDB, which only counts', ...baseline },
  ];
};

const measureModuleAlone = async (folder: string, numbers: Int32Array, hasPeers: boolean): Promise<Row[]> => {
  const ours = { name: 'our sandbox', ...(await measured(() => countInSandbox(numbers))) };
  if (!hasPeers) return [ours];
  const wasmtime = await underWasmtime(folder, numbers);
  return [ours, { name: `${WASMTIME.replace('==', ' ')}, looping within WebAssembly`, ...wasmtime }];
};

export const compute = async (subjects: number, draws: number, hasPeers: boolean): Promise<BenchReport> => {
  using folder = temporaryFolder();
  const files = await writeInputs(folder.path, subjects);
  const { baseline, numbers } = await inBareDuckDb(files, subjects);
  const endToEnd = await measureEndToEnd(files, baseline);
  const moduleAlone = await measureModuleAlone(folder.path, numbers, hasPeers);
  for (const { name, selected } of [...endToEnd, ...moduleAlone])
    if (selected !== baseline.selected)
      throw new Error(`${name} selects ${selected} subjects, and SQL ${baseline.selected}`);
  return {
    name: 'compute',
    work: [
      `${subjects.toLocaleString('en')} generated subjects with ${RECORDS_PER_SUBJECT} records each, in the order of subjects; one thread, 512 MiB, one run. ` +
        `All ways select ${baseline.selected.toLocaleString('en')} subjects. Both engines count fuel, and set 64 KiB back for each subject.`,
      `A slice then waits: at ${DECLARED.fuel.toLocaleString('en')} fuel it holds this module to ${seconds(programMs(DECLARED, subjects))}, which the tables leave out.`,
      ...(hasPeers ? [] : ['This run leaves out wasmtime.']),
    ],
    tables: [
      table('from Parquet to the audience', endToEnd),
      table('the module alone, records in memory', moduleAlone),
      await noiseTable(draws),
    ],
  };
};
