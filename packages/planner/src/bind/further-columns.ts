/**
 * Gives a statement the directly queryable attributes and the Vaults' own attributes that it names.
 *
 *   "purchase.store"                 also `store`, if the table has no such column
 *   "alder/shoppers/store_kind"      also `store_kind`, if the statement chooses that Vault alone
 *
 * A text is first planned without them. So a new attribute can't change a star, or make a name ambiguous.
 */
import type { SelectStmt } from 'libpg-query';
import { parseOwnName } from '@scs/protocol/catalogue';
import type { Table, TableColumn } from '@scs/protocol/sql';
import type { ParsedStatement } from '../parse/parse.ts';
import { onlyNames, type TableChoice, type TableChoices } from '../parse/vault-choice.ts';
import { findAll, findOwn, lastName, namesOf } from '../postgres/syntax-tree.ts';
import { meetsFault } from '../known-faults.ts';
import { Refusal } from '../refusal.ts';
import { tablesNamedIn } from './links.ts';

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

const ordinaryNames = ({ subject = 'subject', columns, identifiers = [] }: Table): string[] => [
  'subject',
  subject,
  ...[...columns, ...identifiers].map(({ name }) => name),
];

const withNamedColumns = (table: Table, statements: readonly ParsedStatement[]): Table => {
  const taken = new Set(ordinaryNames(table));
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

/** A short name that only a further column of the subquery's own tables has. */
const furtherNameIn = (subquery: SelectStmt, statement: ParsedStatement, tables: readonly Table[]) => {
  const { fromClause, targetList, whereClause, havingClause } = subquery;
  const own = tablesNamedIn(fromClause, tables);
  // Any other source could have an ordinary column of that name.
  const ctes = findAll('CommonTableExpr', statement.select).map(({ ctename }) => ctename);
  const hasOtherSource =
    findAll('RangeVar', fromClause).some(({ relname, alias }) => ctes.includes(relname) || alias?.colnames) ||
    [...findAll('RangeSubselect', fromClause), ...findAll('RangeFunction', fromClause)].length > 0;
  if (hasOtherSource) return undefined;
  const columns: readonly NamedColumn[] = own.flatMap((table) => withNamedColumns(table, [statement]).columns);
  const ordinary = new Set(own.flatMap(ordinaryNames));
  const names = new Set(columns.flatMap(({ calledAs = [] }) => calledAs)).difference(ordinary);
  return findOwn('ColumnRef', [fromClause, targetList, whereClause, havingClause]).find(
    ({ fields }) => fields?.length === 1 && names.has(lastName(fields)),
  );
};

/** Planned without further columns, such a name has gone to the outer query. PostgreSQL would take the nearer table. */
const checkNotOuter = (statement: ParsedStatement, tables: readonly Table[]): void => {
  for (const subquery of findAll('SelectStmt', statement.select)) {
    const reference = furtherNameIn(subquery, statement, tables);
    if (!reference) continue;
    meetsFault('hiddenNames');
    const message = `${lastName(reference.fields)} is a column of the outer query, and an attribute of the subquery's table. Write its table's name or alias before it.`;
    throw new Refusal('SqlInvalid', message, reference);
  }
};

/** Plans over the tables' ordinary columns, and failing that with the further ones too. Throws Refusal. */
export const withFurtherColumns = <Plan>(
  tables: readonly Table[],
  parse: () => readonly ParsedStatement[],
  plan: (tables: readonly Table[]) => Plan,
): Plan => {
  if (!tables.some(({ further }) => further)) return plan(tables);
  let planned: Plan;
  try {
    planned = plan(tables);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const statements = parse();
    const wider = tables.map((table) => withNamedColumns(table, statements));
    if (wider.every((table, i) => table === tables[i])) throw withAdviceOnVault(error, tables);
    checkOneVault(wider);
    return plan(wider);
  }
  for (const statement of parse()) checkNotOuter(statement, tables);
  return planned;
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
