/**
 * Describes the tables of a normalised database from its files (ADR 0118).
 *
 *   candidates.ts   copies the columns that could be keys
 *   person.ts       finds the tables that name the person
 *   schema.ts       finds keys, links, and the other tables' way to the person
 *   asked.ts        drops the tables that a statement does not need
 *   match-rates.ts  counts the rows that each link finds
 *   this file       hands that to the inference of columns, and into the tables' definitions
 */
import { MAX_DOMAINS, SUBJECT, type Link } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral, type Note } from '@scs/protocol/core';
import { ScsError, UsageError } from '@scs/client/errors';
import { isPersonHeading, isSubjectHeading } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';
import type { Scratch } from '../files/scratch.ts';
import { columnCalled, tableColumns, type TableColumn } from '../names/headings.ts';
import { inferTables, isBare, type InferenceOptions, type InferredTable, type TableFiles } from '../infer/index.ts';
import type { InferredColumn } from '../infer/inferred-column.ts';
import { LINKED_PERSON } from '../infer/subject.ts';
import { limitMatches } from './bridges.ts';
import { copyCandidates, numberSql, type Candidate, type CopiedTable } from './candidates.ts';
import { narrowTo, peopleIn } from './asked.ts';
import { repairFloatedKeys } from './floated-keys.ts';
import { areOtherKinds } from '../names/link-kinds.ts';
import { inferredMatchRates } from './match-rates.ts';
import { thingOf, type NamedColumn } from '../names/link-names.ts';
import { likelyPerson, personColumns, rivalNotes } from './person.ts';
import { findSchema, joinSql, PERSON, type FoundTable } from './schema.ts';

export interface DatabaseOptions extends InferenceOptions {
  /** The tables that their owner declares to have no people. A trial leaves it out, and assumes. */
  readonly withoutPeople?: readonly string[] | undefined;
}
export interface InferredDatabase {
  readonly tables: readonly (InferredTable & { readonly files: readonly DataFile[] })[];
  readonly notes: readonly Note[];
  readonly rates: readonly string[];
  /** The notes say why each of these tables is left out. */
  readonly leftOut: readonly string[];
  /** The people of each Vault whose tables are linked. */
  readonly people: ReadonlyMap<string, number>;
}
type Files = ReadonlyMap<string, readonly DataFile[]>;

const namesOf = (named: readonly { readonly name: string }[]): string => named.map(({ name }) => name).join(', ');
const noteOn = (named: readonly { readonly name: string }[], say: (names: string) => Note): Note[] =>
  named.length > 0 ? [say(namesOf(named))] : [];

/** Finds each table's person, key and links. Empty if each table is to be read on its own. */
const foundTables = async (
  scratch: Scratch,
  given: Files,
  { subject, isProposal, identifier, mentions = new Mentions() }: InferenceOptions,
) => {
  const allFiles = [...given.values()].flat();
  if (allFiles.every(({ isOnly }) => isOnly)) return [];
  const people = [subject, ...allFiles.map(({ settings }) => settings.subject)];
  const firstColumnNames = new Set([...given.values()].map((files) => tableColumns(files)[0]?.name));
  const things = new Set([...given.keys()].map((name) => thingOf({ name, columns: [] })));
  const isWanted = (column: TableColumn & NamedColumn): boolean =>
    firstColumnNames.has(column.name) ||
    things.has(column.stem) ||
    isSubjectHeading(column.heading) ||
    people.some((one) => one && columnCalled([column], one)) ||
    mentions.compares(column.name);
  const copied: CopiedTable[] = [];
  for (const table of given) copied.push(await copyCandidates(scratch, table, isWanted));
  const subjects = personColumns(copied, subject, mentions, isProposal);
  if (subjects.size === 0) return [];
  // An identifier is stored as a digest, so it can be no key.
  const tables = copied.map((table) => ({
    ...table,
    subject: subjects.get(table),
    columns: table.columns.filter((column) => !(identifier && columnCalled([column], identifier))),
  }));
  const isJoined = (a: Candidate, b: Candidate): boolean => a.name !== b.name && mentions.compares(a.name, b.name);
  return findSchema(scratch, tables, isJoined);
};

