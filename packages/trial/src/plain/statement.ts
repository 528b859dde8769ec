/**
 * Rewrites a statement of SCS as plain SQL, and finds the tables and columns that it names. The
 * plain statement gives the truth: the exact result with which a trial compares SCS's result.
 */
import type { Node, SelectStmt } from 'libpg-query';
import type { VaultChoice } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { findTable, identifierIn, takeChoices, withDeclaredMeaning, withPlainIdentifier } from '@scs/client/planner';
import type { Postgres } from '@scs/client/postgres';
import {
  as,
  columnNode,
  findAll,
  fromItems,
  functionName,
  lastName,
  nameNodes,
  rewrite,
  tableName,
  walk,
} from '@scs/client/syntax-tree';

export interface TableRead {
  /** The name under which the plain statement reads it. */
  readonly name: string;
  readonly table: Table;
  readonly choice: VaultChoice | undefined;
}

export interface PlainStatement {
  /** The user's own text, unless something had to be rewritten. */
  readonly text: string;
  readonly select: SelectStmt;
  /** The statement for the user's database, which has the declared types itself. */
  readonly asWritten: SelectStmt;
  readonly reads: readonly TableRead[];
  readonly needsColumn: (name: string) => boolean;
  /** The words that only SCS has, each with what the truth makes of it. */
  readonly ownWords: readonly string[];
}

const HALF: Node = { A_Const: { fval: { fval: '0.5' } } };

/** Replaces sample_avg and sample_median by their counterparts in plain SQL. */
const plainAggregate = (node: Node): Node | undefined => {
  const call = as('FuncCall', node);
  if (!call) return undefined;
  if (functionName(call) === 'sample_avg') return { FuncCall: { ...call, funcname: nameNodes('avg') } };
  if (functionName(call) !== 'sample_median') return undefined;
  const order = { agg_within_group: true, agg_order: [{ SortBy: { node: call.args![0]! } }] };
  return { FuncCall: { ...call, ...order, funcname: nameNodes('percentile_cont'), args: [HALF] } };
};

const withoutBins = (node: Node): Node | undefined => {
  const call = as('FuncCall', node);
  return call && functionName(call) === 'binned' ? call.args?.[0] : undefined;
};

const numberAsText = (node: Node): Node => {
  const { ival, fval } = as('A_Const', node) ?? {};
  if (!ival && !fval) return node;
  const text = fval?.fval ?? String(ival?.ival ?? 0);
  return { A_Const: { sval: { sval: text } } };
};

/** SCS reads `code = 250` as `code = '250'` if the column is a text. */
const withQuotedCodes = (select: SelectStmt, tables: readonly Table[]): SelectStmt =>
  rewrite(select, (node) => {
    const comparison = as('A_Expr', node);
    if (!comparison?.rexpr) return undefined;
    const name = lastName(as('ColumnRef', comparison.lexpr)?.fields);
    const isText = tables.some(({ columns }) =>
      columns.some((column) => column.name === name && column.type === 'text'),
    );
    if (!isText) return undefined;
    const items = as('List', comparison.rexpr)?.items;
    const rexpr: Node = items ? { List: { items: items.map(numberAsText) } } : numberAsText(comparison.rexpr);
    return { A_Expr: { ...comparison, rexpr } };
  });

/** SCS takes a bare `vault` over several tables of people, which plain SQL finds ambiguous. */
const withSharedVault = (statement: SelectStmt, reads: readonly TableRead[]): SelectStmt => {
  const ofPeople = new Set(reads.flatMap(({ name, table }) => (table.withoutPeople ? [] : name)));
  const isBare = (node: Node | undefined): boolean => {
    const fields = as('ColumnRef', node)?.fields;
    return fields?.length === 1 && lastName(fields) === 'vault';
  };
  const qualified = (select: SelectStmt): SelectStmt => {
    const args = fromItems(select.fromClause)
      .flatMap((item) => as('RangeVar', item) ?? [])
      .filter(({ relname }) => ofPeople.has(relname!))
      .map(({ alias, relname }) => columnNode(alias?.aliasname ?? relname!, 'vault'));
    const shared: Node = { CoalesceExpr: { args } };
    return rewrite(select, (node) => {
      if ('SelectStmt' in node) return { SelectStmt: qualified(node.SelectStmt) };
      if (args.length < 2) return undefined;
      if (isBare(as('ResTarget', node)?.val))
        return { ResTarget: { name: 'vault', ...as('ResTarget', node), val: shared } };
      return isBare(node) ? shared : undefined;
    });
  };
  const isOwnName = findAll('ResTarget', statement).some(({ name, val }) => name === 'vault' && !isBare(val));
  const isTaken = isOwnName || reads.some(({ table }) => table.columns.some(({ name }) => name === 'vault'));
  return isTaken ? statement : qualified(statement);
};

