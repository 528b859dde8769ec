/** Groups and sorts a program author's sample records, as a slice would. */
import { ImportError, parseCsv } from '@scs/ingest';
import { dayNumber } from '@scs/protocol/core';
import { MISSING } from '@scs/protocol/plan';
import { ScsError } from '@scs/client/core';

/** The records of each subject. */
export type SampleRecords = ReadonlyMap<string, readonly (readonly number[])[]>;

/** Reads a cell as a program sees it: a 32-bit integer, a day's number, or MISSING if empty. */
const numberOf = (text: string): number | undefined => {
  if (text === '') return MISSING;
  if (!/^-?\d+$/.test(text)) return dayNumber(text);
  return Math.abs(Number(text)) < 2 ** 31 ? Number(text) : undefined;
};
const byValues = (a: readonly number[], b: readonly number[]): number => {
  const first = a.findIndex((value, i) => value !== b[i]);
  return first < 0 ? 0 : a[first]! - b[first]!;
};

/** Throws ScsError that names the line and the column. */
export const readSample = (text: string, file: string, inputs: readonly string[]): SampleRecords => {
  const invalid = (problem: string): never => {
    throw new ScsError('RecordsInvalid', `${file}: ${problem}.`);
  };
  const wanted = ['subject', ...inputs];
  const checkHeader = (names: readonly string[]): readonly string[] => {
    const missingOrRepeated = wanted.find((name) => names.filter((column) => column === name).length !== 1);
    return missingOrRepeated === undefined
      ? names
      : invalid(`the first line must name the column ${missingOrRepeated} once, as in ${wanted.join(',')}`);
  };
  const subjects = new Map<string, number[][]>();
  const addRecord = (header: readonly string[], cells: readonly string[], line: number): void => {
    if (cells.length !== header.length)
      invalid(`line ${line} has ${cells.length} cells and the header has ${header.length}`);
    const cellOf = (name: string): string => cells[header.indexOf(name)]!;
    const subject = cellOf('subject') || invalid(`line ${line} has no subject`);
    const refuseCell = (name: string): never =>
      invalid(
        `line ${line}, column ${name}: ${JSON.stringify(cellOf(name).slice(0, 40))} is neither a 32-bit integer nor a day such as 2017-03-02. ` +
          'Write a bucket as its number, which kubectl symphony resolve shows',
      );
    if (!subjects.has(subject)) subjects.set(subject, []);
    subjects.get(subject)!.push(inputs.map((name) => numberOf(cellOf(name)) ?? refuseCell(name)));
  };
  try {
    let header: readonly string[] | undefined;
    for (const { cells, line } of parseCsv(text)) {
      const trimmed = cells.map((cell) => cell.trim());
      if (header) addRecord(header, trimmed, line);
      else header = checkHeader(trimmed);
    }
  } catch (cause) {
    if (cause instanceof ImportError) invalid(`Quote Not Closed: ${cause.message}`);
    throw cause;
  }
  if (subjects.size === 0) invalid('there are no records');
  for (const records of subjects.values()) records.sort(byValues);
  return subjects;
};
