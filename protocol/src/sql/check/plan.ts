/**
 * Checks a plan against its table (rules S2, S8, B4, B7). The client, the masters and each Vault
 * run this same function, and the compiler takes every plan that passes it.
 *
 * A cut is a place where a condition or a cell divides an attribute's values, as
 * `day < '2017-03-01'` does. All cuts on the same rows must together keep the catalogue's
 * granularity (granularity.ts). A value's traces say how it depends on such attributes. In a plan,
 * a "length" is the L2 norm of a person's contribution, or the bound on that norm.
 */
import {
  checkCondition,
  checkConstant,
  checkExpression,
  countSteps,
  emptySize,
  refuseKeys,
  union,
  type Checked,
  type Scope,
} from './expression.ts';
import { checkTies, isTied } from '../join/sensitivity.ts';
import { checkGraph } from './graph.ts';
import { checkJoin } from './join.ts';
import { checkProduct } from './product.ts';
import { checkGroupKey, checkScan, checkUnary, cutsWhere, type CheckedRelation } from './relation.ts';
import { checkWindow } from './window.ts';
import { checkGroupable, checkKeyBits } from './text.ts';
import { constantNumber, DECIMAL_ONE, parseDecimal } from '../constants.ts';
import { checkGaps } from '../day-gaps.ts';
import { checkCuts, checkSources, type Cut } from '../granularity.ts';
import { isKeyBits } from '../key-search.ts';
import { binCount, cellCount, clippedCounts, MAX_SQL_OUTPUT_VALUES, outputSize, outputVectors } from '../layout.ts';
import { cutsOf, equalityTest } from '../lineage.ts';
import { checkTables, tableNamed, type KnownTables, type Scanning } from '../plan-tables.ts';
import type { Contribution, Dimension, NormsStatement, Relation, SqlPlan, Statement, SumsStatement } from '../plan.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from '../problem.ts';
import { commonType, isNumber } from '../types.ts';
import type { RowsPlan } from '../rows-plan.ts';

/** The smallest L2 norm to which a person's vector may be clipped. */
const MIN_BOUND = DECIMAL_ONE / 1_000_000n;

/** Checks the relations of a plan or of a join's side, in their order. `owner` is its path. */
export const checkRelations = (
  part: Scanning,
  tables: KnownTables,
  size: Scope['size'],
  owner: PlanPath,
): readonly CheckedRelation[] => {
  checkTables(part, tables, owner);
  const { domain, relations } = part;
  const checked: CheckedRelation[] = [];
  const check = (relation: Relation, path: PlanPath): CheckedRelation => {
    if (relation.op === 'scan') return checkScan(relation, tableNamed(tables, relation.table ?? domain), size, path);
    if (relation.op === 'anybody') return { columns: new Map(), size, conditions: [], uniqueBy: [] };
    if (relation.op === 'product')
      return checkProduct(relation, checked[relation.left]!, checked[relation.right]!, path);
    if (relation.op === 'join') return checkJoin(relation, checked[relation.left]!, checked[relation.right]!, path);
    const input = checked[relation.input]!;
    if (relation.op === 'window') return checkWindow(relation, input, path);
    return checkUnary(relation, input, path);
  };
  for (const [index, relation] of relations.entries()) checked.push(check(relation, [...owner, 'relations', index]));
  return checked;
};

/** Checks a dimension, and returns it as a condition that tells its cells apart. */
const checkDimension = ({ value: expression, cells }: Dimension, input: CheckedRelation, path: PlanPath): Checked => {
  const value = checkExpression(expression, input, [...path, 'value']);
  refuseKeys([value], path);
  checkGroupable(value, path);
  const constants = cells.map((cell) => checkConstant(value.type, cell, [...path, 'cells']));
  const type = commonType([value.type])!;
  // Numbers are compared by value, so "1.0" and "1" are the same cell.
  const cellValues = cells.map((cell) => (cell === null ? null : (constantNumber(type, cell) ?? cell)));
  if (new Set(cellValues).size < cells.length) throw malformed('a cell is listed twice', [...path, 'cells']);
  // The catalogue lets a groupable attribute's single values be cells.
  const traces = value.traces.filter(({ form }) => form !== 'text');
  const cellCuts = cutsOf({ traces }, equalityTest(constants, false), path);
  return { ...value, ranges: [], cuts: union([value.cuts, cellCuts]) };
};

