/** Fits resampled people of one data set, and compares each term with the peer's plain fit. */
import { DuckDBInstance } from '@duckdb/node-api';
import { inner, range, type FitColumn, type FitSpec } from '@scs/protocol/plan';
import type { Estimate } from '@scs/client';
import { termName } from '@scs/client/fit';
import { forecastOf } from '@scs/client/internal/fit/forecast.ts';
import { designWith, fitRows, listed, numeric, type PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { peerFits } from './peers.ts';

/** Half of a year under the policy study. */
export const HALF_YEAR = 0.077;

export interface AdjustedStudy {
  readonly file: string;
  readonly kind: FitSpec['kind'];
  /** The exposure comes first and the outcome last. Any time is named t, and stands before it. */
  readonly select: string;
}

/** Rounds up to one of `digits` times a power of ten. Returns 0 unless the value is positive. */
const roundedUp = (value: number, digits = [1, 1.5, 2, 3, 5, 10]): number => {
  const power = 10 ** Math.floor(Math.log10(value));
  return value > 0 ? Number((power * digits.find((digit) => digit * power >= value)!).toPrecision(2)) : 0;
};

/** A range reaches from 0 to a round number, and a text is compared with its commonest value. */
const columnOf = (name: string, cells: readonly unknown[]): FitColumn => {
  if (typeof cells[0] === 'boolean') return listed(name);
  if (typeof cells[0] === 'string') {
    const groups = [...Map.groupBy(cells, String)].toSorted((a, b) => b[1].length - a[1].length);
    return listed(
      name,
      groups.map(([value]) => value),
    );
  }
  const sorted = Float64Array.from(cells, Number).toSorted();
  return numeric(name, -roundedUp(-sorted[0]!), roundedUp(sorted.at(-1)!));
};

const readStudy = async ({ file, kind, select }: AdjustedStudy) => {
  const duckdb = await DuckDBInstance.create();
  const sql = `SELECT ${select} FROM read_csv($1, auto_type_candidates = ['BOOLEAN', 'DOUBLE', 'VARCHAR'])`;
  const result = await (await duckdb.connect()).runAndReadAll(sql, [file]);
  const cells = result.getRows().filter((row) => !row.includes(null));
  const names = result.columnNames();
  duckdb.closeSync();
  const columns = names.map((name, i): FitColumn => {
    const columnCells = cells.map((row) => row[i]);
    const column = columnOf(name, columnCells);
    if (kind === 'cox' && name === 't')
      return { ...column, step: String(roundedUp(Math.max(Number(column.high) / 60, 1), [1, 2, 5, 10])), whole: true };
    return kind === 'poisson' && i === names.length - 1 && columnCells.every(Number.isInteger)
      ? { ...column, whole: true }
      : column;
  });
  const rows = cells.map((row) => row.map((cell, i) => columns[i]!.values?.indexOf(String(cell)) ?? Number(cell)));
  const design = designWith({ kind, ...(names.includes('t') && { time: 't' }) }, ...columns);
  const withIndicators = (row: PlainRow): PlainRow =>
    row.flatMap((value, i) => columns[i]!.values?.slice(1).map((_, place) => Number(value === place + 1)) ?? value);
  const peerKind = kind === 'poisson' && names.includes('t') ? 'rates' : design.training.kind;
  return { design, rows, request: { kind: peerKind, rows: rows.map(withIndicators), times: [] } };
};

/** Each row ends with its label, and the coefficients begin with the intercept. */
const residualDeviation = (rows: readonly PlainRow[], coefficients: readonly Estimate[]): number => {
  const values = coefficients.map(({ value }) => value);
  const residuals = rows.map((row) => row.at(-1)! - inner(values, [1, ...row]));
  return Math.sqrt(inner(residuals, residuals) / rows.length);
};

export const loadStudies = async (studies: readonly AdjustedStudy[]) => {
  const read = await Promise.all(studies.map(readStudy));
  const peers = await peerFits(read.map(({ request }) => request));
  return read.map(({ design, rows, request }, i) => ({
    design,
    rows,
    unexplained:
      request.kind === 'ols' ? residualDeviation(request.rows, peers[i]!.numbers['coefficients']!) : undefined,
    plain: peers[i]!.numbers['coefficients']!.slice(design.training.kind === 'cox' ? 0 : 1),
  }));
};
export type LoadedStudy = Awaited<ReturnType<typeof loadStudies>>[number];

const median = (values: readonly number[]): number => Float64Array.from(values).toSorted()[values.length >> 1]!;

/**
 * Fits bootstrap samples, and scores each term. A missing or unbounded interval is a miss. Shifts
 * are in the peer's standard errors.
 */
export const resampledFits = async ({ design, rows, plain }: LoadedStudy, runs: number) => {
  const uniform = seededUniform(1);
  const fits: Awaited<ReturnType<typeof fitRows>>[] = [];
  for (const seed of range(runs))
    fits.push(
      await fitRows(
        design,
        rows.map(() => rows[Math.floor(uniform() * rows.length)]!),
        HALF_YEAR,
        seed,
      ),
    );
  const terms = plain.map((truth, i) => {
    const estimates = fits.map(({ coefficients }) => coefficients.at(i - plain.length));
    const widths = estimates.map((one) => (one ? one.high - one.low : Infinity));
    const bounded = estimates.flatMap((one, run) => (one && widths[run]! < Infinity ? one : []));
    const centre = median(bounded.map(({ value }) => value));
    const holding = (value: number): number =>
      bounded.filter(({ low, high }) => low <= value && value <= high).length / runs;
    return {
      term: estimates.find(Boolean)?.term ?? '',
      width: median(widths) / (truth.high - truth.low),
      bounded: bounded.length / runs,
      coverage: holding(truth.value),
      weightedCoverage: holding(centre),
      // A 95 % interval is 3.92 standard errors wide.
      shift: (3.92 * (centre - truth.value)) / (truth.high - truth.low),
    };
  });
  return { fits, terms };
};

/** The exposure's forecast width over the peer's, given the true shares and deviations. */
export const forecastWidth = async ({ design, rows, plain, unexplained }: LoadedStudy): Promise<number> => {
  const expected = design.columns.flatMap(({ name, values, step }, i): [string, string | number][] => {
    const meanOf = (measure: (cell: number) => number): number =>
      rows.reduce((sum, row) => sum + measure(row[i]!), 0) / rows.length;
    if (values)
      return values.map((value, place) => [
        termName({ column: name, value }),
        meanOf((cell) => Number(cell === place)),
      ]);
    const mean = meanOf(Number);
    const deviation = Math.sqrt(meanOf((cell) => (cell - mean) ** 2));
    const isLabel = i === design.columns.length - 1;
    return step ? [] : [[name, `${mean}+-${isLabel ? (unexplained ?? deviation) : deviation}`]];
  });
  const noise = { vaults: 3, microRho: BigInt(Math.round(1e6 * HALF_YEAR)), threshold: 60 };
  const { forecasts } = await forecastOf(design, noise, [rows.length], Object.fromEntries(expected));
  return (2 * forecasts[0]!.intervals[0]!.halfWidth) / (plain[0]!.high - plain[0]!.low);
};
