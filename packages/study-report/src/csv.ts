/** A step's numbers as CSV, with one number in each row. */
import type { Estimate } from '@scs/client';
import { textField } from '@scs/client/sql';

export interface Datum {
  readonly variable?: string | undefined;
  readonly level?: string | undefined;
  readonly group?: string | null | undefined;
  readonly statistic: string;
  /** It is null if it is suppressed, and undefined if the step has no such number. */
  readonly figure: Estimate | number | null | undefined;
}

/** Gives one datum for each statistic. */
export const dataOf = (
  place: Omit<Datum, 'statistic' | 'figure'>,
  figures: Readonly<Record<string, Datum['figure']>>,
): Datum[] => Object.entries(figures).map(([statistic, figure]) => ({ ...place, statistic, figure }));

const keyOf = ({ variable, level, group, statistic }: Datum): string =>
  [variable, level, group, statistic].map((text) => (text ? textField(text) : '')).join();

/** R and pandas read Inf as a number. */
const numberField = (number = NaN): string => (Number.isNaN(number) ? '' : String(number).replace('Infinity', 'Inf'));

const numbersOf = ({ figure }: Datum): string[] => {
  const { value, low, high }: Partial<Estimate> = typeof figure === 'number' ? { value: figure } : (figure ?? {});
  return [value, low, high].map(numberField);
};

const HEADER = 'variable,level,group,statistic,value,low,high';

const recordOf = (datum: Datum): string => [keyOf(datum), ...numbersOf(datum)].join();

/** Writes the numbers that `read` finds in the answer. A rehearsal's `truth` adds a last column. */
export const longCsv = <Answer>(
  read: (answer: Answer) => Datum[],
  answer: Answer,
  truth: Answer | undefined,
): string => {
  const data = read(answer).filter(({ figure }) => figure !== undefined);
  if (!truth) return [HEADER, ...data.map(recordOf)].join('\n');
  const trueValues = new Map(read(truth).map((datum) => [keyOf(datum), numbersOf(datum)[0]]));
  const records = data.map((datum) => [recordOf(datum), trueValues.get(keyOf(datum))].join());
  return [`${HEADER},truth`, ...records].join('\n');
};

/** Matches one record. A line break within quotes ends no record. */
const RECORD = /(?:"[^"]*"|[^"\n]+)+/g;
const ALL_BUT_SEPARATORS = /"[^"]*"|[^,]/g;

/** Adds the column study_warnings, so that a row keeps its warnings wherever it is copied. */
export const withWarnings = (csv: string, warnings: readonly string[]): string => {
  const [header = '', ...records] = csv.match(RECORD) ?? [];
  const field = warnings.length > 0 ? textField(warnings.join(' ')) : '';
  // The header's commas alone make an empty row, which carries the warnings of an empty table.
  const blank = header.replaceAll(ALL_BUT_SEPARATORS, '');
  const rows = records.length === 0 && field ? [blank] : records;
  return [`${header},study_warnings`, ...rows.map((row) => `${row},${field}`), ''].join('\n');
};
