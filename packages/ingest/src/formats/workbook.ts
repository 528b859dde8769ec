/**
 * Reads one sheet of an Excel workbook. Cells keep their values and lose their looks, except that
 * a format decides which numbers are dates, and which codes have leading zeros.
 */
import type { FilePlace } from './bytes.ts';
import { foldColumnName } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { HeaderError, ImportError } from '../import-error.ts';
import { otherFormatError, MAX_FILE_BYTES, readFileStart, unreadableFileError } from './text.ts';
import { typedRows, type FileRows, type TypedCell, type TypedRow } from './rows.ts';
import { openWorkbook, type WorkbookParts, type XmlVisitor } from './workbook-parts.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { assertNotTooWide } from './width.ts';

interface Sheet {
  readonly name: string;
  readonly part: string;
  readonly isHidden: boolean;
}
/** The effect of a number format: a date, the width to which zeros pad a number, or neither. */
type Style = 'date' | number | undefined;
interface Workbook {
  readonly sheets: readonly Sheet[];
  readonly texts: readonly string[];
  readonly styles: readonly Style[];
  /** The number of the day 1970-01-01. Workbooks of old Macs count from 1904. */
  readonly epoch: number;
}
const LINES_SEARCHED = 50;
const DAY_SECONDS = 86_400;
/** The two values of `Workbook.epoch`. */
const EPOCH_FROM_1900 = 25_569;
const EPOCH_FROM_1904 = 24_107;
const DAYS_FROM_1970_TO_10000 = 2_958_466 - EPOCH_FROM_1900;
const NOT_COMPUTED = { problem: 'has formulas without values; open the workbook in a spreadsheet and save it' };

/** The built-in formats that show a day. Those from 27 on belong to East Asian locales. */
const isBuiltInDate = (id: number): boolean =>
  (id >= 14 && id <= 17) || id === 22 || (id >= 27 && id <= 31) || (id >= 34 && id <= 36) || (id >= 50 && id <= 58);
const styleOf = (id: number, code: string | undefined): Style => {
  if (code === undefined) return isBuiltInDate(id) ? 'date' : undefined;
  if (/^00+$/.test(code)) return code.length;
  // A date's format has d or y outside quotes, brackets and escapes.
  return /[dy]/i.test(code.replaceAll(/"[^"]*"|\[[^\]]*\]|[\\_*]./g, '')) ? 'date' : undefined;
};
/** Characters that XML can't hold are written as `_x000D_`. */
const unescaped = (text: string): string =>
  text.replaceAll(/_x([0-9A-F]{4})_/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));

