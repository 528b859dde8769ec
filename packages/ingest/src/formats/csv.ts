/**
 * A tolerant CSV parser. It finds the header by the expected column names, and takes the delimiter
 * from it. Rows are numbered from 1 below the header, and empty lines do not count.
 */
import type { Mapping } from '@scs/protocol/resources';
import type { FilePlace } from './bytes.ts';
import { foldColumnName } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { describeRowPosition, HeaderError, ImportError } from '../import-error.ts';
import { CHUNK_BYTES, readFileHead, wrongEncodingMessage, readTextChunks, unreadableFileError } from './text.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { assertNotTooWide } from './width.ts';

export interface CsvLayout {
  readonly encoding: string;
  readonly delimiter: string;
  readonly names: readonly string[];
  /**
   * The number of cells per row. It differs from the header's if only one of the two ends with a
   * delimiter.
   */
  readonly width: number;
  /** The text before the first row, header included. */
  readonly lead: string;
  readonly notes: readonly ImportNote[];
}
export interface CsvRow {
  readonly cells: readonly string[];
  readonly row: number;
  /** The line in the file, counted from 1. */
  readonly line: number;
}
export const MAX_ROW_LENGTH = 1024 ** 2;
const DELIMITERS = [',', ';', '\t', '|', '^'];
const LINES_SEARCHED = 50;
/** So many rows are compared with the header's width. */
const ROWS_COMPARED = 20;
const LINE_END = /\r\n?|\n/g;
const END_OF_DOS = '\x1a';
const OPEN_QUOTE = 'a quote is not closed, or text follows it; a quote within quotes is written twice';

export const delimitedBy = (delimiter: string): string =>
  `delimited by ${delimiter === '\t' ? 'tabs' : JSON.stringify(delimiter)}`;
