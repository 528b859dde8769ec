/**
 * Rewrites joins that only ask whether a row exists, such as a self-join for "bought X and Y". A
 * join that multiplies rows is expensive, and limits each row's matches. If a SELECT ignores
 * duplicates, its tables can be reduced to their distinct rows first:
 * 1. Each table of which it uses only the subject and keys is reduced.
 * 2. If two tables still have several rows per person, they are reduced with their other columns
 *    too. A column that is used in just one inequality keeps only its least or greatest value.
 */
import type { ColumnRef, JoinExpr, Node, SelectStmt } from 'libpg-query';
import {
  allOf,
  as,
  binaryOperation,
  columnNode,
  conjuncts,
  findAll,
  findOwn,
  fromItems,
  functionName,
  lastName,
  nameNodes,
  namesOf,
} from '../postgres/syntax-tree.ts';
import { fromScope } from './from-clause.ts';
import { aggregateCalls } from './per-person-aggregates.ts';
import { hasOneRowPerSubject } from '../algebra/relation.ts';
import { overflowsIn } from '../algebra/overflows.ts';
import { answersTo, type Binding, type Context } from '../bind/scope.ts';
import { isLateral, planSource, type Source } from '../bind/sources.ts';
import { identifies } from '../algebra/value.ts';

const ignoresDuplicates = (select: SelectStmt, { postgres }: Context): boolean => {
  const { targetList, havingClause, sortClause, windowClause, groupClause, distinctClause } = select;
  const calls = aggregateCalls([targetList, havingClause, sortClause, windowClause], postgres);
  if (calls.length === 0 && !groupClause)
    return distinctClause !== undefined && !findOwn('FuncCall', targetList).some(({ over }) => over);
  return calls.every((call) => call.agg_distinct ?? /^(min|max|bool_or|bool_and|every)$/.test(functionName(call)));
};

const joinsIn = (nodes: readonly Node[]): JoinExpr[] =>
  nodes.flatMap((node) =>
    'JoinExpr' in node ? [node.JoinExpr, ...joinsIn([node.JoinExpr.larg!, node.JoinExpr.rarg!])] : [],
  );

const isPlain = ({ jointype, isNatural, alias, rarg }: JoinExpr): boolean =>
  (jointype === 'JOIN_INNER' || jointype === 'JOIN_LEFT') && !isNatural && !alias && !as('JoinExpr', rarg);

const columnNamed = (name: string | undefined, source: Source | undefined): string | undefined =>
  source?.query.columns.find((one) => ('value' in one ? answersTo(one, name) : one.name === name))?.name;

const mayName = ({ fields }: ColumnRef, source: Source | undefined): boolean => {
  const names = namesOf(fields);
  return columnNamed(names.at(-1), source) !== undefined && (names.at(-2) ?? source?.table) === source?.table;
};

/** A column of which only the least or the greatest value matters. */
interface Extreme {
  readonly name: string;
  readonly fn: 'min' | 'max';
}

/**
 * Finds a column that stands in one comparison and nowhere else. Some row has `x > y` exactly if
 * the greatest x has. `references` are all mentions of the table's columns.
 */
const comparedOnce = (select: SelectStmt, references: readonly ColumnRef[]): Extreme | undefined => {
  const joins = joinsIn(select.fromClause!);
  if (joins.some(({ jointype }) => jointype !== 'JOIN_INNER')) return undefined;
  const conditions = [select.whereClause, ...joins.map(({ quals }) => quals)].flatMap((node) => conjuncts(node));
  for (const node of conditions) {
    const comparison = binaryOperation(node);
    if (!comparison || !['<', '<=', '>', '>='].includes(comparison.operator)) continue;
    const [reference, second] = findAll('ColumnRef', node).filter((one) => references.includes(one));
    if (!reference || second) continue;
    const name = lastName(reference.fields);
    if (references.filter(({ fields }) => lastName(fields) === name).length !== 1) continue;
    const isLeftGreater = comparison.operator.startsWith('>');
    if (as('ColumnRef', comparison.left) === reference) return { name, fn: isLeftGreater ? 'max' : 'min' };
    if (as('ColumnRef', comparison.right) === reference) return { name, fn: isLeftGreater ? 'min' : 'max' };
  }
  return undefined;
};

/** The conditions of ON and WHERE that read this item alone, and can move into its subquery. */
const movableConditions = (select: SelectStmt, item: Node, source: Source, context: Context): Node[] => {
  const others = fromItems(select.fromClause)
    .filter((other) => other !== item)
    .map((other) => planSource(other, context));
  const isOwn = (reference: ColumnRef): boolean =>
    mayName(reference, source) && !others.some((other) => mayName(reference, other));
  const join = joinsIn(select.fromClause!).find(({ rarg }) => rarg === item);
  // WHERE applies after a LEFT JOIN has filled in NULLs, so it can't move into the right side.
  const where = join?.jointype === 'JOIN_LEFT' ? [] : conjuncts(select.whereClause);
  return [...conjuncts(join?.quals), ...where].filter(
    (node) => findAll('SubLink', node).length === 0 && findAll('ColumnRef', node).every(isOwn),
  );
};

