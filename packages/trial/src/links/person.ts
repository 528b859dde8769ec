/**
 * Finds the column that names the person, in each table of a folder that has one.
 *
 * The search begins at the roots: the columns that the user names, or else a column such as
 * patients.id whose name leaves no doubt. Each other table then takes the column that refers to a
 * root, such as visits.patient_id. A column's stem is the thing that it names: "patient" for
 * patient_id, and "" for a bare `id`.
 */
import { basename } from 'node:path';
import { ifSettable, mention, msg, type Message, type Note } from '@scs/protocol/core';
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
import type { Scratch } from '../files/scratch.ts';
import { chosenSubject, rivalNote } from '../infer/subject.ts';
import { columnCalled } from '../names/headings.ts';
import { repeatsOf, type Candidate, type CopiedTable } from './candidates.ts';
import type { FoundTable } from './schema.ts';
import { declaredLikeness } from './declared.ts';
import { areOtherKinds, isThing } from '../names/link-kinds.ts';
import { likeness, LIKENESS, thingOf } from '../names/link-names.ts';

const TABLE_DOT_COLUMN = /^([^.]+)\.(.+)$/;

/** Moves a `--subject TABLE.COLUMN` into the settings of that table's files. Throws ScsError. */
export const withSubjectOfTable = (
  files: readonly DataFile[],
  subject: string | undefined,
): { files: readonly DataFile[]; subject: string | undefined } => {
  const [, table = '', column = ''] = TABLE_DOT_COLUMN.exec(subject ?? '') ?? [];
  const isOfTable = ({ name }: DataFile): boolean => name === sqlNameOf(table);
  // A heading may have a dot too, as FHIR's subject.reference does.
  const isHeading = files.some((file) => file.table.columns.some(({ name }) => name === subject));
  if (!files.some(isOfTable) || isHeading) return { files, subject };
  const withSubject = (file: DataFile): DataFile => {
    const found = columnFinder(file.table.columns)(column)?.columns[0];
    if (found) return { ...file, settings: { subject: found.name, ...file.settings } };
    const headings = formatColumnNames(file.table.columns.map(({ name }) => name));
    throw new ScsError(
      'ColumnMissing',
      msg`${mention('subject')} names ${subject!}, but ${file.path} has ${headings}.`,
    );
  };
  return { files: files.map((file) => (isOfTable(file) ? withSubject(file) : file)), subject: undefined };
};

/** A column in its table. */
interface Place {
  readonly table: CopiedTable;
  readonly column: Candidate;
}
interface PersonSearch {
  readonly tables: readonly CopiedTable[];
  /** The value of `--subject`. */
  readonly option: string | undefined;
  readonly mentions: Mentions;
  /** Whether each table's `id` numbers its own rows, so that equal ids are not the same person. */
  readonly idsNumberRows: boolean;
}

const nameOf = ({ table, column }: Place): string => `${table.name}.${column.name}`;
const subjectOption = (place: Place): Message => mention('subject', nameOf(place));
const mappingOption = ({ table, column }: Place): Message =>
  mention('mapping', `${basename(table.files[0]!.path)}=subject: ${column.heading}`);

const ambiguityError = (places: readonly Place[], option: (first: Place) => Message): ScsError => {
  const names = formatColumnNames(places.map(nameOf));
  return new ScsError(
    'NoSubjectColumn',
    msg`Several columns could name the person: ${names}. Choose one${ifSettable(msg`, as in ${option(places[0]!)}`)}.`,
  );
};

/** The kind of thing that a column names: "customer" for customer_id and for customers.id. */
const thingAt = ({ table, column }: Place): string => column.stem || thingOf(table);

/** Whether the column is a key of people by its name, or as the bare `id` of a table of people. */
const namesPeople = ({ table, column: { name, stem, isKeyLike } }: Place): boolean => {
  if (!isKeyLike) return false;
  if (stem) return isPersonHeading(name);
  // A bare key such as customers.code counts only if the table has no key such as customer_id.
  const isBest =
    isSubjectHeading(name) || !table.columns.some((other) => other.isKeyLike && isSubjectHeading(other.name));
  const singularName = table.name.replace('people', 'person').replace(/s$/, '');
  return isBest && isPersonHeading(`${singularName}_id`);
};

