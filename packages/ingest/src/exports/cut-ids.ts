/** Warns of long ids that a spreadsheet has read as numbers, of which it keeps 15 digits. */
import { importNote, type ImportNote } from '../import-note.ts';
import { filledCells, type ExportColumn } from './columns.ts';

const KEPT_DIGITS = 15;
const LONG_NUMBER = /^[1-9]\d{15,}(?=(\.0+)?$)/;
/** Whole ids end in so many zeros together only once in a million columns. */
const FEWEST_ZEROS = 6;

export const cutIdNotes = (column: ExportColumn): ImportNote[] => {
  const ids = [...new Set(filledCells(column).flatMap((cell) => LONG_NUMBER.exec(cell)?.[0] ?? []))];
  const tails = ids.map((id) => id.slice(KEPT_DIGITS)).join('');
  // Ids that count milliseconds in microseconds end in zeros too, but from an earlier digit on.
  const usesLastKeptDigit = ids.some((id) => id[KEPT_DIGITS - 1] !== '0');
  if (tails.length < FEWEST_ZEROS || /[^0]/.test(tails) || !usesLastKeptDigit) return [];
  const note = importNote('ids-cut', { column: column.name });
  return [
    note`the long ids in column ${column.name} have only zeros after their 15th digit, as a spreadsheet saves them, so different ids may have become one; export them again as text`,
  ];
};