/** Escapes text for use in a regular expression. */
export const escapeForRegex = (text: string): string =>
  text.replaceAll(/\W/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
const linesIn = (text: string): number => text.match(LINE_END)?.length ?? 0;
const isBlank = (cell: string): boolean => cell.trim() === '' || cell === END_OF_DOS;

/** The clients sqlcmd, SQL*Plus and psql underline the header. */
const isRuler = (cells: readonly string[]): boolean =>
  cells.every((cell) => /^ *-[-+ ]*$/.test(cell)) && cells.some((cell) => cell.includes('--'));
/** Matches the footer that those clients print below the rows, and captures its row count. */
const FOOTER =
  /^\((\d+) (?:rows?|row\(s\)|Zeilen?|lignes?|filas?)(?: \p{L}+)?\)$|^(\d+) (?:rows?|record\(s\)) selected\.$|^Completion time: \d{4}-/u;
const footerIn = (cells: readonly string[]): RegExpExecArray | null =>
  cells.every((cell, i) => i === 0 || isBlank(cell)) ? FOOTER.exec(cells[0]!.trim()) : null;
const isRecord = (cells: readonly string[]): boolean => !cells.every(isBlank) && !isRuler(cells) && !footerIn(cells);

interface ParsedRow {
  readonly cells: string[];
  /** The offset after its line end. */
  readonly end: number;
}
/**
 * Returns a function that parses the row at `at`, or gives undefined if the row is incomplete. A
 * quote within an unquoted cell is text: `5" nail`.
 */
const splitter = (delimiter: string): ((text: string, at: number) => ParsedRow | undefined) => {
  const escaped = escapeForRegex(delimiter);
  const pad = delimiter === ' ' ? '' : ' *';
  // Each of the three parts captures one group.
  const quotedCell = `${pad}"([^"]*(?:""[^"]*)*)"${pad}`;
  const unquotedCell = `(?!${pad}")([^${escaped}\\r\\n]*)`;
  const delimiterOrLineEnd = `(${escaped}|\\r?\\n|\\r(?!$))`;
  const cell = new RegExp(`(?:${quotedCell}|${unquotedCell})${delimiterOrLineEnd}`, 'y');
  return (text, at) => {
    const cells: string[] = [];
    cell.lastIndex = at;
    for (let match = cell.exec(text); match; match = cell.exec(text)) {
      cells.push(match[2] ?? match[1]!.replaceAll('""', '"'));
      if (match[3] !== delimiter) return { cells, end: cell.lastIndex };
    }
    return undefined;
  };
};
const firstRows = (text: string, at: number, delimiter: string, max: number): readonly string[][] => {
  const split = splitter(delimiter);
  const rows: string[][] = [];
  for (let next = split(text, at); next && rows.length < max; next = split(text, next.end))
    if (isRecord(next.cells)) rows.push(next.cells);
  return rows;
};
/**
 * Returns the number of cells that each row must have. An extra empty cell may result from an
 * unquoted comma in a name. It counts as a trailing delimiter only if every row has it and no space
 * follows a delimiter.
 */
const widthOf = (names: readonly string[], rows: readonly (readonly string[])[]): number => {
  const width = rows[0]?.length ?? names.length;
  if (rows.some((cells) => cells.length !== width)) return names.length;
  if (width <= names.length) return names.slice(width).every(isBlank) ? width : names.length;
  const endsWithDelimiter =
    rows.length > 1 &&
    rows.every((cells) => cells.slice(names.length).every(isBlank) && !cells.some((cell) => /^ \S/.test(cell)));
  return endsWithDelimiter ? width : names.length;
};

/** SurveyMonkey writes the kinds of answer below its questions, in a row without a respondent. */
const isSurveyMonkeyHeader = (names: readonly string[], cells: readonly string[]): boolean =>
  /^respondent[ _]?id$/i.test(names[0] ?? '') &&
  cells[0] === '' &&
  cells.some((cell) => /^(Open-Ended )?Response$/.test(cell));

/** Returns where the rows begin. Qualtrics writes its questions and their ids below the header. */
const endOfHeaders = (text: string, { cells: names, end }: ParsedRow, delimiter: string): number => {
  const split = splitter(delimiter);
  const second = split(text, end);
  if (second && isSurveyMonkeyHeader(names, second.cells)) return second.end;
  const third = second && split(text, second.end);
  return [second, third].find((row) => row?.cells.some((cell) => /^\{["']ImportId["']/.test(cell)))?.end ?? end;
};
/**
 * Whether each row begins with a quoted name that has no heading, as R's write.table writes it. In
 * a comma-separated file this is never assumed, since the extra cell could come from a decimal
 * comma.
 */
const hasRowNames = (text: string, { cells, end }: ParsedRow, delimiter: string): boolean =>
  delimiter !== ',' &&
  text.startsWith(cells.map((name) => `"${name}"`).join(delimiter)) &&
  text[end] === '"' &&
  firstRows(text, end, delimiter, ROWS_COMPARED).every((row) => row.length === cells.length + 1 && row.at(-1) !== '');

/** A line that may be the header, split by one delimiter. */
interface HeaderCandidate extends ParsedRow {
  readonly delimiter: string;
  readonly linesAbove: number;
}
type ScoredHeader = HeaderCandidate & { readonly score: number };

/** Splits each of the first lines by each delimiter. */
const headerCandidates = (text: string, delimiters: readonly string[]): HeaderCandidate[] => {
  const lineEnds = [...text.matchAll(LINE_END)].slice(0, LINES_SEARCHED);
  const lineStarts = [0, ...lineEnds.map((end) => end.index + end[0].length)];
  const candidates: HeaderCandidate[] = [];
  for (const [linesAbove, start] of lineStarts.entries())
    for (const delimiter of delimiters) {
      const row = splitter(delimiter)(text, start);
      if (row && !row.cells.every(isBlank)) candidates.push({ ...row, delimiter, linesAbove });
    }
  return candidates;
};

/**
 * Whether a line has the width of the table below it, unlike a title above the header. `widest` is
 * the most cells that any candidate has.
 */
const isAsWideAsTable = (text: string, { cells, end, delimiter }: HeaderCandidate, widest: number): boolean => {
  const below = firstRows(text, end, delimiter, 1)[0] ?? cells;
  const isMostlyFilled = cells.filter((cell) => !isBlank(cell)).length * 2 > cells.length;
  if (!isMostlyFilled || cells.length < 2 || below.length < 2) return false;
  if (Math.abs(below.length - cells.length) > 1) return false;
  if (cells.length * 2 > widest) return true;
  // A list such as a;b;c in a cell makes its line look wider than the table. The last row that
  // was read may be cut short.
  const rows = firstRows(text, end, delimiter, LINES_SEARCHED + 1).slice(0, -1);
  return rows.length > 0 && rows.every((row) => row.length === cells.length);
};

/** Headings have these signs, so they are never taken for a delimiter. Ad servers delimit by the letter thorn. */
const OTHER_DELIMITER = /[^\p{L}\p{M}\p{N}_\-.'’"@/()[\]]|þ/gu;

/**
 * Returns the delimiter of a file whose first line has none of the usual ones, such as `~` or Hive's Control-A. It
 * must split the first rows into equally many cells.
 */
const unusualDelimiter = (text: string): string | undefined => {
  const firstLine = /^.*/.exec(text)![0];
  if (DELIMITERS.some((usual) => firstLine.includes(usual))) return undefined;
  const splitsEvenly = (delimiter: string): boolean => {
    const [names = [], ...rows] = firstRows(text, 0, delimiter, ROWS_COMPARED);
    // One column of names or of phone numbers has spaces too.
    const isTable =
      delimiter !== ' ' ||
      (names.length > 2 && rows.every((row) => /\d/.test(row.join()) && /\p{L}/u.test(row.join())));
    return isTable && rows.length > 0 && names.length > 1 && rows.every((row) => row.length === names.length);
  };
  const signs = [...new Set(firstLine.match(OTHER_DELIMITER))].filter((sign) => sign.length === 1);
  return signs.toSorted((a, b) => Number(a === ' ') - Number(b === ' ')).find(splitsEvenly);
};

const findHeader = (
  text: string,
  wanted: readonly string[],
  { delimiter, columns }: NonNullable<Mapping['csv']>,
): ScoredHeader | undefined => {
  const delimiters = delimiter === undefined ? DELIMITERS.concat(unusualDelimiter(text) ?? []) : [delimiter];
  const candidates = headerCandidates(text, delimiters);
  const widest = Math.max(...candidates.map(({ cells }) => cells.length));
  const known = new Set(wanted.map(foldColumnName));
  const scoreOf = (candidate: HeaderCandidate): number => {
    if (columns) return Number(candidate.cells.length === columns.length);
    if (known.size > 0) return new Set(candidate.cells.map(foldColumnName).filter((name) => known.has(name))).size;
    return Number(isAsWideAsTable(text, candidate, widest));
  };
  return candidates
    .map((candidate) => ({ ...candidate, score: scoreOf(candidate) }))
    .toSorted((a, b) => b.score - a.score || a.linesAbove - b.linesAbove || b.cells.length - a.cells.length)[0];
};

/**
 * Throws unless the header has a wanted name. `score` counts those names. A line that also has a
 * number or an e-mail address may be a record, so it needs two.
 */
const assertHasWantedNames = ({ cells, delimiter, score }: ScoredHeader, wanted: readonly string[]): void => {
  const looksLikeRecord = cells.some((cell) => /^\d|@/.test(cell));
  const namesNeeded = looksLikeRecord ? 2 : 1;
  if (score >= namesNeeded) return;
  // Such a line may be somebody's record, so the message does not quote it.
  throw new HeaderError(
    `the first line is taken as the header, but its ${cells.length} cells, ${delimitedBy(delimiter)}, are not ${formatColumnNames(wanted)}`,
    'table check proposes a mapping, and mapping.csv.columns names the columns of a file without a header',
  );
};

/**
 * Detects a file's layout. The header is the first line with the most `wanted` names or, if none
 * are given, the first line as wide as the table. Throws ImportError.
 */
export const csvLayout = async (
  path: FilePlace,
  wanted: readonly string[],
  options: Mapping['csv'] = {},
): Promise<CsvLayout> => {
  const head = await readFileHead(path, options.encoding);
  const text = `${head.text}\n`;
  const { encoding } = head;
  const { columns } = options;
  const header = findHeader(text, wanted, options);
  assertNotTooWide(header?.cells.length ?? 0);
  // A header that ends with the head has more columns than were counted.
  const isHeaderCut = head.isCut && (header ? header.end === text.length : linesIn(head.text) === 0);
  if (isHeaderCut && !columns)
    throw new ImportError('FileTooLarge', `its line of names has more than ${CHUNK_BYTES} bytes; export fewer columns`);
  if (!header) throw unreadableFileError('csv', 'it has no line of names');
  const { cells, delimiter, linesAbove, end } = header;
  if (columns) return { encoding, delimiter, names: columns, width: columns.length, lead: '', notes: [] };

  // Find where the rows begin, below any underline or further header rows.
  const below = splitter(delimiter)(text, end);
  const ruler = below && isRuler(below.cells) ? below : undefined;
  const lead = text.slice(0, ruler?.end ?? endOfHeaders(text, header, delimiter));
  if (lead.includes('\ufffd')) throw unreadableFileError('csv', wrongEncodingMessage(encoding), ', in its header');
  if (wanted.length > 0) assertHasWantedNames(header, wanted);
  const withRowNames = hasRowNames(text, header, delimiter);
  const names = withRowNames ? ['row.names', ...cells] : cells;
  const width = widthOf(names, firstRows(text, lead.length, delimiter, ROWS_COMPARED));

  const notes: ImportNote[] = [];
  if (linesAbove > 0)
    notes.push(
      importNote('header-below-top')`the header is line ${String(linesAbove + 1)}; what stands above it is not read`,
    );
  if (lead.length > end && !ruler)
    notes.push(importNote('header-rows-skipped')`the survey's further header rows are not read`);
  if (withRowNames)
    notes.push(importNote('row-names')`the first cell of each row has no heading, and is read as R's row.names`);
  if (width > names.length)
    notes.push(importNote('trailing-delimiter')`each row ends with a delimiter that the header lacks`);
  return { encoding, delimiter, names: names.slice(0, width), width, lead, notes };
};

/**
 * Parses comma-separated text that is in memory. The header is the first row, and empty lines are
 * skipped. Throws ImportError at a broken quote.
 */
export const parseCsv = function* (content: string): Generator<Omit<CsvRow, 'row'>, void> {
  const text = `${content}\n`;
  const split = splitter(',');
  let at = 0;
  let line = 1;
  while (at < text.length) {
    const next = split(text, at);
    if (!next) throw new ImportError('FormatInvalid', `line ${line}: ${OPEN_QUOTE}`);
    if (next.cells.length > 1 || !next.cells.every(isBlank)) yield { cells: next.cells, line };
    line += linesIn(text.slice(at, next.end));
    at = next.end;
  }
};

type OnRaggedRow = (fault: ImportError) => void;

/** Parses consecutive chunks of a file, and keeps an incomplete last row for the next chunk. */
class ChunkParser {
  readonly #layout: CsvLayout;
  readonly #onRaggedRow: OnRaggedRow | undefined;
  readonly #split: ReturnType<typeof splitter>;
  #unparsed = '';
  /** The characters of the layout's `lead` that are still to come. */
  #toSkip: number;
  /** The position of the next row. */
  #row = 1;
  #line: number;
  #rowsBeforeLastFooter = 0;

  constructor(layout: CsvLayout, onRaggedRow: OnRaggedRow | undefined) {
    this.#layout = layout;
    this.#onRaggedRow = onRaggedRow;
    this.#split = splitter(layout.delimiter);
    this.#toSkip = layout.lead.length;
    this.#line = linesIn(layout.lead) + 1;
  }

  get hasUnparsedText(): boolean {
    return this.#unparsed !== '';
  }

  fault(why: string): ImportError {
    return unreadableFileError('csv', why, describeRowPosition({ row: this.#row, line: this.#line }));
  }

  parse(chunk: string): readonly CsvRow[] {
    const { names, width } = this.#layout;
    const text = this.#unparsed + chunk;
    const rows: CsvRow[] = [];
    let at = this.#toSkip;
    for (let next = this.#split(text, at); next; next = this.#split(text, at)) {
      const { cells, end } = next;
      if (!isRecord(cells)) this.#checkFooter(cells);
      else if (!names.every((name, i) => cells[i]?.trim() === name.trim())) {
        // The row is no repeated header.
        const cellCount = cells.length;
        const surplus = cells.splice(names.length);
        if (cellCount === width && surplus.every(isBlank)) rows.push({ cells, row: this.#row, line: this.#line });
        else this.#reportRaggedRow(cellCount);
        this.#row++;
      }
      this.#line += linesIn(text.slice(at, end));
      at = end;
    }
    this.#unparsed = text.slice(at);
    this.#toSkip = Math.max(0, at - text.length);
    if (this.#unparsed.length > MAX_ROW_LENGTH)
      throw this.fault(`it has more than ${MAX_ROW_LENGTH} characters, or ${OPEN_QUOTE}`);
    return rows;
  }

  /** The last row may lack its line end. */
  parseLastRow(): readonly CsvRow[] {
    if (this.#unparsed.endsWith(END_OF_DOS)) this.#unparsed = this.#unparsed.slice(0, -1);
    return this.parse('\n');
  }

  #checkFooter(cells: readonly string[]): void {
    const statedRows = footerIn(cells)?.slice(1).find(Boolean);
    if (statedRows === undefined) return;
    const rowsSoFar = this.#row - 1;
    if (this.#rowsBeforeLastFooter + Number(statedRows) !== rowsSoFar)
      throw this.fault(
        'this line counts another number of rows than stand above it; export them again, or remove the line',
      );
    this.#rowsBeforeLastFooter = rowsSoFar;
  }

  #reportRaggedRow(cellCount: number): void {
    const { names, width, delimiter } = this.#layout;
    const expected = cellCount === names.length ? `the rows above have ${width}` : `the header has ${names.length}`;
    let why = `it has ${cellCount} cells and ${expected}, ${delimitedBy(delimiter)}`;
    if (cellCount > names.length) why += '; a value that has the delimiter in it needs quotes';
    if (this.#row === 1 && cellCount === names.length + 1) why += ", and R's row names need a heading";
    if (!this.#onRaggedRow) throw this.fault(why);
    this.#onRaggedRow(this.fault(why));
  }
}

/**
 * Yields the rows in batches of a few thousand, skipping repeated headers. Throws ImportError
 * FormatInvalid with the row's number. With `onRaggedRow`, it skips the rows of another width.
 */
export const csvRows = async function* (
  path: FilePlace,
  layout: CsvLayout,
  onRaggedRow?: OnRaggedRow,
): AsyncGenerator<readonly CsvRow[], void> {
  const parser = new ChunkParser(layout, onRaggedRow);
  for await (const piece of readTextChunks(path, layout.encoding)) {
    if (piece === undefined) throw parser.fault(wrongEncodingMessage(layout.encoding));
    yield parser.parse(piece);
  }
  yield parser.parseLastRow();
  if (parser.hasUnparsedText) throw parser.fault(OPEN_QUOTE);
};
