/** Limits a file's columns, because the time to open it grows with their square. */
import { ImportError } from '../import-error.ts';

/** A sheet of Excel has so many. A table of BigQuery has at most 10,000, and one of PostgreSQL 1,600. */
const MAX_FILE_COLUMNS = 16_384;

/** Throws ImportError. `count` may be that of the columns so far. */
export const assertNotTooWide = (count: number): void => {
  if (count > MAX_FILE_COLUMNS)
    throw new ImportError(
      'FileTooLarge',
      `it has more than ${MAX_FILE_COLUMNS} columns; export only those that you need`,
    );
};