/** The column that a table would take for its person, if it were read on its own. */
export const likelyPerson = ({ columns }: Pick<CopiedTable, 'columns'>): Candidate | undefined => {
  const likely = columns.filter(({ heading }) => isSubjectHeading(heading));
  const named = likely.filter(({ name, stem }) => stem !== '' && !name.includes('mail'));
  return named.find(({ name, isKeyLike }) => isKeyLike || name === 'subject') ?? named[0] ?? likely[0];
};

export const sharesVault = (a: CopiedTable, b: CopiedTable): boolean =>
  a.files.some(({ vault }) => b.files.some((file) => file.vault === vault));

/** Whether two of the columns, within one Vault, name different kinds of people. */
const areMixed = (places: readonly Place[]): boolean =>
  places.some((a) => places.some((b) => sharesVault(a.table, b.table) && areOtherKinds(a, b)));

/** Chooses between kinds of people by the tables that the statement names. Throws ScsError. */
const askedKind = (places: readonly Place[], mentions: Mentions): Place[] => {
  const asked = places.filter((place) => !isThing(place) && (!mentions.isGiven || mentions.names(place.table.name)));
  if (asked.length === 0 || areMixed(asked)) throw ambiguityError(places, subjectOption);
  return asked;
};

/**
 * Whether the table's `id` seems to identify only its own rows. The signs are that the table takes
 * part in a declared foreign key, or that another table refers to it, as order_id to orders.id.
 */
const numbersItsRows = (table: CopiedTable, tables: readonly CopiedTable[]): boolean => {
  if (table.columns.some(({ origin }) => origin)) return true;
  const id = table.columns.find(({ name }) => name === 'id');
  if (!id) return false;
  const others = tables.filter((other) => other !== table).flatMap(({ columns }) => columns);
  return others.some((column) => likeness(column, table, id) === LIKENESS.thing);
};

/** Chooses among the columns that `--subject` names in several tables. Throws ScsError. */
const rootsByOption = (named: readonly Place[], { idsNumberRows, mentions }: PersonSearch): readonly Place[] => {
  const bareIds = named.filter(({ column }) => !column.stem);
  if (idsNumberRows && bareIds.length > 1) {
    const ofPeople = named.filter(namesPeople);
    if (ofPeople.length !== 1) throw ambiguityError(named, subjectOption);
    return ofPeople;
  }
  return areMixed(named) ? askedKind(named, mentions) : named;
};

/** Keeps one column for each kind of people, if possible the key of their own table. */
const onePerKind = (places: readonly Place[]): Place[] =>
  [...Map.groupBy(places, thingAt).values()].map(
    (ofKind) => ofKind.find(({ column }) => !column.stem || column.isPrimary) ?? ofKind[0]!,
  );

/** Guesses the roots by the headings. Throws ScsError. */
const guessedRoots = ({ tables, idsNumberRows, mentions }: PersonSearch): Place[] => {
  const allPlaces = tables.flatMap((table) => table.columns.map((column) => ({ table, column })));
  const ofPeople = allPlaces.filter(namesPeople);
  const likely = ofPeople.length > 0 ? ofPeople : allPlaces.filter(({ column }) => column.name === 'subject');
  const kinds = onePerKind(likely);
  if (kinds.length === 1) return areMixed(likely) ? askedKind(likely, mentions) : kinds;

  const guesses = allPlaces.filter(({ table, column }) => column === likelyPerson(table));
  const eachTableStandsAlone = !idsNumberRows && guesses.length >= tables.length;
  if (kinds.length > 1 && !eachTableStandsAlone) throw ambiguityError(kinds, subjectOption);
  return areMixed(guesses) ? askedKind(guesses, mentions) : [];
};

/** The columns from which the search begins. Without any, each table is guessed on its own. */
const rootsOf = (search: PersonSearch): readonly Place[] => {
  const named = search.tables.flatMap((table): Place[] => {
    const column = chosenSubject(table.files, table.columns, search.option);
    return column ? [{ table, column }] : [];
  });
  if (search.option) return rootsByOption(named, search);
  return named.length > 0 ? named : guessedRoots(search);
};

