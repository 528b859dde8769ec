/**
 * Reads JSON Lines: one object in each line. Each key of any line is a column, and the keys of an
 * inner object are columns such as `customer.id`.
 */
import { MAX_ROW_LENGTH } from './csv.ts';
import { foldColumnName } from '../column-names.ts';
import { readFileHead, readTextChunks, unreadableFileError, wrongEncodingMessage } from './text.ts';
import { typedRows, type FileRows, type TypedCell, type TypedRow } from './rows.ts';

/** Objects that use ids as keys would make columns without end. Wanted columns are always kept. */
const MAX_COLUMNS = 500;
const MAX_DEPTH = 16;
const LIST = { problem: 'has lists; export one row for each element' };
const NO_OBJECT = "it is no JSON object; each line must be one, as jq -c '.[]' writes them of a list";

/** A double can't hold an id of 16 digits or more, so such a number stays text. */
const keepDigits = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' && /^-?\d{16,}$/.test(context?.source ?? '') ? context!.source : value;
const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
/** Replaces NaN outside strings by null. Python writes a missing float as NaN, which JSON lacks. */
const withoutNaN = (line: string): string =>
  line.includes('NaN')
    ? line.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|NaN/g, (token) => (token === 'NaN' ? 'null' : token))
    : line;
const objectIn = (line: string): Readonly<Record<string, unknown>> | undefined => {
  try {
    const value: unknown = JSON.parse(withoutNaN(line), /[:,[]\s*-?\d{16}/.test(line) ? keepDigits : undefined);
    return isObject(value) ? value : undefined;
  } catch {
    // The parser's message is dropped, because it quotes the data.
    return undefined;
  }
};

/** Reads the file once to find its columns and their types. Throws ImportError. */
export const jsonLines = async (path: string, wanted: readonly string[], givenEncoding?: string): Promise<FileRows> => {
  const { encoding } = await readFileHead(path, givenEncoding, 'jsonl');
  const names = [] as string[];
  const columnIndexes = new Map<string, number>();
  const inner = new Set<string>();
  const needed = new Set(wanted.map(foldColumnName));
  const flatten = (object: Readonly<Record<string, unknown>>, cells: TypedCell[], prefix = '', depth = 0) => {
    for (const [key, value] of Object.entries(object)) {
      const name = prefix + key;
      if (isObject(value)) {
        if (depth < MAX_DEPTH) flatten(value, cells, `${name}.`, depth + 1);
        continue;
      }
      if (!columnIndexes.has(name)) {
        if (names.length >= MAX_COLUMNS && !needed.has(foldColumnName(name))) continue;
        columnIndexes.set(name, names.push(name) - 1);
        if (depth > 0) inner.add(name);
      }
      cells[columnIndexes.get(name)!] = Array.isArray(value) ? LIST : ((value ?? undefined) as TypedCell);
    }
    return cells;
  };
  const read = async function* (): AsyncGenerator<readonly TypedRow[], void> {
    let partialLine = '';
    let line = 0;
    const fault = (why: string) => unreadableFileError('jsonl', why, `, line ${line}`);
    const rowsOf = (lines: readonly string[]): readonly TypedRow[] =>
      lines.flatMap((text) => {
        line++;
        // Files that were joined have a byte order mark each, which `trim` removes.
        const trimmed = text.trim();
        if (trimmed === '') return [];
        const object = objectIn(trimmed);
        if (!object) throw fault(NO_OBJECT);
        return [{ cells: flatten(object, []), line }];
      });
    for await (const piece of readTextChunks(path, encoding)) {
      const lines = (partialLine + (piece ?? '')).split(/\r?\n|\r(?!$)/);
      partialLine = lines.pop()!;
      yield rowsOf(lines);
      if (piece !== undefined && partialLine.length <= MAX_ROW_LENGTH) continue;
      line++;
      throw fault(piece === undefined ? wrongEncodingMessage(encoding) : `it has over ${MAX_ROW_LENGTH} characters`);
    }
    yield rowsOf([partialLine]);
  };
  const { columns, batches } = await typedRows(names, read);
  if (columns.length === 0) throw unreadableFileError('jsonl', 'it is empty');
  return {
    columns: columns.map((column) => ({ ...column, isInner: inner.has(column.name) })),
    batches,
    description: `JSON Lines in ${encoding}.`,
    shape: '',
    notes: [],
  };
};