const checkEdges = (edges: readonly string[], path: PlanPath): readonly bigint[] => {
  const numbers = edges.flatMap((edge) => parseDecimal(edge) ?? []);
  if (numbers.length < edges.length || numbers.some((number, i) => i > 0 && number <= numbers[i - 1]!))
    throw malformed('edges are decimals in ascending order', path);
  return numbers;
};

/**
 * Returns the cuts that a histogram's edges make. Bins of a record's day cut it as cells do. Bins
 * of a subject's first or last day give a percentile of recency, and make no cut.
 */
const binCuts = (value: Checked, edges: readonly string[], path: PlanPath): readonly Cut[] => {
  const below = checkEdges(edges, [...path, 'edges']).map((edge) => Number(edge) / Number(DECIMAL_ONE));
  return cutsOf(
    { traces: value.traces.filter(({ origin }) => !origin.aggregated) },
    { below, above: [], classOf: String },
    path,
  );
};

/** Returns the contribution's filter and value. */
const checkContribution = (
  of: Contribution,
  statement: Statement,
  input: CheckedRelation,
  path: PlanPath,
): readonly Checked[] => {
  const filters = of.filter ? [checkCondition(of.filter, input, [...path, 'filter'])] : [];
  if (of.fn === 'people' || !of.value) return filters;
  const value = checkExpression(of.value, input, [...path, 'value']);
  if (isKeyBits(of)) checkKeyBits(of, value, statement, input.hasFixedWork === true, path);
  if (of.fn === 'countDistinct') checkGroupKey(value, input, [...path, 'value']);
  if (of.fn === 'sum' || of.fn === 'histogram') {
    refuseKeys([value], [...path, 'value']);
    if (!isNumber(value.type)) throw malformed(`${of.fn} does not take ${value.type}`, path);
  }
  const cuts = of.fn === 'histogram' ? binCuts(value, of.edges, path) : [];
  return [...filters, { ...value, ranges: [], cuts: union([value.cuts, cuts]) }];
};

const checkSums = ({ sums, scaledDown, losses = [] }: SumsStatement, path: PlanPath): void => {
  const { of: first } = sums[0]!;
  if (first.fn !== 'people' || first.filter)
    throw malformed('the first sum counts the people of each cell', [...path, 'sums', 0]);
  for (const [i, { length }] of sums.entries())
    if ((parseDecimal(length) ?? 0n) < MIN_BOUND)
      throw malformed('a length is a decimal from 0.000001 to 10^18', [...path, 'sums', i, 'length']);
  for (const [i, counter] of scaledDown.entries())
    if (counter.sums.some((sum) => sum >= sums.length))
      throw malformed('there is no such sum', [...path, 'scaledDown', i]);
  for (const [i, { sum }] of losses.entries()) {
    const of = sums[sum]?.of;
    if (!of || of.fn === 'histogram' || isKeyBits(of))
      throw malformed('a loss is that of a sum with one number in each cell', [...path, 'losses', i]);
    if (losses.findIndex((other) => other.sum === sum) < i)
      throw malformed('a loss is listed twice', [...path, 'losses', i]);
  }
  checkTies(sums, path);
};

const checkNorms = ({ histograms }: NormsStatement, path: PlanPath): void => {
  for (const [i, { edges }] of histograms.entries()) {
    const at = [...path, 'histograms', i, 'edges'];
    const lowestEdge = checkEdges(edges, at)[0]!;
    if (lowestEdge <= 0n) throw malformed('lengths are above zero', at);
  }
};

/** Checks the granularity of values that apply to the same rows. `valuesPath` leads to them. */
const checkTogether = (
  values: readonly Checked[],
  input: CheckedRelation,
  path: PlanPath,
  valuesPath: PlanPath,
): void => {
  const conditions = [...input.conditions, ...values];
  for (const condition of conditions) countSteps(input, condition, path);
  const cuts = cutsWhere(conditions);
  checkCuts(cuts);
  checkGaps(cuts);
  checkSources(union(conditions.map(({ reads }) => reads)), valuesPath);
};