/** Inference counts people, so a file that names none gets a column: its owner, or else its key. */
const withPerson = (table: FoundTable, file: DataFile, index: number): DataFile => {
  const { subject, owner, key } = table;
  const heading = subject?.inFiles[index]?.name;
  if (subject) return heading ? { ...file, settings: { ...file.settings, subject: heading } } : file;
  const values = (owner?.columns ?? key).map((column) => numberSql(column, file, index));
  const parts = values.map((_, i) => `"link/key${i}"`);
  const withKeys = `(SELECT *, ${values.map((value, i) => `${value} AS ${parts[i]}`).join()} FROM ${file.table.source}) r`;
  const source = owner
    ? `(SELECT r.*, p.${PERSON} FROM ${withKeys} LEFT ${joinSql(owner.target, [quoteLiteral(file.vault), ...parts])})`
    : `(SELECT *, hash(${parts.join()}) AS ${PERSON} FROM ${withKeys})`;
  const person = { name: LINKED_PERSON, type: 'BIGINT', sql: PERSON };
  const columns = [...file.table.columns, person];
  return { ...file, table: { ...file.table, source, columns }, settings: { ...file.settings, subject: person.name } };
};

const asCode = (from: string, isInteger = false): InferredColumn => ({
  rule: { kind: isInteger ? 'number' : 'text', from },
  notes: [],
});

/**
 * Retypes a column that is part of a key or a link. Both ends of a link must be stored alike, and
 * no range may change a key.
 */
const keyColumn = (column: Candidate, inferred: InferredColumn, tables: readonly FoundTable[]): InferredColumn => {
  const pairs = tables.flatMap(({ links }) =>
    links.flatMap(({ columns, target }) => columns.map((one, i) => [one, target.key[i]!])),
  );
  // Collect the columns that any chain of links joins with this one.
  const ends = new Set([column]);
  for (const end of ends) for (const other of pairs.filter((pair) => pair.includes(end)).flat()) ends.add(other);
  const keyedTables = tables.filter(({ key }) => key.some((part) => ends.has(part)));
  const from = column.name;
  const kind = inferred.rule?.kind;
  if (keyedTables.length === 0) return inferred;
  if (kind === 'aggregate' || kind === 'timestamp') return { ...inferred, hints: {} };
  if (kind && ends.size === 1 && keyedTables[0]!.owned) {
    if (inferred.rule?.kind !== 'number') return inferred;
    const { range: _range, ...rule } = inferred.rule;
    return { ...inferred, rule };
  }
  if (keyedTables.every(({ owned }) => owned) && keyedTables.some(({ key }) => key.length === 1))
    return { rule: { kind: 'key', from }, notes: [] };
  const isInteger = [...ends].every((end) => end.isInteger);
  const isListed = kind === (isInteger ? 'listedNumbers' : 'values') && !('places' in inferred.rule!);
  return isListed || (inferred.hints?.common && !isInteger) ? inferred : asCode(from, isInteger);
};

/** Prepares a linked table for the inference of its columns. */
const toInfer = (table: FoundTable, tables: readonly FoundTable[]): TableFiles => ({
  name: table.name,
  files: table.files.map((file, i) => withPerson(table, file, i)),
  withoutPeople: !table.owned,
  keys: [...table.key, ...table.links.flatMap(({ columns }) => columns)].map(({ name }) => name),
  retyped: (name, inferred) => {
    const column = table.columns.find((one) => one.name === name);
    const typed = column ? keyColumn(column, inferred, tables) : inferred;
    return typed.rule?.kind === 'key' && !table.owned ? asCode(name, column?.isInteger) : typed;
  },
});

/** Writes a table's key and links into its inferred definition and mappings. */
const withLinks = (inferred: InferredTable, table: FoundTable): InferredTable => {
  const { subject, key, repeats, count } = table;
  const named = (columns: readonly Candidate[]): string[] =>
    columns.map((column) => (column === subject ? SUBJECT : column.name));
  const links = table.links.map((link): Link => ({
    columns: named(link.columns),
    table: link.target.name,
    ...(link === table.owner && { owner: true }),
    ...(link.maxMatches && { maxMatches: link.maxMatches }),
  }));
  const { subject: _subject, rows: _rows, ...unnamed } = inferred.definition;
  const definition = {
    ...(subject ? inferred.definition : unnamed),
    ...(!table.owned && { rows: 'without-people' as const }),
    ...(key.length > 0 && { key: named(key) }),
    ...(links.length > 0 && { links }),
  };
  const mappings = inferred.mappings.map((mapping, i) => ({
    ...mapping,
    ...(!subject && { subject: SUBJECT }),
    ...(subject && subject.filled < count && { unmatched: 'skip' as const }),
    ...(repeats > 0 && { key: key[0]!.inFiles[i]!.name, changed: 'replace' as const }),
  }));
  const repeated = noteOf(
    'key-repeated',
    `${repeats} of the rows repeat the key ${namesOf(key)}, and only the last row of each key is kept.`,
  );
  return { ...inferred, definition, mappings, notes: [...inferred.notes, ...(repeats > 0 ? [repeated] : [])] };
};

