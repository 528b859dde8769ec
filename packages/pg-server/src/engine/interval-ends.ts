/**
 * low(x) and high(x) select the ends of a number's interval. The question holds x in their place,
 * and the server picks the end from the answer. noise_only(x) and clipped(x) work in the same way.
 *
 * For example, SELECT brand, low(avg(spend)) is asked as SELECT brand, avg(spend) AS low, with the
 * ends [undefined, 'low']. Each of several nested SELECTs is called a layer here.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { as, findAll, functionName, lastName, outputName, targetsOf } from '@scs/client/syntax-tree';
import { sqlError } from '../wire/errors.ts';
import { INTERVAL_ENDS, type IntervalEnd } from './calls.ts';
import { columnsNamedIn, layersOf } from './trees.ts';

interface Column {
  readonly name: string;
  readonly end: IntervalEnd | undefined;
}

const endOf = (node: Node | undefined): IntervalEnd | undefined => {
  const call = as('FuncCall', node);
  return call?.args?.length === 1 ? INTERVAL_ENDS.find((end) => end === functionName(call)) : undefined;
};

const misplaced = (): Error =>
  sqlError(
    'featureNotSupported',
    'low() and high() can only be selected as they are, also through a subquery. Nothing can be computed from them.',
    'Put the whole expression inside, as in low(sum(spend) / 100.0).',
  );

const argumentOf = (call: Node | undefined): Node => as('FuncCall', call)!.args![0]!;

/** The columns that a name or a star selects. They keep the ends that they have in the subquery. */
const passedColumns = (name: string, selected: string, subqueryColumns: readonly Column[]): readonly Column[] => {
  if (selected === '*') return subqueryColumns.length > 0 ? subqueryColumns : [{ name, end: undefined }];
  return [{ name, end: subqueryColumns.find((column) => column.name === selected)?.end }];
};

/**
 * Replaces ORDER BY low(x) by ORDER BY x. Dashboards sort by their first measure, even if that is
 * an interval's end.
 */
const takeFromOrderBy = ({ sortClause = [] }: SelectStmt): void => {
  for (const item of sortClause.map((node) => as('SortBy', node)!))
    if (endOf(item.node)) item.node = argumentOf(item.node);
};

/** Takes the calls out of one SELECT, and returns its columns. */
const takeFromLayer = (layer: SelectStmt, subqueryColumns: readonly Column[]): Column[] => {
  const computations: unknown[] = [layer.whereClause, layer.groupClause, layer.havingClause, layer.windowClause];
  const columns: Column[] = [];
  for (const target of targetsOf(layer)) {
    const name = outputName(target);
    const fields = as('ColumnRef', target.val)?.fields;
    if (fields) {
      columns.push(...passedColumns(name, lastName(fields), subqueryColumns));
      continue;
    }
    const end = endOf(target.val);
    if (end) {
      target.name = name;
      target.val = argumentOf(target.val);
    }
    computations.push(target.val);
    columns.push({ name, end });
  }
  takeFromOrderBy(layer);
  const namesOfEnds = subqueryColumns.filter(({ end }) => end).map(({ name }) => name);
  if (columnsNamedIn(computations).some((name) => namesOfEnds.includes(name))) throw misplaced();
  return columns;
};

/** Takes the calls out of the tree, and gives each column's end. Throws SqlStateError. */
export const takeIntervalEnds = (select: SelectStmt): (IntervalEnd | undefined)[] => {
  const hasCall = (): boolean => findAll('FuncCall', select).some((call) => endOf({ FuncCall: call }));
  if (!hasCall()) return [];
  let columns: Column[] = [];
  for (const layer of layersOf(select).toReversed()) columns = takeFromLayer(layer, columns);
  // Renamed columns and a star both hide which column of the answer an end belongs to.
  const isRenamed = findAll('RangeSubselect', select).some(({ alias }) => alias?.colnames);
  if (hasCall() || isRenamed || columns.some(({ name }) => name === '*')) throw misplaced();
  return columns.map(({ end }) => end);
};
