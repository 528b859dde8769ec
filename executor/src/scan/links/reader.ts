/** The two ways to read linked files have this in common: direct-reader.ts and engine-reader.ts. */
import type { BatchColumn } from '../../kernel/batch.ts';

/** The marks of a row in use, and of any other. They are digits, so that DuckDB can cast them to bits. */
export const UNUSED = '0'.charCodeAt(0);
export const USED = '1'.charCodeAt(0);

export interface LinkReader {
  /** Writes into `next` the next table's row for each row that the file has. */
  readHop(file: string, next: Int32Array): Promise<void>;
  /**
   * Decodes the rows that `marks` has as used into the start of each target, and notes their
   * `places` there from 1 on. Returns the number of those rows.
   */
  decodeUsed(file: string, marks: Buffer, places: Int32Array, targets: readonly BatchColumn[]): Promise<number>;
}
