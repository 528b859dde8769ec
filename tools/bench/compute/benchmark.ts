/** One rule over a million subjects: built in and as a module, beside bare DuckDB and wasmtime. */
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
import { run } from '../../scripts/host/run.ts';
import { seconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installPythonPackages } from '../python.ts';
import type { BenchReport } from '../report.ts';

const WASMTIME = 'wasmtime==51.0.0';
const RECORDS = 10;
const COLUMNS = ['day', 'product', 'cents'];
const SLICE = { memoryBytes: 512 * 1024 ** 2, threads: 1, timeoutMs: 600_000 };
const DECLARED = { fuel: 1_000, pages: 1, mostRecords: RECORDS };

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

const executed = async (program: PlanProgram, files: PlanInputs): Promise<number> => {
  const outcome = await runPlan(aComputePlan({ program, output: { kind: 'audience', atLeast: 1 } }), files, SLICE);
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return Number(outcome.value.cells[0]);
};

/** Times the rule in bare DuckDB, and also returns all records row by row. */
const bare = async ({ snapshot }: PlanInputs, subjects: number): Promise<readonly [Measured, Int32Array]> => {
  using database = await (await StartedDatabase.start()).lock([snapshot], SLICE);
  const parameters = [snapshot] as const;
  const rule = await measured(async () => Number((await database.rows({ sql: SQL, parameters }))[0]![0]));
  const numbers = new Int32Array(subjects * RECORDS * COLUMNS.length);
  let at = 0;
  await database.scan({ selected: COLUMNS, from: 'read_parquet($1) ORDER BY subject', parameters }, (vectors) => {
    const columns = vectors.map((vector) => numbersOf(vector, 1));
    for (let row = 0; row < columns[0]!.length; row++) for (const column of columns) numbers[at++] = column[row]!;
  });
  return [rule, numbers];
};

const sandboxed = (numbers: Int32Array): number => {
  const sandbox = new Sandbox(MODULE, { ...DECLARED, columns: COLUMNS.length, outputs: 1, parameters: 0 });
  const width = RECORDS * COLUMNS.length;
  let selected = 0;
  for (let at = 0; at < numbers.length; at += width)
    selected += sandbox.run(numbers.subarray(at, at + width), RECORDS).values[0]!;
  return selected;
};

const underWasmtime = async (folder: string, numbers: Int32Array): Promise<Measured> => {
  const module = join(folder, 'rule.wasm');
  const records = join(folder, 'records');
  await Promise.all([writeFile(module, MODULE), writeFile(records, numbers)]);
  const command = [
    `PYTHONPATH=${await installPythonPackages(WASMTIME)}`,
    'python3',
    join(import.meta.dirname, 'under-wasmtime.py'),
    module,
    records,
  ];
  return Measured.parse(JSON.parse(await run('env', command, { timeoutMs: 300_000 })));
};

/** The last row is the baseline. */
const table = (title: string, rows: readonly (readonly [string, Measured])[]) => ({
  head: [title, 'CPU time', 'times'],
  rows: rows.map(([name, { ms }]) => [name, seconds(ms), times(ms, rows.at(-1)![1].ms)]),
});

const noise = async (length: number) => {
  const drawn = (sampler: typeof fastGaussian) =>
    measured(() => sampler(new Uint8Array(32), 0, length, gaussianVariance(4096n, 500_000n)).length);
  return table(`Gaussian noise for ${length.toLocaleString('en')} numbers, sigma 4,096`, [
    ['all bits of each draw, as for quantiles', await drawn(discreteGaussian)],
    ['the first 32 bits, as for vectors', await drawn(fastGaussian)],
  ]);
};

export const compute = async (subjects: number, draws: number, hasPeers: boolean): Promise<BenchReport> => {
  using folder = temporaryFolder();
  const records = `SELECT i // ${RECORDS} AS subject, (hash(3 * i) % 365)::INTEGER AS day, (hash(3 * i + 1) % 20)::INTEGER AS product,
    (hash(3 * i + 2) % 5000)::INTEGER AS cents FROM range(${subjects * RECORDS}) t(i)`;
  const files = {
    snapshot: await writeQuery(join(folder.path, 'snapshot.parquet'), records),
    eligible: await writeQuery(
      join(folder.path, 'eligible.parquet'),
      `SELECT i AS subject FROM range(${subjects}) t(i)`,
    ),
    module: MODULE,
  };
  const inputs = COLUMNS.map((column) => ({ kind: 'number' as const, column, low: 0, high: 5_000 }));
  const [sql, numbers] = await bare(files, subjects);
  const endToEnd = [
    ['executor, built-in rule', await measured(() => executed(BUILT_IN, files))],
    ['executor, module', await measured(() => executed(aProgram(MODULE, inputs, DECLARED), files))],
    ['bare DuckDB, which only counts', sql],
  ] as const;
  const moduleAlone: [string, Measured][] = [['our sandbox', await measured(() => sandboxed(numbers))]];
  if (hasPeers)
    moduleAlone.push([
      `${WASMTIME.replace('==', ' ')}, looping within WebAssembly`,
      await underWasmtime(folder.path, numbers),
    ]);
  for (const [name, { selected }] of [...endToEnd, ...moduleAlone])
    if (selected !== sql.selected) throw new Error(`${name} selects ${selected} subjects, and SQL ${sql.selected}`);
  return {
    name: 'compute',
    work: [
      `${subjects.toLocaleString('en')} generated subjects with ${RECORDS} records each, in the order of subjects; one thread, 512 MiB, one run. ` +
        `All ways select ${sql.selected.toLocaleString('en')} subjects. Both engines count fuel, and set 64 KiB back for each subject.`,
      `A slice then waits: at ${DECLARED.fuel.toLocaleString('en')} fuel it holds this module to ${seconds(programMs(DECLARED, subjects))}, which the tables leave out.`,
      ...(hasPeers ? [] : ['This run leaves out wasmtime.']),
    ],
    tables: [
      table('from Parquet to the audience', endToEnd),
      table('the module alone, records in memory', moduleAlone),
      await noise(draws),
    ],
  };
};
