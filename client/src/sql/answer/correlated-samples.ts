/**
 * Widens the interval of a value that combines several aggregates of one sample (ADR 0125). Their
 * errors are drawn independently, although they may come from the same people. Whatever their
 * correlation, k errors add up to at most sqrt(k) times as much, by the Cauchy-Schwarz inequality.
 */
import { PostgresError, type Postgres, type Row } from '../postgres.ts';
import { cellsJson, type Cell } from './cells.ts';
import {
  sampleFunction,
  type PrintableBlock,
  type PrintableColumn,
  type PrintableMeasure,
  type PrintableStatement,
} from './printable.ts';
import { rowNames, type CellsByBlock } from './simulation.ts';

/** A single draw may leave a rounded value as it is. */
const PROBES = [0, 1, 2, 3];

const drawingOnly = (measure: PrintableMeasure, block: PrintableBlock, cells: readonly Cell[]): Cell[] =>
  cells.map(({ keys, values }) => ({
    keys,
    values: values?.map((noised, i) =>
      block.measures[i] === measure ? noised : { ...noised, draws: () => PROBES.map(() => noised.value) },
    ),
  }));

/** Gives the factor for a value of the shown rows. Each row may combine other aggregates. */
export const correlationFactors = (
  { blocks, postProcessing }: PrintableStatement,
  columns: readonly PrintableColumn[],
  cells: CellsByBlock,
  postgres: Postgres,
  shown: readonly Row[],
): ((row: number, column: number) => number) => {
  const sampled = blocks.flatMap(({ measures }) => measures.filter(({ statistic }) => sampleFunction(statistic)));
  if (sampled.length < 2) return () => 1;
  const probe = (measure: PrintableMeasure, draw: number): ReadonlyMap<string, Row | undefined> => {
    const parameters = blocks.map((block) => cellsJson(block, drawingOnly(measure, block, cells.get(block)!), draw));
    try {
      const { rows } = postgres.query(postProcessing.sql, parameters);
      return new Map(rowNames(rows, columns).map((name, i) => [name, rows[i]]));
    } catch (error) {
      // Every value then counts as changed.
      if (error instanceof PostgresError) return new Map();
      throw error;
    }
  };
  const names = rowNames(shown, columns);
  const probed = sampled.map((measure) => PROBES.map((draw) => probe(measure, draw)));
  return (row, column) => {
    const changing = probed.filter((draws) =>
      draws.some((rows) => rows.get(names[row]!)?.[column] !== shown[row]![column]),
    );
    return Math.sqrt(Math.max(1, changing.length));
  };
};