export const checkStatement = (statement: Statement, input: CheckedRelation, path: PlanPath): void => {
  const dimensions = statement.dimensions.map((dimension, i) =>
    checkDimension(dimension, input, [...path, 'dimensions', i]),
  );
  const field = statement.kind === 'sums' ? 'sums' : 'histograms';
  const vectors = statement.kind === 'sums' ? statement.sums : statement.histograms;
  const contributions = vectors.map(({ of }, i) => checkContribution(of, statement, input, [...path, field, i, 'of']));
  for (const [i, contribution] of contributions.entries())
    checkTogether([...dimensions, ...contribution], input, path, [...path, field, i]);
  if (statement.kind === 'sums') checkSums(statement, path);
  else checkNorms(statement, path);
};

/** Throws if a statement, or the whole report, has more numbers than a task may output. */
export const checkSize = (plan: Pick<SqlPlan, 'statements'>): void => {
  for (const [index, statement] of plan.statements.entries()) {
    const cells = cellCount(statement);
    // A histogram of norms has a small output, but the sum whose bound it helps to choose must fit.
    const widest =
      statement.kind === 'lengths' ? Math.max(...statement.histograms.map(({ of }) => cells * binCount(of))) : 0;
    const size = Math.max(widest, outputSize({ statements: [statement] }));
    if (size <= MAX_SQL_OUTPUT_VALUES) continue;
    const problem = `${cells} cells need ${size} numbers, and a task has ${MAX_SQL_OUTPUT_VALUES}; use longer periods, fewer values or fewer aggregates`;
    throw tooLarge(problem, ['statements', index]);
  }
  const size = outputSize(plan);
  if (size > MAX_SQL_OUTPUT_VALUES)
    throw tooLarge(`the report needs ${size} numbers, and a task has ${MAX_SQL_OUTPUT_VALUES}; split it`);
};

/**
 * Throws a PlanError for the first rule that the plan breaks. The plan must fit the schema
 * `SqlPlan`.
 */
export const checkPlan = (plan: SqlPlan, tables: KnownTables): void => {
  // Only a product can drop rows at a limit, so only then may a statement count who lost rows.
  const mayClip = plan.relations.some(({ op }) => op === 'product');
  const readers = mayClip ? [...plan.statements, ...clippedCounts(plan)] : plan.statements;
  checkGraph(plan.relations, readers, []);
  checkSize(plan);
  const relations = checkRelations(plan, tables, emptySize([tables].flat()), []);
  for (const [index, statement] of plan.statements.entries()) {
    if ('clipped' in statement && !mayClip) throw malformed('only a join clips events', ['statements', index]);
    if (statement.kind === 'sums' && statement.sums.some(isTied))
      throw malformed('only a join ties sums to each other', ['statements', index]);
    checkStatement(statement, relations[statement.input]!, ['statements', index]);
    for (const count of clippedCounts({ statements: [statement] }))
      checkStatement(count, relations[count.input]!, ['statements', index, 'clipped']);
  }
};

/**
 * As `checkPlan`, for a plan of rows. A model combines the columns, so their cuts count together.
 */
export const checkRowsPlan = (plan: RowsPlan, tables: KnownTables): void => {
  checkGraph(plan.relations, [plan.rows], []);
  const relations = checkRelations(plan, tables, emptySize([tables].flat()), []);
  const input = relations[plan.rows.input]!;
  if (input.uniqueBy?.length !== 0)
    throw malformed('a person could have several rows; group them by subject alone', ['rows']);
  const columns = plan.rows.columns.map((expression, i) => {
    const path = ['rows', 'columns', i];
    const value = checkExpression(expression, input, path);
    if (value.type !== 'integer') throw malformed(`a row holds integers, and no ${value.type}`, path);
    return { ...value, ranges: [] };
  });
  checkTogether(columns, input, ['rows'], ['rows', 'columns']);
};

/**
 * Throws a PlanError if a vector would get less than a millionth of rho, for which no sampler is
 * made.
 */
export const checkBudget = (plan: Pick<SqlPlan, 'statements'>, microRho: bigint): void => {
  const weights = outputVectors(plan).map(({ weight }) => weight);
  const smallestWeight = BigInt(Math.min(...weights));
  const totalWeight = BigInt(weights.reduce((sum, weight) => sum + weight, 0));
  if (microRho * smallestWeight < totalWeight)
    throw new PlanError('BudgetTooSmall', `the budget is too small to be split among ${weights.length} sums; raise it`);
};
