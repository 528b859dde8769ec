/** Finds the column that names the person, in each table of a folder that has one. */
import { basename } from 'node:path';
import type { Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import {
  columnFinder,
  doubtAbout,
  formatColumnNames,
  isPersonHeading,
  isSubjectHeading,
  mayNamePeople,
  sqlNameOf,
} from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import type { Mentions } from '../names/mentions.ts';
import { columnCalled } from '../names/headings.ts';
import type { Scratch } from '../files/scratch.ts';
import { rivalNote } from '../infer/subject.ts';
import { repeatsOf, type Candidate, type CopiedTable } from './candidates.ts';
import type { FoundTable } from './schema.ts';
import { declaredLikeness } from './declared.ts';
import { areOtherKinds, isThing } from '../names/link-kinds.ts';
import { likeness, LIKENESS, thingOf } from '../names/link-names.ts';

/** Moves a `--subject TABLE.COLUMN` into the settings of that table's files. Throws ScsError. */
export const withSubjectOfTable = (files: readonly DataFile[], subject: string | undefined) => {
  const [, table = '', column = ''] = /^([^.]+)\.(.+)$/.exec(subject ?? '') ?? [];
  const own = files.filter(({ name }) => name === sqlNameOf(table));
  // A heading may have a dot too, as FHIR's subject.reference does.
  const isHeading = files.some((file) => file.table.columns.some(({ name }) => name === subject));
  if (own.length === 0 || isHeading) return { files, subject };
  const named = (file: DataFile): DataFile => {
    const found = columnFinder(file.table.columns)(column)?.columns[0];
    if (found) return { ...file, settings: { subject: found.name, ...file.settings } };
    const headings = formatColumnNames(file.table.columns.map(({ name }) => name));
    throw new ScsError('ColumnMissing', `--subject names ${subject}, but ${file.path} has ${headings}.`);
  };
  return { files: files.map((file) => (own.includes(file) ? named(file) : file)), subject: undefined };
};

type Place = readonly [table: CopiedTable, column: Candidate];

const ambiguityError = (places: readonly Place[], option: (first: Place) => string): ScsError => {
  const names = formatColumnNames(places.map(([table, { name }]) => `${table.name}.${name}`));
  return new ScsError(
    'NoSubjectColumn',
    `Several columns could name the person: ${names}. Choose one, as in ${option(places[0]!)}.`,
  );
};
const subjectOption = ([table, { name }]: Place): string => `--subject ${table.name}.${name}`;
/** The kind of thing that a column names: "customer" for customer_id and for customers.id. */
const thingAt = ([table, { stem }]: Place): string => stem || thingOf(table);
const namesPeople = ([table, { name, stem, isKeyLike }]: Place): boolean => {
  if (!isKeyLike) return false;
  if (stem) return isPersonHeading(name);
  // A customer's `code` gives way to their customer_id.
  const isBest =
    isSubjectHeading(name) || !table.columns.some((other) => other.isKeyLike && isSubjectHeading(other.name));
  return isBest && isPersonHeading(`${table.name.replace('people', 'person').replace(/s$/, '')}_id`);
};

/** The column that a table would take for its person, if it were read on its own. */
export const likelyPerson = ({ columns }: Pick<CopiedTable, 'columns'>): Candidate | undefined => {
  const likely = columns.filter(({ heading }) => isSubjectHeading(heading));
  const named = likely.filter(({ name, stem }) => stem !== '' && !name.includes('mail'));
  return named.find(({ name, isKeyLike }) => isKeyLike || name === 'subject') ?? named[0] ?? likely[0];
};
/** Whether two of the columns, within one Vault, name different kinds of people. */
const areMixed = (places: readonly Place[]): boolean =>
  places.some((a) => places.some((b) => sharesVault(a[0], b[0]) && areOtherKinds(a, b)));
const sharesVault = (a: CopiedTable, b: CopiedTable): boolean =>
  a.files.some(({ vault }) => b.files.some((file) => file.vault === vault));

/** Chooses between kinds of people by the tables that the statement names. Throws ScsError. */
const askedKind = (places: readonly Place[], mentions: Mentions): Place[] => {
  const asked = places.filter((place) => !isThing(place) && (!mentions.isGiven || mentions.names(place[0].name)));
  if (asked.length === 0 || areMixed(asked)) throw ambiguityError(places, subjectOption);
  return asked;
};

/** The columns from which the search begins. Without any, each table is guessed on its own. */
const rootsOf = (
  tables: readonly CopiedTable[],
  option: string | undefined,
  numbersRows: boolean,
  mentions: Mentions,
): Place[] => {
  // First, the columns that a mapping or `--subject` names.
  const given = tables.flatMap((table): Place[] => {
    const wanted = table.files.map(({ settings }) => settings.subject).find(Boolean) ?? option;
    const column = wanted === undefined ? undefined : columnCalled(table.columns, wanted);
    return column ? [[table, column]] : [];
  });
  if (option && numbersRows && given.filter(([, { stem }]) => !stem).length > 1) {
    if (given.filter(namesPeople).length !== 1) throw ambiguityError(given, subjectOption);
    return given.filter(namesPeople);
  }
  if (option && areMixed(given)) return askedKind(given, mentions);
  if (option || given.length > 0) return given;
  // Otherwise guess by the headings, with one column for each kind of people.
  const allPlaces = tables.flatMap((table) => table.columns.map((column): Place => [table, column]));
  const likely = allPlaces.some(namesPeople)
    ? allPlaces.filter(namesPeople)
    : allPlaces.filter(([, { name }]) => name === 'subject');
  const kinds = [...Map.groupBy(likely, thingAt).values()].map(
    (own) => own.find(([, { stem, isPrimary }]) => !stem || isPrimary) ?? own[0]!,
  );
  if (kinds.length === 1) return areMixed(likely) ? askedKind(likely, mentions) : kinds;
  const guesses = allPlaces.filter(([table, column]) => column === likelyPerson(table));
  if (kinds.length > 1 && (numbersRows || guesses.length < tables.length)) throw ambiguityError(kinds, subjectOption);
  return areMixed(guesses) ? askedKind(guesses, mentions) : [];
};

/**
 * Returns the person's column for each table that has one. Throws ScsError NoSubjectColumn if there
 * is a choice.
 */
export const personColumns = (
  tables: readonly CopiedTable[],
  option: string | undefined,
  mentions: Mentions,
  isProposal = false,
): Map<CopiedTable, Candidate> => {
  // Where order_id refers to orders.id, an `id` numbers the rows of its table. So does a key
  // where foreign keys are declared.
  const numbersRows = tables.some((table) => {
    if (table.columns.some(({ origin }) => origin)) return true;
    const id = table.columns.find(({ name }) => name === 'id');
    const others = tables.filter((other) => other !== table).flatMap(({ columns }) => columns);
    return id && others.some((column) => likeness(column, table, id) === LIKENESS.thing);
  });
  const roots = rootsOf(tables, option, numbersRows, mentions);
  const personByTable = new Map(roots);
  const likenessToRoots = (column: Candidate): number =>
    Math.max(
      ...roots.map(
        ([table, key]) =>
          declaredLikeness(column, table, key) ??
          (column.name === key.name && !numbersRows ? LIKENESS.name : likeness(column, table, key)),
      ),
    );
  for (const table of tables.filter((one) => !personByTable.has(one))) {
    const namesOtherPeople = (column: Candidate): boolean =>
      [...personByTable].some((place) => place[1].name === column.name && areOtherKinds(place, [table, column]));
    const filled = table.columns.filter((column) => column.filled > 0 && !namesOtherPeople(column));
    const best = Math.max(LIKENESS.role, ...filled.map(likenessToRoots));
    const places = filled.filter((column) => likenessToRoots(column) === best).map((column): Place => [table, column]);
    if (places.length > 1)
      throw ambiguityError(
        places,
        ([, { heading }]) => `--mapping '${basename(table.files[0]!.path)}=subject: ${heading}'`,
      );
    const doubt = isProposal && places[0] && doubtAbout(places[0][1].heading, table.files[0]!.path);
    if (doubt) throw new ScsError('NoSubjectColumn', doubt);
    if (places[0]) personByTable.set(...places[0]);
  }
  return personByTable;
};

/**
 * Warns of columns that may name the real person. A table that the statement does not need may
 * still show that one person has several ids. Another kind of people, such as a customer's
 * employee_id, is no such sign.
 */
export const rivalNotes = async (scratch: Scratch, unasked: readonly FoundTable[]): Promise<Note[]> => {
  const notes: Note[] = [];
  for (const table of unasked) {
    const { subject, columns, count } = table;
    if (!subject) continue;
    const rivals = columns.filter(
      (one) =>
        one !== subject &&
        one.filled === count &&
        mayNamePeople(one.heading) &&
        one.stem.includes(thingAt([table, subject])),
    );
    for (const rival of rivals)
      if ((await repeatsOf(scratch, table, [rival])) > (await repeatsOf(scratch, table, [subject])))
        notes.push(rivalNote(rival, subject));
  }
  return notes;
};
