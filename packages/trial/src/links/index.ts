/**
 * Describes the tables of a normalised database from its files.
 *
 *   candidates.ts   copies the columns that could be keys
 *   person.ts       finds the tables that name the person
 *   schema.ts       finds keys, links, and the other tables' way to the person
 *   table-roles.ts  decides what becomes of the tables that lead to no person
 *   asked.ts        drops the tables that a statement does not need
 *   linked-table.ts hands keys and links to the inference of columns, and into the definitions
 *   match-rates.ts  counts the rows that each link finds
 */
import { MAX_DOMAINS } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { isSubjectHeading } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';
import type { Scratch } from '../files/scratch.ts';
import { columnCalled, tableColumns, type TableColumn } from '../names/headings.ts';
import { inferTables, isBare, type InferenceOptions, type InferredTable, type TableFiles } from '../infer/index.ts';
import { limitMatches } from './bridges.ts';
import { copyCandidates, type Candidate, type CopiedTable } from './candidates.ts';
import { narrowTo, peopleIn } from './asked.ts';
import { repairFloatedKeys } from './floated-keys.ts';
import { toInfer, withLinks } from './linked-table.ts';
import { inferredMatchRates } from './match-rates.ts';
import { thingOf, type NamedColumn } from '../names/link-names.ts';
import {
  bareTableNotes,
  guessedPersonNotes,
  otherPeopleNotes,
  ownerLinkNotes,
  roleNotes,
  samePeopleNotes,
  strayNotes,
} from './notes.ts';
import { matchedPersonColumns, personColumns, rivalNotes } from './person.ts';
import { findEventKeys, findSchema, type FoundTable } from './schema.ts';
import { mappingNamesPerson, tableRoles, type FilesByTable, type TableRoles } from './table-roles.ts';

export interface DatabaseOptions extends InferenceOptions {
  /**
   * The tables that their owner declares to have no people. A trial omits this option, and then
   * assumes it of the tables from which no link leads to a person.
   */
  readonly withoutPeople?: readonly string[] | undefined;
}
export interface InferredDatabase {
  readonly tables: readonly (InferredTable & { readonly files: readonly DataFile[] })[];
  readonly notes: readonly Note[];
  /** The match rate of each link, as in "labs.visit_id to visits 100%". */
  readonly rates: readonly string[];
  /** The notes say why each of these tables is left out. */
  readonly leftOut: readonly string[];
  /** The number of people in each Vault whose tables are linked. */
  readonly people: ReadonlyMap<string, number>;
}

/** The choice of the tables to load. */
interface Selection extends TableRoles {
  /** The names of the tables that the statement needs. */
  readonly asked: ReadonlySet<string>;
  /** The linked tables among them. */
  readonly used: readonly FoundTable[];
  /** The asked tables, without those that are left out. */
  readonly loaded: readonly { readonly name: string; readonly files: readonly DataFile[] }[];
  readonly leftOutNames: ReadonlySet<string>;
}

/** The root of a catalogue takes one place. */
const MAX_TABLES = MAX_DOMAINS - 1;

/** Copies each table's columns that may be a key, a link or the person. */
const copyAllCandidates = async (
  scratch: Scratch,
  given: FilesByTable,
  named: readonly (string | undefined)[],
  mentions: Mentions,
): Promise<CopiedTable[]> => {
  const allFiles = [...given.values()].flat();
  const personNames = [...named, ...allFiles.map(({ settings }) => settings.subject)];
  const firstColumnNames = new Set([...given.values()].map((files) => tableColumns(files)[0]?.name));
  const tableStems = new Set([...given.keys()].map((name) => thingOf({ name, columns: [] })));
  const isWanted = (column: TableColumn & NamedColumn): boolean =>
    firstColumnNames.has(column.name) ||
    tableStems.has(column.stem) ||
    isSubjectHeading(column.heading) ||
    personNames.some((name) => name && columnCalled([column], name)) ||
    mentions.compares(column.name);
  const copied: CopiedTable[] = [];
  for (const table of given) copied.push(await copyCandidates(scratch, table, isWanted));
  return copied;
};

/** Finds each table's person, key and links. Empty if each table is to be read on its own. */
const findTables = async (
  scratch: Scratch,
  given: FilesByTable,
  { subject, isProposal, identifier, mentions = new Mentions() }: InferenceOptions,
): Promise<FoundTable[]> => {
  const allFiles = [...given.values()].flat();
  if (allFiles.every(({ isOnly }) => isOnly)) return [];
  const copied = await copyAllCandidates(scratch, given, [subject, identifier], mentions);
  const subjects =
    identifier === undefined || isProposal
      ? personColumns(copied, subject, mentions, isProposal)
      : matchedPersonColumns(copied, { subject, identifier }, mentions);
  if (subjects.size === 0) return [];
  // An identifier is stored as a digest, so it can be no key.
  const tables = copied.map((table) => ({
    ...table,
    subject: subjects.get(table),
    columns: table.columns.filter((column) => !(identifier && columnCalled([column], identifier))),
  }));
  const isJoined = (a: Candidate, b: Candidate): boolean => a.name !== b.name && mentions.compares(a.name, b.name);
  const found = await findSchema(scratch, tables, isJoined);
  if (identifier !== undefined) await findEventKeys(scratch, found);
  return found;
};