/** The root of a catalogue takes one place. */
const MAX_TABLES = MAX_DOMAINS - 1;

/** A table of the same site whose people are not those that this table's own heading names. */
const ofOtherKind = (table: FoundTable, found: readonly FoundTable[]): FoundTable | undefined => {
  const person = table.subject ?? likelyPerson(table);
  if (!person || table.files.every(({ isOnly }) => isOnly)) return undefined;
  return found.find((other) => other.subject && areOtherKinds([table, person], [other, other.subject]));
};

/** Says where two headings are taken to name the same people, on no evidence. */
const samePeopleNotes = (table: FoundTable, found: readonly FoundTable[]): Note[] => {
  const person = table.subject ?? likelyPerson(table);
  const other = table.subject
    ? ofOtherKind(table, found.slice(0, found.indexOf(table)))
    : found.find(({ subject }) => subject);
  if (!person || !other?.subject || table.files.every(({ isOnly }) => isOnly)) return [];
  return [
    noteOf(
      'people-merged',
      `Equal values of ${table.name}.${person.name} and ${other.name}.${other.subject.name} are taken to be one person. If they are not, move one of these tables into another folder.`,
      { table: table.name },
    ),
  ];
};

/** Drops `subject` and `identifier` if they name a column that only unloaded tables have. */
const optionsFor = (loaded: readonly TableFiles[], given: Files, options: InferenceOptions): InferenceOptions => {
  const has = (files: TableFiles['files'], name: string) => columnCalled(tableColumns(files), name);
  const unlessUnloaded = (name: string | undefined): string | undefined =>
    name && !loaded.some(({ files }) => has(files, name)) && [...given.values()].some((files) => has(files, name))
      ? undefined
      : name;
  return { ...options, subject: unlessUnloaded(options.subject), identifier: unlessUnloaded(options.identifier) };
};

const strayNotes = ({ name, links }: FoundTable): Note[] =>
  links.flatMap(({ columns, target, strays }) =>
    strays
      ? noteOf(
          'link-crosses-people',
          `In ${strays} of the rows of ${name}, ${namesOf(columns)} names another person's row of ${target.name}. A join stays within one person, so such a row matches nothing.`,
          { table: name },
        )
      : [],
  );

