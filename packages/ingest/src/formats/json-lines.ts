/**
 * Reads JSON Lines: one object in each line. Each key of any line is a column, and the keys of an
 * inner object are columns such as `customer.id`.
 */
import type { FilePlace } from './bytes.ts';
import { MAX_ROW_LENGTH } from './csv.ts';
import { foldColumnName } from '../column-names.ts';
import { importNote } from '../import-note.ts';
import { readFileHead, readTextChunks, unreadableFileError, wrongEncodingMessage } from './text.ts';
import { typedRows, type FileRows, type TypedCell, type TypedRow } from './rows.ts';
import { assertNotTooWide } from './width.ts';

/** Objects that use ids as keys would make columns without end. Wanted columns are always kept. */
const MAX_COLUMNS = 500;
const MAX_DEPTH = 16;
const LIST = { problem: 'has lists; export one row for each element' };
const TOO_DEEP = { problem: `has objects nested more than ${MAX_DEPTH} deep; export their values higher up` };
const NO_OBJECT = "it is no JSON object; each line must be one, as jq -c '.[]' writes them of a list";

const STRING_OR_NAN = /"[^"\\]*(?:\\.[^"\\]*)*"?|NaN/g;
const LONG_NUMBER = /[:,[]\s*-?\d{16}/;
/** A final carriage return may get its line feed in the next chunk. */
const LINE_END = /\r?\n|\r(?!$)/;

type JsonObject = Readonly<Record<string, unknown>>;

/** A double can't hold an id of 16 digits or more, so such a number stays text. */
const keepDigits = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' && /^-?\d{16,}$/.test(context?.source ?? '') ? context!.source : value;
const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
/** Replaces NaN outside strings by null. Python writes a missing float as NaN, which JSON lacks. */
const withoutNaN = (line: string): string =>
  line.includes('NaN') ? line.replaceAll(STRING_OR_NAN, (token) => (token === 'NaN' ? 'null' : token)) : line;
const objectIn = (line: string): JsonObject | undefined => {
  try {
    const value: unknown = JSON.parse(withoutNaN(line), LONG_NUMBER.test(line) ? keepDigits : undefined);
    return isObject(value) ? value : undefined;
  } catch {
    // The parser's message is dropped, because it quotes the data.
    return undefined;
  }
};

const cellOf = (value: unknown): TypedCell => {
  if (Array.isArray(value)) return LIST;
  return isObject(value) ? TOO_DEEP : ((value ?? undefined) as TypedCell);
};

/** Turns objects into rows. It adds a column for each key that it meets for the first time. */
class Flattener {
  readonly names: string[] = [];
  /** The names that come from inner objects. */
  readonly innerNames = new Set<string>();
  hasUnreadKeys = false;
  readonly #indexes = new Map<string, number>();
  readonly #wanted: ReadonlySet<string>;
  #valuesInRow = 0;

  constructor(wanted: readonly string[]) {
    this.#wanted = new Set(wanted.map(foldColumnName));
  }

  /** Throws ImportError. */
  rowOf(object: JsonObject): TypedCell[] {
    this.#valuesInRow = 0;
    return this.#flatten(object, []);
  }

  /** Writes each value into `cells`, at the index of its column. */
  #flatten(object: JsonObject, cells: TypedCell[], prefix = '', depth = 0): TypedCell[] {
    for (const [key, value] of Object.entries(object)) {
      const name = prefix + key;
      if (isObject(value) && depth < MAX_DEPTH) {
        this.#flatten(value, cells, `${name}.`, depth + 1);
        continue;
      }
      assertNotTooWide(++this.#valuesInRow);
      if (!this.#indexes.has(name)) {
        if (this.names.length >= MAX_COLUMNS && !this.#wanted.has(foldColumnName(name))) {
          this.hasUnreadKeys = true;
          continue;
        }
        this.#indexes.set(name, this.names.length);
        this.names.push(name);
        if (depth > 0) this.innerNames.add(name);
      }
      cells[this.#indexes.get(name)!] = cellOf(value);
    }
    return cells;
  }
}

const lineError = (line: number, why: string): Error => unreadableFileError('jsonl', why, `, line ${line}`);

const parseLines = (lines: readonly string[], firstLine: number, flattener: Flattener): TypedRow[] =>
  lines.flatMap((text, i) => {
    const line = firstLine + i;
    // Files that were joined have a byte order mark each, which `trim` removes.
    const trimmed = text.trim();
    if (trimmed === '') return [];
    const object = objectIn(trimmed);
    if (!object) throw lineError(line, NO_OBJECT);
    return [{ cells: flattener.rowOf(object), line }];
  });

const readRows = async function* (
  path: FilePlace,
  encoding: string,
  flattener: Flattener,
): AsyncGenerator<readonly TypedRow[], void> {
  let partialLine = '';
  let nextLine = 1;
  for await (const piece of readTextChunks(path, encoding)) {
    const lines = (partialLine + (piece ?? '')).split(LINE_END);
    partialLine = lines.pop()!;
    yield parseLines(lines, nextLine, flattener);
    nextLine += lines.length;
    if (piece === undefined) throw lineError(nextLine, wrongEncodingMessage(encoding));
    if (partialLine.length > MAX_ROW_LENGTH) throw lineError(nextLine, `it has over ${MAX_ROW_LENGTH} characters`);
  }
  yield parseLines([partialLine], nextLine, flattener);
};

/** Reads the file once to find its columns and their types. Throws ImportError. */
export const jsonLines = async (
  path: FilePlace,
  wanted: readonly string[],
  givenEncoding?: string,
): Promise<FileRows> => {
  const { encoding } = await readFileHead(path, givenEncoding, 'jsonl');
  const flattener = new Flattener(wanted);
  const { columns, batches } = await typedRows(flattener.names, () => readRows(path, encoding, flattener));
  if (columns.length === 0) throw unreadableFileError('jsonl', 'it is empty');
  return {
    columns: columns.map((column) => ({ ...column, isInner: flattener.innerNames.has(column.name) })),
    batches,
    description: `JSON Lines in ${encoding}.`,
    shape: '',
    notes: flattener.hasUnreadKeys
      ? [
          importNote(
            'columns-unread',
          )`keys after the first ${String(MAX_COLUMNS)} are read only if the mapping names them`,
        ]
      : [],
  };
};
