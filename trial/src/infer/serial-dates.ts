/** A spreadsheet may export a date as its days since 1900, which look like any other number. */
import type { InferredColumn } from './inferred-column.ts';

const SERIALS = { 1910: 3654, 1970: 25_569, 1990: 32_874, 2050: 54_789 };
const SERIAL = /^\d{4,5}(\.\d+)?$/;
const DATE_HEADING = /(^|_)(date|datetime|timestamp|dob|born|birthday|birthdate)(_|$)|_(at|on)$/;

/**
 * Numbers that fit are dates if the column's name says so. Under another name they stay numbers,
 * with a note if all would be recent days.
 */
export const withSerialDates = (
  asNumber: InferredColumn,
  from: string,
  cellsByFile: readonly (readonly string[])[],
): InferredColumn => {
  const numbers = cellsByFile.flat().map((cell) => (SERIAL.test(cell) ? Number(cell) : Number.NaN));
  const areAllAfter = (first: number): boolean => numbers.every((serial) => serial >= first && serial < SERIALS[2050]);
  if (DATE_HEADING.test(from) && areAllAfter(SERIALS[1910]) && numbers.some((serial) => serial >= SERIALS[1970]))
    return {
      ...asNumber,
      rule: numbers.every(Number.isInteger) ? { kind: 'aggregate', from, unit: 'day' } : { kind: 'timestamp', from },
      spellings: cellsByFile.map(() => ({ dateFormat: 'excel' })),
      notes: ["is read as Excel's dates, in which 45352 is 2024-03-01"],
    };
  if (!areAllAfter(SERIALS[1990])) return asNumber;
  const note = `is read as numbers, but may hold Excel's dates; if so, change its heading to ${from}_date`;
  return { ...asNumber, notes: [...asNumber.notes, note] };
};