/** Infers the definitions of the tables that are needed, with keys and links. Throws ScsError. */
export const inferDatabase = async (
  scratch: Scratch,
  given: Files,
  options: DatabaseOptions,
): Promise<InferredDatabase> => {
  const { withoutPeople: declared, mentions = new Mentions() } = options;
  const found = await foundTables(scratch, given, options);
  const mappingNamesPerson = [...given.values()].flat().some(({ settings }) => settings.subject);
  const targets = new Set(found.flatMap(({ links }) => links.map(({ target }) => target)));
  // A table that stands apart may have a heading of its own for the person.
  const standsApart = (table: FoundTable): boolean => {
    const { name, files, columns, links } = table;
    if (files.every(({ isAlone }) => isAlone)) return true;
    if (targets.has(table) || declared?.includes(name) || ofOtherKind(table, found)) return false;
    const unlinked = columns.filter((column) => !links.some((link) => link.columns.includes(column)));
    const headings = unlinked.map(({ heading }) => heading).filter(isSubjectHeading);
    return mappingNamesPerson || links.length > 0 ? headings.some(isPersonHeading) : headings.length > 0;
  };
  // Sort out the tables that are empty, or from which no link leads to a person.
  const empty = found.filter(({ count }) => count === 0);
  const unreached = found.filter((table) => !table.owned && table.count > 0 && !standsApart(table));
  const wrong = declared?.find((name) => !unreached.some((table) => table.name === name));
  if (wrong)
    throw new UsageError(
      `--without-people names ${wrong}, ${given.has(wrong) ? 'whose rows lead to people' : `but the tables are ${[...given.keys()].join(', ')}`}.`,
    );
  const keyless = unreached.filter(({ key }) => key.length === 0);
  const assumed = unreached.filter(({ name, key }) => key.length > 0 && (declared?.includes(name) ?? true));
  const undeclared = unreached.filter((table) => table.key.length > 0 && !assumed.includes(table));
  const leftOut = new Set([...empty, ...keyless, ...undeclared].map(({ name }) => name));
  // Keep the links between the remaining tables, and then only the tables that are asked.
  const linked = found.filter((table) => table.count > 0 && (table.owned ?? assumed.includes(table)));
  for (const table of linked) table.links = table.links.filter(({ target }) => linked.includes(target));
  await limitMatches(scratch, linked);

  const repairs = repairFloatedKeys(linked);
  const asked = narrowTo(mentions, given, linked);
  const used = linked.filter(({ name }) => asked.has(name));
  const kept = [...given]
    .filter(([name]) => asked.has(name) && !leftOut.has(name))
    .map(([name, files]) => ({ name, files, table: used.find((one) => one.name === name) }));
  if (kept.length > MAX_TABLES)
    throw new ScsError(
      'CatalogueInvalid',
      `These files make ${kept.length} tables, and a catalogue has room for ${MAX_TABLES}. Leave out ${kept.length - MAX_TABLES}, or give try a statement, so that it loads only the tables that it needs.`,
    );
  // Infer the columns, and add the keys and links.
  const inferred = await inferTables(
    scratch.sql,
    kept.map((one) => (one.table ? toInfer(one.table, linked) : one)),
    optionsFor(kept, given, options),
  );
  const tables = kept.map(({ files, table }, i) => ({
    ...(table ? withLinks(inferred[i]!, table) : inferred[i]!),
    files: table?.files ?? files,
  }));
  const subjects = used.flatMap(({ name, subject }) => (subject ? { name: `${name}.${subject.name}` } : []));
  const { rates, notes: rateNotes } = await inferredMatchRates(scratch.sql, linked, used, mentions);
  return {
    tables: tables.filter((table) => !isBare(table)),
    rates,
    leftOut: [...leftOut],
    people: await peopleIn(scratch, linked),
    notes: [
      ...noteOn((options.subject ?? mappingNamesPerson) ? [] : subjects, (names) =>
        noteOf('people-guessed', `The person is taken to be named by ${names}; --subject chooses another.`),
      ),
      ...(await rivalNotes(
        scratch,
        linked.filter((table) => !used.includes(table)),
      )),
      ...repairs,
      ...rateNotes,
      ...found
        .filter((table) => kept.some(({ name }) => name === table.name) && (table.subject ?? !linked.includes(table)))
        .flatMap((table) => samePeopleNotes(table, found)),
      ...noteOn(
        unreached.filter((table) => asked.has(table.name) && !targets.has(table) && ofOtherKind(table, found)),
        (names) =>
          noteOf(
            'other-people',
            `These tables seem to be about others than the protected people, and are not merged with them: ${names}. --subject chooses who is protected.`,
          ),
      ),
      ...noteOn(
        tables.filter(isBare).map(({ definition }) => definition),
        (names) =>
          noteOf(
            'table-without-columns',
            `These tables have no column to ask about beside the person, and are left out: ${names}. To count the rows of one, give its file the mapping computed: [{ column: listed, sql: "true" }].`,
          ),
      ),
      ...used.flatMap(({ name, owner }) =>
        owner
          ? noteOf(
              'person-by-link',
              `A row of ${name} finds its person through ${namesOf(owner.columns)}, in ${owner.target.name}.`,
              { table: name },
            )
          : [],
      ),
      ...used.flatMap(strayNotes),
      ...noteOn(empty, (names) => noteOf('table-left-out', `These tables have no rows, and are left out: ${names}.`)),
      ...noteOn(keyless, (names) =>
        noteOf(
          'table-left-out',
          `These tables have neither a link to a person nor a unique key, and are left out: ${names}.`,
        ),
      ),
      ...noteOn(declared ? [] : assumed.filter(({ name }) => asked.has(name)), (names) =>
        noteOf(
          'assumed-without-people',
          `This trial assumes that these tables have no people, because no link leads from them to a person: ${names}. In a group their owner must declare that, and their columns count as disclosed.`,
        ),
      ),
      ...noteOn(undeclared, (names) =>
        noteOf(
          'table-left-out',
          `No link leads from these tables to a person, so they are left out: ${names}. If no row of theirs is about a person and the group may know them all, add --without-people ${names.replaceAll(' ', '')}.`,
        ),
      ),
    ],
  };
};
