/**
 * Values that are stored, but that a question will not see as the file has them. A finding quotes
 * the file, so it goes to the owner alone, and never to a log, a status or a master.
 */
import type { ImportAttribute, ValueLimit } from './attributes.ts';

export const findingKinds = ['NotListed', 'OutOfRange', 'TooPrecise'] as const;
export const COMMONEST_VALUES = 5;
interface CountedValue {
  readonly value: string;
  readonly rows: number;
}
export interface Finding {
  readonly column: string;
  readonly kind: (typeof findingKinds)[number];
  readonly rows: number;
  /** It continues the sentence "3 values ...". */
  readonly says: string;
  /** `near` is a listed value that differs in letter case or spaces alone. */
  readonly commonest: readonly (CountedValue & { readonly near?: string | undefined })[];
}
/** The number of all values found, and the commonest of them as they are stored. */
export type Tally = Pick<Finding, 'rows' | 'commonest'>;
type StoredForm = Pick<ImportAttribute, 'type' | 'places'>;

const MICROS_PER_SECOND = 1_000_000n;
/** Writes a time as 2024-03-01 21:30:00.25, without trailing zeros in the fraction. */
const timestampText = (unixMicros: bigint): string => {
  // The double remainder stays positive for times before 1970.
  const micros = ((unixMicros % MICROS_PER_SECOND) + MICROS_PER_SECOND) % MICROS_PER_SECOND;
  const wholeSecond = new Date(Number((unixMicros - micros) / 1000n));
  const time = wholeSecond.toISOString().slice(0, 19).replace('T', ' ');
  const fraction = String(micros).padStart(6, '0').replace(/0+$/, '');
  return fraction === '' ? time : `${time}.${fraction}`;
};

/** Writes a stored value as people do: 150 with two places is 1.50. */
export const shownValue = ({ type, places = 0 }: StoredForm, stored: string): string => {
  if (type === 'boolean') return String(stored !== '0');
  if (type === 'timestamp') return timestampText(BigInt(stored));
  if (places === 0) return stored;
  const digits = stored.replace('-', '').padStart(places + 1, '0');
  return `${stored.startsWith('-') ? '-' : ''}${digits.slice(0, -places)}.${digits.slice(-places)}`;
};

/** A near miss differs from a listed value in these parts and in letter case alone. */
export const NEGLIGIBLE = '[ _]|\\.0+$';
const negligible = new RegExp(NEGLIGIBLE, 'g');
export const foldValue = (value: string): string => value.toLowerCase().replaceAll(negligible, '');

const describeLimit = (limit: ValueLimit): string => {
  if (limit.kind === 'OutOfRange') return `are outside ${limit.low} to ${limit.high}, and count as the nearer end`;
  const fault = limit.isPartial ? 'narrowly miss the list' : 'are not listed';
  return `${fault}, and count as ${limit.otherwise}`;
};

const MAX_QUOTED_LENGTH = 80;
export const limitFinding = (limit: ValueLimit, form: StoredForm, { rows, commonest }: Tally): Finding => ({
  column: limit.column,
  kind: limit.kind,
  rows,
  says: describeLimit(limit),
  commonest: commonest.map(({ value, rows: count }) => {
    const listed = limit.kind === 'NotListed' && form.type === 'string' ? limit.values : [];
    const near = listed.find((other) => foldValue(other) === foldValue(value));
    return { value: shownValue(form, value).slice(0, MAX_QUOTED_LENGTH), rows: count, ...(near && { near }) };
  }),
});
/** Reports the numbers that `mapping.dropOutside` has made NULL. */
export const droppedFinding = (finding: Finding, { low, high }: Record<'low' | 'high', string>): Finding => ({
  ...finding,
  says: `are outside ${low} to ${high}, and are stored as missing`,
});
/**
 * Reports values that lose precision when stored. The values are as the file writes them. A date's
 * lost times are only counted.
 */
export const precisionFinding = ({ name, field, type, places }: ImportAttribute, tally: Tally): Finding => ({
  column: field ?? name,
  kind: 'TooPrecise',
  rows: tally.rows,
  says:
    type === 'date'
      ? 'have a time of day, and only the day is stored'
      : `have more places than the column's ${places}, and are rounded`,
  commonest: type === 'date' ? [] : tally.commonest,
});

/** Replaces control characters, so that no cell can break a line or control the terminal. */
export const printable = (line: string): string => line.replaceAll(/\p{Cc}/gu, '·');

const exampleText = ({ value, rows, near }: Finding['commonest'][number]): string =>
  near === undefined ? `"${value}" (${rows})` : `"${value}" (${rows}; the list has "${near}")`;

const SINGULAR: Readonly<Record<string, string>> = { are: 'is', have: 'has', miss: 'misses', count: 'counts' };
/** A Vault stores `says` in the plural, so its verbs are changed only for display. */
const inSingular = (says: string): string =>
  says.replaceAll(/(?<=^|^narrowly |, and )(are|have|miss|count)\b/g, (verb) => SINGULAR[verb]!);

export const findingLine = ({ column, rows, says, commonest }: Finding): string => {
  const summary = `column ${column}: ${rows === 1 ? `1 value ${inSingular(says)}` : `${rows} values ${says}`}`;
  if (commonest.length === 0) return printable(summary);
  return printable(`${summary}: ${commonest.map(exampleText).join(', ')}`);
};
