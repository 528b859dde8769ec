/** Says where an import looks for values that may not mean what is stored. */
import { mayBeMoney, namesCurrency } from '@scs/protocol/catalogue';
import { cellReader } from './cells.ts';
import { foldColumnName } from './column-names.ts';
import { type FileColumn, type ImportField, movesEveryOffset } from './fields.ts';
import type { CellNote } from './notes.ts';
import { normalizeName, offsetPatterns } from './spelling.ts';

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

/** Whether the column's decimal mark is unknown, and must be guessed from the first rows. */
export const lacksDecimalMark = (field: ImportField, type: string): boolean =>
  field.places !== undefined && field.decimal === undefined && type === 'VARCHAR' && !field.values?.length;
/** Gives the field a decimal comma, if that reads more of the cells than a point does. */
export const withDecimalMark = (field: ImportField, cells: readonly string[]): ImportField => {
  if (!cells.some((cell) => /,|\..*\./.test(cell))) return field;
  const { kind, scale, round, currency } = field;
  const [byComma, byPoint] = (['comma', 'point'] as const).map((decimal) => {
    const read = cellReader({ kind, scale, round, currency, decimal });
    return cells.filter((cell) => typeof read(normalizeName(cell)) === 'string').length;
  });
  return byComma! > byPoint! ? { ...field, decimal: 'comma' } : field;
};

export const isCurrencyName = (heading: string): boolean => namesCurrency(foldColumnName(heading));

/** Returns the columns that seem to name the currency of an amount that is read. */
export const currencyColumns = <C extends FileColumn>(fields: readonly ImportField[], columns: readonly C[]): C[] =>
  fields.some(({ name, kind, scale }) => kind === 'integer' && mayBeMoney(name.split('.').at(-1)!, scale !== undefined))
    ? columns.filter(({ name, type, problem }) => type === 'VARCHAR' && !problem && isCurrencyName(name))
    : [];
