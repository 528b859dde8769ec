/** Reads the one row of integers that a built-in program takes of each subject (rules B4, X3). */
import type { RowsPlan } from '@scs/protocol/sql';
import type { ExecutionContext } from '../execution-context.ts';
import type { Columns, SqlStatement } from '../statement.ts';
import { forEachRange } from '../subject-ranges.ts';
import type { Input } from './records.ts';
import { Compiler, type PersonPart } from './relations.ts';
import { groupBytes, pairBytes } from './report.ts';

export type RowsPart = PersonPart & Pick<RowsPlan, 'rows'>;

/** DuckDB's bytes for one value of a row, while the rows are joined and sorted. */
const VALUE_BYTES = 40;

const compileRows = (part: RowsPart) => {
  const compiler = new Compiler(part);
  const frame = compiler.relation(part.rows.input);
  const values = part.rows.columns.map((expression, i) => `${compiler.value(frame, expression).sql} AS f${i}`);
  const filled = ['part', ...values.map((_, i) => `f${i}`)].map((name) => `CAST(coalesce(${name}, 0) AS INTEGER)`);
  const rows = compiler.terms.select(frame, ['subject', `${frame.live} AS part`, ...values]);
  return {
    compiler,
    query: `SELECT ${filled.join(', ')} FROM people LEFT JOIN (${rows}) USING (subject) ORDER BY place`,
  };
};

/**
 * A row for each eligible subject, in ascending order: 1 if it takes part, and then its columns.
 * These must fit into 32 bits, and never be NULL.
 */
export const rowsStatement = (part: RowsPart, columns: Columns, input: Input): SqlStatement => {
  const { compiler, query } = compileRows(part);
  return compiler.statement(query, columns, input);
};

/** Passes the columns of `rowsStatement` to `take`, in batches. */
export const readRows = (
  execution: ExecutionContext,
  part: RowsPart,
  take: (columns: readonly Int32Array[]) => void,
): Promise<void> => {
  const { database, columns, files } = execution;
  const grouped = { compiler: compileRows(part).compiler, rowBytes: 0 };
  return forEachRange(
    execution,
    (subjects) => database.integers(rowsStatement(part, columns, { ...files, subjects }), take),
    {
      subject: VALUE_BYTES * part.rows.columns.length,
      record: 0,
      groups: (people, records) => groupBytes(grouped, people, records),
      pairs: (records) => pairBytes(grouped, records),
    },
  );
};
