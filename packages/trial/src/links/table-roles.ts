/**
 * Decides what becomes of each table once its links are known. A table from which no link leads to
 * a person is read on its own, is taken to have no people (as a list of products), or is left out.
 * A table is `owned` if it names its person or a link leads from it to a person.
 */
import { mention, msg } from '@scs/protocol/core';
import { UsageError } from '@scs/client/errors';
import { isPersonHeading, isSubjectHeading } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import { areOtherKinds } from '../names/link-kinds.ts';
import { likelyPerson } from './person.ts';
import type { FoundTable } from './schema.ts';

export type FilesByTable = ReadonlyMap<string, readonly DataFile[]>;

export interface TableRoles {
  /** The tables of people, and those `withoutPeople`. Only these keep their keys and links. */
  readonly linked: readonly FoundTable[];
  /** The tables that are declared or assumed to have no people. */
  readonly withoutPeople: readonly FoundTable[];
  /** These lead to no person, no link leads to them, and they are not read on their own. */
  readonly unreferenced: readonly FoundTable[];
  readonly leftOut: {
    readonly empty: readonly FoundTable[];
    /** These have neither a way to a person nor a key. */
    readonly keyless: readonly FoundTable[];
    /** These could be tables without people, but `--without-people` does not name them. */
    readonly undeclared: readonly FoundTable[];
  };
}

export const mappingNamesPerson = (given: FilesByTable): boolean =>
  [...given.values()].flat().some(({ settings }) => settings.subject);

/** Finds a table whose people are of another kind than this table's, as patients and employees. */
export const tableOfOtherPeople = (table: FoundTable, found: readonly FoundTable[]): FoundTable | undefined => {
  const person = table.subject ?? likelyPerson(table);
  // `isOnly` means that the file's Vault has no other table.
  if (!person || table.files.every(({ isOnly }) => isOnly)) return undefined;
  return found.find(
    (other) => other.subject && areOtherKinds({ table, column: person }, { table: other, column: other.subject }),
  );
};

const isLinkTarget = (table: FoundTable, found: readonly FoundTable[]): boolean =>
  found.some(({ links }) => links.some(({ target }) => target === table));

/** Whether a column outside of the table's links may name a person. */
const hasOwnPerson = ({ columns, links }: FoundTable, given: FilesByTable): boolean => {
  const unlinked = columns.filter((column) => !links.some((link) => link.columns.includes(column)));
  const headings = unlinked.map(({ heading }) => heading).filter(isSubjectHeading);
  const needsClearHeading = mappingNamesPerson(given) || links.length > 0;
  return needsClearHeading ? headings.some(isPersonHeading) : headings.length > 0;
};

const checkDeclared = (declared: readonly string[], unreached: readonly FoundTable[], given: FilesByTable): void => {
  const wrong = declared.find((name) => !unreached.some((table) => table.name === name));
  if (!wrong) return;
  const reason = given.has(wrong) ? 'whose rows lead to people' : `but the tables are ${[...given.keys()].join(', ')}`;
  throw new UsageError(msg`${mention('without-people')} names ${wrong}, ${reason}.`);
};

/**
 * `declared` is `--without-people`. Without it, every table that could have no people is assumed to
 * have none. Throws UsageError if it names another table.
 */
export const tableRoles = (
  found: readonly FoundTable[],
  given: FilesByTable,
  declared: readonly string[] | undefined,
): TableRoles => {
  const isReadOnItsOwn = (table: FoundTable): boolean => {
    // `isAlone` means that the user gave the file by its own path, outside of a folder.
    if (table.files.every(({ isAlone }) => isAlone)) return true;
    if (isLinkTarget(table, found) || declared?.includes(table.name) || tableOfOtherPeople(table, found)) return false;
    return hasOwnPerson(table, given);
  };
  const withRows = found.filter(({ count }) => count > 0);
  const unreached = withRows.filter((table) => !table.owned && !isReadOnItsOwn(table));
  if (declared) checkDeclared(declared, unreached, given);

  const keyed = unreached.filter(({ key }) => key.length > 0);
  const withoutPeople = declared ? keyed.filter(({ name }) => declared.includes(name)) : keyed;
  return {
    linked: withRows.filter((table) => table.owned !== undefined || withoutPeople.includes(table)),
    withoutPeople,
    unreferenced: unreached.filter((table) => !isLinkTarget(table, found)),
    leftOut: {
      empty: found.filter(({ count }) => count === 0),
      keyless: unreached.filter(({ key }) => key.length === 0),
      undeclared: keyed.filter((table) => !withoutPeople.includes(table)),
    },
  };
};
