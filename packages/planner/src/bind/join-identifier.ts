/**
 * Finds out whether a statement matches people across Vaults, by what, and in which Vaults. A
 * subject names a person within one Vault. An identifier, such as an email address, does so across
 * Vaults. The tables that a Vault joins by itself form one side of such a join.
 */
import type { Node, SelectStmt } from 'libpg-query';
import {
  unapprovedJoin,
  unapprovedSides,
  unapprovedTables,
  type Catalogue,
  type Identifier,
} from '@scs/protocol/catalogue';
import { explain } from '@scs/protocol/core';
import { vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import { MAX_JOINED_VAULTS, MAX_TABLES, type Table } from '@scs/protocol/sql';
import { as, findAll, lastName, namesOf } from '../postgres/syntax-tree.ts';
import { relationsIn, tablesUnder } from '../algebra/tables-read.ts';
import type { Block, ReportJoin } from '../model.ts';
import { Refusal } from '../refusal.ts';
import { tablesNamedIn } from './links.ts';
import type { Matching } from './scope.ts';
import { identifiersText, tablesTogether } from './several-tables.ts';
import type { ParsedStatement } from '../parse/parse.ts';
import { placementIn, type Placement } from '../parse/placement.ts';
import { onlyNames } from '../parse/vault-choice.ts';

const ONE_KIND =
  'A Task matches people by one identifier, because with two, one person could change who else matches. Choose one of them, and ask for the other in a report of its own.';

/** The names of all columns that the statement uses. */
export const namesIn = (select: SelectStmt): Set<string> =>
  new Set([
    ...findAll('ColumnRef', select).map(({ fields }) => lastName(fields)),
    ...findAll('JoinExpr', select).flatMap(({ usingClause }) => namesOf(usingClause)),
  ]);

/** The identifier of one of the statement's tables whose name it uses. Throws Refusal. */
export const identifierIn = (select: SelectStmt, tables: readonly Table[]): Identifier | undefined => {
  const names = namesIn(select);
  const [first, ...others] = tablesNamedIn(select, tables)
    .flatMap(({ identifiers = [] }) => identifiers)
    .filter(({ name }) => names.has(name));
  const second = others.find(({ name }) => name !== first!.name);
  if (!second) return first;
  throw new Refusal(
    'SqlUnsupported',
    ONE_KIND,
    findAll('ColumnRef', select).find(({ fields }) => lastName(fields) === second.name),
    { kind: 'notMatchable' },
  );
};

/**
 * The identifier that must match the statement's tables, if they are known to lie in different Vaults. Undefined if
 * none has one. Throws Refusal.
 */
export const identifierBetween = (
  { select, text }: Pick<ParsedStatement, 'select' | 'text'>,
  tables: readonly Table[],
  catalogue: Catalogue | undefined,
): Identifier | undefined => {
  const named = tablesNamedIn(select, tables);
  // Where the identifier names the subject, the statement also reads as one within each Vault, if governance lets it.
  const shared = sharedIdentifier(named);
  const ofPeople = named.filter(({ withoutPeople }) => !withoutPeople).map(({ name }) => name);
  if (
    shared &&
    named.some(({ subject }) => subject === shared.name) &&
    catalogue &&
    unapprovedTables(catalogue, ofPeople)
  )
    return shared;
  const sides = placementIn(text)?.sides.filter((side) => named.some(({ name }) => side.includes(name))) ?? [];
  if (sides.length < 2) return undefined;
  return identifierIn(select, tables) ?? sharedIdentifier(named) ?? named.flatMap((one) => one.identifiers ?? [])[0];
};

/** The first identifier that two of the tables have. */
export const sharedIdentifier = (tables: readonly Table[]): Identifier | undefined => {
  const all = [...new Set(tables)].flatMap(({ identifiers = [] }) => identifiers);
  return all.find((one, i) => all.findLastIndex(({ column }) => column === one.column) > i);
};

/** The names of the columns that hold a subject, or a link that leads to it. */
const subjectColumnNames = (tables: readonly Table[]): Set<string> => {
  const names = new Set(['subject', ...tables.flatMap(({ subject }) => subject ?? [])]);
  const ownerLinks = tables.flatMap(({ links = [] }) => links).filter(({ owner }) => owner);
  for (const name of ownerLinks.flatMap(({ columns, key }) => [...columns, ...key])) names.add(name);
  // One table's person may have the name of an identifier.
  for (const { name } of tables.flatMap(({ identifiers = [] }) => identifiers)) names.delete(name);
  return names;
};

/** Whether the text matches any rows by their subject, or by a link that leads to it. */
export const joinsOnSubject = (select: SelectStmt, tables: readonly Table[]): boolean => {
  const names = subjectColumnNames(tables);
  const isSubject = (node: Node | undefined): boolean => names.has(lastName(as('ColumnRef', node)?.fields));
  return (
    findAll('JoinExpr', select).some(({ usingClause }) => namesOf(usingClause).some((name) => names.has(name))) ||
    findAll('A_Expr', select).some(({ lexpr, rexpr }) => isSubject(lexpr) && isSubject(rexpr)) ||
    findAll('SubLink', select).some(({ testexpr }) => isSubject(testexpr))
  );
};

/** The start of planning a statement that matches people by the identifier. */
export const matchingBy = (
  identifier: Identifier,
  { select, text }: Pick<ParsedStatement, 'select' | 'text'>,
  tables: readonly Table[],
): Matching => ({
  identifier,
  reads: [],
  namedVaults: new Set(),
  hasSubject: joinsOnSubject(select, tables),
  tied: [],
  placement: placementIn(text),
  inOneVault: new Set(),
});

/** Whether each subject of a Vault has an identifier of their own. That holds at least if it names them. */
export const isUnshared = ({ subject, unshared = [] }: Table, { name }: Identifier): boolean =>
  subject === name || unshared.includes(name);

/** Whether the table is taken to have one subject for each person. That needs one Vault, which the client checks. */
export const hasOneSubjectEach = (table: Table, identifier: Identifier, placement: Placement | undefined): boolean => {
  const isSaidByOthers = !table.identifiers?.some(({ name }) => name === identifier.name);
  return (isSaidByOthers || isUnshared(table, identifier)) && !placement?.pooled.includes(table.name);
};

/** The statement's tables whose column for the subject it may name. */
export const tablesWithNamedSubject = (select: SelectStmt, tables: readonly Table[]): Table[] => {
  const names = namesIn(select);
  return tablesNamedIn(select, tables).filter(({ subject = 'subject', identifiers = [] }) => {
    if (names.has('subject') && joinsOnSubject(select, tables)) return true;
    return subject !== 'subject' && names.has(subject) && !identifiers.some(({ name }) => name === subject);
  });
};

interface JoinedStatement {
  readonly matching: Matching;
  readonly blocks: readonly Block[];
}

type Side = readonly [Table, ...Table[]];

/** Merges the groups that have any of the named tables, in the place of the first of them. */
const mergeGroups = (groups: readonly Table[][], names: readonly string[]): Table[][] => {
  const merging = groups.filter((group) => group.some(({ name }) => names.includes(name)));
  return groups.flatMap((group) => {
    if (group === merging[0]) return [merging.flat()];
    return merging.includes(group) ? [] : [group];
  });
};

/** Sorts the tables by name, but with one that has the identifier in front. Throws Refusal. */
const sideOf = (tables: readonly Table[], { column }: Identifier, reads: Matching['reads']): Side => {
  const sorted = tables.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const first = sorted.find(({ identifiers }) => identifiers?.some((one) => one.column === column));
  if (first) return [first, ...sorted.filter((table) => table !== first)];
  const message = `People are matched by ${column} here, and ${identifiersText(tables[0]!)}. Join it on its subject to a table of its Vault that has ${column}.`;
  const location = reads.find(({ table }) => table === tables[0])?.location;
  throw new Refusal('SqlUnsupported', message, location);
};

/** Refuses tables that the statement joins on a subject or a key, although no Vault has them all. */
const checkNotApart = (
  [first, ...others]: Table[],
  { placement, identifier }: Matching,
  reads: Matching['reads'],
): void => {
  const side = placement?.sides.find((names) => names.includes(first!.name));
  const apart = side && others.find(({ name }) => !side.includes(name) && placement!.sides.flat().includes(name));
  if (!apart) return;
  const lacking = [first!, apart].find(({ identifiers }) => !identifiers?.some(({ name }) => name === identifier.name));
  const advice = lacking
    ? ` Join ${lacking.name} to a table of its own Vault that has ${identifier.name}, and match on that.`
    : '';
  const message = `${first!.name} and ${apart.name} lie in different Vaults, so only ${identifier.name} can match their rows. A key or a subject means nothing outside of its Vault, and could tie one person's rows to another's.${advice}`;
  throw new Refusal('SqlMixesPeople', message, reads.find(({ table }) => table === apart)?.location);
};

/**
 * The tables of each side, in the order of the text. Tables that a slice reads together, or that lie in the same
 * Vaults, are one side, and its first table has the identifier. Throws Refusal.
 */
export const tablesOfSides = (
  statements: readonly JoinedStatement[],
  together: readonly (readonly string[])[] = [],
): Side[] => {
  const reads = statements.flatMap(({ matching }) => matching.reads);
  const groupings = statements.flatMap(({ blocks }) => blocks.flatMap((block) => block.groupings));
  const partials = relationsIn(groupings.map(({ relation }) => relation)).flatMap(({ partial }) => partial ?? []);
  const tables = new Set(reads.map(({ table }) => table));
  let groups = [...tables].map((table) => [table]);
  for (const { relation } of partials) groups = mergeGroups(groups, tablesUnder([relation]));
  const { identifier, placement } = statements[0]!.matching;
  for (const names of statements.flatMap(({ matching }) => matching.tied)) groups = mergeGroups(groups, names);
  for (const group of groups) checkNotApart(group, statements[0]!.matching, reads);
  for (const names of [...(placement?.sides ?? []), ...together]) groups = mergeGroups(groups, names);
  return groups.map((group) => sideOf(group, identifier, reads));
};

/**
 * Merges the `vaults =>` of all reads of one side. Lists of names may differ, because a plan can
 * tell Vaults apart by name. All other choices must be equal. Throws Refusal.
 */
const choiceOf = (reads: Matching['reads']): VaultChoice | undefined => {
  const lists = reads.map(({ choice }) => onlyNames(choice));
  if (lists.every((names) => names !== undefined)) return { names: [...new Set(lists.flat())].toSorted() };
  const [first, ...others] = reads.filter((_, i) => !lists[i]);
  const other = others.find(({ choice }) => vaultChoiceText(choice) !== vaultChoiceText(first!.choice));
  if (!other) return first!.choice;
  const message = `A Task asks one set of Vaults for ${other.table.name}. Choose the same each time, or name the Vaults, as in vaults => 'alder/main'.`;
  throw new Refusal('SqlUnsupported', message, other.location);
};

interface ReportStatement {
  readonly matching: Matching | undefined;
  readonly blocks: readonly Block[];
  readonly start: number;
}

/** Throws Refusal unless the statement matches people by the report's identifier. */
const requireJoinedBy = (identifier: Identifier, { matching, blocks, start }: ReportStatement): JoinedStatement => {
  if (!matching) {
    const message = `This report matches people by ${identifier.name}, and this statement does not. Count by ${identifier.name} here too, or ask it in a report of its own.`;
    throw new Refusal('SqlUnsupported', message, start);
  }
  if (matching.identifier.column !== identifier.column) throw new Refusal('SqlUnsupported', ONE_KIND, start);
  return { matching, blocks };
};

const readsOf = (side: Side, reads: Matching['reads']): Matching['reads'] =>
  reads.filter(({ table }) => side.includes(table));

/** Throws Refusal unless the catalogue lets these tables meet, within each side and across them. */
const checkApproved = (
  sides: readonly Side[],
  { column }: Identifier,
  reads: Matching['reads'],
  catalogue: Catalogue,
): void => {
  for (const side of sides) tablesTogether(readsOf(side, reads), catalogue);
  const names = sides.map((side) => side.map(({ name }) => name));
  const domains = unapprovedSides(catalogue, column, names);
  if (!domains) return;
  const { location } = reads.findLast(({ table }) => domains.includes(table.name))!;
  throw new Refusal('SqlUnsupported', explain({ code: 'JoinNotApproved', identifier: column, domains }), location);
};

/**
 * Two tables that may go together in a Vault, but may not be matched across Vaults, can only be one side. With more
 * sides than a join has Vaults, some others must be one too. The client corrects a wrong guess from the Vaults' offers.
 */
export const approvedSides = (
  joined: readonly JoinedStatement[],
  { column }: Identifier,
  catalogue: Catalogue,
): Side[] => {
  const together: (readonly string[])[] = [];
  for (;;) {
    const sides = tablesOfSides(joined, together);
    const pairs = sides
      .flatMap((first, i) =>
        sides
          .slice(i + 1)
          .map((other) => ({ names: [first[0].name, other[0].name], size: first.length + other.length })),
      )
      .filter(({ names }) => !unapprovedTables(catalogue, names));
    const mustGuess = sides.length > MAX_JOINED_VAULTS && !joined[0]!.matching.placement;
    const pair =
      pairs.find(({ names }) => unapprovedJoin(catalogue, column, names)) ??
      pairs.find(({ size }) => mustGuess && size <= MAX_TABLES);
    if (!pair || sides.length <= 2) return sides;
    together.push(pair.names);
  }
};

/**
 * The join of a report, if it is one. `statements` are those that read tables. Throws Refusal.
 */
export const reportJoin = (statements: readonly ReportStatement[], catalogue: Catalogue): ReportJoin | undefined => {
  const identifier = statements.find(({ matching }) => matching)?.matching!.identifier;
  if (!identifier) return undefined;
  const joined = statements.map((statement) => requireJoinedBy(identifier, statement));
  const reads = joined.flatMap(({ matching }) => matching.reads);
  const sides = approvedSides(joined, identifier, catalogue);
  checkApproved(sides, identifier, reads, catalogue);
  const inOneVault = joined.flatMap(({ matching }) => [...matching.inOneVault, ...(matching.subjectIsPerson ?? [])]);
  const named = [
    ...joined.flatMap(({ matching }) => [...matching.namedVaults]),
    ...reads.flatMap(({ choice }) => onlyNames(choice) ?? []),
  ];
  return {
    identifier,
    sides: sides.map((side) => ({
      table: side[0],
      further: side.slice(1),
      vaults: choiceOf(readsOf(side, reads)),
      ...(side.some(({ name }) => inOneVault.includes(name)) && { needsOneVault: true }),
    })),
    namedVaults: [...new Set(named)],
  };
};