/** Chooses the tables to load, and removes the links that lead elsewhere. Throws ScsError. */
const selectTables = (given: FilesByTable, roles: TableRoles, mentions: Mentions): Selection => {
  const { empty, keyless, undeclared } = roles.leftOut;
  const leftOutNames = new Set([...empty, ...keyless, ...undeclared].map(({ name }) => name));
  const asked = narrowTo(mentions, given, roles.linked);
  const loaded = [...given]
    .map(([name, files]) => ({ name, files }))
    .filter(({ name }) => asked.has(name) && !leftOutNames.has(name));
  if (loaded.length > MAX_TABLES)
    throw new ScsError(
      'CatalogueInvalid',
      `These files make ${loaded.length} tables, and a catalogue has room for ${MAX_TABLES}. Leave out ${loaded.length - MAX_TABLES}, or give try a statement, so that it loads only the tables that it needs.`,
    );
  return { ...roles, asked, used: roles.linked.filter(({ name }) => asked.has(name)), loaded, leftOutNames };
};

/** Drops `subject` and `identifier` if they name a column that only unloaded tables have. */
const optionsFor = (
  loaded: readonly TableFiles[],
  given: FilesByTable,
  options: InferenceOptions,
): InferenceOptions => {
  const unlessUnloaded = (column: string | undefined): string | undefined => {
    if (!column) return column;
    const isIn = (files: TableFiles['files']): boolean => columnCalled(tableColumns(files), column) !== undefined;
    const isUnloaded = !loaded.some(({ files }) => isIn(files)) && [...given.values()].some(isIn);
    return isUnloaded ? undefined : column;
  };
  return { ...options, subject: unlessUnloaded(options.subject), identifier: unlessUnloaded(options.identifier) };
};

/** Infers the columns of the loaded tables, and adds the keys and links of those that have some. */
const describeTables = async (
  { sql }: Scratch,
  { loaded, linked }: Selection,
  options: InferenceOptions,
): Promise<InferredDatabase['tables']> => {
  const linkedByName = new Map(linked.map((table) => [table.name, table]));
  const inputs = loaded.map((table) => {
    const linkedTable = linkedByName.get(table.name);
    return linkedTable ? toInfer(linkedTable, linked) : table;
  });
  const inferred = await inferTables(sql, inputs, options);
  return loaded.map(({ name, files }, i) => {
    const linkedTable = linkedByName.get(name);
    if (!linkedTable) return { ...inferred[i]!, files };
    return { ...withLinks(inferred[i]!, linkedTable), files: linkedTable.files };
  });
};

/** Says whose rows each table is taken to hold, and why the others are left out. */
const tableNotes = (
  found: readonly FoundTable[],
  selection: Selection,
  tables: readonly InferredTable[],
  options: DatabaseOptions,
): Note[] => {
  const { asked, used, linked, leftOutNames } = selection;
  const isAsked = ({ name }: FoundTable): boolean => asked.has(name);
  const withOwnPerson = found
    .filter((table) => isAsked(table) && !leftOutNames.has(table.name))
    .filter((table) => table.subject !== undefined || !linked.includes(table));
  const assumedWithoutPeople = options.withoutPeople ? [] : selection.withoutPeople.filter(isAsked);
  return [
    ...withOwnPerson.flatMap((table) => samePeopleNotes(table, found)),
    ...otherPeopleNotes(selection.unreferenced.filter(isAsked), found),
    ...bareTableNotes(tables),
    ...used.flatMap(ownerLinkNotes),
    ...used.flatMap(strayNotes),
    ...roleNotes(selection.leftOut, assumedWithoutPeople),
  ];
};

/** Infers the definitions of the tables that are needed, with keys and links. Throws ScsError. */
export const inferDatabase = async (
  scratch: Scratch,
  given: FilesByTable,
  options: DatabaseOptions,
): Promise<InferredDatabase> => {
  const { mentions = new Mentions() } = options;
  const found = await findTables(scratch, given, options);
  const roles = tableRoles(found, given, options.withoutPeople);
  const { linked } = roles;
  for (const table of linked) table.links = table.links.filter(({ target }) => linked.includes(target));
  await limitMatches(scratch, linked);
  const repairNotes = repairFloatedKeys(linked);

  const selection = selectTables(given, roles, mentions);
  const { used, loaded, leftOutNames } = selection;
  const tables = await describeTables(scratch, selection, optionsFor(loaded, given, options));
  const { rates, notes: rateNotes } = await inferredMatchRates(scratch.sql, linked, used, mentions);
  const people = await peopleIn(scratch, linked);

  const isPersonNamed = Boolean(options.subject ?? mappingNamesPerson(given));
  const unused = linked.filter((table) => !used.includes(table));
  const notes = [
    ...(isPersonNamed ? [] : guessedPersonNotes(used)),
    ...(await rivalNotes(scratch, unused)),
    ...repairNotes,
    ...rateNotes,
    ...tableNotes(found, selection, tables, options),
  ];
  return { tables: tables.filter((table) => !isBare(table)), rates, leftOut: [...leftOutNames], people, notes };
};
