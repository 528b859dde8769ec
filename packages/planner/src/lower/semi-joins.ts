/**
 * Joins that only ask whether a row exists. A join that multiplies rows is expensive and has a
 * limit, but analysts write it, as in a self-join for "bought X and Y". Where a SELECT ignores
 * duplicates, a table of which it uses only the subject and keys can be reduced to its distinct
 * rows first. Where rows would still multiply, any table can, and a column that is only compared
 * once is needed only for its least or greatest value.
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
import { overflowsIn } from '../algebra/product.ts';
import { answersTo, type Context } from '../bind/scope.ts';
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

/** A column that stands in one comparison and nowhere else, and the extreme that decides. */
const comparedOnce = (conditions: readonly Node[], references: readonly ColumnRef[], source: Source) => {
  const sourceReferences = references.filter((reference) => mayName(reference, source));
  return conditions.flatMap((node) => {
    const { operator = '', left = node, right = node } = binaryOperation(node) ?? {};
    const [reference, ...others] = findAll('ColumnRef', node).filter((one) => sourceReferences.includes(one));
    const side = [left, right].findIndex((operand) => reference && as('ColumnRef', operand) === reference);
    const name = lastName(reference?.fields);
    const isOnly =
      others.length === 0 && sourceReferences.filter(({ fields }) => lastName(fields) === name).length === 1;
    if (!/^[<>]=?$/.test(operator) || side < 0 || !isOnly) return [];
    return [{ name, fn: operator.startsWith('>') === (side === 0) ? 'max' : 'min' }];
  })[0];
};

const MAX_KEYS = 8;

/**
 * The SELECT with this item of FROM reduced, or as it is where that would change its meaning. With
 * `multiplies`, the item is a table whose other columns may be kept too.
 */
const reduced = (select: SelectStmt, item: Node, context: Context, multiplies = false): SelectStmt => {
  const source = planSource(item, context);
  const joins = joinsIn(select.fromClause!);
  if (source?.query.kind !== 'private' || source.table === undefined || hasOneRowPerSubject(source.query.relation))
    return select;
  const others = fromItems(select.fromClause).flatMap((other) => (other === item ? [] : [planSource(other, context)]));
  const isOwn = (node: Node): boolean =>
    findAll('SubLink', node).length === 0 &&
    findAll('ColumnRef', node).every(
      (reference) => mayName(reference, source) && !others.some((other) => mayName(reference, other)),
    );
  // WHERE applies after a LEFT JOIN has filled in NULLs, so it can't move into the right side.
  const join = joins.find(({ rarg }) => rarg === item);
  const moved = [
    ...conjuncts(join?.quals),
    ...(join?.jointype === 'JOIN_LEFT' ? [] : conjuncts(select.whereClause)),
  ].filter(isOwn);
  const kept = (node: Node | undefined): Node => allOf(conjuncts(node).filter((one) => !moved.includes(one)));
  // Find the item's columns that the rest of the SELECT still uses.
  const { fromClause, withClause: _, ...clauses } = { ...select, whereClause: kept(select.whereClause) };
  const references = findAll('ColumnRef', [clauses, joins.map(({ quals }) => kept(quals))]);
  const using = joins.flatMap(({ usingClause }) => namesOf(usingClause));
  const written = references.filter((one) => mayName(one, source)).map(({ fields }) => lastName(fields));
  const used = source.query.columns.filter((one) => [...using, ...written].some((name) => answersTo(one, name)));
  const hasStar = references.some(({ fields }) => as('A_Star', fields?.at(-1)));
  const fits = multiplies ? used.length <= MAX_KEYS : used.every(({ value }) => identifies(value));
  if (hasStar || !used.some(({ value }) => identifies(value)) || !fits) return select;
  const required = joins.every(({ jointype }) => jointype === 'JOIN_INNER')
    ? [select.whereClause, ...joins.map(({ quals }) => quals)].flatMap((node) => conjuncts(node))
    : [];
  const extreme = multiplies ? comparedOnce(required, references, source) : undefined;
  const isExtreme = (name: string): boolean => name === extreme?.name && !using.includes(name);
  const columns = used.flatMap(({ name }) => (isExtreme(name) ? [] : [columnNode(name)]));
  // Replace the item by a subquery that groups by these columns.
  const distinct = {
    targetList: used.map(({ name }) => {
      const val = isExtreme(name)
        ? { FuncCall: { funcname: nameNodes(extreme!.fn), args: [columnNode(name)] } }
        : columnNode(name);
      return { ResTarget: { name, val } };
    }),
    fromClause: [item],
    whereClause: allOf(moved),
    groupClause: columns,
  };
  const replaced = (node: Node): Node => {
    if (node === item)
      return { RangeSubselect: { subquery: { SelectStmt: distinct }, alias: { aliasname: source.table! } } };
    if (!('JoinExpr' in node)) return node;
    const { larg, rarg, quals } = node.JoinExpr;
    return {
      JoinExpr: {
        ...node.JoinExpr,
        larg: replaced(larg!),
        rarg: replaced(rarg!),
        ...(quals && { quals: kept(quals) }),
      },
    };
  };
  return { ...clauses, fromClause: fromClause!.map(replaced) };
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
  const mayHaveKeys = context.hasDeclaredKeys && !context.report.matching;
  if (mayHaveKeys && overflowsIn(fromScope(select, context).scope.relation).length === 0) return select;
  const reducedToKeys = items.reduce((current, item) => reduced(current, item, context), select);
  const tables = fromItems(reducedToKeys.fromClause).filter((item) => {
    const name = as('RangeVar', item)?.relname;
    const query = name === undefined || context.named.has(name) ? undefined : planSource(item, context)?.query;
    return query?.kind === 'private' && !query.relation.uniqueBy;
  });
  if (tables.length < 2 || context.report.matching) return reducedToKeys;
  return tables.reduce((current, item) => reduced(current, item, context, true), reducedToKeys);
};
