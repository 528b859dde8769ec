/** Asks the peers of peers.py for a table, and shrinks the best one's answers as SCS shrinks its own. */
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import * as z from 'zod';
import { privacyLoss } from '@scs/protocol/privacy';
import { balancedShifts } from '@scs/statistics/internal/answer/estimate/balanced-shifts.ts';
import { seriesShifts, twoWayShifts } from '@scs/statistics/internal/answer/estimate/shrinkage.ts';
import { clamp } from '@scs/statistics/internal/numbers/gaussian.ts';
import { SHRINKAGE } from '@scs/statistics/tuning';
import { run } from '../../../scripts/host/run.ts';
import { digits } from '../../figures.ts';
import { installForOlderPython } from '../../python.ts';
import { errorOf, keyOf, statementOf, type Cells, type Question } from './tables.ts';

export const PACKAGES = ['smartnoise-sql==1.0.10', 'pipeline-dp==0.3.1'];
export const VECTOR_SUM = 'PipelineDP, vector';
export const PEERS = ['SmartNoise SQL', 'PipelineDP, sums', VECTOR_SUM];
/** The peers are slow, so each runs until it has given this many cells. */
export const PEER_CELLS = 1000;
export const VAULTS = 3;

export interface PeerOutcome {
  readonly error: number;
  /** Only the vector sum tells its noise, without which nothing is shrunk. */
  readonly shrunkError: number;
  readonly bounds: string;
}

const PeerOutput = z.record(
  z.string(),
  z.object({ bounds: z.array(z.number()), deviation: z.number().nullable(), tables: z.array(z.array(z.number())) }),
);

/** A peer bounds either a person's norm, or their number of cells and their value in each. */
const boundsText = (bounds: readonly number[]): string => {
  if (bounds.length < 2) return `norm ${digits(bounds[0]!)}`;
  const [maxCells, maxValue] = bounds;
  return `${maxCells} cells of ${maxValue!.toLocaleString('en')}`;
};

/** Each cell moves by at most one deviation, and all totals stay. The cells must be in the order of their keys. */
const shrunk = (table: Cells, deviation: number, shape: NonNullable<Question['shape']>): Cells => {
  const keys = [...table.keys()].map((key) => key.split('|'));
  const [columns, rows] = [0, 1].map((at) => [...new Set(keys.map((key) => key[at]))]);
  const cells = [...table.values()].map((value, i) => {
    const [column, row] = keys[i]!;
    return { value, deviation, column: columns!.indexOf(column), row: rows!.indexOf(row) };
  });
  const most = SHRINKAGE.stepsPerDeviation;
  const step = deviation / most;
  const wanted = (shape === 'series' ? seriesShifts : twoWayShifts)(cells);
  const steps = balancedShifts(
    cells.map((cell, i) => ({
      ...cell,
      wanted: clamp(wanted[i]! / step, { low: -most, high: most }),
      least: -most,
      most,
    })),
  );
  return new Map([...table].map(([key, value], i) => [key, value + step * steps[i]!]));
};

/** `db` has the table `retail.purchase`. */
export const askPeers = async (
  db: DuckDBConnection,
  question: Question,
  truth: Cells,
  { peers, rho }: { readonly peers: readonly string[]; readonly rho: number },
): Promise<Map<string, PeerOutcome>> => {
  const keys = [...truth.keys()].toSorted();
  const indexes = new Map(keys.map((key, index) => [key, index]));
  const totals = await db.runAndReadAll(statementOf(question, `subject, ${question.keys}`));
  const { epsilon, delta } = privacyLoss({ microRho: BigInt(Math.round(rho * 1_000_000)), vaults: 1 });
  const input = JSON.stringify({
    peers,
    rows: totals.getRows().map((row) => [Number(row[0]), indexes.get(keyOf(row.slice(1, -1))), Number(row.at(-1))]),
    cells: keys.length,
    vaults: VAULTS,
    epsilon: Number(epsilon),
    delta,
    runs: Math.ceil(PEER_CELLS / keys.length),
  });
  const { python, folder } = await installForOlderPython(...PACKAGES);
  const env = { ...process.env, PYTHONPATH: folder, OPENBLAS_NUM_THREADS: '1' };
  const output = await run(python, [join(import.meta.dirname, 'peers.py')], { env, input, timeoutMs: 1_800_000 });
  const { shape } = question;
  return new Map(
    Object.entries(PeerOutput.parse(JSON.parse(output))).map(([peer, { bounds, deviation, tables }]) => {
      const answers = tables.map((table): Cells => new Map(keys.map((key, i) => [key, table[i]!])));
      const shrunkAnswers = shape && deviation ? answers.map((answer) => shrunk(answer, deviation, shape)) : answers;
      const errors = { error: errorOf(answers, truth), shrunkError: errorOf(shrunkAnswers, truth) };
      return [peer, { ...errors, bounds: boundsText(bounds) }];
    }),
  );
};
