/**
 * Reads one sheet of an Excel workbook. Cells keep their values and lose their looks, except that
 * a format decides which numbers are dates, and which codes have leading zeros.
 */
import { foldColumnName } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { HeaderError, ImportError } from '../import-error.ts';
import { describeOtherFormat, MAX_FILE_BYTES, readFileStart, unreadableFileError } from './text.ts';
import { typedRows, type FileRows, type TypedCell, type TypedRow } from './rows.ts';
import { openWorkbook, type WorkbookParts } from './workbook-parts.ts';
import { importNote, type ImportNote } from '../import-note.ts';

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
const MAX_COLUMNS = 16_384;
const DAY_SECONDS = 86_400;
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
  readonly add = (text: string): void => void (this.#isInside && (this.value += text));
  enter(name: string, isOpen: boolean): void {
    if (name === 'rPh') this.#isHint = isOpen;
    this.#isInside = isOpen && !this.#isHint && (name === 't' || name === 'v');
  }
}

/** Reads the list of sheets, and the strings and number formats that all sheets share. */
const readWorkbook = async (parts: WorkbookParts): Promise<Workbook> => {
  const sheetPartsById = new Map<string | undefined, string>();
  const partsByKind = new Map<string | undefined, string>();
  await parts.read('xl/_rels/workbook.xml.rels', {
    open: (name, attribute) => {
      if (name !== 'Relationship') return;
      const part = `xl/${attribute('Target')}`.replace('xl//', '');
      const kind = attribute('Type')?.split('/').at(-1);
      partsByKind.set(kind, part);
      if (kind === 'worksheet') sheetPartsById.set(attribute('Id'), part);
    },
  });
  const sheets = [] as Sheet[];
  const texts = [] as string[];
  const styles = [] as Style[];
  let epoch = 25_569;
  await parts.read('xl/workbook.xml', {
    open: (name, attribute) => {
      if (name === 'workbookPr' && /^(1|true)$/.test(attribute('date1904') ?? '')) epoch = 24_107;
      const part = name === 'sheet' ? sheetPartsById.get(attribute('id')) : undefined;
      if (part)
        sheets.push({ name: attribute('name') ?? '', part, isHidden: /hidden/i.test(attribute('state') ?? '') });
    },
  });
  const text = new CellText();
  await parts.read(partsByKind.get('sharedStrings'), {
    open: (name) => text.enter(name, true),
    text: text.add,
    close: (name) => {
      text.enter(name, false);
      if (name !== 'si') return;
      texts.push(unescaped(text.value));
      text.value = '';
    },
  });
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
  return { sheets, texts, styles, epoch };
};

/** Decodes a cell. Its `type` is s for a shared string, b for a boolean and n for a number. */
const cellOf = ({ texts, epoch }: Workbook, type: string, style: Style, text: string): TypedCell => {
  if (text === '') return undefined;
  if (type === 's') return texts[Number(text)];
  if (type === 'b') return text === '1' || text === 'true';
  const number = Number(text);
  if (type !== 'n' || !Number.isFinite(number)) return unescaped(text);
  // Counted from 1900, day 25,569 is 1970-01-01, and day 2,958,466 begins the year 10000.
  if (style === 'date' && number >= 0 && number < 2_958_466 - 25_569 + epoch)
    return new Date(Math.round((number - epoch) * DAY_SECONDS) * 1000);
  // A spreadsheet keeps 15 digits. This spelling shows that a longer id has lost some.
  if (Math.abs(number) >= 1e15) return number.toExponential();
  return typeof style === 'number' && /^\d+$/.test(text) ? text.padStart(style, '0') : number;
};
/** `AB12` is in column 27, counted from 0. */
const columnOf = (reference: string): number =>
  [...reference.matchAll(/[A-Z]/g)].reduce((sum, [letter]) => sum * 26 + letter.charCodeAt(0) - 64, 0) - 1;
const isFilled = (cell: TypedCell): boolean => cell !== undefined && (typeof cell !== 'string' || cell.trim() !== '');

/**
 * Yields the rows that have a value. In the XML, `c` is a cell and `f` its formula. The attributes
 * `r`, `t` and `s` are a reference such as AB12, a type and a style.
 */