/** Gathers the text of the elements `t` and `v`, without the phonetic hints in `rPh`. */
class CellText {
  value = '';
  #isInside = false;
  #isHint = false;
  readonly add = (text: string): void => {
    if (this.#isInside) this.value += text;
  };
  open(name: string): void {
    if (name === 'rPh') this.#isHint = true;
    this.#isInside = !this.#isHint && (name === 't' || name === 'v');
  }
  close(name: string): void {
    if (name === 'rPh') this.#isHint = false;
    this.#isInside = false;
  }
}

/** The paths of a workbook's parts within its archive. */
interface PartPaths {
  readonly sheetPartsById: ReadonlyMap<string | undefined, string>;
  readonly partsByKind: ReadonlyMap<string | undefined, string>;
}

const readPartPaths = async (parts: WorkbookParts): Promise<PartPaths> => {
  const sheetPartsById = new Map<string | undefined, string>();
  const partsByKind = new Map<string | undefined, string>();
  await parts.read('xl/_rels/workbook.xml.rels', {
    open: (name, attribute) => {
      if (name !== 'Relationship') return;
      // A target is relative to xl/, unless it begins with a slash.
      const part = `xl/${attribute('Target')}`.replace('xl//', '');
      const kind = attribute('Type')?.split('/').at(-1);
      partsByKind.set(kind, part);
      if (kind === 'worksheet') sheetPartsById.set(attribute('Id'), part);
    },
  });
  return { sheetPartsById, partsByKind };
};

const readSheetList = async (
  parts: WorkbookParts,
  { sheetPartsById }: PartPaths,
): Promise<Pick<Workbook, 'sheets' | 'epoch'>> => {
  const sheets: Sheet[] = [];
  let epoch = EPOCH_FROM_1900;
  await parts.read('xl/workbook.xml', {
    open: (name, attribute) => {
      if (name === 'workbookPr' && /^(1|true)$/.test(attribute('date1904') ?? '')) epoch = EPOCH_FROM_1904;
      const part = name === 'sheet' ? sheetPartsById.get(attribute('id')) : undefined;
      if (part)
        sheets.push({ name: attribute('name') ?? '', part, isHidden: /hidden/i.test(attribute('state') ?? '') });
    },
  });
  return { sheets, epoch };
};

/** Each element `si` holds a string, to which cells refer by its index. */
const readSharedStrings = async (parts: WorkbookParts, { partsByKind }: PartPaths): Promise<string[]> => {
  const texts: string[] = [];
  const text = new CellText();
  await parts.read(partsByKind.get('sharedStrings'), {
    open: (name) => text.open(name),
    text: text.add,
    close: (name) => {
      text.close(name);
      if (name !== 'si') return;
      texts.push(unescaped(text.value));
      text.value = '';
    },
  });
  return texts;
};

/** Each `xf` in `cellXfs` is a style. Its number format is built in, or listed in `numFmts`. */
const readStyles = async (parts: WorkbookParts, { partsByKind }: PartPaths): Promise<Style[]> => {
  const styles: Style[] = [];
  const formatCodes = new Map<number, string | undefined>();
  let section = '';
  await parts.read(partsByKind.get('styles'), {
    open: (name, attribute) => {
      const id = Number(attribute('numFmtId'));
      if (/^(numFmts|cellXfs|cellStyleXfs|dxfs)$/.test(name)) section = name;
      if (name === 'numFmt' && section === 'numFmts') formatCodes.set(id, attribute('formatCode'));
      if (name === 'xf' && section === 'cellXfs') styles.push(styleOf(id, formatCodes.get(id)));
    },
  });
  return styles;
};

const readWorkbook = async (parts: WorkbookParts): Promise<Workbook> => {
  const paths = await readPartPaths(parts);
  const { sheets, epoch } = await readSheetList(parts, paths);
  const texts = await readSharedStrings(parts, paths);
  const styles = await readStyles(parts, paths);
  return { sheets, texts, styles, epoch };
};

/** Decodes a cell. Its `type` is s for a shared string, b for a boolean and n for a number. */
const cellOf = ({ texts, epoch }: Workbook, type: string, style: Style, text: string): TypedCell => {
  if (text === '') return undefined;
  if (type === 's') return texts[Number(text)];
  if (type === 'b') return text === '1' || text === 'true';
  const number = Number(text);
  if (type !== 'n' || !Number.isFinite(number)) return unescaped(text);
  if (style === 'date' && number >= 0 && number < DAYS_FROM_1970_TO_10000 + epoch)
    return new Date(Math.round((number - epoch) * DAY_SECONDS) * 1000);
  // A spreadsheet keeps 15 digits. This spelling shows that a longer id has lost some.
  if (Math.abs(number) >= 1e15) return number.toExponential();
  return typeof style === 'number' && /^\d+$/.test(text) ? text.padStart(style, '0') : number;
};

const CODE_OF_A = 'A'.charCodeAt(0);
/** The letters are digits from 1 to 26. `AB12` is in column 27, counted from 0. */
const columnOf = (reference: string): number => {
  let number = 0;
  for (const [letter] of reference.matchAll(/[A-Z]/g)) number = number * 26 + (letter.charCodeAt(0) - CODE_OF_A + 1);
  return number - 1;
};
const isFilled = (cell: TypedCell): boolean => cell !== undefined && (typeof cell !== 'string' || cell.trim() !== '');

/**
 * Collects a sheet's rows that have a value. In the XML, `c` is a cell and `f` its formula. The
 * attributes `r`, `t` and `s` are a reference such as AB12, a type and a style.
 */
class SheetVisitor implements XmlVisitor {
  readonly #book: Workbook;
  readonly #onMerged: OnMerged | undefined;
  readonly #rows: TypedRow[] = [];
  readonly #cellText = new CellText();
  /** The row and the cell that are being read. */
  #cells: TypedCell[] = [];
  #line = 0;
  #column = -1;
  #cell: { type: string; style: Style; isFormula: boolean } = { type: 'n', style: undefined, isFormula: false };

  constructor(book: Workbook, onMerged: OnMerged | undefined) {
    this.#book = book;
    this.#onMerged = onMerged;
  }

  readonly open = (name: string, attribute: (name: string) => string | undefined): void => {
    this.#cellText.open(name);
    if (name === 'row') {
      this.#cells = [];
      this.#line = Number(attribute('r') ?? this.#line + 1);
      this.#column = -1;
    } else if (name === 'c') {
      const reference = attribute('r');
      this.#column = reference === undefined ? this.#column + 1 : columnOf(reference);
      const style = this.#book.styles[Number(attribute('s') ?? 0)];
      this.#cell = { type: attribute('t') ?? 'n', style, isFormula: false };
      this.#cellText.value = '';
    } else if (name === 'f') this.#cell.isFormula = true;
    else if (name === 'mergeCell') this.#onMerged?.(Number(/\d+$/.exec(attribute('ref') ?? '')?.[0]));
  };

  readonly text = this.#cellText.add;

