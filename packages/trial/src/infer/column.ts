/**
 * Decides a column's type from its profile, the summary of its values. The type must keep different
 * codes apart, so the diagnoses 250.1 and 250.10 are not read as numbers.
 */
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
/** A decimal that is no whole number, such as 2.5. */
const FRACTION = /^\d+\.\d*[1-9]$/;
const ACCOUNT_ADDRESS = /^0x[0-9a-f]{64}$/;

/** Whether the texts spell true, or false, in several ways, as "yes" and "Y" do. */
const hasSynonyms = (texts: readonly string[]): boolean =>
  [TRUE_WORDS, FALSE_WORDS].some((words) => texts.filter((text) => words.includes(text.toLowerCase())).length > 1);

/**
 * Reads a column of flags as boolean. Yes and no stay as written, unless sites spell them
 * differently.
 */
const asBoolean = (column: Evidence): InferredColumn | undefined => {
  const cells = column.values.map(({ value }) => value).filter(isPresent);
  const has = (pattern: RegExp): boolean => cells.some((cell) => pattern.test(cell));
  const hasLetters = has(/\p{L}/u);
  // In a column that has F but no T, the F is taken to mean "female" rather than "false".
  const isSex = has(/^f$/i) && !has(/^t$/i);
  if (!cells.every(isFlag) || !hasLetters || isSex) return undefined;
  const sitesDiffer = hasSynonyms(cells) && !column.written.some((inFile) => hasSynonyms(inFile.cells));
  if (!sitesDiffer && !has(/^(true|false)$/i)) return undefined;
  const notes = hasSynonyms(cells)
    ? [noteOf('read-as-boolean', `is read as true and false, from ${cells.toSorted().join(', ')}`)]
    : [];
  return typedColumn(column, { kind: 'nullableBoolean', from: column.name }, column.written.map(markedReading), notes);
};

/**
 * Reads the column as timestamps, or as days (the rule `aggregate`). Excel's serial dates, which
 * are plain numbers, count as dates only if the column's name suggests a date.
 */
const asDate = (column: Evidence): InferredColumn | undefined => {
  const from = column.name;
  const read = (inFile: WrittenColumn): DateReading | undefined => {
    const mayBeSerial = DATE_HEADING.test(from) && !isAmount(inFile.given);
    return dateReading(inFile) ?? (mayBeSerial ? serialReading(inFile) : undefined);
  };
  const readings = readingsOf(column, read);
  if (!readings) return undefined;
  if (readings.some(({ hasTime }) => hasTime)) return typedColumn(column, { kind: 'timestamp', from }, readings);
  const days = typedColumn(column, { kind: 'aggregate', from, unit: 'day' }, readings);
  const period = column.isDisclosed ? undefined : periodOf(column, readings);
  return period ? { ...days, hints: { period } } : days;
};

/** Adds a note to a column of numbers that could be Excel's serial dates. */
const withSerialNote = (column: Evidence, inferred: InferredColumn): InferredColumn => {
  if (!inferred.spellings || column.distinct < column.minimumPeople) return inferred;
  const datesSince1990 = readingsOf(column, (inFile) => serialReading(inFile, SERIALS[1990]));
  if (!datesSince1990) return inferred;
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
  !values.some(({ value }) => FRACTION.test(value)) &&
  !personalByContent(values)?.isLeftOut;

/** Whether a source declares the column as text, and no mapping reads dates or amounts from it. */
const isDeclaredText = ({ inFiles }: Evidence): boolean =>
  inFiles.some((source) => source?.isText && !source.given?.dateFormat && !isAmount(source.given ?? {}));

/** Tries in turn: empty, personal, boolean, date, key, number, text. */
const columnByType = (column: Evidence): InferredColumn => {
  const { name, heading } = column;
  const present = column.values.map(({ value }) => value).filter(isPresent);
  if (present.length === 0) return { notes: [noteOf('column-left-out', 'is left out: it is empty')] };
  // An import reads the address of a record's producer itself, so the table needs no such column.
  if (name === 'producer' && present.every((value) => ACCOUNT_ADDRESS.test(value))) return { notes: [] };
  const personal = personalByHeading(heading);
  // A column `email` of yes and no says whether somebody gets mail, and holds no address.
  if (personal && !present.every(isFlag)) return asPersonal(column, personal);

  const isText = isDeclaredText(column);
  if (!isText) {
    const booleanOrDate = asBoolean(column) ?? asDate(column);
    if (booleanOrDate) return booleanOrDate;
  }
  if (isKey(column))
    return { rule: { kind: hasTellingPrefixes(column) ? 'text' : 'key', from: name }, notes: [KEY_NOTE] };
  if (isPersonHeading(heading)) return asPersonal(column, { holds: "people's ids", isLeftOut: false });
  if (isText) return asText(column);
  const numeric = asNumber(column);
  return numeric ? withSerialNote(column, numeric) : asText(column);
};

export const inferColumn = (column: Evidence): InferredColumn =>
  withCutNote(column, withKeyHint(column, columnByType(column)));