const without = (condition: Node | undefined, moved: readonly Node[]): Node =>
  allOf(conjuncts(condition).filter((one) => !moved.includes(one)));

/** Builds `SELECT columns FROM item WHERE conditions GROUP BY columns`, aggregating `extreme`. */
const distinctRows = (
  item: Node,
  columns: readonly Binding[],
  conditions: readonly Node[],
  extreme: Extreme | undefined,
): SelectStmt => {
  const valueOf = (name: string): Node => {
    if (!extreme || name !== extreme.name) return columnNode(name);
    return { FuncCall: { funcname: nameNodes(extreme.fn), args: [columnNode(name)] } };
  };
  return {
    targetList: columns.map(({ name }) => ({ ResTarget: { name, val: valueOf(name) } })),
    fromClause: [item],
    whereClause: allOf(conditions),
    groupClause: columns.filter(({ name }) => name !== extreme?.name).map(({ name }) => columnNode(name)),
  };
};

/** Replaces the item in a tree of joins, and takes the moved conditions out of each ON. */
const replaceItem = (node: Node, item: Node, replacement: Node, moved: readonly Node[]): Node => {
  if (node === item) return replacement;
  if (!('JoinExpr' in node)) return node;
  const join = { ...node.JoinExpr };
  join.larg = replaceItem(join.larg!, item, replacement, moved);
  join.rarg = replaceItem(join.rarg!, item, replacement, moved);
  if (join.quals) join.quals = without(join.quals, moved);
  return { JoinExpr: join };
};

/** The columns that a reduced item may keep: only its subject and keys, or others too. */
type KeptColumns = 'keys' | 'any';
const MAX_KEPT_COLUMNS = 8;

const mayKeep = (columns: readonly Binding[], kept: KeptColumns): boolean => {
  if (!columns.some(({ value }) => identifies(value))) return false;
  // A long text can't be grouped by.
  if (columns.some(({ value }) => value.source?.attribute.long)) return false;
  return kept === 'any' ? columns.length <= MAX_KEPT_COLUMNS : columns.every(({ value }) => identifies(value));
};

/** The SELECT with this item of FROM reduced, or as it is where that would change its meaning. */
const reduced = (select: SelectStmt, item: Node, context: Context, kept: KeptColumns): SelectStmt => {
  const source = planSource(item, context);
  if (source?.query.kind !== 'private' || source.table === undefined || hasOneRowPerSubject(source.query.relation))
    return select;
  const moved = movableConditions(select, item, source, context);
  const { fromClause, withClause: _, ...clauses } = select;
  clauses.whereClause = without(select.whereClause, moved);

  // Find the item's columns that the rest of the SELECT still uses.
  const joins = joinsIn(fromClause!);
  const references = findAll('ColumnRef', [clauses, joins.map(({ quals }) => without(quals, moved))]);
  if (references.some(({ fields }) => as('A_Star', fields?.at(-1)))) return select;
  const ownReferences = references.filter((reference) => mayName(reference, source));
  const using = joins.flatMap(({ usingClause }) => namesOf(usingClause));
  const usedNames = [...using, ...ownReferences.map(({ fields }) => lastName(fields))];
  const used = source.query.columns.filter((column) => usedNames.some((name) => answersTo(column, name)));
  if (!mayKeep(used, kept)) return select;

  // Replace the item by a subquery that groups by these columns.
  const compared = kept === 'any' ? comparedOnce(select, ownReferences) : undefined;
  const extreme = compared && !using.includes(compared.name) ? compared : undefined;
  const subquery = { SelectStmt: distinctRows(item, used, moved, extreme) };
  const replacement = { RangeSubselect: { subquery, alias: { aliasname: source.table } } };
  return { ...clauses, fromClause: fromClause!.map((node) => replaceItem(node, item, replacement, moved)) };
};

/** Whether the item is a table of the catalogue that may have several rows of a person. */
const isMultiplyingTable = (item: Node, context: Context): boolean => {
  const name = as('RangeVar', item)?.relname;
  if (name === undefined || context.named.has(name)) return false;
  const query = planSource(item, context)?.query;
  return query?.kind === 'private' && !query.relation.uniqueBy;
};

/** Reduces the items of FROM as the top of this file says, where that keeps the meaning. */
export const withSemiJoins = (select: SelectStmt, context: Context): SelectStmt => {
  const items = fromItems(select.fromClause);
  const applies =
    items.length > 1 &&
    !items.some(isLateral) &&
    joinsIn(select.fromClause!).every(isPlain) &&
    ignoresDuplicates(select, context);
  if (!applies) return select;
  // With declared keys, the join may need no limit that can cut rows. Then it stays as written.
  const mayHaveKeys = context.hasDeclaredKeys && !context.report.matching;
  if (mayHaveKeys && overflowsIn(fromScope(select, context).scope.relation).length === 0) return select;

  let result = select;
  for (const item of items) result = reduced(result, item, context, 'keys');
  const tables = fromItems(result.fromClause).filter((item) => isMultiplyingTable(item, context));
  if (tables.length < 2 || context.report.matching) return result;
  for (const table of tables) result = reduced(result, table, context, 'any');
  return result;
};
