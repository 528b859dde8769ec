/** Moves rows and columns to and from DuckDB in bulk, without a statement or an object per row. */
import { DuckDBBigIntVector, DuckDBUIntegerVector, type DuckDBAppender, type DuckDBResult } from '@duckdb/node-api';

/** A value to append. Its type must match the column's. */
export type SqlCell = string | bigint | boolean | Uint8Array | null;
const CHUNK_ROWS = 2048;

const appendCell = (appender: DuckDBAppender, cell: SqlCell): void => {
  if (cell === null) appender.appendNull();
  else if (typeof cell === 'bigint') appender.appendBigInt(cell);
  else if (typeof cell === 'string') appender.appendVarchar(cell);
  else if (typeof cell === 'boolean') appender.appendBoolean(cell);
  else appender.appendBlob(cell);
};
export const appendRows = (appender: DuckDBAppender, rows: readonly (readonly SqlCell[])[]): void => {
  for (const row of rows) {
    for (const cell of row) appendCell(appender, cell);
    appender.endRow();
  }
  appender.closeSync();
};

export const readUint32Column = async (result: DuckDBResult): Promise<Uint32Array> => {
  let numbers = new Uint32Array(CHUNK_ROWS);
  let count = 0;
  for await (const chunk of result) {
    const column = chunk.getColumnVector(0);
    if (!(column instanceof DuckDBUIntegerVector)) throw new TypeError('the column is not of UINTEGER');
    if (count + chunk.rowCount > numbers.length) {
      const wider = new Uint32Array(2 * numbers.length + chunk.rowCount);
      wider.set(numbers);
      numbers = wider;
    }
    for (let i = 0; i < chunk.rowCount; i++) numbers[count++] = column.getItem(i)!;
  }
  return numbers.slice(0, count);
};
export const visitSums = async (result: DuckDBResult, visit: (number: number, sum: bigint) => void): Promise<void> => {
  for await (const chunk of result) {
    const numbers = chunk.getColumnVector(0);
    const sums = chunk.getColumnVector(1);
    if (!(numbers instanceof DuckDBUIntegerVector)) throw new TypeError('the column is not of UINTEGER');
    if (!(sums instanceof DuckDBBigIntVector)) throw new TypeError('the column is not of BIGINT');
    for (let i = 0; i < chunk.rowCount; i++) visit(numbers.getItem(i)!, sums.getItem(i)!);
  }
};
