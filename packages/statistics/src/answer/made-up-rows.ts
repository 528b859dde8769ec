/** Runs a statement's post-processing before any answer exists, over numbers that the caller makes up. */
import { PostgresError, type Postgres, type Row } from '@scs/planner/postgres';
import { cellCount } from '@scs/protocol/sql';
import { cellsJson, keysAt } from './estimate/cells.ts';
import { exactly } from './estimate/statistics.ts';
import { rowNames } from './intervals/simulation.ts';
import type { PrintableAggregate, PrintableMeasure, PrintableStatement } from './printable.ts';

type ValueAt = (aggregate: PrintableAggregate, cell: number, measure: PrintableMeasure) => number;

/** Returns the rows by their names, without any LIMIT. There are none if the statement fails on these numbers. */
export const madeUpRows = (statement: PrintableStatement, valueAt: ValueAt, postgres: Postgres): Map<string, Row> => {
  const { blocks, aggregates, columns, unlimitedPostProcessing } = statement;
  const cellsOf = (aggregate: PrintableAggregate) =>
    Array.from({ length: cellCount({ dimensions: [...aggregate.dimensions] }) }, (_, cell) => ({
      keys: keysAt(aggregate, cell),
      values: aggregate.block.measures.map((measure) => exactly(valueAt(aggregate, cell, measure))),
    }));
  const parameters = blocks.map((block) =>
    cellsJson(block, aggregates.filter((aggregate) => aggregate.block === block).flatMap(cellsOf)),
  );
  try {
    const { fields, rows } = postgres.query(unlimitedPostProcessing.sql, parameters);
    // A star over a function can give other columns than the planner traced.
    if (fields.length !== columns.length) return new Map();
    return new Map(rowNames(rows, columns).map((name, i) => [name, rows[i]!]));
  } catch (error) {
    if (error instanceof PostgresError) return new Map();
    throw error;
  }
};
