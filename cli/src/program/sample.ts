/** An author's sample records, gathered and sorted as a slice does it. */
import { CsvError, parse } from 'csv-parse/sync';
import { dayNumber, MISSING } from '@scs/protocol';
import { CliError } from '../errors.ts';

/** The records of each subject. */
export type Sample = ReadonlyMap<string, readonly (readonly number[])[]>;

const numberOf = (text: string): number | undefined => {
  if (text === '') return MISSING;
  if (!/^-?\d+$/.test(text)) return dayNumber(text);
  return Math.abs(Number(text)) < 2 ** 31 ? Number(text) : undefined;
};
const byValues = (a: readonly number[], b: readonly number[]): number => {
  const first = a.findIndex((value, i) => value !== b[i]);
  return first < 0 ? 0 : a[first]! - b[first]!;
};

/** Throws CliError that names the line and the column. */
export const readSample = (text: string, file: string, inputs: readonly string[]): Sample => {
  const invalid = (problem: string): never => {
    throw new CliError('RecordsInvalid', `${file}: ${problem}.`);
  };
  const wanted = ['subject', ...inputs];
  const columns = (header: string[]): string[] => {
    const odd = wanted.find((name) => header.filter((column) => column === name).length !== 1);
    return odd === undefined ? header : invalid(`the first line must name the column ${odd} once, as in ${wanted.join(',')}`);
  };
  const subjects = new Map<string, number[][]>();
  const take = (row: Record<string, string>, { lines }: { readonly lines: number }): null => {
    const subject = row['subject'] || invalid(`line ${lines} has no subject`);
    const odd = (name: string): never =>
      invalid(
        `line ${lines}, column ${name}: ${JSON.stringify(row[name]!.slice(0, 40))} is neither a 32-bit integer nor a day such as 2017-03-02. ` +
          'Write a bucket as its number, which kubectl symphony resolve shows',
      );
    if (!subjects.has(subject)) subjects.set(subject, []);
    subjects.get(subject)!.push(inputs.map((name) => numberOf(row[name]!) ?? odd(name)));
    return null;
  };
  try {
    parse<Record<string, string>>(text, { columns, on_record: take, skip_empty_lines: true, trim: true });
  } catch (cause) {
    if (cause instanceof CsvError) invalid(cause.message);
    throw cause;
  }
  if (subjects.size === 0) invalid('there are no records');
  for (const records of subjects.values()) records.sort(byValues);
  return subjects;
};
