/** Measures `try` from a CSV file to its answer, beside bare DuckDB. */
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { writeCachedPlugin } from '../demo/bundles.ts';
import { mebibytes, median, seconds, times } from './figures.ts';
import type { BenchReport } from './report.ts';

const QUESTION = 'SELECT sex, count(*), avg(creatinine) FROM patient GROUP BY 1';

const ROWS_PER_PERSON = [20, 1];

const BARE_SCRIPT = `import { DuckDBInstance } from '@duckdb/node-api';
const connection = await (await DuckDBInstance.create()).connect();
await connection.run('CREATE TABLE patient AS FROM read_csv($1)', [process.argv[2]]);
console.log((await connection.runAndReadAll(${JSON.stringify(QUESTION)})).getRowsJson());`;
/** Each measured process preloads this script, which writes its peak memory to a file on exit. */
const PEAK_SCRIPT = `process.on('exit', () => require('node:fs').writeFileSync(process.env.PEAK, String(process.resourceUsage().maxRSS)));`;

const writePatients = async (path: string, rows: number, rowsPerPerson: number): Promise<void> => {
  const instance = await DuckDBInstance.create();
  const drawn = (column: number, count: number): string => `(hash(i, ${column}) % ${count})::INTEGER`;
  const patients = `SELECT i % ${Math.ceil(rows / rowsPerPerson)} AS id, ['F', 'M'][1 + ${drawn(1, 2)}] AS sex, 20 + ${drawn(2, 70)} AS age,
      ${drawn(3, 5)} = 0 AS smoker, ((50 + ${drawn(4, 150)}) / 100)::DECIMAL(3, 2) AS creatinine,
      DATE '2025-01-01' + ${drawn(5, 365)} AS enrolled, 'diagnosis ' || ${drawn(6, 20)} AS diagnosis
    FROM range(${rows}) t(i)`;
  await (await instance.connect()).run(`COPY (${patients}) TO '${path}'`);
  instance.closeSync();
};

/** The empty environment turns Node's compile cache off, as it is for users. */
const measure = (folder: string, args: readonly string[]): { ms: number; peakBytes: number } => {
  const env = { PEAK: join(folder, 'peak'), TMPDIR: folder };
  const begun = performance.now();
  const { status, stderr } = spawnSync(process.execPath, ['--require', join(folder, 'peak.cjs'), ...args], { env });
  if (status !== 0) throw new Error(`${args.join(' ')} failed: ${stderr.toString()}`);
  return { ms: performance.now() - begun, peakBytes: 1024 * Number(readFileSync(env.PEAK, 'utf8')) };
};

export const trial = async (sizes: readonly number[], runs: number): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const at = (name: string): string => join(folder.path, name);
  symlinkSync(join(import.meta.dirname, '../../node_modules'), at('node_modules'));
  writeFileSync(at('bare.mjs'), BARE_SCRIPT);
  writeFileSync(at('peak.cjs'), PEAK_SCRIPT);
  const plugin = await writeCachedPlugin(at('kubectl-symphony'));
  const file = at('patient.csv');
  const rows: string[][] = [];
  for (const size of sizes)
    for (const rowsPerPerson of ROWS_PER_PERSON) {
      await writePatients(file, size, rowsPerPerson);
      const rounds = Array.from({ length: runs }, () => ({
        duckdb: measure(folder.path, [at('bare.mjs'), file]),
        plugin: measure(folder.path, [plugin, 'try', '--data', file, QUESTION]),
      }));
      const bareMs = median(rounds.map((round) => round.duckdb.ms));
      const tryMs = median(rounds.map((round) => round.plugin.ms));
      rows.push([
        size.toLocaleString('en-US'),
        String(rowsPerPerson),
        mebibytes(statSync(file).size),
        seconds(tryMs),
        mebibytes(Math.max(...rounds.map((round) => round.plugin.peakBytes))),
        seconds(bareMs),
        times(tryMs, bareMs),
      ]);
    }
  return {
    name: 'try',
    work: [
      `The bundled plugin reads a CSV file of seven columns, and answers \`${QUESTION}\` beside the truth. Bare DuckDB reads the file into a table and answers exactly. Times are medians of ${runs} runs of the whole process.`,
    ],
    tables: [
      {
        head: ['rows', 'of each person', 'file', 'try', 'peak memory', 'bare DuckDB', 'try / DuckDB'],
        rows,
      },
    ],
  };
};
