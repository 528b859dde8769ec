/**
 * DuckDB reads CSV fast, but silently drops empty cells after the last column, and accepts only one
 * kind of line ending per file. It therefore gets only strict CSV, and other files are rewritten
 * first.
 */
import { isUtf8 } from 'node:buffer';
import { open } from 'node:fs/promises';
import { escapeForRegex, type CsvLayout } from '../formats/csv.ts';
import type { FileRows } from '../formats/rows.ts';

/**
 * Strings of this size stay in the young generation, which is cheap to collect. A file with a
 * longer row is rewritten.
 */
const WINDOW = 64 * 1024;

/**
 * Counts the rows below the header. Returns undefined unless the file is RFC 4180 in UTF-8, with
 * one header in line 1, rows of that width and no empty rows.
 */
export const countStrictCsv = async (
  path: string,
  { encoding, delimiter, lead, names }: CsvLayout,
): Promise<number | undefined> => {
  const end = /^[^\r\n]+(\r?\n)$/.exec(lead)?.[1];
  if (encoding !== 'utf-8' || end === undefined || !',;\t|'.includes(delimiter) || names.length > 200) return undefined;
  const bytewise = (text: string): string => Buffer.from(text).toString('latin1');
  const d = escapeForRegex(delimiter);
  const cell = `(?:[^"${d}\\r\\n]*|"[^"]*(?:""[^"]*)*")`;
  const shape = `${names.map(() => cell).join(d)}${end}`;
  const header = names
    .slice(0, 2)
    .map((name) => `[" ]*${escapeForRegex(bytewise(name.trim()))}[" ]*`)
    .join(d);
  const row = new RegExp(`(?![${d}" \\t]*[\\r\\n]|\xef\xbb\xbf|${header})${shape}`, 'y');
  let next = new RegExp(`(?:\xef\xbb\xbf)?(?=${escapeForRegex(bytewise(lead))})${shape}`, 'y');
  let lines = 0;
  /** Returns the length of the prefix that consists of complete rows. */
  const rowsIn = (text: string): number => {
    let at = 0;
    for (next.lastIndex = 0; next.test(text); next.lastIndex = at) {
      at = next.lastIndex;
      next = row;
      lines++;
    }
    return at;
  };
  await using file = await open(path);
  const buffer = Buffer.allocUnsafe(32 * WINDOW);
  for (let position = 0; ;) {
    const bytes = buffer.subarray(0, (await file.read({ buffer, position })).bytesRead);
    let at = 0;
    for (let more = 1; more > 0; at += more) more = rowsIn(bytes.toString('latin1', at, at + WINDOW));
    if (at === 0) {
      // The last row may lack its line end.
      const last = bytes.length < WINDOW && isUtf8(bytes) && !bytes.includes(0x1a);
      const isWhole =
        bytes.length === 0 || (last && rowsIn(bytes.toString('latin1') + end) === bytes.length + end.length);
      return isWhole ? Math.max(0, lines - 1) : undefined;
    }
    if (!isUtf8(bytes.subarray(0, at))) return undefined;
    position += at;
  }
};

const lineOf = (cells: readonly string[]): string =>
  `${cells.map((cell) => (/[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell)).join(',')}\n`;
/**
 * Yields the file as strict comma-separated text. `between` runs before each chunk. Throws
 * ImportError.
 */
export const rewriteAsStrictCsv = async function* (
  { columns, batches }: FileRows,
  between: (rows: number) => Promise<void>,
): AsyncGenerator<string, void> {
  yield lineOf(columns.map((_, i) => `c${i}`));
  for await (const rows of batches()) {
    await between(rows.length);
    yield rows.map(({ cells }) => lineOf(cells)).join('');
  }
};
