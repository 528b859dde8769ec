/** Finds out whether a statement matches people across Vaults, by what, and in which Vaults. */
import type { Node, SelectStmt } from 'libpg-query';
import { unapprovedSides, type Catalogue, type Identifier } from '@scs/protocol/catalogue';
import { explain } from '@scs/protocol/core';
import { vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { as, findAll, lastName, namesOf } from '../postgres/syntax-tree.ts';
import { relationsIn, tablesUnder } from '../algebra/tables-read.ts';
import type { Block, ReportJoin } from '../model.ts';
import { Refusal } from '../refusal.ts';
import { tablesNamedIn } from './links.ts';
import type { Matching } from './scope.ts';
import { identifiersText, tablesTogether } from './several-tables.ts';
import { onlyNames } from '../parse/vault-choice.ts';

const ONE_KIND =
  'A Task matches people by one identifier, because with two, one person could change who else matches. Choose one of them, and ask for the other in a report of its own.';

/** The identifier of one of the statement's tables whose name it uses. Throws Refusal. */
export const identifierIn = (select: SelectStmt, tables: readonly Table[]): Identifier | undefined => {
  const names = new Set([
    ...findAll('ColumnRef', select).map(({ fields }) => lastName(fields)),
    ...findAll('JoinExpr', select).flatMap(({ usingClause }) => namesOf(usingClause)),
  ]);
  const [first, ...others] = tablesNamedIn(select, tables)
    .flatMap(({ identifiers = [] }) => identifiers)
    .filter(({ name }) => names.has(name));
  const second = others.find(({ name }) => name !== first!.name);
  if (!second) return first;
  throw new Refusal(
    'SqlUnsupported',
    ONE_KIND,
    findAll('ColumnRef', select).find(({ fields }) => lastName(fields) === second.name),
  );
};

/** Whether the text matches any rows by their subject, or by a link that leads to it. */
export const joinsOnSubject = (select: SelectStmt, tables: readonly Table[]): boolean => {
  const names = new Set(['subject', ...tables.flatMap(({ subject }) => subject ?? [])]);
  for (const { owner, columns, key } of tables.flatMap(({ links = [] }) => links))
    for (const name of owner ? [...columns, ...key] : []) names.add(name);
  // One table's person may have the name of an identifier.
  for (const { name } of tables.flatMap(({ identifiers = [] }) => identifiers)) names.delete(name);
  const isSubject = (node: Node | undefined): boolean => names.has(lastName(as('ColumnRef', node)?.fields));
  return (
    findAll('JoinExpr', select).some(({ usingClause }) => namesOf(usingClause).some((name) => names.has(name))) ||
    findAll('A_Expr', select).some(({ lexpr, rexpr }) => isSubject(lexpr) && isSubject(rexpr)) ||
    findAll('SubLink', select).some(({ testexpr }) => isSubject(testexpr))
  );
};

/** The start of planning a statement that matches people by the identifier. */
export const matchingBy = (identifier: Identifier, select: SelectStmt, tables: readonly Table[]): Matching => ({
  identifier,
  reads: [],
  namedVaults: new Set(),
  hasSubject: joinsOnSubject(select, tables),
});

interface JoinedStatement {
  readonly matching: Matching;
  readonly blocks: readonly Block[];
}

/**
 * The tables of each side, in the order of the text. Tables that a slice reads together are one
 * side, and its first table has the identifier. Throws Refusal.
 */
export const tablesOfSides = (statements: readonly JoinedStatement[]): (readonly [Table, ...Table[]])[] => {
  const reads = statements.flatMap(({ matching }) => matching.reads);
  const groupings = statements.flatMap(({ blocks }) => blocks.flatMap((block) => block.groupings));
  const partials = relationsIn(groupings.map(({ relation }) => relation)).flatMap(({ partial }) => partial ?? []);
  let sides = [...new Set(reads.map(({ table }) => table))].map((table) => [table]);
  for (const names of partials.map(({ relation }) => tablesUnder([relation]))) {
    const met = sides.filter((side) => side.some(({ name }) => names.includes(name)));
    sides = sides.flatMap((side) => (side === met[0] ? [met.flat()] : met.includes(side) ? [] : [side]));
  }
  const { column } = statements[0]!.matching.identifier;
  return sides.map((side) => {
    const sorted = side.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const first = sorted.find(({ identifiers }) => identifiers?.some((one) => one.column === column));
    if (first) return [first, ...sorted.filter((table) => table !== first)];
    const message = `People are matched by ${column} here, and ${identifiersText(side[0]!)}. Join it on its subject to a table of its Vault that has ${column}.`;
    throw new Refusal('SqlUnsupported', message, reads.find(({ table }) => table === side[0])?.location, {
      kind: 'lacksIdentifier',
    });
  });
};

/** A plan tells Vaults apart by their names, so a table may be read with several lists. */
const choiceOf = (reads: Matching['reads']): VaultChoice | undefined => {
  const lists = reads.map(({ choice }) => onlyNames(choice));
  if (lists.every((names) => names !== undefined)) return { names: [...new Set(lists.flat())].toSorted() };
  const [first, ...others] = reads.filter((_, i) => !lists[i]);
  const other = others.find(({ choice }) => vaultChoiceText(choice) !== vaultChoiceText(first!.choice));
  if (!other) return first!.choice;
  const message = `A Task asks one set of Vaults for ${other.table.name}. Choose the same each time, or name the Vaults, as in vaults => 'alder/main'.`;
  throw new Refusal('SqlUnsupported', message, other.location);
};

/**
 * The join of a report, if it is one. `statements` are those that read tables. Throws Refusal.
 */
export const reportJoin = (
  statements: readonly {
    readonly matching: Matching | undefined;
    readonly blocks: readonly Block[];
    readonly start: number;
  }[],
  catalogue: Catalogue,
): ReportJoin | undefined => {
  const identifier = statements.find(({ matching }) => matching)?.matching!.identifier;
  if (!identifier) return undefined;
  const other = statements.find(({ matching }) => matching?.identifier.column !== identifier.column);
  if (other) {
    const apart = `This report matches people by ${identifier.name}, and this statement does not. Count by ${identifier.name} here too, or ask it in a report of its own.`;
    throw new Refusal('SqlUnsupported', other.matching ? ONE_KIND : apart, other.start);
  }
  const reads = statements.flatMap(({ matching }) => matching!.reads);
  const sides = tablesOfSides(statements.map(({ matching, blocks }) => ({ matching: matching!, blocks })));
  const readsOf = (side: readonly Table[]): Matching['reads'] => reads.filter(({ table }) => side.includes(table));
  for (const side of sides) tablesTogether(readsOf(side), catalogue);
  const domains = unapprovedSides(
    catalogue,
    identifier.column,
    sides.map((side) => side.map(({ name }) => name)),
  );
  if (domains) {
    const { location } = reads.findLast(({ table }) => domains.includes(table.name))!;
    throw new Refusal(
      'SqlUnsupported',
      explain({ code: 'JoinNotApproved', identifier: identifier.column, domains }),
      location,
    );
  }
  const named = [
    ...statements.flatMap(({ matching }) => [...matching!.namedVaults]),
    ...reads.flatMap(({ choice }) => onlyNames(choice) ?? []),
  ];
  return {
    identifier,
    sides: sides.map((side) => ({ table: side[0], further: side.slice(1), vaults: choiceOf(readsOf(side)) })),
    namedVaults: [...new Set(named)],
  };
};
