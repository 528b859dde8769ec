/**
 * Finds the columns whose cells parse, but may be misread: times of another zone, numbers with an
 * unknown decimal mark, and amounts in several currencies.
 */
import { mayBeMoney, namesCurrency } from '@scs/protocol/catalogue';
import { cellReader } from './cells.ts';
import { foldColumnName } from './column-names.ts';
import { type FileColumn, type ImportField, movesEveryOffset } from './fields.ts';
import type { CellNote } from './notes.ts';
import { normalizeName, offsetPatterns } from './spelling.ts';

/** Matches a final abbreviation such as CET or IST, which may be ambiguous. GMT does not match. */
const NAMED_ZONE = '[A-Z]([A-LN-Z]T|[A-Z]{2}T)$';

/** The cells that match `pattern` are counted in `note`. */
interface NotedCells {
  readonly note: CellNote;
  readonly pattern: string;
}

/**
 * Returns a pattern for the cells that have an offset or a zone but are stored as written, and the
 * note that reports them. `utc` matches times in UTC, and `other` those with another offset. If the
 * field has a time zone, timestamps of both kinds are converted to it, and so are dates in UTC.
 * Dates with another offset are converted only if `movesEveryOffset` holds.
 */
export const unmovedInstants = (field: ImportField, type: string): NotedCells | undefined => {
  if (type !== 'VARCHAR' || field.values?.length) return undefined;
  const { utc, other } = offsetPatterns(field.dateFormat);
  if (utc === undefined) return undefined;
  const hasTimeZone = field.timeZone !== undefined;
  if (field.kind === 'timestamp')
    return { note: 'ownClock', pattern: hasTimeZone ? NAMED_ZONE : `${utc}|${other ?? utc}|${NAMED_ZONE}` };
  if (field.kind !== 'date' || movesEveryOffset(field)) return undefined;
  if (!hasTimeZone) return { note: 'inUtc', pattern: utc };
  return other === undefined ? undefined : { note: 'ownOffset', pattern: other };
};

/** Whether the column's decimal mark is unknown, and must be guessed from the first rows. */
export const lacksDecimalMark = (field: ImportField, type: string): boolean =>
  field.places !== undefined && field.decimal === undefined && type === 'VARCHAR' && !field.values?.length;

const COMMA_OR_TWO_POINTS = /,|\..*\./;
/** Gives the field a decimal comma, if that reads more of the cells than a point does. */
export const withDecimalMark = (field: ImportField, cells: readonly string[]): ImportField => {
  if (!cells.some((cell) => COMMA_OR_TWO_POINTS.test(cell))) return field;
  const { kind, scale, round, currency } = field;
  const countReadable = (decimal: 'comma' | 'point'): number => {
    const read = cellReader({ kind, scale, round, currency, decimal });
    return cells.filter((cell) => read(normalizeName(cell)) !== undefined).length;
  };
  return countReadable('comma') > countReadable('point') ? { ...field, decimal: 'comma' } : field;
};

export const isCurrencyName = (heading: string): boolean => namesCurrency(foldColumnName(heading));

const mayHoldMoney = ({ name, kind, scale }: ImportField): boolean => {
  const shortName = name.split('.').at(-1)!;
  return kind === 'integer' && mayBeMoney(shortName, scale !== undefined);
};

/** Returns the columns that seem to name the currency of an amount that is read. */
export const currencyColumns = <C extends FileColumn>(fields: readonly ImportField[], columns: readonly C[]): C[] => {
  if (!fields.some(mayHoldMoney)) return [];
  return columns.filter(({ name, type, problem }) => type === 'VARCHAR' && !problem && isCurrencyName(name));
};