const sheetRows = async function* (
  path: string,
  book: Workbook,
  { part }: Sheet,
  onMerged?: () => void,
): AsyncGenerator<readonly TypedRow[], void> {
  const rows = [] as TypedRow[];
  const text = new CellText();
  let cells = [] as TypedCell[];
  let line = 0;
  let column = -1;
  let cell = { type: 'n', style: undefined as Style, isFormula: false };
  const parts = await openWorkbook(path);
  try {
    const pieces = parts.stream(part, MAX_FILE_BYTES, {
      open: (name, attribute) => {
        text.enter(name, true);
        if (name === 'row') [cells, line, column] = [[], Number(attribute('r') ?? line + 1), -1];
        if (name === 'f') cell.isFormula = true;
        if (name === 'mergeCell') onMerged?.();
        if (name !== 'c') return;
        const reference = attribute('r');
        column = reference === undefined ? column + 1 : columnOf(reference);
        cell = { type: attribute('t') ?? 'n', style: book.styles[Number(attribute('s') ?? 0)], isFormula: false };
        text.value = '';
      },
      text: text.add,
      close: (name) => {
        text.enter(name, false);
        if (name === 'row' && cells.some(isFilled)) rows.push({ cells, line });
        if (name !== 'c' || column < 0 || column >= MAX_COLUMNS) return;
        const isPending = cell.isFormula && cell.type === 'n' && text.value === '';
        const value = isPending ? NOT_COMPUTED : cellOf(book, cell.type, cell.style, text.value);
        if (value !== undefined) cells[column] = value;
      },
    });
    for await (const _ of pieces) yield rows.splice(0);
  } finally {
    parts.close();
  }
};

const namesIn = ({ cells }: TypedRow): readonly string[] =>
  Array.from(cells, (cell) => (typeof cell === 'string' || typeof cell === 'number' ? String(cell) : ''));
/** The header is the first row with the most wanted names or, without any, as wide as the table. */
const headerOf = async (batches: AsyncGenerator<readonly TypedRow[], void>, wanted: readonly string[]) => {
  const first: TypedRow[] = [];
  for await (const rows of batches) if (first.push(...rows.slice(0, LINES_SEARCHED)) >= LINES_SEARCHED) break;
  const known = new Set(wanted.map(foldColumnName));
  const widest = Math.max(...first.map(({ cells }) => cells.filter(isFilled).length));
  const scoreOf = (row: TypedRow): number =>
    known.size > 0
      ? new Set(namesIn(row).map(foldColumnName)).intersection(known).size
      : Number(row.cells.filter((cell) => typeof cell === 'string' && isFilled(cell)).length * 2 > widest);
  const [best] = first.toSorted((a, b) => scoreOf(b) - scoreOf(a));
  return best && (known.size === 0 || scoreOf(best) > 0) ? best : undefined;
};

/** Without `named`, it reads the first visible sheet with a header. Throws ImportError. */
export const workbookRows = async (path: string, wanted: readonly string[], named?: string): Promise<FileRows> => {
  const start = await readFileStart(path);
  if (!start.startsWith('PK\x03\x04'))
    throw unreadableFileError(
      'xlsx',
      describeOtherFormat(start) ?? 'it is no workbook; if it is text, set format: csv',
    );
  const parts = await openWorkbook(path);
  const book = await readWorkbook(parts).finally(parts.close);
  const listed = (sheets: readonly Sheet[]): string => formatColumnNames(sheets.map(({ name }) => name));
  const visible = book.sheets.filter(({ isHidden }) => !isHidden);
  const tried = named === undefined ? visible : book.sheets.filter(({ name }) => name === named);
  if (tried.length === 0)
    throw new ImportError('MappingInvalid', `mapping.sheet must be one of the workbook's: ${listed(book.sheets)}`);
  for (const sheet of tried) {
    const header = await headerOf(sheetRows(path, book, sheet), wanted);
    if (!header) continue;
    const names = namesIn(header);
    const others = named === undefined ? visible.filter((other) => other !== sheet) : [];
    const notes = new Set<ImportNote>();
    if (header.line > 1)
      notes.add(
        importNote('header-below-top')`the header is line ${String(header.line)}; what stands above it is not read`,
      );
    if (others.length > 0)
      notes.add(
        importNote('sheets-unread', {
          sheets: listed(others),
        })`sheets that are not read: ${listed(others)}; mapping.sheet chooses one`,
      );
    const merged = importNote(
      'merged-cells',
    )`the sheet has merged cells, whose value counts for the first of them alone`;
    const onMerged = () => notes.add(merged);
    const isRecord = ({ cells, line }: TypedRow): boolean =>
      line > header.line && !names.every((name, i) => name === (cells[i] ?? ''));
    const table = await typedRows(names, async function* () {
      for await (const rows of sheetRows(path, book, sheet, onMerged)) yield rows.filter(isRecord);
    });
    const shape = `, in sheet ${sheet.name}`;
    return { ...table, description: `Excel workbook, sheet ${sheet.name}.`, shape, notes: [...notes] };
  }
  if (wanted.length === 0) throw unreadableFileError('xlsx', 'it is empty');
  throw new HeaderError(
    `no row at the top of sheet ${listed(tried)} has the names ${formatColumnNames(wanted)}`,
    'import --check proposes a mapping',
  );
};
