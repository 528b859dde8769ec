/**
 * A tolerant CSV parser. It finds the header by the expected column names, and takes the delimiter
 * from it. Rows are numbered from 1 below the header, and empty lines do not count.
 */
import type { Mapping } from '@scs/protocol/resources';
import { foldColumnName } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { describeRowPosition, HeaderError, ImportError } from '../import-error.ts';
import { readFileHead, wrongEncodingMessage, readTextChunks, unreadableFileError } from './text.ts';
import { importNote, type ImportNote } from '../import-note.ts';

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
const DELIMITERS = [',', ';', '\t', '|'];
const LINES_SEARCHED = 50;
const LINE_END = /\r\n?|\n/g;
const END_OF_DOS = '\x1a';
const OPEN_QUOTE = 'a quote is not closed, or text follows it; a quote within quotes is written twice';

export const delimitedBy = (delimiter: string): string =>
  `delimited by ${delimiter === '\t' ? 'tabs' : `"${delimiter}"`}`;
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

interface Split {
  readonly cells: string[];
  readonly end: number;
}
/**
 * Returns a function that parses the row at `at`, or gives undefined if the row is incomplete. A
 * quote within an unquoted cell is text: `5" nail`.
 */
const splitter = (delimiter: string): ((text: string, at: number) => Split | undefined) => {
  const escaped = escapeForRegex(delimiter);
  const pad = delimiter === ' ' ? '' : ' *';
  // The groups are a quoted cell, an unquoted cell, and the delimiter or line end that follows.
  const cell = new RegExp(
    `(?:${pad}"([^"]*(?:""[^"]*)*)"${pad}|(?!${pad}")([^${escaped}\\r\\n]*))(${escaped}|\\r?\\n|\\r(?!$))`,
    'y',
  );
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
  const rows = [] as string[][];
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

/** Returns where the rows begin. Qualtrics writes its questions and their ids below the header. */
const endOfHeaders = (text: string, end: number, delimiter: string): number => {
  const split = splitter(delimiter);
  const second = split(text, end);
  const third = second && split(text, second.end);
  return [second, third].find((row) => row?.cells.some((cell) => /^\{["']ImportId["']/.test(cell)))?.end ?? end;
};
/**
 * R's write.table quotes a name before each row, and gives those no heading. Among commas, such a
 * row could as well have a number with a decimal comma.
 */
const hasRowNames = (text: string, { cells, end }: Split, delimiter: string): boolean =>
  delimiter !== ',' &&
  text.startsWith(cells.map((name) => `"${name}"`).join(delimiter)) &&
  text[end] === '"' &&
  firstRows(text, end, delimiter, 20).every((row) => row.length === cells.length + 1 && row.at(-1) !== '');

/**
 * Detects a file's layout. The header is the first line with the most `wanted` names or, if none
 * are given, the first line as wide as the table. Throws ImportError.
 */
export const csvLayout = async (
  path: string,
  wanted: readonly string[],
  options: Mapping['csv'] = {},
): Promise<CsvLayout> => {
  const head = await readFileHead(path, options.encoding);
  const text = `${head.text}\n`;
  const { encoding } = head;
  const { columns } = options;
  const known = new Set(wanted.map(foldColumnName));
  const scoreOf = ({ cells, end }: Split, delimiter: string): number => {
    if (columns) return Number(cells.length === columns.length);
    if (known.size > 0) return new Set(cells.map(foldColumnName).filter((name) => known.has(name))).size;
    const below = firstRows(text, end, delimiter, 1)[0] ?? cells;
    const isMostlyFilled = cells.filter((cell) => !isBlank(cell)).length * 2 > cells.length;
    if (!isMostlyFilled || cells.length < 2 || below.length < 2 || Math.abs(below.length - cells.length) > 1) return 0;
    if (cells.length * 2 > widest) return 1;
    // A list such as a;b;c in a cell makes its line look wider than the table. The last row that
    // was read may be cut short.
    const rows = firstRows(text, end, delimiter, LINES_SEARCHED + 1).slice(0, -1);
    return Number(rows.length > 0 && rows.every((row) => row.length === cells.length));
  };
  // Try each of the first lines as the header, with each delimiter. `before` counts the lines
  // above.
  const starts = [0, ...[...text.matchAll(LINE_END)].slice(0, LINES_SEARCHED).map((end) => end.index + end[0].length)];
  const candidates = starts.flatMap((at, before) =>
    (options.delimiter === undefined ? DELIMITERS : [options.delimiter]).flatMap((delimiter) => {
      const split = splitter(delimiter)(text, at);
      return split && !split.cells.every(isBlank) ? [{ ...split, delimiter, before }] : [];
    }),
  );
  const widest = Math.max(...candidates.map(({ cells }) => cells.length));
  const [best] = candidates
    .map((candidate) => ({ ...candidate, score: scoreOf(candidate, candidate.delimiter) }))
    .toSorted((a, b) => b.score - a.score || a.before - b.before || b.cells.length - a.cells.length);
  if (!best) throw unreadableFileError('csv', 'it has no line of names');
  const { cells, delimiter, before, end, score } = best;
  if (columns) return { encoding, delimiter, names: columns, width: columns.length, lead: '', notes: [] };
  // Find where the rows begin, below any underline or further header rows.
  const below = splitter(delimiter)(text, end);
  const ruler = below && isRuler(below.cells) ? below : undefined;
  const lead = text.slice(0, ruler?.end ?? endOfHeaders(text, end, delimiter));
  if (lead.includes('\ufffd')) throw unreadableFileError('csv', wrongEncodingMessage(encoding), ', in its header');
  // Such a line may be somebody's record, so the message does not quote it.
  if (known.size > 0 && (score === 0 || (score === 1 && cells.some((cell) => /^\d|@/.test(cell)))))
    throw new HeaderError(
      `the first line is taken as the header, but its ${cells.length} cells, ${delimitedBy(delimiter)}, are not ${formatColumnNames(wanted)}`,
      'import --check proposes a mapping, and mapping.csv.columns names the columns of a file without a header',
    );
  const names = hasRowNames(text, best, delimiter) ? ['row.names', ...cells] : cells;
  const width = widthOf(names, firstRows(text, lead.length, delimiter, 20));
  const notes = [
    ...(before > 0
      ? [importNote('header-below-top')`the header is line ${String(before + 1)}; what stands above it is not read`]
      : []),
    ...(lead.length > end && !ruler
      ? [importNote('header-rows-skipped')`Qualtrics' further header rows are not read`]
      : []),
    ...(names === cells
      ? []
      : [importNote('row-names')`the first cell of each row has no heading, and is read as R's row.names`]),
    ...(width > names.length
      ? [importNote('trailing-delimiter')`each row ends with a delimiter that the header lacks`]
      : []),
  ];
  return { encoding, delimiter, names: names.slice(0, width), width, lead, notes };
};

/**
 * Parses comma-separated text that is in memory. The header is the first row, and empty lines are
 * skipped. Throws ImportError at a broken quote.
 */
export const parseCsv = function* (content: string): Generator<Omit<CsvRow, 'row'>, void> {
  const text = `${content}\n`;
  const split = splitter(',');
  for (let at = 0, line = 1; at < text.length;) {
    const next = split(text, at);
    if (!next) throw new ImportError('FormatInvalid', `line ${line}: ${OPEN_QUOTE}`);
    if (next.cells.length > 1 || !next.cells.every(isBlank)) yield { cells: next.cells, line };
    line += linesIn(text.slice(at, next.end));
    at = next.end;
  }
};

/**
 * Yields the rows in batches of a few thousand, skipping repeated headers. Throws ImportError
 * FormatInvalid with the row's number. With `onRaggedRow`, it skips the rows of another width.
 */
export const csvRows = async function* (
  path: string,
  { encoding, delimiter, names, width, lead }: CsvLayout,
  onRaggedRow?: (fault: ImportError) => void,
): AsyncGenerator<readonly CsvRow[], void> {
  const split = splitter(delimiter);
  let text = '';
  let at = lead.length;
  let row = 1;
  let line = linesIn(lead) + 1;
  const fault = (why: string): ImportError => unreadableFileError('csv', why, describeRowPosition({ row, line }));
  let rowsBeforeLastFooter = 0;
  const checkFooter = (cells: readonly string[]): void => {
    const stated = footerIn(cells)?.slice(1).find(Boolean);
    if (stated === undefined) return;
    if (rowsBeforeLastFooter + Number(stated) !== row - 1)
      throw fault('this line counts another number of rows than stand above it; export them again, or remove the line');
    rowsBeforeLastFooter = row - 1;
  };
  const parseChunk = (more: string): readonly CsvRow[] => {
    const rows: CsvRow[] = [];
    text += more;
    for (let next = split(text, at); next; next = split(text, at)) {
      const { cells, end } = next;
      if (!isRecord(cells)) checkFooter(cells);
      else if (!names.every((name, i) => cells[i]?.trim() === name.trim())) {
        const count = cells.length;
        if (count !== width || !cells.splice(names.length).every(isBlank)) {
          const advice = count > names.length ? '; a value that has the delimiter in it needs quotes' : '';
          const rowNamesAdvice = row === 1 && count === names.length + 1 ? ", and R's row names need a heading" : '';
          const expectedWidth =
            count === names.length ? `the rows above have ${width}` : `the header has ${names.length}`;
          const ragged = fault(
            `it has ${count} cells and ${expectedWidth}, ${delimitedBy(delimiter)}${advice}${rowNamesAdvice}`,
          );
          if (!onRaggedRow) throw ragged;
          onRaggedRow(ragged);
        } else rows.push({ cells, row, line });
        row++;
      }
      line += linesIn(text.slice(at, end));
      at = end;
    }
    // Keep the incomplete last row for the next chunk.
    [text, at] = [text.slice(at), Math.max(0, at - text.length)];
    if (text.length > MAX_ROW_LENGTH) throw fault(`it has more than ${MAX_ROW_LENGTH} characters, or ${OPEN_QUOTE}`);
    return rows;
  };
  for await (const piece of readTextChunks(path, encoding)) {
    if (piece === undefined) throw fault(wrongEncodingMessage(encoding));
    yield parseChunk(piece);
  }
  if (text.endsWith(END_OF_DOS)) text = text.slice(0, -1);
  yield parseChunk('\n');
  if (text !== '') throw fault(OPEN_QUOTE);
};
