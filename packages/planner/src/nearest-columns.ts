/** Suggests statements that keep a refused join, and give up only the columns that it can't have. */
import type { FuncCall, Node, SelectStmt } from 'libpg-query';
import type { Table } from '@scs/protocol/sql';
import {
  as,
  findAll,
  findOwn,
  functionName,
  integerNode,
  lastName,
  nameNodes,
  targetsOf,
  walk,
} from './postgres/syntax-tree.ts';
import type { Refusal } from './refusal.ts';

interface Setting {
  readonly tables: readonly Table[];
  readonly parse: (sql: string) => SelectStmt;
}

const extremesIn = (tree: unknown): FuncCall[] =>
  findOwn('FuncCall', tree).filter((call) => /^(min|max)$/.test(functionName(call)) && call.args && !call.over);
const extremesOf = ({ targetList, havingClause, sortClause }: SelectStmt): FuncCall[] =>
  extremesIn([targetList, havingClause, sortClause]);

/** Takes the 1st and the 99th percentile for the minimum and the maximum. */
const takePercentiles = (select: SelectStmt, { parse }: Setting): void => {
  for (const call of extremesOf(select)) {
    const fraction = functionName(call) === 'min' ? 0.01 : 0.99;
    const [percentile] = findAll('FuncCall', parse(`SELECT percentile_cont(${fraction}) WITHIN GROUP (ORDER BY x)`));
    as('SortBy', percentile!.agg_order![0])!.node = call.args![0]!;
    Object.assign(call, percentile);
  }
};

/** Bands of a number have the same order by its mean as by its extremes. */
const sortByMeans = ({ sortClause }: SelectStmt): void => {
  for (const call of extremesIn(sortClause)) call.funcname = nameNodes('avg');
};

/** Drops expressions from the columns, GROUP BY and ORDER BY, and renumbers the rest. */
const drop = (select: SelectStmt, isDropped: (expression: Node) => boolean): void => {
  const targets = targetsOf(select);
  const kept = targets.filter(({ val }) => !isDropped(val!));
  const remaining = (node: Node): Node[] => {
    const place = as('A_Const', node)?.ival?.ival;
    const name = lastName(as('ColumnRef', node)?.fields);
    const target = place ? targets[place - 1] : targets.find((one) => one.name === name);
    if (isDropped(target?.val ?? node)) return [];
    return [place && target ? integerNode(kept.indexOf(target) + 1) : node];
  };
  const { groupClause = [], sortClause = [] } = select;
  select.targetList = kept.map((ResTarget) => ({ ResTarget }));
  select.groupClause = groupClause.flatMap(remaining);
  select.sortClause = sortClause
    .map((item) => as('SortBy', item)!)
    .flatMap((item) => remaining(item.node!).map((node) => ({ SortBy: { ...item, node } })));
  if (select.groupClause.length === 0) delete select.groupClause;
  if (select.sortClause.length === 0) delete select.sortClause;
};

/** Whether the expression reads a decimal column, and sums up nothing. */
const isSingleDecimal = (expression: Node, { tables }: Setting): boolean => {
  const decimals = tables.flatMap(({ columns }) => columns).filter(({ type }) => type === 'decimal');
  return (
    !findOwn('FuncCall', expression).some((call) => /^(count|sum|avg)$/.test(functionName(call))) &&
    findOwn('ColumnRef', expression).some(({ fields }) => decimals.some(({ name }) => name === lastName(fields)))
  );
};

/** The nearest first. None, unless the refusal is of a minimum, a maximum or a decimal. */
export const withOtherColumns = (given: SelectStmt, { location, detail }: Refusal, setting: Setting): SelectStmt[] => {
  // Only the SELECT with the refused call changes, because the extremes of a person's own rows can stay.
  const isRefused = (node: object): node is SelectStmt => extremesOf(node).some((call) => call.location === location);
  const changed = (change: (select: SelectStmt) => void): SelectStmt => {
    const copy = structuredClone(given);
    change(walk(copy).find(isRefused) ?? copy);
    return copy;
  };
  if (detail?.kind === 'singleDecimals')
    return [changed((select) => drop(select, (node) => isSingleDecimal(node, setting)))];
  if (!walk(given).some(isRefused)) return [];
  return [
    changed(sortByMeans),
    changed((select) => takePercentiles(select, setting)),
    changed((select) => drop(select, (node) => extremesIn(node).length > 0)),
  ];
};
