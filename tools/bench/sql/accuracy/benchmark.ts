/** The error of tables over three public data sets, beside SmartNoise SQL and PipelineDP. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import { epsilonFor, formatEpsilon, rhoFor } from '@scs/protocol/core';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LocalSnapshot, type LocalGroup } from '@scs/trial';
import { step } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { groupOf } from '../../../../test/sql/purchases.ts';
import { Submitter } from '../../../../test/sql/spending.ts';
import { LEFT_OUT, digits, median, quantile } from '../../figures.ts';
import type { BenchReport, BenchTable } from '../../report.ts';
import { written } from '../coverage/tables.ts';
import { valueLists } from '../public-purchases.ts';
import { askPeers, PACKAGES, PEER_CELLS, PEERS, VAULTS, VECTOR_SUM, type PeerOutcome } from './peers.ts';
import { cellsOf, DATA_SETS, errorOf, statementOf, type Cells, type DataSet } from './tables.ts';

interface Size {
  readonly runs: number;
  readonly hasPeers: boolean;
  /** The most data sets, and the most questions of each. */
  readonly cases: number;
}

interface Scenario extends DataSet, Size {
  readonly catalogue: Catalogue;
  readonly group: LocalGroup;
}

interface Measured {
  readonly label: string;
  readonly cells: number;
  readonly scs: { readonly error: number; readonly p95Error: number; readonly bounds: string };
  readonly peers: ReadonlyMap<string, PeerOutcome>;
}

const cellsOfResult = ({ rows }: StatementResult): Cells => cellsOf(rows.map((row) => row.map(({ text }) => text)));

/** Every run starts without earlier Tasks, so it pays for its own bounds. */
const askScs = async (text: string, truth: Cells, scenario: Scenario): Promise<Measured['scs']> => {
  const { catalogue, group, runs, rho, minimum } = scenario;
  const postgres = await loadPostgres();
  const report = planReport({ text, name: 'table' }, catalogue, postgres);
  if (errorOf((await group.truth(report, postgres)).map(cellsOfResult), truth) !== 0)
    throw new Error(`Without noise and bounds, SCS and DuckDB differ on: ${text}`);
  const policy = { ...aPolicy(), privacy: { ...aPolicy().privacy, minimumResultCardinality: minimum } };
  const answers: Cells[] = [];
  const normBounds: number[] = [];
  for (let seed = 1; seed <= runs; seed++) {
    const vaults = group.runner({ seed });
    const epsilon = formatEpsilon(epsilonFor(rho));
    const { preparation, runner } = await new Submitter(policy, 0).quote(report, { epsilon }, vaults);
    const statement = (await ask(preparation, runner, postgres)).statements[0]!;
    const spent = total(vaults.requests.map((request) => rhoFor(request.epsilon)));
    if (spent > rho + 1e-9) throw new Error(`SCS spent a rho of ${spent} on: ${text}`);
    answers.push(cellsOfResult(statement.result));
    normBounds.push(statement.answers[0]!.bounds.at(-1)!);
  }
  const p95Error = quantile(
    answers.map((answer) => errorOf([answer], truth)),
    0.95,
  );
  return { error: errorOf(answers, truth), p95Error, bounds: `norm ${digits(median(normBounds))}` };
};

