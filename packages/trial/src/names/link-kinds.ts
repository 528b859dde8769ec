/**
 * Tells kinds of people apart by their names. Values can't, because employee 3 and patient 3 have
 * the same number.
 */
import { singular, thingOf, type NamedColumn, type NamedTable } from './link-names.ts';

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/).map(singular));

const STAFF = setOf(`employee emp staff personnel worker doctor physician surgeon nurse clinician practitioner provider
  caregiver therapist gp teacher instructor manager agent driver seller mitarbeiter`);
/** One database may use several of these for the same people. */
const ANYBODY = setOf('person subject participant respondent individual user member client');
const OTHERS =
  setOf(`patient customer shopper household visitor guest student pupil applicant borrower subscriber player
  passenger donor recipient voter mother father parent child baby infant`);
/** The `id` of such a table is nobody's. */
const THINGS = setOf(`payer insurer organization organisation hospital clinic ward department site store shop branch
  supplier vendor category country region`);
const SYNONYMS: Readonly<Record<string, string>> = {
  cust: 'customer',
  pat: 'patient',
  pt: 'patient',
  children: 'child',
  emp: singular('employee'),
};

const kindCalled = (stem: string): string | undefined => {
  const word = Object.hasOwn(SYNONYMS, stem) ? SYNONYMS[stem]! : stem;
  return [STAFF, ANYBODY, OTHERS].some((words) => words.has(word)) ? word : undefined;
};

/** Set for a table with the name of some people, such as `patients`. */
export const kindOfTable = (table: NamedTable): string | undefined => kindCalled(thingOf(table));

export type PersonPlace = readonly [table: NamedTable, column: NamedColumn];

/** The kind of people, or of things, that a column names. Undefined if its names don't tell. */
const kindAt = ([table, { stem }]: PersonPlace): string | undefined => {
  const ofColumn = kindCalled(stem);
  const ofTable = kindOfTable(table);
  if (stem === '') return THINGS.has(thingOf(table)) ? thingOf(table) : ofTable;
  return ofTable && STAFF.has(ofTable) && ANYBODY.has(ofColumn ?? '') ? ofTable : ofColumn;
};

export const isThing = (place: PersonPlace): boolean => THINGS.has(kindAt(place) ?? '');

/** Whether two columns, each taken to name its table's person, seem to mean different people. */
export const areOtherKinds = (a: PersonPlace, b: PersonPlace): boolean => {
  const one = kindAt(a);
  const other = kindAt(b);
  const isSameHeading = a[1].name === b[1].name;
  if (one === other) return false;
  // An employee may be one of the users, but is not one of the patients.
  if (isSameHeading && a[1].stem !== '') return [a, b].every(([table]) => !ANYBODY.has(kindOfTable(table) ?? 'person'));
  // Each kind has its own table, as `users` and `customers` do.
  if (one && other && kindOfTable(a[0]) === one && kindOfTable(b[0]) === other) return true;
  if (isSameHeading && !(one && other)) return false;
  const kinds = [one ?? 'person', other ?? 'person'];
  return kinds.some((kind) => STAFF.has(kind) || THINGS.has(kind)) || !kinds.some((kind) => ANYBODY.has(kind));
};
