/** Tells the user what was assumed about a database's people and links, and what is left out. */
import { ifSettable, mention, msg, noteOf, type Message, type Note } from '@scs/protocol/core';
import { isBare, type InferredTable } from '../infer/index.ts';
import { likelyPerson, sharesVault } from './person.ts';
import type { FoundTable } from './schema.ts';
import { tableOfOtherPeople, type TableRoles } from './table-roles.ts';

interface Named {
  readonly name: string;
}

const namesOf = (named: readonly Named[]): string => named.map(({ name }) => name).join(', ');

/** Returns one note that lists the names, or none if there are no names. */
const listNote = (code: Note['code'], named: readonly Named[], sentence: (names: string) => Message): Note[] =>
  named.length > 0 ? [noteOf(code, sentence(namesOf(named)))] : [];

export const guessedPersonNotes = (tables: readonly FoundTable[]): Note[] => {
  const subjects = tables.flatMap(({ name, subject }) => (subject ? { name: `${name}.${subject.name}` } : []));
  return listNote(
    'people-guessed',
    subjects,
    (names) => msg`The person is taken to be named by ${names}; ${mention('subject')} chooses another.`,
  );
};

/** Says where two headings are taken to name the same people, on no evidence. */
export const samePeopleNotes = (table: FoundTable, found: readonly FoundTable[]): Note[] => {
  const person = table.subject ?? likelyPerson(table);
  const inItsVaults = found.filter((one) => sharesVault(one, table));
  const earlier = inItsVaults.slice(0, inItsVaults.indexOf(table));
  const other = table.subject ? tableOfOtherPeople(table, earlier) : inItsVaults.find(({ subject }) => subject);
  if (!person || !other?.subject || table.files.every(({ isOnly }) => isOnly)) return [];
  return [
    noteOf(
      'people-merged',
      `Equal values of ${table.name}.${person.name} and ${other.name}.${other.subject.name} are taken to be one person. If they are not, move one of these tables into another folder.`,
      { table: table.name },
    ),
  ];
};

export const otherPeopleNotes = (unreferenced: readonly FoundTable[], found: readonly FoundTable[]): Note[] =>
  listNote(
    'other-people',
    unreferenced.filter((table) => tableOfOtherPeople(table, found)),
    (names) =>
      msg`These tables seem to be about others than the protected people, and are not merged with them: ${names}. ${mention('subject')} chooses who is protected.`,
  );

export const bareTableNotes = (tables: readonly InferredTable[]): Note[] =>
  listNote(
    'table-without-columns',
    tables.filter(isBare).map(({ definition }) => definition),
    (names) =>
      `These tables have no column to ask about beside the person, and are left out: ${names}. To count the rows of one, give its file the mapping computed: [{ column: listed, sql: "true" }].`,
  );

export const ownerLinkNotes = ({ name, owner }: FoundTable): Note[] => {
  if (!owner) return [];
  const text = `A row of ${name} finds its person through ${namesOf(owner.columns)}, in ${owner.target.name}.`;
  return [noteOf('person-by-link', text, { table: name })];
};

export const strayNotes = ({ name, links }: FoundTable): Note[] =>
  links
    .filter(({ strays }) => strays)
    .map(({ columns, target, strays }) =>
      noteOf(
        'link-crosses-people',
        `In ${strays} of the rows of ${name}, ${namesOf(columns)} names another person's row of ${target.name}. A join stays within one person, so such a row matches nothing.`,
        { table: name },
      ),
    );

/** Notes the tables that are left out, and those that a trial has `assumed` to have no people. */
export const roleNotes = (
  { empty, keyless, undeclared }: TableRoles['leftOut'],
  assumed: readonly FoundTable[],
): Note[] => [
  ...listNote('table-left-out', empty, (names) => `These tables have no rows, and are left out: ${names}.`),
  ...listNote(
    'table-left-out',
    keyless,
    (names) => `These tables have neither a link to a person nor a unique key, and are left out: ${names}.`,
  ),
  ...listNote(
    'assumed-without-people',
    assumed,
    (names) =>
      `This trial assumes that these tables have no people, because no link leads from them to a person: ${names}. In a group their owner must declare that, and their columns count as disclosed.`,
  ),
  ...listNote(
    'table-left-out',
    undeclared,
    (names) =>
      msg`No link leads from these tables to a person, so they are left out: ${names}.${ifSettable(msg` If no row of theirs is about a person and the group may know them all, add ${mention('without-people', names.replaceAll(' ', ''))}.`)}`,
  ),
];
