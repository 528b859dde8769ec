/**
 * The post-processing is the part of a statement that reads only noised cells and public tables.
 * PostgreSQL runs it as written, so this only puts the subqueries' cells in place, guards
 * divisions, and traces which columns hold the noise of which measures (aggregates across people).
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
import { isDifference, isQuotient } from './quotients.ts';
import type { MeasureReference, OutputColumn } from '../model.ts';
import { aggregateCalls } from '../lower/per-person-aggregates.ts';
import { Refusal } from '../refusal.ts';
import type { Context, PublicQuery, PublicSource, Query } from '../bind/scope.ts';
import { notAlongLink, withoutPeople } from '../bind/links.ts';
import { planSource } from '../bind/sources.ts';
import { commonInteger, integerTypeOf, type IntegerType } from '../postgres/integer-types.ts';
import { plansWith } from '../version.ts';
import { INTEGER_DIVISION } from '../lower/integer-division.ts';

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
    integerType: commonInteger(columns.map(({ integerType }) => integerType)),
  };
};

const KEEPS_UNIT = /^(sum|avg|min|max|round|abs|floor|ceil|trunc|lag|lead|first_value|last_value)$/;

/** The parts of a SELECT that decide which rows an aggregate or a window sees. */
const rowConditions = (select: SelectStmt, { postgres }: Context): unknown[] => {
  const conditions = [select.whereClause, findOwn('JoinExpr', select.fromClause).map(({ quals }) => quals)];
  if (!select.groupClause) return conditions;
  const groupedTargets = targetsOf(select).filter((target) => aggregateCalls(target, postgres).length === 0);
  return [conditions, select.groupClause, groupedTargets];
};

const unitOf = (node: Node | undefined, sources: readonly PublicSource[]): string | undefined => {
  if (!node) return undefined;
  if ('ColumnRef' in node) return findColumn(node.ColumnRef, sources).unit;
  if ('TypeCast' in node) return unitOf(node.TypeCast.arg, sources);
  if ('CoalesceExpr' in node) return unitOf(node.CoalesceExpr.args![0], sources);
  if ('FuncCall' in node)
    return KEEPS_UNIT.test(functionName(node.FuncCall)) ? unitOf(node.FuncCall.args?.[0], sources) : undefined;
  const { operator, left, right } = binaryOperation(node) ?? {};
  if (operator !== '+' && operator !== '-') return undefined;
  const unit = unitOf(left, sources);
  return unit === unitOf(right, sources) ? unit : undefined;
};

/** Finds the measures on which the expressions of one SELECT depend. */
class NoiseTracer {
  readonly #select: SelectStmt;
  readonly #sources: readonly PublicSource[];
  readonly #context: Context;
  readonly #rowConditions: readonly unknown[];
  readonly #subqueries = new Map<Node, PublicQuery>();

  constructor(select: SelectStmt, sources: readonly PublicSource[], context: Context) {
    this.#select = select;
    this.#sources = sources;
    this.#context = context;
    this.#rowConditions = rowConditions(select, context);
  }

  /** Plans a subquery on its first use. */
  subquery(node: Node): PublicQuery {
    if (!this.#subqueries.has(node)) {
      const query = this.#context.planQuery(as('SelectStmt', node)!, { ...this.#context, outer: this.#sources });
      this.#subqueries.set(node, requirePublic(query, node));
    }
    return this.#subqueries.get(node)!;
  }

