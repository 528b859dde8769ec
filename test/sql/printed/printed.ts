/** Types statements at the prompt of `try`, and reads the numbers from its CSV or JSON. */
import { symphony } from '@scs/cli/testing/cli.ts';

export interface PrintedNumber {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly mayBeBiased: boolean;
  readonly truth: number | null;
  readonly typicalError: number | null;
  readonly coverage: number | null;
}

export interface PrintedRow {
  readonly keys: readonly string[];
  /** Undefined if the row has no number in that column. */
  readonly numberIn: (column: string) => PrintedNumber | undefined;
}

export const isKey = (column: string): boolean => /^k\d?$/.test(column);

/** NULL is the empty text, as in CSV. */
export const keysOf = (row: Readonly<Record<string, unknown>>): string[] =>
  Object.entries(row).flatMap(([column, key]) => (isKey(column) ? String((key as string | number | null) ?? '') : []));

type JsonNumber = Partial<Record<'low' | 'high' | 'truth' | 'typicalError' | 'coverage', number | null>> & {
  readonly value: number;
  readonly noiseOnly?: true;
};

const jsonRows = (text: string): PrintedRow[] => {
  const { statements } = JSON.parse(text) as { statements: { rows: Record<string, JsonNumber | null>[] }[] };
  return statements[0]!.rows.map((row) => ({
    keys: keysOf(row),
    numberIn: (column) => {
      if (!row[column]) return undefined;
      const { value, low, high, noiseOnly = false, truth = null, typicalError = null, coverage = null } = row[column];
      const interval = { low: low ?? -Infinity, high: high ?? Infinity };
      return { value, ...interval, mayBeBiased: noiseOnly, truth, typicalError, coverage };
    },
  }));
};

const COMMA_OUTSIDE_QUOTES = /,(?=(?:[^"]*"[^"]*")*[^"]*$)/;

const csvRows = (text: string): PrintedRow[] => {
  const [header = [], ...lines] = text.split('\n').map((line) => line.split(COMMA_OUTSIDE_QUOTES));
  const rows = lines.map((line) => Object.fromEntries(header.map((column, i) => [column, line[i]!])));
  return rows.map((row) => ({
    keys: keysOf(row),
    numberIn: (column) => {
      if (!row[column]) return undefined;
      const field = (name: string): number | null =>
        row[`${column}_${name}`] ? Number(row[`${column}_${name}`]) : null;
      return {
        value: Number(row[column]),
        low: field('low') ?? -Infinity,
        high: field('high') ?? Infinity,
        mayBeBiased: row['noise_only']!.split(';').includes(column),
        truth: field('truth'),
        typicalError: field('typical_error'),
        coverage: field('coverage'),
      };
    },
  }));
};

/** Each statement's rows. With one run, a number's error and coverage are those that it shows. */
export const printedBy = async (
  files: readonly string[],
  statements: readonly string[],
  format: 'csv' | 'json',
  flags: readonly string[] = [],
): Promise<PrintedRow[][]> => {
  const answers: string[] = [];
  const data = files.flatMap((file) => ['--data', file]);
  const { err } = await symphony(['try', ...data, ...flags, '--runs', '1', '-o', format], {
    typed: statements.map((sql) => `${sql};`),
    onOut: (answer) => answers.push(answer),
  });
  if (answers.length !== statements.length) throw new Error(`try refused one of\n${statements.join('\n')}\n${err}`);
  return answers.map(format === 'csv' ? csvRows : jsonRows);
};
