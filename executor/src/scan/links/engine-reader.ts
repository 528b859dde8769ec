/** Reads linked files through DuckDB, for the runs that direct-reader.ts can't serve. */
import type { DuckDBVector } from '@duckdb/node-api';
import { quoteIdentifier } from '@scs/protocol/core';
import type { ExecutionContext } from '../../execution-context.ts';
import type { BatchColumn } from '../../kernel/batch.ts';
import type { Program } from '../../kernel/program.ts';
import { ColumnSql, saltOf } from '../column-sql.ts';
import { areKeysNumbers } from '../reader.ts';
import { numbersOf } from '../vectors.ts';
import { linkedPath, ROW } from './files.ts';
import type { LinkReader } from './reader.ts';

/** Copies a vector as the scan does for its own columns. */
type Copy = (vector: DuckDBVector, into: BatchColumn, at: number) => void;

const ROW_NUMBER = `CAST(r.${ROW} AS INTEGER)`;

const notePlaces = (rows: Int32Array, places: Int32Array, first: number): void => {
  for (let i = 0; i < rows.length; i++) places[rows[i]!] = first + i;
};

export const engineLinkReader = (
  { database, files, columns: types }: ExecutionContext,
  program: Program,
  copy: Copy,
): LinkReader => ({
  readHop: (file, next) => {
    const selected = [ROW_NUMBER, 'coalesce(TRY_CAST(value AS INTEGER), 0)'];
    const query = { selected, from: 'read_parquet($1) r', parameters: [linkedPath(files, file)!] };
    return database.stream(query, (vectors) => {
      const from = numbersOf(vectors[0]!, 1);
      const to = numbersOf(vectors[1]!, 1);
      for (let i = 0; i < from.length; i++) next[from[i]!] = to[i]!;
    });
  },

  decodeUsed: async (file, marks, places, targets) => {
    const sql = new ColumnSql(saltOf(program));
    const expressions = targets.map(({ column }) => sql.column(column, types, areKeysNumbers(program, types)));
    const selected = [ROW_NUMBER, ...new Set(expressions)];
    const path = sql.parameters.add(linkedPath(files, file)!);
    const used = sql.parameters.add(marks.toString('latin1'));
    const from = `(SELECT ${ROW}, value AS ${quoteIdentifier(targets[0]!.column.from)} FROM read_parquet(${path}) r
      WHERE get_bit(CAST(${used} AS BIT), ${ROW_NUMBER}) = 1) r ${sql.joins.join(' ')}`;
    let count = 0;
    await database.stream({ selected, from, parameters: sql.parameters.list }, (vectors) => {
      for (const [i, target] of targets.entries()) copy(vectors[selected.indexOf(expressions[i]!)]!, target, count);
      notePlaces(numbersOf(vectors[0]!, 1), places, 1 + count);
      count += vectors[0]!.itemCount;
    });
    return count;
  },
});
