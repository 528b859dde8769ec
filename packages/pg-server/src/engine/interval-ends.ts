/**
 * low(x) and high(x) select the ends of a number's interval. The question holds x in their place,
 * and the server picks the end from the answer. noise_only(x) and clipped(x) work in the same way.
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

/**
 * Takes the calls out of one SELECT, and returns its columns. `inner` are the columns of the
 * layer's subquery.
 */
const takeFromLayer = (inner: readonly Column[], layer: SelectStmt): Column[] => {
  const used: unknown[] = [layer.whereClause, layer.groupClause, layer.havingClause, layer.windowClause];
  const columns = targetsOf(layer).flatMap((target): Column[] => {
    const name = outputName(target);
    const end = endOf(target.val);
    const fields = as('ColumnRef', target.val)?.fields;
    if (fields && lastName(fields) === '*') return inner.length > 0 ? [...inner] : [{ name, end: undefined }];
    if (fields) return [{ name, end: inner.find((column) => column.name === lastName(fields))?.end }];
    if (end) Object.assign(target, { name, val: as('FuncCall', target.val)!.args![0] });
    used.push(target.val);
    return [{ name, end }];
  });
  // A tool sorts by its first measure, even if that is an end. The number itself decides then.
  for (const item of (layer.sortClause ?? []).map((node) => as('SortBy', node)!))
    if (endOf(item.node)) item.node = as('FuncCall', item.node)!.args![0]!;
  const ends = inner.filter(({ end }) => end).map(({ name }) => name);
  if (columnsNamedIn(used).some((name) => ends.includes(name))) throw misplaced();
  return columns;
};

/** Takes the calls out of the tree, and gives each column's end. Throws SqlStateError. */
export const takeIntervalEnds = (select: SelectStmt): (IntervalEnd | undefined)[] => {
  const hasCall = (): boolean => findAll('FuncCall', select).some((call) => endOf({ FuncCall: call }));
  if (!hasCall()) return [];
  const columns = layersOf(select).reduceRight<Column[]>(takeFromLayer, []);
  // Both hide which column of the answer an end belongs to.
  const isRenamed = findAll('RangeSubselect', select).some(({ alias }) => alias?.colnames);
  if (hasCall() || isRenamed || columns.some(({ name }) => name === '*')) throw misplaced();
  return columns.map(({ end }) => end);
};
