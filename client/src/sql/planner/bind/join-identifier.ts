/** Finds out whether a statement matches people across Vaults, by what, and in which Vaults. */
import type { SelectStmt } from 'libpg-query';
import { unapprovedJoin, type Catalogue, type Identifier } from '@scs/protocol/catalogue';
import { explain } from '@scs/protocol/core';
import { vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { findTable } from '../../find-table.ts';
import { findAll, lastName, namesOf, tableName } from '../../syntax-tree.ts';
import type { ReportJoin } from '../model.ts';
import { Refusal } from '../refusal.ts';
import type { Matching } from './scope.ts';
import { onlyNames } from '../parse/vault-choice.ts';

const ONE_KIND =
  'A Task matches people by one identifier, because with two, one person could change who else matches. Choose one of them, and ask for the other in a report of its own.';

/** The identifier of one of the statement's tables whose name it uses. Throws Refusal. */
export const identifierIn = (select: SelectStmt, tables: readonly Table[]): Identifier | undefined => {
  const names = new Set([
    ...findAll('ColumnRef', select).map(({ fields }) => lastName(fields)),
    ...findAll('JoinExpr', select).flatMap(({ usingClause }) => namesOf(usingClause)),
  ]);
  const [first, ...others] = findAll('RangeVar', select)
    .map((range) => findTable(tableName(range), tables))
    .flatMap((table) => (typeof table === 'string' ? [] : (table.identifiers ?? [])))
    .filter(({ name }) => names.has(name));
  const second = others.find(({ name }) => name !== first!.name);
  if (!second) return first;
  throw new Refusal(
    'SqlUnsupported',
    ONE_KIND,
    findAll('ColumnRef', select).find(({ fields }) => lastName(fields) === second.name),
  );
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
  statements: readonly { readonly matching: Matching | undefined; readonly start: number }[],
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
  const byTable = [...Map.groupBy(reads, ({ table }) => table)];
  const domains = unapprovedJoin(
    catalogue,
    identifier.column,
    byTable.map(([{ name }]) => name),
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
    sides: byTable.map(([table, own]) => ({ table, vaults: choiceOf(own) })),
    namedVaults: [...new Set(named)],
  };
};
