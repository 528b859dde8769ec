/**
 * Joins that only ask whether a row exists. A plan has no join that multiplies rows, but analysts
 * write them, as in a self-join for "bought X and Y". Where a SELECT ignores duplicates, a table
 * of which it uses only the subject and keys can be reduced to its distinct rows first.
 */
import type { ColumnRef, JoinExpr, Node, SelectStmt } from 'libpg-query';
import { as, columnNode, conjuncts, findAll, findOwn, functionName, namesOf } from '../../syntax-tree.ts';
import { aggregateCalls } from './per-person-aggregates.ts';
import { hasOneRowPerSubject } from '../algebra/relation.ts';
import type { Context } from '../bind/scope.ts';
import { fromItems, isLateral, planSource, type Source } from '../bind/sources.ts';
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

const mayName = ({ fields }: ColumnRef, source: Source | undefined): boolean => {
  const names = namesOf(fields);
  return (
    source?.query.columns.some(
      ({ name }) => name === names.at(-1) && (names.at(-2) ?? source.table) === source.table,
    ) ?? false
  );
};

const allOf = (args: readonly Node[]): Node => ({ BoolExpr: { boolop: 'AND_EXPR', args: [...args] } });

/** The SELECT with this item of FROM reduced, or as it is where that would change its meaning. */
const reduced = (select: SelectStmt, item: Node, context: Context): SelectStmt => {
  const [source, joins] = [planSource(item, context), joinsIn(select.fromClause!)];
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
  const { fromClause, withClause: _, ...clauses } = { ...select, whereClause: kept(select.whereClause) };
  const references = findAll('ColumnRef', [clauses, joins.map(({ quals }) => kept(quals))]);
  const using = joins.flatMap(({ usingClause }) => namesOf(usingClause));
  const used = source.query.columns.filter(
    ({ name }) =>
      using.includes(name) ||
      references.some((reference) => mayName(reference, source) && namesOf(reference.fields).at(-1) === name),
  );
  const hasStar = references.some(({ fields }) => as('A_Star', fields?.at(-1)));
  if (hasStar || used.length === 0 || !used.every(({ value }) => identifies(value))) return select;
  const columns = used.map(({ name }) => columnNode(name));
  const distinct = {
    targetList: columns.map((val) => ({ ResTarget: { val } })),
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

export const withSemiJoins = (select: SelectStmt, context: Context): SelectStmt => {
  const items = fromItems(select.fromClause);
  const applies =
    items.length > 1 &&
    !items.some(isLateral) &&
    joinsIn(select.fromClause!).every(isPlain) &&
    ignoresDuplicates(select, context);
  return applies ? items.reduce((current, item) => reduced(current, item, context), select) : select;
};
