/** The error of five tables over The Complete Journey, beside SmartNoise SQL and PipelineDP. */
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import * as z from 'zod';
import { epsilonFor, formatEpsilon, rhoFor } from '@scs/protocol/core';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { lossText, privacyLoss } from '@scs/protocol/privacy';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LocalSnapshot, type LocalGroup } from '@scs/trial';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';
import { withDuckDb } from '../../demo/data.ts';
import { groupOf } from '../../../test/sql/purchases.ts';
import { Submitter } from '../../../test/sql/spending.ts';
import { RHOS } from '../budgets.ts';
import { LEFT_OUT, digits, median, quantile } from '../figures.ts';
import { installForOlderPython } from '../python.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { createPurchaseView, purchases } from './data.ts';

const PACKAGES = ['smartnoise-sql==1.0.10', 'pipeline-dp==0.3.1'];
/** In the order of the output of peers.py. */
const PEERS = ['SmartNoise SQL', 'PipelineDP, sums', 'PipelineDP, vector'];
/** The peers are slow, so each runs until it has given this many cells. */
const PEER_CELLS = 1000;
const [RHO] = RHOS['sql-accuracy'];
const VAULTS = 3;
/** The peers suppress nothing, so the minimum is one person. */
const POLICY = { ...aPolicy(), privacy: { ...aPolicy().privacy, minimumResultCardinality: 1 } };
const LOSS = privacyLoss({ microRho: BigInt(RHO * 1_000_000), vaults: 1 });

interface Question {
  readonly label: string;
  readonly keys: string;
  readonly value: string;
  readonly where: string;
}

const WEEK = "date_trunc('week', purchase_day)";
const MONTH = "date_trunc('month', purchase_day)";
const YEAR = "purchase_day BETWEEN '2017-01-02' AND '2017-12-31'";
const COFFEE = `category = 'COFFEE' AND ${YEAR}`;
const QUESTIONS: readonly Question[] = [
  { label: 'spend by week', keys: WEEK, value: 'sum(spend)', where: YEAR },
  { label: 'coffee spend by month', keys: MONTH, value: 'sum(spend)', where: COFFEE },
  { label: 'coffee spend by week', keys: WEEK, value: 'sum(spend)', where: COFFEE },
  {
    label: 'buyers by category',
    keys: 'category',
    value: 'count(DISTINCT subject)',
    where: 'category IS NOT NULL',
  },
  {
    label: 'baskets by month and age',
    keys: `${MONTH}, age_band`,
    value: 'count(DISTINCT basket)',
    where: YEAR,
  },
];

const statementOf = ({ keys, value, where }: Question, groups = keys): string =>
  `SELECT ${groups}, ${value} FROM retail.purchase WHERE ${where} GROUP BY ${groups}`;

/** The value of each cell by its keys. A missing cell counts as zero. */
type Cells = ReadonlyMap<string, number>;

/**
 * Joins a cell's keys, without any time of day. PostgreSQL and DuckDB print the start of a period
 * differently after its day.
 */
const keyOf = (keys: readonly unknown[]): string => keys.map((key) => String(key).replace(/ 00:00:00.*/, '')).join('|');
const cellsOf = (rows: readonly (readonly unknown[])[]): Cells =>
  new Map(rows.map((row) => [keyOf(row.slice(0, -1)), Number(row.at(-1))]));
const cellsOfResult = ({ rows }: StatementResult): Cells => cellsOf(rows.map((row) => row.map(({ text }) => text)));
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** The root mean square error of a cell over all answers, in percent of the mean true cell. */
const errorOf = (answers: readonly Cells[], truth: Cells): number => {
  const squaredErrors = answers.flatMap((answer) => {
    const keys = new Set([...truth.keys(), ...answer.keys()]);
    return [...keys].map((key) => ((answer.get(key) ?? 0) - (truth.get(key) ?? 0)) ** 2);
  });
  const rootMeanSquare = Math.sqrt(sum(squaredErrors) / (answers.length * truth.size));
  const meanTrueCell = sum([...truth.values()]) / truth.size;
  return (100 * rootMeanSquare) / meanTrueCell;
};

interface Outcome {
  readonly error: number;
  readonly bounds: string;
}
interface Scenario {
  readonly db: DuckDBConnection;
  readonly catalogue: Catalogue;
  readonly group: LocalGroup;
  readonly runs: number;
  readonly hasPeers: boolean;
}

/**
 * Measures the error of SCS. Every run starts without earlier Tasks, so it pays for its own bounds.
 */
const askScs = async (
  text: string,
  truth: Cells,
  { catalogue, group, runs }: Scenario,
): Promise<Outcome & { readonly p95Error: number }> => {
  const postgres = await loadPostgres();
  const report = planReport({ text, name: 'table' }, catalogue, postgres);
  if (errorOf((await group.truth(report, postgres)).map(cellsOfResult), truth) !== 0)
    throw new Error(`Without noise and bounds, SCS and DuckDB differ on: ${text}`);
  const answers: Cells[] = [];
  const normBounds: number[] = [];
  for (let seed = 1; seed <= runs; seed++) {
    const vaults = group.runner({ seed });
    const epsilon = formatEpsilon(epsilonFor(RHO));
    const { preparation, runner } = await new Submitter(POLICY, 0).quote(report, { epsilon }, vaults);
    const statement = (await ask(preparation, runner, postgres)).statements[0]!;
    const spent = sum(vaults.requests.map((request) => rhoFor(request.epsilon)));
    if (spent > RHO + 1e-9) throw new Error(`SCS spent a rho of ${spent} on: ${text}`);
    answers.push(cellsOfResult(statement.result));
    normBounds.push(statement.answers[0]!.bounds.at(-1)!);
  }
  const p95Error = quantile(
    answers.map((answer) => errorOf([answer], truth)),
    0.95,
  );
  return { error: errorOf(answers, truth), p95Error, bounds: `norm ${digits(median(normBounds))}` };
};