/** The slow peers run only on the first data set, where the vector sum is the best of the three. */
const measure = async (db: DuckDBConnection, set: DataSet, size: Size): Promise<Measured[]> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-accuracy-'));
  const columns = ['purchase_day', 'basket', 'spend', ...set.listed].join();
  await db.run(`CREATE SCHEMA retail; SET schema = retail;
    CREATE TABLE purchase AS SELECT dense_rank() OVER (ORDER BY subject) AS subject, ${columns} FROM (${await set.rows()})`);
  const catalogue = aSqlCatalogue({ lists: await valueLists(db, set.listed) });
  using snapshot = await LocalSnapshot.open(await written(db, join(folder.path, 'records.parquet'), 'FROM purchase'));
  if (set.listed.includes('age_band')) await db.run("UPDATE purchase SET age_band = 'unknown' WHERE age_band IS NULL");
  const scenario = { ...set, ...size, catalogue, group: groupOf(catalogue, snapshot, set.minimum) };
  const wanted = { peers: set === DATA_SETS[0] ? PEERS : [VECTOR_SUM], rho: set.rho };
  const measured: Measured[] = [];
  for (const question of set.questions.slice(0, size.cases)) {
    const { label } = question;
    const text = statementOf(question);
    const truth = cellsOf((await db.runAndReadAll(text)).getRows());
    const scs = await step(`SCS: ${label}`, () => askScs(text, truth, scenario));
    const peers = size.hasPeers ? await step(`Peers: ${label}`, () => askPeers(db, question, truth, wanted)) : [];
    measured.push({ label, cells: truth.size, scs, peers: new Map(peers) });
  }
  return measured;
};

const percent = (value: number | undefined): string => (value === undefined ? LEFT_OUT : `${value.toFixed(1)} %`);

const RATIOS = { 'SCS over PipelineDP': 'error', 'SCS over PipelineDP, shrunk': 'shrunkError' } as const;

/** The geometric means of the tables' ratios. */
const ratiosOf = (tables: readonly Measured[]): string[] =>
  Object.values(RATIOS).map((figure) => {
    const logs = tables.map(({ scs, peers }) => Math.log(scs.error / (peers.get(VECTOR_SUM)?.[figure] ?? NaN)));
    return logs.some(Number.isNaN) ? LEFT_OUT : Math.exp(total(logs) / logs.length).toFixed(2);
  });

const errorTable = (name: string, tables: readonly Measured[]): BenchTable => {
  const peers = PEERS.filter((peer) => peer === VECTOR_SUM || tables[0]!.peers.has(peer));
  const figures = ['SCS', 'SCS, 95th percentile of runs', ...peers, 'the same, shrunk'];
  const rows = tables.map((table) => {
    const { label, cells, scs } = table;
    const ofPeers = [...peers.map((peer) => table.peers.get(peer)?.error), table.peers.get(VECTOR_SUM)?.shrunkError];
    return [label, String(cells), ...[scs.error, scs.p95Error, ...ofPeers].map(percent), ...ratiosOf([table])];
  });
  return { head: [name, 'cells', ...figures, ...Object.keys(RATIOS)], rows };
};

const boundsTable = (tables: readonly Measured[]): BenchTable => ({
  head: ['bounds for a household', 'found by SCS, median', ...PEERS.map((peer) => `given to ${peer}`)],
  rows: tables.map(({ label, scs, peers }) => [
    label,
    scs.bounds,
    ...PEERS.map((peer) => peers.get(peer)?.bounds ?? LEFT_OUT),
  ]),
});

export const sqlAccuracy = async (size: Size): Promise<BenchReport> => {
  const sets: { set: DataSet; tables: Measured[] }[] = [];
  for (const set of DATA_SETS.slice(0, size.cases))
    sets.push({ set, tables: await withDuckDb((db) => measure(db, set, size)) });
  return {
    name: 'sql-accuracy',
    work: [
      `Each person is in one of ${VAULTS} Vaults, and a suppressed cell counts as zero. ` +
        `The error is the root mean square over cells and runs, bias included, as a share of the mean true cell. ` +
        `A data set has the geometric mean of its tables' ratios.`,
      `SCS runs ${size.runs} times. Each peer runs until it has given ${PEER_CELLS.toLocaleString('en')} cells ` +
        `(${PACKAGES.map((name) => name.replace('==', ' ')).join(', ')}).`,
    ],
    tables: [
      {
        head: ['data set', 'rho of a table', 'minimum in a Vault', ...Object.keys(RATIOS)],
        rows: sets.map(({ set, tables }) => [set.name, String(set.rho), String(set.minimum), ...ratiosOf(tables)]),
      },
      ...sets.map(({ set, tables }) => errorTable(set.name, tables)),
      boundsTable(sets[0]!.tables),
    ],
  };
};