  measuresIn(tree: unknown): MeasureReference[] {
    const columns = findOwn('ColumnRef', tree).map((reference) => findColumn(reference, this.#sources));
    const subqueryColumns = findOwn('SubLink', tree).flatMap((link) => this.subquery(link.subselect!).columns);
    return [...columns, ...subqueryColumns].flatMap(({ measures }) => measures);
  }

  /** The measures that decide which rows the SELECT gives. */
  measuresChoosingRows(): MeasureReference[] {
    const { limitCount, limitOffset, distinctClause, havingClause, sortClause, targetList } = this.#select;
    const clauses: unknown[] = [this.#rowConditions, havingClause];
    if (limitCount ?? limitOffset ?? distinctClause) clauses.push(sortClause, targetList);
    return this.measuresIn(clauses);
  }

  integerTypeOf(node: Node): IntegerType | undefined {
    return integerTypeOf(node, (input) => {
      if ('ColumnRef' in input) return findColumn(input.ColumnRef, this.#sources).integerType;
      const link = as('SubLink', input)!;
      return link.subLinkType === 'EXPR_SUBLINK' ? this.subquery(link.subselect!).columns[0]?.integerType : undefined;
    });
  }

  trace(name: string, node: Node): OutputColumn {
    if ('ColumnRef' in node) return { ...findColumn(node.ColumnRef, this.#sources), name };
    const link = as('SubLink', node);
    const scalar = link?.subLinkType === 'EXPR_SUBLINK' ? this.subquery(link.subselect!).columns[0] : undefined;
    if (scalar) return { ...scalar, name };
    const measures = this.#measuresOfComputed(node);
    const keys = findOwn('ColumnRef', node).map((reference) => findColumn(reference, this.#sources).key);
    const key = measures.length === 0 && keys.length === 1 ? keys[0] : undefined;
    const noise = {
      isIn: (part: Node) => this.measuresIn(part).length > 0,
      columnOf: (reference: ColumnRef) => findColumn(reference, this.#sources),
    };
    return {
      name,
      measures,
      direct: false,
      isQuotient: isQuotient(node, noise),
      isDifference: isDifference(node, noise),
      unit: unitOf(node, this.#sources),
      integerType: this.integerTypeOf(node),
      key,
    };
  }

  /** A count or a rank depends on noise also through the conditions that chose its rows. */
  #measuresOfComputed(node: Node): MeasureReference[] {
    const { postgres, selection } = this.#context;
    const hasAggregate = aggregateCalls(node, postgres).length > 0;
    const spansRows = hasAggregate || findOwn('FuncCall', node).some(({ over }) => over);
    // `selection` collects the measures that choose rows in the statement, as in a subquery's
    // HAVING. An aggregate over the chosen rows depends on their noise too.
    const inherited = hasAggregate ? selection.measures : [];
    if (inherited.length > 0) selection.isAggregated = true;
    const inputs = spansRows ? [node, this.#rowConditions, this.#select.windowClause] : [node];
    return distinct([...this.measuresIn(inputs), ...inherited]);
  }
}

const columnsOfValues = ({ valuesLists = [] }: SelectStmt, tracer: NoiseTracer): OutputColumn[] => {
  const rows = valuesLists.map((row) => as('List', row)!.items!.map((node) => tracer.trace('', node)));
  return (rows[0] ?? []).map((_, i) => {
    const cells = rows.flatMap((row) => row[i] ?? []);
    return mergedColumn(`column${i + 1}`, cells);
  });
};

const columnsOfTargets = (
  select: SelectStmt,
  fromSources: readonly PublicSource[],
  tracer: NoiseTracer,
): OutputColumn[] =>
  targetsOf(select).flatMap((target): OutputColumn[] => {
    const fields = as('ColumnRef', target.val)?.fields ?? [];
    if (!as('A_Star', fields.at(-1))) return [tracer.trace(outputName(target), target.val!)];
    const starred = fromSources.filter(({ table }) => fields.length === 1 || table === namesOf(fields).at(-2));
    return starred.flatMap(({ columns, unnamed }) => (unnamed ? [...columns, unnamed] : columns));
  });

/**
 * Records that these measures form a ratio, so that clipping scales a person's contributions to all
 * their sums by one factor. Different factors would bias the ratio.
 */
const relateRatio = (references: readonly MeasureReference[]): void => {
  for (const [block, own] of Map.groupBy(distinct(references), (one) => one.block))
    if (own.length > 1) block.related.push(own.flatMap(({ measure }) => measure.sums));
};

/** Records a column that is a quotient of one block's measures, so that the target error holds for it too. */
const noteQuotient = ({ isQuotient: isOfFactors, measures }: OutputColumn): void => {
  const block = measures[0]?.block;
  if (isOfFactors && measures.length > 1 && measures.every((one) => one.block === block))
    block!.quotients.push(measures.map(({ measure }) => measure));
};

/** A fake text location. It marks the nodes that `nullIfZero` adds, so they can be found again. */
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

/** Noise can make any divisor zero, and an error would come after the answer was paid for. */
const nullIfZero = (divisor: Node): Node => ({
  A_Expr: { kind: 'AEXPR_NULLIF', name: nameNodes('='), lexpr: divisor, rexpr: integerNode(0), location: DIVISOR },
});

/** A constant up to this makes bands or changes the unit, and takes little more than noise does. */
const MAX_HARMLESS_DIVISOR = 100;

/**
 * Whether the node divides a noised integer, or by one, and so loses a fraction that may matter.
 */
const dropsFraction = (node: Node, tracer: NoiseTracer): boolean => {
  const { operator, right } = binaryOperation(node) ?? {};
  const divisor = as('A_Const', right)?.ival?.ival ?? Infinity;
  if (operator !== '/' || divisor <= MAX_HARMLESS_DIVISOR) return false;
  return tracer.measuresIn(node).length > 0 && tracer.integerTypeOf(node) !== undefined;
};

/** Puts the planned subqueries in place, and guards each noised divisor. */
const runnable = (select: SelectStmt, tracer: NoiseTracer, context: Context): SelectStmt => {
  const replace = (node: Node): Node | undefined => {
    if ('SelectStmt' in node) return { SelectStmt: tracer.subquery(node).select };
    if ('RangeSubselect' in node) {
      const { select: planned } = requirePublic(planSource(node, context)!.query, node);
      return { RangeSubselect: { ...node.RangeSubselect, subquery: { SelectStmt: planned } } };
    }
    const operation = binaryOperation(node);
    if (operation?.operator !== '/' || tracer.measuresIn(operation.right).length === 0) return undefined;
    relateRatio(tracer.measuresIn(node));
    const divisor = nullIfZero(rewrite(operation.right, replace));
    return { A_Expr: { ...as('A_Expr', node), lexpr: rewrite(operation.left, replace), rexpr: divisor } };
  };
  return rewrite(select, replace);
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
  const tracer = new NoiseTracer(select, [...fromSources, ...context.outer], context);
  const columns = [...columnsOfValues(select, tracer), ...columnsOfTargets(select, fromSources, tracer)];
  if (plansWith(context, 'pricedQuotients')) for (const column of columns) noteQuotient(column);
  context.selection.measures.push(...tracer.measuresChoosingRows());
  // The arms of a set operation are planned already.
  const { withClause: _, larg, rarg, ...clauses } = select;
  const planned = runnable(clauses, tracer, context);
  if (findOwn('A_Expr', clauses).some((one) => dropsFraction({ A_Expr: one }, tracer)))
    context.warnings.push(INTEGER_DIVISION);
  return { kind: 'public', select: larg && rarg ? { ...planned, larg, rarg } : planned, columns };
};

/** A function in FROM. Each of its columns may hold the noise of all its arguments. */
const functionSource = (node: Node, outer: readonly PublicSource[]): PublicSource => {
  if (findOwn('SubLink', node).length > 0)
    throw new Refusal('SqlUnsupported', 'Put this subquery into FROM, and pass its column to the function.', node);
  const { aliasname: table, colnames } = as('RangeFunction', node)?.alias ?? {};
  const measures = findOwn('ColumnRef', node).flatMap((reference) => findColumn(reference, outer).measures);
  const unnamed = { name: table ?? '', measures, direct: false };
  const columns = namesOf(colnames).map((name) => ({ ...unnamed, name }));
  return columns.length > 0 ? { table, columns } : { table, columns, unnamed };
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
    else fromSources.push(functionSource(node, outer));
  }
  return finishPublic(select, fromSources, context);
};
