/** Decides a column's type from its profile. No type makes one value of two different codes. */
import { noteOf } from '@scs/protocol/core';
import {
  dateReading,
  FALSE_WORDS,
  isAmount,
  isFlag,
  isKeyHeading,
  isPersonHeading,
  isPresent,
  markedReading,
  MAX_TEXT_LENGTH,
  serialReading,
  SERIALS,
  settingText,
  TRUE_WORDS,
  type DateReading,
  type WrittenColumn,
} from '@scs/ingest';
import { readingsOf, typedColumn, type Evidence, type InferredColumn } from './inferred-column.ts';
import { asNumber } from './numbers.ts';
import { personalByContent, personalByHeading } from './personal.ts';
import { periodOf } from './periods.ts';
import { hasTellingPrefixes, KEY_NOTE, withKeyHint } from './serial-numbers.ts';
import { asPersonal, asText, withCutNote } from './texts.ts';

const DATE_HEADING = /(^|_)(date|datetime|timestamp|dob|born|birthday|birthdate)(_|$)|_(at|on)$/;

/**
 * Reads a column of flags as boolean. Yes and no stay as written, unless sites spell them
 * differently.
 */
const asBoolean = (column: Evidence): InferredColumn | undefined => {
  const cells = column.values.map(({ value }) => value).filter(isPresent);
  const has = (pattern: RegExp): boolean => cells.some((cell) => pattern.test(cell));
  // F without T is a sex.
  if (!cells.every(isFlag) || !has(/\p{L}/u) || (has(/^f$/i) && !has(/^t$/i))) return undefined;
  const hasSynonyms = (texts: readonly string[]): boolean =>
    [TRUE_WORDS, FALSE_WORDS].some((words) => texts.filter((text) => words.includes(text.toLowerCase())).length > 1);
  const sitesDiffer = hasSynonyms(cells) && !column.written.some((own) => hasSynonyms(own.cells));
  if (!sitesDiffer && !has(/^(true|false)$/i)) return undefined;
  const notes = hasSynonyms(cells)
    ? [noteOf('read-as-boolean', `is read as true and false, from ${cells.toSorted().join(', ')}`)]
    : [];
  return typedColumn(column, { kind: 'nullableBoolean', from: column.name }, column.written.map(markedReading), notes);
};

/** Numbers that could be a spreadsheet's days are dates only if the column's name says so. */
const asDate = (column: Evidence): InferredColumn | undefined => {
  const from = column.name;
  const read = (own: WrittenColumn): DateReading | undefined =>
    dateReading(own) ?? (DATE_HEADING.test(from) && !isAmount(own.given) ? serialReading(own) : undefined);
  const readings = readingsOf(column, read);
  if (!readings) return undefined;
  if (readings.some(({ hasTime }) => hasTime)) return typedColumn(column, { kind: 'timestamp', from }, readings);
  const days = typedColumn(column, { kind: 'aggregate', from, unit: 'day' }, readings);
  const period = column.isDisclosed ? undefined : periodOf(column, readings);
  return period ? { ...days, hints: { period } } : days;
};

/** Adds a note to a column of numbers that could be Excel's serial dates. */
const withSerialNote = (column: Evidence, inferred: InferredColumn | undefined): InferredColumn | undefined => {
  if (
    !inferred?.spellings ||
    column.distinct < column.minimumPeople ||
    !readingsOf(column, (own) => serialReading(own, SERIALS[1990]))
  )
    return inferred;
  const note = noteOf(
    'may-be-dates',
    `is read as numbers, but may hold Excel's dates; if so, give the mapping ${settingText(column.name, column.heading, { dateFormat: 'excel' })}`,
  );
  return { ...inferred, notes: [...inferred.notes, note] };
};

/**
 * Whether the column holds ids of a person's own things, such as orders. A key belongs to one
 * person, so SQL counts and joins it within each person.
 */
const isKey = ({ heading, isShared, longest, values, written }: Evidence): boolean =>
  isKeyHeading(heading) &&
  !isShared &&
  longest <= MAX_TEXT_LENGTH &&
  !written.some(({ given }) => isAmount(given)) &&
  !values.some(({ value }) => /^\d+\.\d*[1-9]$/.test(value)) &&
  !personalByContent(values)?.isLeftOut;

/** Tries in turn: empty, personal, boolean, date, key, number, text. */
const columnByType = (column: Evidence): InferredColumn => {
  const { name, heading } = column;
  const present = column.values.map(({ value }) => value).filter(isPresent);
  if (present.length === 0) return { notes: [noteOf('column-left-out', 'is left out: it is empty')] };
  if (name === 'producer' && present.every((value) => /^0x[0-9a-f]{64}$/.test(value))) return { notes: [] };
  const personal = personalByHeading(heading);
  // A column `email` of yes and no says whether somebody gets mail, and holds no address.
  if (personal && !present.every(isFlag)) return asPersonal(column, personal);
  const isText = column.inFiles.some((own) => own?.isText && !own.given?.dateFormat && !isAmount(own.given ?? {}));
  const typed = isText ? undefined : (asBoolean(column) ?? asDate(column));
  if (typed) return typed;
  if (isKey(column))
    return { rule: { kind: hasTellingPrefixes(column) ? 'text' : 'key', from: name }, notes: [KEY_NOTE] };
  if (isPersonHeading(heading)) return asPersonal(column, { holds: "people's ids", isLeftOut: false });
  return (isText ? undefined : withSerialNote(column, asNumber(column))) ?? asText(column);
};

export const inferColumn = (column: Evidence): InferredColumn =>
  withCutNote(column, withKeyHint(column, columnByType(column)));
