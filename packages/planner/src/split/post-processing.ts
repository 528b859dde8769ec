/**
 * The post-processing. PostgreSQL runs it as written, so this only puts the subqueries' cells in
 * place, and traces which columns hold noise.
 */
import type { ColumnRef, Node, SelectStmt } from 'libpg-query';
import {
  as,
  binaryOperation,
  findAll,
  findOwn,
  fromItems,
  functionName,
  integerNode,
  nameNodes,
  namesOf,
  outputName,
  rewrite,
  targetsOf,
} from '../postgres/syntax-tree.ts';
import type { MeasureReference, OutputColumn } from '../model.ts';
import { aggregateCalls } from '../lower/per-person-aggregates.ts';
import { Refusal } from '../refusal.ts';
import type { Context, PublicQuery, PublicSource, Query } from '../bind/scope.ts';
import { notAlongLink, withoutPeople } from '../bind/links.ts';
import { planSource, renamed } from '../bind/sources.ts';

export const requirePublic = (query: Query, at: object | undefined): PublicQuery => {
  if (query.kind === 'public') return query;
  const message = query.columns.some(({ value }) => value.type === 'subject')
    ? 'This gives rows of single people, and only aggregates across people can be shown. Put it into a subquery, and select count(*), sum(...) or avg(...) from it.'
    : 'This gives rows of single people, and only aggregates across people can be shown. Select count(*), sum(...) or avg(...), with GROUP BY for other columns.';
  throw new Refusal('SqlShowsRows', message, at);
};

const findColumn = (reference: ColumnRef, sources: readonly PublicSource[]): Omit<OutputColumn, 'name'> => {
  const names = namesOf(reference.fields);
  const candidates = sources.filter(({ table }) => names.length === 1 || table === names.at(-2));
  const found = candidates.flatMap(({ columns }) => columns).find(({ name }) => name === names.at(-1));
  if (found) return found;
  // The reference may be to a whole row, or to a column of a function.
  const rows = sources
    .filter(({ table }) => table === names[0])
    .flatMap(({ columns }) => (names.length === 1 || names[1] === '*' ? columns : []));
  return {
    measures: [...rows, ...candidates.flatMap(({ unnamed }) => unnamed ?? [])].flatMap(({ measures }) => measures),
    direct: false,
  };
};

const distinct = (references: readonly MeasureReference[]): MeasureReference[] => [
  ...new Map(references.map((one) => [one.measure, one])).values(),
];

/** A column that shows the values of any of these, as after UNION. */
export const mergedColumn = (name: string, columns: readonly Omit<OutputColumn, 'name'>[]): OutputColumn => {
  const noised = columns.filter(({ measures }) => measures.length > 0);
  const units = new Set(noised.map(({ unit }) => unit));
  return {
    name,
    measures: distinct(columns.flatMap(({ measures }) => measures)),
    direct: columns.every(({ direct }) => direct) && (noised.length === 0 || noised.length === columns.length),
    unit: units.size === 1 ? [...units][0] : undefined,
  };
};

const KEEPS_UNIT = /^(sum|avg|min|max|round|abs|floor|ceil|trunc|lag|lead|first_value|last_value)$/;

/** Traces the expressions of one SELECT. */
const tracer = (select: SelectStmt, sources: readonly PublicSource[], context: Context) => {
  const { postgres, selection } = context;
  const groups = targetsOf(select).filter((target) => aggregateCalls(target, postgres).length === 0);
  const conditions = [
    select.whereClause,
    findOwn('JoinExpr', select.fromClause).map(({ quals }) => quals),
    select.groupClause && [select.groupClause, groups],
  ];
  const subqueries = new Map<Node, PublicQuery>();
  const subquery = (node: Node): PublicQuery => {
    if (!subqueries.has(node))
      subqueries.set(
        node,
        requirePublic(context.planQuery(as('SelectStmt', node)!, { ...context, outer: sources }), node),
      );
    return subqueries.get(node)!;
  };
  const measuresIn = (tree: unknown): MeasureReference[] =>
    [
      ...findOwn('ColumnRef', tree).flatMap((reference) => findColumn(reference, sources)),
      ...findOwn('SubLink', tree).flatMap((link) => subquery(link.subselect!).columns),
    ].flatMap(({ measures }) => measures);
  const unitOf = (node: Node | undefined): string | undefined => {
    if (!node) return undefined;
    if ('ColumnRef' in node) return findColumn(node.ColumnRef, sources).unit;
    if ('TypeCast' in node) return unitOf(node.TypeCast.arg);
    if ('CoalesceExpr' in node) return unitOf(node.CoalesceExpr.args![0]);
    if ('FuncCall' in node)
      return KEEPS_UNIT.test(functionName(node.FuncCall)) ? unitOf(node.FuncCall.args?.[0]) : undefined;
    const { operator, left, right } = binaryOperation(node) ?? {};
    return (operator === '+' || operator === '-') && unitOf(left) === unitOf(right) ? unitOf(left) : undefined;
  };
  const trace = (name: string, node: Node): OutputColumn => {
    if ('ColumnRef' in node) return { ...findColumn(node.ColumnRef, sources), name };
    const scalar =
      as('SubLink', node)?.subLinkType === 'EXPR_SUBLINK'
        ? subquery(as('SubLink', node)!.subselect!).columns[0]
        : undefined;
    if (scalar) return { ...scalar, name };
    // A count or a rank depends on noise also through the conditions that chose its rows.
    const aggregates = aggregateCalls(node, postgres).length > 0;
    const spansRows = aggregates || findOwn('FuncCall', node).some(({ over }) => over);
    const inherited = aggregates ? selection.measures : [];
    if (inherited.length > 0) selection.isAggregated = true;
    const measures = distinct([...measuresIn([node, spansRows && [conditions, select.windowClause]]), ...inherited]);
    const keys = findOwn('ColumnRef', node).map((reference) => findColumn(reference, sources).key);
    return {
      name,
      measures,
      direct: false,
      unit: unitOf(node),
      key: measures.length === 0 && keys.length === 1 ? keys[0] : undefined,
    };
  };
  const isCut = select.limitCount ?? select.limitOffset ?? select.distinctClause;
  const choosing = [conditions, select.havingClause, isCut && [select.sortClause, select.targetList]];
  return { subquery, measuresIn, trace, choosing };
};

