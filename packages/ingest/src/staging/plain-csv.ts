/**
 * DuckDB reads CSV fast, but silently drops empty cells after the last column, and accepts only one
 * kind of line ending per file. It therefore gets only strict CSV, and other files are rewritten
 * first.
 */
import { isUtf8 } from 'node:buffer';
import { openBytes, release, type FilePlace } from '../formats/bytes.ts';
import { escapeForRegex, type CsvLayout } from '../formats/csv.ts';
import type { FileRows } from '../formats/rows.ts';

/**
 * Strings of this size stay in the young generation, which is cheap to collect. A file with a
 * longer row is rewritten.
 */
const WINDOW = 64 * 1024;
const READ_BYTES = 32 * WINDOW;
const DELIMITERS = ',;\t|';
/** The pattern of a row grows with each column, so a wider file is rewritten. */
const MAX_COLUMNS = 200;
const DOS_END_OF_FILE = 0x1a;

/** The file is matched as Latin-1, so that an offset in the text is an offset in bytes. */
const bytesPattern = (text: string): string => escapeForRegex(Buffer.from(text).toString('latin1'));
const BYTE_ORDER_MARK = '\xef\xbb\xbf';

/** Returns sticky patterns for the header, and for a row that is neither empty nor a header. */
const linePatterns = ({ delimiter, lead, names }: CsvLayout, lineEnd: string) => {
  const separator = escapeForRegex(delimiter);
  const cell = `(?:[^"${separator}\\r\\n]*|"[^"]*(?:""[^"]*)*")`;
  const line = `${names.map(() => cell).join(separator)}${lineEnd}`;
  const emptyRow = `[${separator}" \\t]*[\\r\\n]`;
  const repeatedHeader = names
    .slice(0, 2)
    .map((name) => `[" ]*${bytesPattern(name.trim())}[" ]*`)
    .join(separator);
  return {
    header: new RegExp(`(?:${BYTE_ORDER_MARK})?(?=${bytesPattern(lead)})${line}`, 'y'),
    row: new RegExp(`(?!${emptyRow}|${BYTE_ORDER_MARK}|${repeatedHeader})${line}`, 'y'),
  };
};

/** Counts the strict lines in consecutive pieces of a file, the header included. */
class LineCounter {
  lines = 0;
  readonly #patterns: ReturnType<typeof linePatterns>;

  constructor(layout: CsvLayout, lineEnd: string) {
    this.#patterns = linePatterns(layout, lineEnd);
  }

  /** Counts the complete lines with which the text begins, and returns their length. */
  takeText(text: string): number {
    let length = 0;
    for (;;) {
      const pattern = this.lines === 0 ? this.#patterns.header : this.#patterns.row;
      pattern.lastIndex = length;
      if (!pattern.test(text)) return length;
      length = pattern.lastIndex;
      this.lines++;
    }
  }
  /** Does the same for bytes, one window at a time. */
  takeBytes(bytes: Buffer): number {
    let length = 0;
    for (;;) {
      const taken = this.takeText(bytes.toString('latin1', length, length + WINDOW));
      if (taken === 0) return length;
      length += taken;
    }
  }
}

/**
 * Counts the rows below the header. Returns undefined unless the file is RFC 4180 in UTF-8, with
 * one header in line 1, rows of that width and no empty rows.
 */
export const countStrictCsv = async (path: FilePlace, layout: CsvLayout): Promise<number | undefined> => {
  const { encoding, delimiter, lead, names } = layout;
  if (encoding !== 'utf-8' || !DELIMITERS.includes(delimiter) || names.length > MAX_COLUMNS) return undefined;
  const lineEnd = /^[^\r\n]+(\r?\n)$/.exec(lead)?.[1];
  if (lineEnd === undefined) return undefined;
  const counter = new LineCounter(layout, lineEnd);
  /** The last row may lack its line end. */
  const takeLastRow = (bytes: Buffer): boolean => {
    if (bytes.length >= WINDOW || !isUtf8(bytes) || bytes.includes(DOS_END_OF_FILE)) return false;
    const row = bytes.toString('latin1') + lineEnd;
    return counter.takeText(row) === row.length;
  };

  await using file = await openBytes(path);
  for (let position = 0; ;) {
    const bytes = await file.read(position, READ_BYTES);
    const taken = counter.takeBytes(bytes);
    if (taken === 0) {
      const isAtEnd = bytes.length === 0 || takeLastRow(bytes);
      return isAtEnd ? Math.max(0, counter.lines - 1) : undefined;
    }
    if (!isUtf8(bytes.subarray(0, taken))) return undefined;
    position += taken;
    release(bytes);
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
