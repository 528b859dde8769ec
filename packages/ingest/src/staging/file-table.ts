/** A file as SQL reads it. */
import type { FileColumn } from '../fields.ts';
import type { FileFormat } from '../formats/text.ts';
import type { ImportNote } from '../import-note.ts';

export interface TableColumn extends FileColumn {
  readonly sql: string;
  /** The mapping's text of a computed column. */
  readonly expression?: string | undefined;
  /** An SQL condition that holds where that expression fails. The column is NULL there. */
  readonly failed?: string | undefined;
  /** Whether a computed column reads it. */
  readonly isInput?: boolean;
  /** Whether it comes from the name of a folder, such as `exported=2026-03-01`. */
  readonly isPartition?: boolean;
}
export interface FileTable {
  readonly format: FileFormat;
  /** The SQL expressions of the rows and of a row's number, counted from 1. */
  readonly source: string;
  readonly number: string;
  /** The row count that the file's metadata states, or that was found in checking its layout. */
  readonly rows?: bigint;
  readonly columns: readonly TableColumn[];
  /** A description of the file's layout, appended to messages about columns. */
  readonly shape: string;
  /** The delimiter of a CSV file. */
  readonly delimiter?: string | undefined;
  readonly notes: readonly ImportNote[];
}