const PeerOutput = z.array(z.object({ bounds: z.array(z.number()), tables: z.array(z.array(z.number())) }));

/** A peer bounds either a person's norm, or their number of cells and their value in each. */
const peerBoundsText = (bounds: readonly number[]): string => {
  if (bounds.length < 2) return `norm ${digits(bounds[0]!)}`;
  const [maxCells, maxValue] = bounds;
  return `${maxCells} cells of ${maxValue!.toLocaleString('en')}`;
};

const askPeers = async (question: Question, truth: Cells, { db }: Scenario): Promise<Outcome[]> => {
  const keys = [...truth.keys()];
  const indexes = new Map(keys.map((key, index) => [key, index]));
  const totals = await db.runAndReadAll(statementOf(question, `subject, ${question.keys}`));
  const rows = totals.getRows().map((row) => {
    const subject = Number(row[0]);
    const cell = indexes.get(keyOf(row.slice(1, -1)));
    const value = Number(row.at(-1));
    return [subject, cell, value];
  });
  const input = JSON.stringify({
    rows,
    cells: keys.length,
    vaults: VAULTS,
    epsilon: Number(LOSS.epsilon),
    delta: LOSS.delta,
    runs: Math.ceil(PEER_CELLS / keys.length),
  });
  const { python, folder } = await installForOlderPython(...PACKAGES);
  const env = { ...process.env, PYTHONPATH: folder, OPENBLAS_NUM_THREADS: '1' };
  const output = await run(python, [join(import.meta.dirname, 'peers.py')], { env, input, timeoutMs: 1_800_000 });
  const cellsOfTable = (table: readonly number[]): Cells => new Map(keys.map((key, i) => [key, table[i]!]));
  return PeerOutput.parse(JSON.parse(output)).map(({ bounds, tables }) => ({
    error: errorOf(tables.map(cellsOfTable), truth),
    bounds: peerBoundsText(bounds),
  }));
};

const percent = (value: number): string => `${value.toFixed(1)} %`;

const measure = async (questions: readonly Question[], scenario: Scenario): Promise<BenchTable[]> => {
  const errors: string[][] = [];
  const bounds: string[][] = [];
  for (const question of questions) {
    const { label } = question;
    const text = statementOf(question);
    const truth = cellsOf((await scenario.db.runAndReadAll(text)).getRows());
    const scs = await step(`SCS: ${label}`, () => askScs(text, truth, scenario));
    const peers = scenario.hasPeers ? await step(`Peers: ${label}`, () => askPeers(question, truth, scenario)) : [];
    const absent = PEERS.slice(peers.length).map(() => LEFT_OUT);
    const figures = [scs.error, scs.p95Error, ...peers.map(({ error }) => error)];
    const ratio = peers.length > 0 ? (scs.error / Math.min(...peers.map(({ error }) => error))).toFixed(2) : LEFT_OUT;
    errors.push([label, String(truth.size), ...figures.map(percent), ...absent, ratio]);
    bounds.push([label, ...[scs, ...peers].map((outcome) => outcome.bounds), ...absent]);
  }
  return [
    {
      head: ['error', 'cells', 'SCS', 'SCS, 95th percentile of runs', ...PEERS, 'SCS over the best peer'],
      rows: errors,
    },
    {
      head: ['bounds for a household', 'found by SCS, median', ...PEERS.map((peer) => `given to ${peer}`)],
      rows: bounds,
    },
  ];
};

interface Size {
  readonly runs: number;
  readonly hasPeers: boolean;
  /** The most questions that are asked. */
  readonly cases: number;
}

export const sqlAccuracy = async ({ runs, hasPeers, cases }: Size): Promise<BenchReport> => {
  const data = await purchases();
  using snapshot = await LocalSnapshot.open(data.snapshot);
  const group = groupOf(data.catalogue, snapshot, 1);
  const tables = await withDuckDb(async (db) => {
    await createPurchaseView(db, data);
    return measure(QUESTIONS.slice(0, cases), { db, catalogue: data.catalogue, group, runs, hasPeers });
  });
  return {
    name: 'sql-accuracy',
    work: [
      `All ${data.households.toLocaleString('en')} households of The Complete Journey, each in one of ${VAULTS} Vaults. ` +
        `Each table costs rho ${RHO} in each Vault, which is ${lossText(LOSS)}. The minimum is one person, and a suppressed cell counts as zero. ` +
        `The error is the root mean square over cells and runs, bias included, as a share of the mean true cell.`,
      `SCS runs ${runs} times. Each peer runs until it has given ${PEER_CELLS.toLocaleString('en')} cells ` +
        `(${PACKAGES.map((name) => name.replace('==', ' ')).join(', ')}).`,
    ],
    tables,
  };
};
