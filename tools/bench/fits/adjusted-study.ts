/**
 * Loads a public data set for a regression, and has a peer (statsmodels or lifelines) fit it
 * without noise. adjusted-scores.ts compares private fits with that plain fit.
 */
import { DuckDBInstance } from '@duckdb/node-api';
import { inner, type FitColumn, type FitSpec } from '@scs/protocol/plan';
import type { Estimate } from '@scs/client';
import { designWith, listed, numeric, type PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import { peerFits } from './peers.ts';

export interface AdjustedStudy {
  readonly file: string;
  readonly kind: FitSpec['kind'];
  /**
   * A SELECT list. The exposure, whose effect is studied, comes first, and the outcome last. A
   * follow-up time, if there is one, is named t and stands just before the outcome.
   */
  readonly select: string;
}

interface StudyData {
  readonly design: ReturnType<typeof designWith>;
  readonly rows: readonly PlainRow[];
}

export interface LoadedStudy extends StudyData {
  /** For a linear model, the standard deviation of the peer's residuals. */
  readonly unexplained: number | undefined;
  /** The peer's coefficients without the intercept. The exposure's comes first. */
  readonly plain: readonly Estimate[];
}

type PeerRequest = Parameters<typeof peerFits>[0][number];

const TIME_COLUMN = 't';
const MAX_TIME_STEPS = 60;

/** Rounds up to one of `digits` times a power of ten. Returns 0 unless the value is positive. */
const roundedUp = (value: number, digits = [1, 1.5, 2, 3, 5, 10]): number => {
  if (!(value > 0)) return 0;
  const power = 10 ** Math.floor(Math.log10(value));
  const leading = digits.find((digit) => digit * power >= value)!;
  return Number((power * leading).toPrecision(2));
};

/**
 * Infers a column's declaration from its cells. Texts are listed with the commonest first, which is
 * the reference for the others. A range of numbers includes 0, and ends at round numbers.
 */
const columnOf = (name: string, cells: readonly unknown[]): FitColumn => {
  if (typeof cells[0] === 'boolean') return listed(name);
  if (typeof cells[0] === 'string') {
    const commonestFirst = [...Map.groupBy(cells, String)]
      .toSorted(([, a], [, b]) => b.length - a.length)
      .map(([value]) => value);
    return listed(name, commonestFirst);
  }
  const sorted = Float64Array.from(cells, Number).toSorted();
  return numeric(name, -roundedUp(-sorted[0]!), roundedUp(sorted.at(-1)!));
};

const withTimeSteps = (column: FitColumn): FitColumn => {
  const leastStep = Math.max(Number(column.high) / MAX_TIME_STEPS, 1);
  return { ...column, step: String(roundedUp(leastStep, [1, 2, 5, 10])), whole: true };
};

const columnsOf = (
  kind: FitSpec['kind'],
  names: readonly string[],
  rows: readonly (readonly unknown[])[],
): FitColumn[] =>
  names.map((name, i) => {
    const cells = rows.map((row) => row[i]);
    const column = columnOf(name, cells);
    if (kind === 'cox' && name === TIME_COLUMN) return withTimeSteps(column);
    const isOutcome = i === names.length - 1;
    if (kind === 'poisson' && isOutcome && cells.every(Number.isInteger)) return { ...column, whole: true };
    return column;
  });

/** A listed value becomes its index in the list. */
const encodeCell = (cell: unknown, { values }: FitColumn): number =>
  values ? values.indexOf(String(cell)) : Number(cell);

/** Replaces each listed column by a 0 or 1 for each of its values but the first. */
const withIndicators = (row: PlainRow, columns: readonly FitColumn[]): PlainRow =>
  row.flatMap((cell, i) => {
    const { values } = columns[i]!;
    if (!values) return [cell];
    return values.map((_, index) => Number(cell === index)).slice(1);
  });

const readStudy = async ({ file, kind, select }: AdjustedStudy): Promise<StudyData & { request: PeerRequest }> => {
  const duckdb = await DuckDBInstance.create();
  const sql = `SELECT ${select} FROM read_csv($1, auto_type_candidates = ['BOOLEAN', 'DOUBLE', 'VARCHAR'])`;
  const result = await (await duckdb.connect()).runAndReadAll(sql, [file]);
  const completeRows = result.getRows().filter((row) => !row.includes(null));
  const names = result.columnNames();
  duckdb.closeSync();

  const columns = columnsOf(kind, names, completeRows);
  const rows = completeRows.map((row) => row.map((cell, i) => encodeCell(cell, columns[i]!)));
  const hasTime = names.includes(TIME_COLUMN);
  const design = designWith(hasTime ? { kind, time: TIME_COLUMN } : { kind }, ...columns);
  const request = {
    kind: kind === 'poisson' && hasTime ? 'rates' : design.training.kind,
    rows: rows.map((row) => withIndicators(row, columns)),
    times: [],
  };
  return { design, rows, request };
};

/** Each row ends with its label, and the coefficients begin with the intercept. */
const residualDeviation = (rows: readonly PlainRow[], coefficients: readonly Estimate[]): number => {
  const values = coefficients.map(({ value }) => value);
  const residuals = rows.map((row) => row.at(-1)! - inner(values, [1, ...row]));
  return Math.sqrt(inner(residuals, residuals) / rows.length);
};

export const loadStudies = async (studies: readonly AdjustedStudy[]): Promise<LoadedStudy[]> => {
  const read = await Promise.all(studies.map(readStudy));
  const peers = await peerFits(read.map(({ request }) => request));
  return read.map(({ design, rows, request }, i) => {
    const coefficients = peers[i]!.numbers['coefficients']!;
    const hasIntercept = design.training.kind !== 'cox';
    return {
      design,
      rows,
      unexplained: request.kind === 'ols' ? residualDeviation(request.rows, coefficients) : undefined,
      plain: hasIntercept ? coefficients.slice(1) : coefficients,
    };
  });
};
