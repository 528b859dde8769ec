/** Reads and writes the files that describe tables. */
export { tableFileText } from '../tables/print.ts';
export { isTableFile, parseTableFile, withTableFile } from '../tables/table-file.ts';
