/** Reads and writes the files that describe tables. */
export { tableFileText } from '../tables/print.ts';
export { isTableFile, parseTableFile, withTableFile, type TableAdapter } from '../tables/table-file.ts';
