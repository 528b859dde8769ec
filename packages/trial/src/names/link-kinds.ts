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
/** Specific kinds of people who are not staff. */
const NON_STAFF =
  setOf(`patient customer shopper household visitor guest student pupil applicant borrower subscriber player
  passenger donor recipient voter mother father parent child baby infant`);
/** These tables hold things or organizations, so their `id` names no person. */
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
  return [STAFF, ANYBODY, NON_STAFF].some((words) => words.has(word)) ? word : undefined;
};

/** Returns the kind of people after which a table is named, such as "patient" for `patients`. */
export const kindOfTable = (table: NamedTable): string | undefined => kindCalled(thingOf(table));

export interface PersonPlace {
  readonly table: NamedTable;
  readonly column: NamedColumn;
}

/** The kind of people, or of things, that a column names. Undefined if its names don't tell. */
const kindAt = ({ table, column }: PersonPlace): string | undefined => {
  const tableKind = kindOfTable(table);
  // A stem is a name without its key word: "patient" for patient_id, and empty for `id`.
  const isBareId = column.stem === '';
  if (isBareId) return THINGS.has(thingOf(table)) ? thingOf(table) : tableKind;
  const columnKind = kindCalled(column.stem);
  // The column employees.person_id names employees.
  const isNarrowedByTable = STAFF.has(tableKind ?? '') && ANYBODY.has(columnKind ?? '');
  return isNarrowedByTable ? tableKind : columnKind;
};

export const isThing = (place: PersonPlace): boolean => THINGS.has(kindAt(place) ?? '');

/** Whether a kind is more specific than "person" or "user". An unknown kind is not. */
const isSpecific = (kind: string | undefined): boolean => kind !== undefined && !ANYBODY.has(kind);
const isStaffOrThing = (kind: string | undefined): boolean =>
  kind !== undefined && (STAFF.has(kind) || THINGS.has(kind));

/** Whether two columns, each taken to name its table's person, seem to mean different people. */
export const areOtherKinds = (a: PersonPlace, b: PersonPlace): boolean => {
  const kindOfA = kindAt(a);
  const kindOfB = kindAt(b);
  if (kindOfA === kindOfB) return false;

  // The kinds under one heading such as person_id differ if a table of staff has narrowed one.
  // So the tables decide: an employee may be one of the users, but is not one of the patients.
  const isSameHeading = a.column.name === b.column.name;
  if (isSameHeading && a.column.stem !== '')
    return isSpecific(kindOfTable(a.table)) && isSpecific(kindOfTable(b.table));

  const areBothKnown = kindOfA !== undefined && kindOfB !== undefined;
  // Each kind has its own table, as `users` and `customers` do.
  if (areBothKnown && kindOfTable(a.table) === kindOfA && kindOfTable(b.table) === kindOfB) return true;
  // The `id` of doctors and the `id` of visits may name the same people.
  if (isSameHeading && !areBothKnown) return false;

  // Staff and things differ even from an unknown kind: doctor_id is not card_id.
  if (isStaffOrThing(kindOfA) || isStaffOrThing(kindOfB)) return true;
  // mother_id is not child_id, but patient_id may be card_id.
  return isSpecific(kindOfA) && isSpecific(kindOfB);
};
