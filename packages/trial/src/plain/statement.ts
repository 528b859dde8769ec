/** Takes out of a statement what only SCS has, and finds the tables and columns that it names. */
import type { Node, SelectStmt } from 'libpg-query';
import type { VaultChoice } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { findTable, takeChoices, withDeclaredMeaning } from '@scs/client/planner';
import type { Postgres } from '@scs/client/postgres';
import { as, findAll, functionName, lastName, nameNodes, rewrite, tableName, walk } from '@scs/client/syntax-tree';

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
  if (call && functionName(call) === 'sample_avg') return { FuncCall: { ...call, funcname: nameNodes('avg') } };
  if (!call || functionName(call) !== 'sample_median') return undefined;
  const order = { agg_within_group: true, agg_order: [{ SortBy: { node: call.args![0]! } }] };
  return { FuncCall: { ...call, ...order, funcname: nameNodes('percentile_cont'), args: [HALF] } };
};

const withoutBins = (node: Node): Node | undefined => {
  const call = as('FuncCall', node);
  return call && functionName(call) === 'binned' ? call.args?.[0] : undefined;
};

const numberAsText = (node: Node): Node => {
  const { ival, fval } = as('A_Const', node) ?? {};
  return (ival ?? fval) ? { A_Const: { sval: { sval: fval?.fval ?? String(ival?.ival ?? 0) } } } : node;
};

/** SCS reads `code = 250` as `code = '250'` if the column is a text. */
const withQuotedCodes = (select: SelectStmt, tables: readonly Table[]): SelectStmt =>
  rewrite(select, (node) => {
    const comparison = as('A_Expr', node);
    const name = lastName(as('ColumnRef', comparison?.lexpr)?.fields);
    if (!tables.some(({ columns }) => columns.some((one) => one.name === name && one.type === 'text')))
      return undefined;
    const items = as('List', comparison?.rexpr)?.items;
    return (
      comparison?.rexpr && {
        A_Expr: {
          ...comparison,
          rexpr: items ? { List: { items: items.map(numberAsText) } } : numberAsText(comparison.rexpr),
        },
      }
    );
  });

/** Whether a column can matter without being named, as in SELECT DISTINCT *. */
const readsUnnamedColumns = (select: SelectStmt): boolean => {
  const has = (...keys: string[]): boolean => walk(select).some((node) => keys.some((key) => key in node));
  const renamesTable = findAll('RangeVar', select).some(({ alias }) => alias?.colnames);
  return renamesTable || has('isNatural') || (has('A_Star') && has('distinctClause', 'colnames', 'aliascolnames'));
};

/** `text` is one statement that the planner has accepted. */
export const plainStatement = (text: string, tables: readonly Table[], postgres: Postgres): PlainStatement => {
  const given = as('SelectStmt', postgres.parse(text)[0]?.stmt)!;
  const { tree, choices } = takeChoices(given);
  const reads = new Map<string, TableRead>();
  const asWritten = rewrite(rewrite(tree, withoutBins), plainAggregate);
  const renamed = rewrite(withDeclaredMeaning(asWritten, tables, postgres).select, (node) => {
    const range = as('RangeVar', node);
    const table = range && findTable(tableName(range), tables);
    if (!range || typeof table !== 'object') return undefined;
    const choice = choices.get(range.location ?? 0);
    const name = choice ? `chosen_${range.location}` : tableName(range);
    reads.set(name, { name, table, choice });
    if (name === range.relname) return undefined;
    return { RangeVar: { relname: name, inh: true, alias: range.alias ?? { aliasname: range.relname! } } };
  });
  const read = [...reads.values()].map(({ table }) => table);
  const select = withQuotedCodes(renamed, read);
  const person = read.find(({ subject }) => subject)?.subject;
  const names = new Set(findAll('String', [given, select]).map(({ sval }) => sval));
  const options = new Set(findAll('NamedArgExpr', given).map(({ name }) => name));
  const needsAll = readsUnnamedColumns(select);
  return {
    text: JSON.stringify(select) === JSON.stringify(given) ? text : postgres.deparse({ SelectStmt: select }),
    select,
    asWritten,
    reads: [...reads.values()],
    needsColumn: (name) => needsAll || names.has(name),
    ownWords: [
      names.has('subject') && person !== undefined && `subject, which stands for ${person}`,
      names.has('vault') &&
        read.every(({ columns }) => columns.every(({ name }) => name !== 'vault')) &&
        'the column vault',
      names.has('sample_avg') && 'sample_avg, whose truth is that of avg',
      names.has('sample_median') && 'sample_median, whose truth is that of percentile_cont(0.5)',
      findAll('FuncCall', given).some((call) => functionName(call) === 'binned') && 'binned, whose truth has no bins',
      options.has('vaults') && 'vaults =>, whose truth is that of the chosen Vaults',
      options.has('events') && 'events =>, which does not limit the truth',
    ].filter((word) => word !== false),
  };
};
