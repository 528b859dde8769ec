/** Proposes how the cells of one column are read: a format of numbers or dates, or a hash. */
import { identifierName } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { ImportAttribute } from './attributes.ts';
import { cellReader } from './cells.ts';
import { wordsOf } from './column-names.ts';
import { hasFractions, readingOf, type FileColumn } from './fields.ts';
import { asWrittenDoubts, identifierDoubts, identifierFormatOf } from './guess/identifier.ts';
import { isPresent, type Profile } from './guess/profile.ts';
import {
  DATE_FORMATS,
  dateOrderNote,
  dateReading,
  markedReading,
  numberReading,
  serialReading,
  swapsDayAndMonth,
  type Reading,
  type WrittenColumn,
} from './guess/readings.ts';
import { toYamlFlow, type MappedAttribute } from './guess/settings.ts';
import { isAmount, isFlag, type CellFormat } from './spelling.ts';

export interface SampledColumn extends FileColumn {
  readonly heading: string;
  readonly profile: Profile;
  /** The cells of the first rows. */
  readonly cells: readonly string[];
  /** The words of its name, in lower case. */
  readonly words: readonly string[];
}

/** The shape of a recent date in each numeric format. */
const NUMERIC_DATE_SHAPES: readonly (readonly [string, RegExp])[] = [
  ['excel', /^[34]\d{4}(\.|$)/],
  ['unix-days', /^[12]\d{4}$/],
  ['unix-seconds', /^1\d{9}(\.|$)/],
  ['unix-millis', /^1\d{12}$/],
  ['unix-micros', /^1\d{15}$/],
  ['unix-nanos', /^1\d{18}$/],
];
const DECIMAL_MARKS = ['point', 'comma'] as const;
const NONZERO_FRACTION = /\.0*[1-9]/;

export const presentCells = ({ cells }: SampledColumn): readonly string[] => cells.filter(isPresent);
export const hasDays = ({ type }: ImportAttribute): boolean => type === 'date' || type === 'timestamp';

const dateFormats = (column: SampledColumn): CellFormat[] => {
  const firstCell = presentCells(column)[0] ?? '';
  const numeric = NUMERIC_DATE_SHAPES.filter(([, shape]) => shape.test(firstCell)).map(([format]) => format);
  return [...DATE_FORMATS, ...numeric].map((dateFormat) => ({ dateFormat }));
};

/** Lists the formats in which the column may spell the attribute, the likeliest first. */
const candidateFormats = (attribute: ImportAttribute, column: SampledColumn): readonly CellFormat[] => {
  const plain: CellFormat = {};
  if (attribute.type === 'decimal') return [plain, { decimal: 'point' }, { decimal: 'comma' }];
  if (hasDays(attribute)) return [plain, ...dateFormats(column)];
  const unscaled = DECIMAL_MARKS.map((decimal) => ({ scale: 0, decimal }));
  if (!attribute.name.endsWith('cents')) return [plain, ...unscaled];
  // Scale 2 turns 4.99 into 499 cents.
  const toCents = DECIMAL_MARKS.map((decimal) => ({ scale: 2, decimal }));
  const isInCents = column.words.some((word) => /^cents?$/.test(word));
  if (isInCents) return [plain, ...unscaled, ...toCents];
  return [...toCents, plain, ...toCents.map((format) => ({ ...format, round: true }))];
};

const isPlainFormat = (format: CellFormat): boolean => Object.keys(format).length === 0;

/** Overrides a guessed format with the settings that the user gave. */
const withGiven = (guess: CellFormat, { dateFormat, scale, decimal, round, currency }: CellFormat): CellFormat => ({
  ...guess,
  ...(dateFormat !== undefined && { dateFormat }),
  ...(scale !== undefined && { scale }),
  ...(decimal !== undefined && { decimal }),
  ...(round !== undefined && { round }),
  ...(currency !== undefined && { currency }),
});

/**
 * Returns the format that parses the most cells, and any rival that parses as many to different
 * values. Both keep the user's settings. Undefined if no format parses half of the cells.
 */
