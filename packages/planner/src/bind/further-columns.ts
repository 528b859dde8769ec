/**
 * Gives a statement the directly queryable attributes and the Vaults' own attributes that it names.
 *
 *   "purchase.store"                 also `store`, if the table has no such column
 *   "alder/shoppers/store_kind"      also `store_kind`, if the statement chooses that Vault alone
 *
 * A text is first planned without them. So a new attribute can't change a star, or make a name ambiguous.
 */
import { parseOwnName } from '@scs/protocol/catalogue';
import type { Table, TableColumn } from '@scs/protocol/sql';
import type { ParsedStatement } from '../parse/parse.ts';
import { onlyNames, type TableChoice, type TableChoices } from '../parse/vault-choice.ts';
import { findAll, lastName, namesOf } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';

/** A further column, with the names under which the text reads it. */
export interface NamedColumn extends TableColumn {
  readonly calledAs?: readonly string[];
}

/** PostgreSQL cuts a longer name. */
const MAX_NAME_LENGTH = 63;
const writtenName = ({ name }: TableColumn): string => name.slice(0, MAX_NAME_LENGTH);
const shortName = ({ name }: TableColumn): string => name.split(/[./]/).at(-1)!;
const vaultOf = ({ name }: TableColumn): string | undefined => parseOwnName(name)?.vault;

const namesIn = ({ select }: ParsedStatement): string[] => [
  ...findAll('ColumnRef', select).map(({ fields }) => lastName(fields)),
  ...findAll('JoinExpr', select).flatMap(({ usingClause }) => namesOf(usingClause)),
];

const choosesOnly = ({ choices }: ParsedStatement, vault: string): boolean =>
  choices.values().some((choice) => onlyNames(choice)?.join() === vault);

const withNamedColumns = (table: Table, statements: readonly ParsedStatement[]): Table => {
  const taken = new Set([
    'subject',
    table.subject,
    ...[...table.columns, ...(table.identifiers ?? [])].map(({ name }) => name),
  ]);
  const named = (table.further ?? []).flatMap((column): NamedColumn[] => {
    const vault = vaultOf(column);
    const calledAs = statements.flatMap((statement) => {
      const mayBeShort = !taken.has(shortName(column)) && (vault === undefined || choosesOnly(statement, vault));
      return namesIn(statement).filter(
        (name) => name === writtenName(column) || (mayBeShort && name === shortName(column)),
      );
    });
    return calledAs.length > 0 ? [{ ...column, calledAs: [...new Set(calledAs)] }] : [];
  });
  return named.length > 0 ? { ...table, columns: [...table.columns, ...named] } : table;
};

/** A short name alone would narrow the answer to one Vault, without saying so. */
const withAdviceOnVault = (refusal: Refusal, tables: readonly Table[]): Refusal => {
  const wanted = refusal.detail?.kind === 'unknownColumn' ? refusal.detail.column : undefined;
  for (const table of tables) {
    const column = table.further?.find((one) => vaultOf(one) !== undefined && shortName(one) === wanted);
    if (!column) continue;
    const message = `${wanted} is an attribute of Vault ${vaultOf(column)} alone. To ask only that Vault, write "${column.name}", or FROM ${table.name}(vaults => '${vaultOf(column)}').`;
    return new Refusal('SqlUnknownName', message, refusal.location);
  }
  return refusal;
};

const checkOneVault = (tables: readonly Table[]): void => {
  const [first, second] = new Set(tables.flatMap(({ columns }) => columns.flatMap((one) => vaultOf(one) ?? [])));
  if (second === undefined) return;
  const message = `This names own attributes of the Vaults ${first} and ${second}, and such a Task asks one Vault. Ask each in a report of its own.`;
  throw new Refusal('SqlUnsupported', message, undefined);
};

/** Plans over the tables' ordinary columns, and failing that with the further ones too. Throws Refusal. */
export const withFurtherColumns = <Plan>(
  tables: readonly Table[],
  parse: () => readonly ParsedStatement[],
  plan: (tables: readonly Table[]) => Plan,
): Plan => {
  try {
    return plan(tables);
  } catch (error) {
    if (!(error instanceof Refusal) || !tables.some(({ further }) => further)) throw error;
    const statements = parse();
    const wider = tables.map((table) => withNamedColumns(table, statements));
    if (wider.every((table, i) => table === tables[i])) throw withAdviceOnVault(error, tables);
    checkOneVault(wider);
    return plan(wider);
  }
};

/**
 * The statement's choices, with the Vault of each own attribute that it names. Such a Task asks no other Vault (rule
 * S3). Throws Refusal.
 */
export const choicesWithOwners = (
  { select }: ParsedStatement,
  choices: TableChoices,
  tables: readonly Table[],
  isJoin: boolean,
): TableChoices => {
  const columns: readonly NamedColumn[] = tables.flatMap((table) => table.columns.filter(vaultOf));
  const owners = findAll('ColumnRef', select).flatMap(({ fields, location = 0 }) => {
    const column = columns.find(({ calledAs }) => calledAs?.includes(lastName(fields)));
    if (!column) return [];
    if (!isJoin) return [{ location, names: [vaultOf(column)!] }];
    const message = `A join across Vaults can't use ${column.name}, which only its Vault defines. Governance can add it to the table.`;
    throw new Refusal('SqlUnsupported', message, location);
  });
  return new Map<number, TableChoice>([
    ...choices,
    ...owners.map(({ location, names }) => [location, { names }] as const),
  ]);
};