/** Whether a column can matter without being named, as in SELECT DISTINCT *. */
const readsUnnamedColumns = (select: SelectStmt): boolean => {
  const has = (...keys: string[]): boolean => walk(select).some((node) => keys.some((key) => key in node));
  const renamesTable = findAll('RangeVar', select).some(({ alias }) => alias?.colnames);
  return renamesTable || has('isNatural') || (has('A_Star') && has('distinctClause', 'colnames', 'aliascolnames'));
};

/**
 * Finds the tables that the statement reads, and gives each read a name without a schema. A read
 * with a choice of Vaults gets a name of its own. `choices` go by a table's location in the text.
 */
const nameReads = (
  select: SelectStmt,
  tables: readonly Table[],
  choices: ReadonlyMap<number, VaultChoice>,
): { renamed: SelectStmt; reads: TableRead[] } => {
  const reads = new Map<string, TableRead>();
  const renamed = rewrite(select, (node) => {
    const range = as('RangeVar', node);
    if (!range) return undefined;
    const table = findTable(tableName(range), tables);
    // For another name, such as that of a WITH query, `findTable` returns a message.
    if (typeof table === 'string') return undefined;
    const choice = choices.get(range.location ?? 0);
    const name = choice ? `chosen_${range.location}` : tableName(range);
    reads.set(name, { name, table, choice });
    if (name === range.relname) return undefined;
    return { RangeVar: { relname: name, inh: true, alias: range.alias ?? { aliasname: range.relname! } } };
  });
  return { renamed, reads: [...reads.values()] };
};

const ownWordsIn = (given: SelectStmt, names: ReadonlySet<string | undefined>, tables: readonly Table[]): string[] => {
  const person = tables.find(({ subject }) => subject)?.subject;
  const hasVaultColumn = tables.some(({ columns }) => columns.some(({ name }) => name === 'vault'));
  const hasBins = findAll('FuncCall', given).some((call) => functionName(call) === 'binned');
  const options = new Set(findAll('NamedArgExpr', given).map(({ name }) => name));

  const words: string[] = [];
  if (names.has('subject') && person !== undefined) words.push(`subject, which stands for ${person}`);
  if (names.has('vault') && !hasVaultColumn) words.push('the column vault');
  if (names.has('sample_avg')) words.push('sample_avg, whose truth is that of avg');
  if (names.has('sample_median')) words.push('sample_median, whose truth is that of percentile_cont(0.5)');
  if (hasBins) words.push('binned, whose truth has no bins');
  if (options.has('vaults')) words.push('vaults =>, whose truth is that of the chosen Vaults');
  if (options.has('events')) words.push('events =>, which does not limit the truth');
  return words;
};

/** `text` is one statement that the planner has accepted. */
export const plainStatement = (text: string, tables: readonly Table[], postgres: Postgres): PlainStatement => {
  const given = as('SelectStmt', postgres.parse(text)[0]?.stmt)!;
  const { tree, choices } = takeChoices(given);
  const asWritten = rewrite(rewrite(tree, withoutBins), plainAggregate);
  const typed = withDeclaredMeaning(asWritten, tables, postgres).select;
  // The pooled rows hold an identifier's digest, as the Vaults do.
  const identifier = identifierIn(typed, tables);
  const { renamed, reads } = nameReads(
    identifier ? withPlainIdentifier(typed, identifier, tables) : typed,
    tables,
    choices,
  );
  const readTables = reads.map(({ table }) => table);
  const select = withSharedVault(withQuotedCodes(renamed, readTables), reads);

  const names = new Set(findAll('String', [given, select]).map(({ sval }) => sval));
  const needsAll = readsUnnamedColumns(select);
  return {
    text: JSON.stringify(select) === JSON.stringify(given) ? text : postgres.deparse({ SelectStmt: select }),
    select,
    asWritten,
    reads,
    needsColumn: (name) => needsAll || names.has(name),
    ownWords: ownWordsIn(given, names, readTables),
  };
};
