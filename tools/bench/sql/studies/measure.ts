/** Asks a data set's questions as `try` does, and holds the answers against DuckDB's. */
import { mkdirSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { AskOptions } from '@scs/client';
import { stratifiedNormals } from '@scs/statistics/internal/numbers/gaussian.ts';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { loadPostgres } from '@scs/client/postgres';
import { ask, type StatementResult } from '@scs/client/sql';
import type { Policy } from '@scs/protocol/governance';
import { fileRecords, LocalGroup, Trial, type FileRecords } from '@scs/trial';
import { withDuckDb } from '../../../demo/data.ts';
import { median } from '../../figures.ts';
import type { DataSet } from './data-sets.ts';

/** One question over all runs. Error and width are medians, as shares of the true number. */
export interface Score {
  readonly set: string;
  readonly question: string;
  /** A number that is not shown has an infinite error. */
  readonly error: number;
  readonly width: number;
  /** The count of true numbers, times the runs. */
  readonly cells: number;
  /** The count of numbers that the runs showed. */
  readonly shown: number;
  /** The count of shown numbers whose confidence interval holds the truth. */
  readonly covered: number;
  /** The count of shown numbers whose confidence interval is finite. */
  readonly bounded: number;
  /** The share of the runs that were refused as too noisy, before the answering Task was paid. */
  readonly unpaid: number;
  /** The error under the best fixed contribution bound. Only `Setup.totals` have it. */
  readonly bestError?: number;
}

const VAULTS = ['north', 'south'];
/** Four for each doubling, from 1 to about 28 million. */
const CANDIDATE_BOUNDS = Array.from({ length: 100 }, (_, step) => 2 ** (step / 4));

/**
 * Computes a baseline: the median relative error of a total under the best fixed contribution
 * bound. The baseline picks that bound from the true data, spends no budget on finding it, and adds
 * no estimate of the clipped part to the total.
 */
const bestFixedError = async (db: DuckDBConnection, column: string, rho: number): Promise<number> => {
  const rows = (await db.runAndReadAll(`SELECT sum(${column})::DOUBLE FROM t GROUP BY id`)).getRows();
  const amounts = rows.map(([amount]) => Number(amount));
  const truth = total(amounts);
  const errors = CANDIDATE_BOUNDS.map((bound) => {
    const bias = total(amounts.map((amount) => Math.max(-bound, Math.min(amount, bound)))) - truth;
    // Each Vault adds Gaussian noise with a variance of bound^2 / (2 rho).
    const deviation = bound * Math.sqrt(VAULTS.length / (2 * rho));
    // The values of z are quantiles of the standard normal distribution.
    return median(stratifiedNormals(1).map((z) => Math.abs((bias + deviation * z) / truth)));
  });
  return Math.min(...errors);
};

/** Undefined for a run that was refused. */
type Rows = StatementResult['rows'] | undefined;

interface ShownNumber {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly truth: number;
}

/** A row has its keys first and its number last. */
const keyOf = (row: readonly unknown[]): string => row.slice(0, -1).join();

/** A cell that has no true row has the truth 0. */
const shownNumbers = (rows: StatementResult['rows'], truths: ReadonlyMap<string, number>): ShownNumber[] =>
  rows.flatMap((row) => {
    const { text, interval } = row.at(-1)!;
    if (text === null || !interval) return [];
    const key = keyOf(row.map((cell) => cell.text));
    return [{ ...interval, value: Number(text), truth: truths.get(key) ?? 0 }];
  });

const scoreOf = async (
  db: DuckDBConnection,
  text: string,
  runs: readonly Rows[],
): Promise<Omit<Score, 'set' | 'question'>> => {
  const exact = (await db.runAndReadAll(text)).getRows();
  const truths = new Map(exact.map((row) => [keyOf(row), Number(String(row.at(-1)))]));
  const shown = runs.flatMap((rows) => shownNumbers(rows ?? [], truths));
  const cells = truths.size * runs.length;
  const errors = shown.filter(({ truth }) => truth !== 0).map(({ value, truth }) => Math.abs(value / truth - 1));
  const errorsWithMisses = Array.from({ length: cells }, (_, i) => errors[i] ?? Infinity);
  const widths = shown.map(({ low, high, truth }) => (high - low) / Math.abs(truth));
  return {
    error: median(errorsWithMisses),
    width: widths.length > 0 ? median(widths) : Infinity,
    unpaid: runs.filter((rows) => !rows).length / runs.length,
    cells,
    shown: shown.length,
    covered: shown.filter(({ low, high, truth }) => low <= truth && truth <= high).length,
    bounded: shown.filter(({ low, high }) => Number.isFinite(high - low)).length,
  };
};

const noRowsIfWithheld = (error: unknown): Rows => {
  if (Reflect.get(Object(error), 'code') === 'AccuracyUnreachable') return undefined;
  throw error;
};

export interface Setup {
  readonly policy: Policy;
  readonly runs: number;
  /** The columns whose totals are held against the best fixed bound. */
  readonly totals?: readonly string[];
}

/**
 * Answers the question `runs` times. The group keeps the exact sums of each bound, so most runs
 * only draw noise.
 */
const askedOften = async (
  records: FileRecords,
  text: string,
  options: AskOptions,
  { policy, runs }: Setup,
): Promise<{ answers: Rows[]; rho: number }> => {
  const postgres = await loadPostgres();
  const { preparation } = await new Trial(records, policy).quote({ text, name: 'question' }, options);
  return records.withSnapshots(preparation.report, async (snapshots) => {
    const vaults = records
      .vaults()
      .map(({ vault, tables }) => ({ vault, domain: tables[0]!, snapshot: snapshots.get(vault) }));
    const group = new LocalGroup({ catalogue: records.catalogue, policy, vaults });
    const answers: Rows[] = [];
    for (let run = 0; run < runs; run++) {
      const runner = group.runner({ seed: `${records.vaults()[0]!.people} ${text} ${run}`, noise: 'normal' });
      answers.push(
        await ask(preparation, runner, postgres).then(({ tables }) => tables[0]!.result.rows, noRowsIfWithheld),
      );
    }
    return { answers, rho: preparation.budgetRequest.rho };
  });
};

export const measure = ({ name: set, rows, questions }: DataSet, setup: Setup): Promise<Score[]> =>
  withDuckDb(async (db) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-studies-'));
    await db.run(`CREATE TABLE t AS ${await rows()}`);
    const data = VAULTS.map((vault) => join(folder.path, vault));
    for (const [i, path] of data.entries()) {
      mkdirSync(path);
      await db.run(`COPY (FROM t WHERE id % ${data.length} = ${i}) TO '${path}/t.csv'`);
    }
    using records = await fileRecords({ data, subject: 'id' });
    const scores: Score[] = [];
    for (const [question, text] of Object.entries(questions)) {
      const { answers } = await askedOften(records, text, {}, setup);
      scores.push({ set, question, ...(await scoreOf(db, text, answers)) });
    }
    for (const column of setup.totals ?? []) {
      const text = `SELECT sum(${column}) FROM t`;
      const { answers, rho } = await askedOften(records, text, { budget: 10 }, setup);
      const bestError = await bestFixedError(db, column, rho);
      scores.push({ set, question: `total of ${column}`, ...(await scoreOf(db, text, answers)), bestError });
    }
    return scores;
  });