const likenessToRoot = (column: Candidate, root: Place, idsNumberRows: boolean): number => {
  const declared = declaredLikeness(column, root.table, root.column);
  if (declared !== undefined) return declared;
  if (column.name === root.column.name && !idsNumberRows) return LIKENESS.name;
  return likeness(column, root.table, root.column);
};

/** Finds the column that refers to a root most clearly. Throws ScsError if several tie. */
const bestReference = (
  places: readonly Place[],
  roots: readonly Place[],
  idsNumberRows: boolean,
): Place | undefined => {
  const scoreOf = ({ column }: Place): number =>
    Math.max(...roots.map((root) => likenessToRoot(column, root, idsNumberRows)));
  const bestScore = Math.max(LIKENESS.role, ...places.map(scoreOf));
  const best = places.filter((place) => scoreOf(place) === bestScore);
  if (best.length > 1) throw ambiguityError(best, mappingOption);
  return best[0];
};

/** Whether a known person's column has the same name, but means another kind of people. */
const namesOtherPeople = (place: Place, known: readonly Place[]): boolean =>
  known.some((other) => other.column.name === place.column.name && areOtherKinds(other, place));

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
  const idsNumberRows = tables.some((table) => numbersItsRows(table, tables));
  const roots = rootsOf({ tables, option, mentions, idsNumberRows });
  const personByTable = new Map(roots.map(({ table, column }) => [table, column]));
  for (const table of tables) {
    if (personByTable.has(table)) continue;
    const known = Array.from(personByTable, ([other, column]) => ({ table: other, column }));
    const candidates = table.columns
      .map((column) => ({ table, column }))
      .filter((place) => place.column.filled > 0 && !namesOtherPeople(place, known));
    const person = bestReference(candidates, roots, idsNumberRows)?.column;
    if (!person) continue;
    const doubt = isProposal ? doubtAbout(person.heading, table.files[0]!.path) : undefined;
    if (doubt) throw new ScsError('NoSubjectColumn', doubt);
    personByTable.set(table, person);
  }
  return personByTable;
};

/** Groups the tables that share Vaults, directly or through others. */
const byCompany = (tables: readonly CopiedTable[]): CopiedTable[][] =>
  tables.reduce<CopiedTable[][]>((groups, table) => {
    const own = groups.filter((group) => group.some((other) => sharesVault(table, other)));
    return [...groups.filter((group) => !own.includes(group)), [...own.flat(), table]];
  }, []);

/**
 * Like `personColumns`, for companies whose people are matched by the identifier. Each company has its own column for
 * the person. In a table without one, the identifier names the person.
 */
export const matchedPersonColumns = (
  tables: readonly CopiedTable[],
  { subject, identifier }: { readonly subject: string | undefined; readonly identifier: string },
  mentions: Mentions,
): Map<CopiedTable, Candidate> => {
  const ofCompany = (own: readonly CopiedTable[]): [CopiedTable, Candidate][] => {
    const isNamed = subject !== undefined && own.some(({ columns }) => columnCalled(columns, subject));
    const found = personColumns(own, isNamed ? subject : undefined, mentions);
    return own.flatMap((table): [CopiedTable, Candidate][] => {
      const matched = columnCalled(table.columns, identifier);
      const person = found.get(table) ?? ((likelyPerson(table) ?? matched) === matched ? matched : undefined);
      return person ? [[table, person]] : [];
    });
  };
  try {
    return new Map(byCompany(tables).flatMap(ofCompany));
  } catch (error) {
    if (!(error instanceof ScsError)) throw error;
    // A person's column that is named for one company may settle another's too.
    return personColumns(tables, subject, mentions);
  }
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
    const personStem = thingAt({ table, column: subject });
    const rivals = columns
      .filter((column) => column !== subject && column.filled === count)
      .filter(({ heading, stem }) => mayNamePeople(heading) && stem.includes(personStem));
    for (const rival of rivals) {
      const rivalRepeats = await repeatsOf(scratch, table, [rival]);
      const subjectRepeats = await repeatsOf(scratch, table, [subject]);
      if (rivalRepeats > subjectRepeats) notes.push(rivalNote(rival, subject));
    }
  }
  return notes;
};