const bestFormatOf = (
  attribute: ImportAttribute,
  column: SampledColumn,
  given: CellFormat = {},
): { readonly best: CellFormat; readonly rival: CellFormat | undefined } | undefined => {
  const cells = [...new Set(presentCells(column))];
  const tried = candidateFormats(attribute, column)
    .map((guess) => {
      const format = withGiven(guess, given);
      const read = cellReader(readingOf(attribute, format), column.type);
      return { format, values: cells.map(read).filter((value) => typeof value === 'string') };
    })
    .toSorted((a, b) => b.values.length - a.values.length);
  const { format: best, values } = tried[0]!;
  if (values.length * 2 < cells.length) return undefined;
  const rival = tried.find(
    (other) => other.values.length === values.length && other.values.join() !== values.join(),
  )?.format;
  return { best, rival: isPlainFormat(best) ? undefined : rival };
};

/**
 * Whether the cells suit the attribute's type, so that the column may be guessed for it. Any column
 * suits a string, except one of floats or decimals with a value such as 4.5.
 */
export const mayHold = (attribute: ImportAttribute, column: SampledColumn): boolean => {
  if (attribute.type === 'boolean') return presentCells(column).every(isFlag);
  if (attribute.type === 'string') return !hasFractions(column.type) || !NONZERO_FRACTION.test(column.cells.join());
  return bestFormatOf(attribute, column) !== undefined;
};

/**
 * Returns the format that the column would get if a new table were inferred from the file, or
 * undefined if that does not suit the attribute. In a `Reading`, `spelling` has the settings for
 * the mapping, and `doubts` has notes on what was guessed.
 */
const inferredReading = ({ name, type }: ImportAttribute, written: WrittenColumn): Reading | undefined => {
  if (type === 'string') return { spelling: {}, doubts: [] };
  // `markedReading` only lists cells such as "?" as missing values.
  if (type === 'boolean') return markedReading(written);
  if (type === 'date' || type === 'timestamp') return dateReading(written) ?? serialReading(written);
  // Inference does not find the scale that turns an amount into cents. So it is used for cents only
  // if the user gave a scale, a decimal mark, a currency or rounding.
  if (name.endsWith('cents') && !isAmount(written.given)) return undefined;
  const reading = numberReading(written);
  return type === 'integer' && reading?.places ? undefined : reading;
};

/**
 * Proposes a column's format. `written` is the same column as inference sees it: example cells of
 * each shape, and the user's own settings in `given`. A few wrong cells can make `inferredReading`
 * fail, so the fallback is the format that parses the most cells.
 */
export const proposeReading = (attribute: ImportAttribute, column: SampledColumn, written: WrittenColumn): Reading => {
  const inferred = inferredReading(attribute, written);
  if (inferred) return inferred;
  const { best, rival } = bestFormatOf(attribute, column, written.given) ?? {};
  const spelling = { ...best, ...markedReading(written).spelling };
  if (!rival) return { spelling, doubts: [] };
  if (best?.dateFormat && rival.dateFormat && swapsDayAndMonth(best.dateFormat, rival.dateFormat))
    return { spelling, doubts: [dateOrderNote(written, [best.dateFormat, rival.dateFormat])] };
  const otherWay = isPlainFormat(rival) ? 'without a scale' : `with ${toYamlFlow(rival)}`;
  return { spelling, doubts: [noteOf('reading-unsure', `can also be read ${otherWay}; check which is right`)] };
};

/** Maps an identifier to a column that has its name. That column may name the subject too. */
export const proposeIdentifier = (
  { name, field, identifier }: ImportAttribute,
  columns: readonly SampledColumn[],
): { readonly entry: MappedAttribute; readonly doubts: readonly Note[] } | undefined => {
  if (!identifier) return undefined;
  const wanted = wordsOf(identifierName(name)).join('');
  for (const column of columns) {
    if (!column.words.join('').includes(wanted)) continue;
    const cells = presentCells(column);
    const format = identifierFormatOf(identifier, cells);
    if (!format) continue;
    return {
      entry: { attribute: field ?? name, column: column.name, ...format, values: [] },
      doubts: [...identifierDoubts(format), ...asWrittenDoubts(identifier, format, cells)],
    };
  }
  return undefined;
};
