/**
 * Finds values that map but may not mean what is stored. The Vault's SQL finds the same ones
 * (`vault/src/import/remarks.ts`).
 */
import { cellReader } from './cells.ts';
import { foldColumnName, INSTANT_TYPE, type FileColumn, type ImportField, movesEveryOffset } from './fields.ts';
import type { CellNote } from './notes.ts';
import { CURRENCY_SIGN, normalizeName, offsetPatterns, PLACEHOLDER_DAYS, TIME_OF_DAY } from './spelling.ts';
import { dayOfTimestamp } from './times.ts';

const isPlaceholder = (day: string): boolean =>
  day <= PLACEHOLDER_DAYS.upTo || day >= PLACEHOLDER_DAYS.from || PLACEHOLDER_DAYS.others.includes(day);

/** An abbreviation such as CET or IST names no zone for certain. */
const NAMED_ZONE = '[A-Z]([A-LN-Z]T|[A-Z]{2}T)$';

/**
 * Returns the note for the instants that `timeZone` does not move, and the pattern of their texts.
 */
export const unmovedInstants = (field: ImportField, type: string): readonly [CellNote, string] | undefined => {
  if (type !== 'VARCHAR' || field.values?.length) return undefined;
  const { utc, other } = offsetPatterns(field.dateFormat);
  if (field.kind === 'timestamp') {
    const unmoved = field.timeZone === undefined ? `${utc}|${other ?? utc}|${NAMED_ZONE}` : NAMED_ZONE;
    return utc === undefined ? undefined : ['ownClock', unmoved];
  }
  if (field.kind !== 'date' || movesEveryOffset(field)) return undefined;
  const [note, pattern] = field.timeZone === undefined ? (['inUtc', utc] as const) : (['ownOffset', other] as const);
  return pattern === undefined ? undefined : [note, pattern];
};

const roundingTest = (field: ImportField, type: string): ((cell: string) => boolean) => {
  const exact = cellReader({ ...field, round: false, scale: field.scale ?? 0 }, type);
  return (cell) => typeof exact(cell) !== 'string';
};
/** Returns the test of whether a cell that maps is more precise than its attribute. */
export const precisionTest = (field: ImportField, type: string): ((cell: string) => boolean) => {
  if (field.values?.length) return () => false;
  if (field.places !== undefined) return roundingTest(field, type);
  const time = new RegExp(TIME_OF_DAY);
  return (cell) => field.kind === 'date' && (type === INSTANT_TYPE || time.test(cell));
};

/** Whether the file's first rows say which decimal mark the field's column has. */
export const lacksDecimalMark = (field: ImportField, type: string): boolean =>
  field.places !== undefined && field.decimal === undefined && type === 'VARCHAR' && !field.values?.length;
/** Gives the field a decimal comma, if that reads more of the cells than a point does. */
export const withDecimalMark = (field: ImportField, cells: readonly string[]): ImportField => {
  const [byComma, byPoint] = (['comma', 'point'] as const).map((decimal) => {
    const read = cellReader({ ...field, decimal }, 'VARCHAR');
    return cells.filter((cell) => typeof read(normalizeName(cell)) === 'string').length;
  });
  return byComma! > byPoint! ? { ...field, decimal: 'comma' } : field;
};

/** Returns a function that gives the notes on a cell and its value. */
export const remarksOn = (field: ImportField, type: string): ((cell: string, value: string) => readonly CellNote[]) => {
  if (field.round && field.places === undefined && !field.values?.length) {
    const isRounded = roundingTest(field, type);
    return (cell) => (isRounded(cell) ? ['rounded'] : []);
  }
  if (field.kind !== 'date' && field.kind !== 'timestamp') return () => [];
  const [note, pattern] = unmovedInstants(field, type) ?? [];
  const unmoved = new RegExp(pattern ?? '');
  return (cell, value) => [
    ...(isPlaceholder(field.kind === 'date' ? value : dayOfTimestamp(value)) ? (['placeholder'] as const) : []),
    ...(note && unmoved.test(cell) ? [note] : []),
  ];
};

const sign = new RegExp(CURRENCY_SIGN);
export const currencyIn = (cell: string): string | undefined => sign.exec(cell)?.[0];
const CURRENCY_NAME =
  /^(.*[_.]|presentment|transaction)?(currency|ccy|währung|waehrung|devise|moneda)(_?iso)?(_?code)?$/;
export const isCurrencyName = (name: string): boolean => CURRENCY_NAME.test(foldColumnName(name));
/** Returns the unread columns that seem to name the currency of an amount that is read. */
export const currencyColumns = <C extends FileColumn>(fields: readonly ImportField[], unread: readonly C[]): C[] =>
  fields.some(({ name, scale }) => scale !== undefined || name.endsWith('cents'))
    ? unread.filter(({ name, type, problem }) => type === 'VARCHAR' && !problem && isCurrencyName(name))
    : [];