/** The sums of one ratio must be scaled alike, or the ratio is biased. */
const relateRatio = (references: readonly MeasureReference[]): void => {
  for (const [block, own] of Map.groupBy(distinct(references), (one) => one.block))
    if (own.length > 1) block.related.push(own.flatMap(({ measure }) => measure.sums));
};

/** Marks the guard of a noised divisor, in place of a location in the text. */
const DIVISOR = -2;

/** The query with NULL for each noised divisor that is not positive. Undefined if it has none. */
export const withPositiveDivisors = (select: SelectStmt): SelectStmt | undefined => {
  const replace = (node: Node): Node | undefined => {
    const guard = as('A_Expr', node);
    if (guard?.location !== DIVISOR) return undefined;
    const args = [rewrite(guard.lexpr!, replace), integerNode(0)];
    return { A_Expr: { ...guard, lexpr: { MinMaxExpr: { op: 'IS_GREATEST', args } } } };
  };
  return findAll('A_Expr', select).some(({ location }) => location === DIVISOR) ? rewrite(select, replace) : undefined;
};

/**
 * Traces a SELECT's columns, plans its subqueries, and guards its noised divisors. The tables of
 * its FROM must be public already.
 */
export const finishPublic = (
  select: SelectStmt,
  fromSources: readonly PublicSource[],
  context: Context,
): PublicQuery => {
  const { subquery, measuresIn, trace, choosing } = tracer(select, [...fromSources, ...context.outer], context);
  const values = (select.valuesLists ?? []).map((row) => as('List', row)!.items!.map((node) => trace('', node)));
  const columns = [
    ...(values[0] ?? []).map((_, i) =>
      mergedColumn(
        `column${i + 1}`,
        values.flatMap((row) => row[i] ?? []),
      ),
    ),
    ...targetsOf(select).flatMap((target) => {
      const fields = as('ColumnRef', target.val)?.fields;
      if (!as('A_Star', fields?.at(-1))) return [trace(outputName(target), target.val!)];
      return fromSources
        .filter(({ table }) => fields!.length === 1 || table === namesOf(fields).at(-2))
        .flatMap((source) => [...source.columns, ...(source.unnamed ? [source.unnamed] : [])]);
    }),
  ];
  context.selection.measures.push(...measuresIn(choosing));
  const replace = (node: Node): Node | undefined => {
    if ('SelectStmt' in node) return { SelectStmt: subquery(node).select };
    if ('RangeSubselect' in node) {
      const { select: planned } = requirePublic(planSource(node, context)!.query, node);
      return { RangeSubselect: { ...node.RangeSubselect, subquery: { SelectStmt: planned } } };
    }
    const operation = binaryOperation(node);
    if (operation?.operator !== '/' || measuresIn(operation.right).length === 0) return undefined;
    relateRatio(measuresIn(node));
    // Noise can make any divisor zero, and an error would come after the answer was paid for.
    const divisor: Node = {
      A_Expr: {
        kind: 'AEXPR_NULLIF',
        name: nameNodes('='),
        lexpr: rewrite(operation.right, replace),
        rexpr: integerNode(0),
        location: DIVISOR,
      },
    };
    return { A_Expr: { ...as('A_Expr', node), lexpr: rewrite(operation.left, replace), rexpr: divisor } };
  };
  const { withClause: _, larg, rarg, ...clauses } = select;
  return { kind: 'public', select: { ...rewrite(clauses, replace), ...(larg && rarg && { larg, rarg }) }, columns };
};

/** Plans a SELECT whose FROM has no private rows. */
export const planPublic = (select: SelectStmt, context: Context): PublicQuery => {
  const fromSources: PublicSource[] = [];
  for (const node of fromItems(select.fromClause)) {
    const unlinked = withoutPeople([node], context);
    if (unlinked) throw notAlongLink(unlinked, context, node);
    const outer = [...fromSources, ...context.outer];
    const source = planSource(node, { ...context, outer });
    if (source) fromSources.push({ table: source.table, columns: requirePublic(source.query, node).columns });
    else {
      const alias = as('RangeFunction', node)?.alias;
      const measures = findOwn('ColumnRef', node).flatMap((reference) => findColumn(reference, outer).measures);
      const hasSubquery = findOwn('SubLink', node).length > 0;
      if (hasSubquery)
        throw new Refusal('SqlUnsupported', 'Put this subquery into FROM, and pass its column to the function.', node);
      const unnamed = { name: alias?.aliasname ?? '', measures, direct: false };
      const columns = renamed(alias?.colnames?.map(() => unnamed) ?? [], alias?.colnames);
      fromSources.push({ table: alias?.aliasname, columns, ...(columns.length === 0 && { unnamed }) });
    }
  }
  return finishPublic(select, fromSources, context);
};