  readonly close = (name: string): void => {
    this.#cellText.close(name);
    if (name === 'row' && this.#cells.some(isFilled)) this.#rows.push({ cells: this.#cells, line: this.#line });
    if (name !== 'c' || this.#column < 0) return;
    assertNotTooWide(this.#column + 1);
    const { type, style, isFormula } = this.#cell;
    const text = this.#cellText.value;
    const isUncomputed = isFormula && type === 'n' && text === '';
    const value = isUncomputed ? NOT_COMPUTED : cellOf(this.#book, type, style, text);
    if (value !== undefined) this.#cells[this.#column] = value;
  };

  takeRows(): TypedRow[] {
    return this.#rows.splice(0);
  }
}

/** Takes the last line of a range of merged cells. */
type OnMerged = (lastLine: number) => void;

const sheetRows = async function* (
  path: FilePlace,
  book: Workbook,
  { part }: Sheet,
  onMerged?: OnMerged,
): AsyncGenerator<readonly TypedRow[], void> {
  const visitor = new SheetVisitor(book, onMerged);
  const parts = await openWorkbook(path);
  try {
    for await (const _ of parts.stream(part, MAX_FILE_BYTES, visitor)) yield visitor.takeRows();
  } finally {
    parts.close();
  }
};

const namesIn = ({ cells }: TypedRow): readonly string[] =>
  Array.from(cells, (cell) => (typeof cell === 'string' || typeof cell === 'number' ? String(cell) : ''));
/** The header is the first row with the most wanted names or, without any, as wide as the table. */
const headerOf = async (
  batches: AsyncGenerator<readonly TypedRow[], void>,
  wanted: readonly string[],
): Promise<TypedRow | undefined> => {
  const first: TypedRow[] = [];
  for await (const rows of batches) {
    first.push(...rows.slice(0, LINES_SEARCHED));
    if (first.length >= LINES_SEARCHED) break;
  }
  const known = new Set(wanted.map(foldColumnName));
  const widest = Math.max(...first.map(({ cells }) => cells.filter(isFilled).length));
  const scoreOf = (row: TypedRow): number =>
    known.size > 0
      ? new Set(namesIn(row).map(foldColumnName)).intersection(known).size
      : Number(row.cells.filter((cell) => typeof cell === 'string' && isFilled(cell)).length * 2 > widest);
  const [best] = first.toSorted((a, b) => scoreOf(b) - scoreOf(a));
  return best && (known.size === 0 || scoreOf(best) > 0) ? best : undefined;
};

const sheetNames = (sheets: readonly Sheet[]): string => formatColumnNames(sheets.map(({ name }) => name));

const unreadNotes = (header: TypedRow, unreadSheets: readonly Sheet[]): ImportNote[] => {
  const notes: ImportNote[] = [];
  if (header.line > 1)
    notes.push(
      importNote('header-below-top')`the header is line ${String(header.line)}; what stands above it is not read`,
    );
  if (unreadSheets.length > 0) {
    const sheets = sheetNames(unreadSheets);
    notes.push(importNote('sheets-unread', { sheets })`sheets that are not read: ${sheets}; mapping.sheet chooses one`);
  }
  return notes;
};

/** Skips the rows that repeat the header. */
const rowsBelowHeader = async (path: FilePlace, book: Workbook, sheet: Sheet, header: TypedRow): Promise<FileRows> => {
  const names = namesIn(header);
  let hasMergedCells = false;
  const onMerged: OnMerged = (lastLine) => {
    hasMergedCells ||= lastLine > header.line;
  };
  const isRecord = ({ cells, line }: TypedRow): boolean =>
    line > header.line && !names.every((name, i) => name === (cells[i] ?? ''));
  const table = await typedRows(names, async function* () {
    for await (const rows of sheetRows(path, book, sheet, onMerged)) yield rows.filter(isRecord);
  });
  const notes = hasMergedCells
    ? [
        importNote(
          'merged-cells',
        )`the sheet has merged cells below its header, whose value counts for the first of them alone; unmerge and fill them`,
      ]
    : [];
  return { ...table, description: `Excel workbook, sheet ${sheet.name}.`, shape: `, in sheet ${sheet.name}`, notes };
};

/** Without `named`, it reads the first visible sheet with a header. Throws ImportError. */
export const workbookRows = async (path: FilePlace, wanted: readonly string[], named?: string): Promise<FileRows> => {
  const start = await readFileStart(path);
  if (!start.startsWith('PK\x03\x04'))
    throw (
      otherFormatError(start, 'xlsx') ??
      unreadableFileError('xlsx', 'it is no workbook; if it is text, set format: csv')
    );
  const parts = await openWorkbook(path);
  const book = await readWorkbook(parts).finally(parts.close);
  const visible = book.sheets.filter(({ isHidden }) => !isHidden);
  const tried = named === undefined ? visible : book.sheets.filter(({ name }) => name === named);
  if (tried.length === 0)
    throw new ImportError('MappingInvalid', `mapping.sheet must be one of the workbook's: ${sheetNames(book.sheets)}`);
  for (const sheet of tried) {
    const header = await headerOf(sheetRows(path, book, sheet), wanted);
    if (!header) continue;
    const unreadSheets = named === undefined ? visible.filter((other) => other !== sheet) : [];
    const rows = await rowsBelowHeader(path, book, sheet, header);
    return { ...rows, notes: [...unreadNotes(header, unreadSheets), ...rows.notes] };
  }
  if (wanted.length === 0) throw unreadableFileError('xlsx', 'it is empty');
  throw new HeaderError(
    `no row at the top of sheet ${sheetNames(tried)} has the names ${formatColumnNames(wanted)}`,
    'table check proposes a mapping',
  );
};
