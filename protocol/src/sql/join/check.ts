/**
 * Checks the plan of a join against its tables (rules S2, S8, B4, B7). Each side is checked as a
 * report is, and the cuts that it makes count together with those in the joiner.
 *
 * A side is the part of the plan that runs in the Vaults. Its `carries` are the partial aggregates
 * that it sends to the joiner, the enclave that matches people across Vaults. A cut is a place
 * where a condition divides an attribute's values, and a trace says how a value depends on an
 * attribute. Cuts with the same origin must together keep the catalogue's granularity
 * (granularity.ts).
 */
import {
  checkCondition,
  columnIn,
  countSteps,
  derived,
  emptySize,
  union,
  type Checked,
  type Scope,
} from '../check/expression.ts';
import { checkGraph, type RelationReader } from '../check/graph.ts';
import { checkWidth } from '../check/join.ts';
import {
  checkUnary,
  copiedCuts,
  cutsWhere,
  named,
  originCopier,
  type CheckedRelation,
  type NamedColumn,
} from '../check/relation.ts';
import { checkRelations, checkSize, checkStatement } from '../check/plan.ts';
import { checkCuts } from '../granularity.ts';
import { selectionTraces } from '../lineage.ts';
import type { Expression } from '../plan-expressions.ts';
import { tablesIn, type Columns } from '../plan-tables.ts';
import { isRealFunction, isTextFunction } from '../functions.ts';
import type { ValueType } from '../types.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from '../problem.ts';
import { sourcesOf } from '../sources.ts';
import type { TableColumn } from '../tables.ts';
import { centringConstants } from './centring.ts';
import { nodesIn } from './parts.ts';
import type { JoinerRelation, JoinPlan, ResolvedJoin, SidePlan } from './plan.ts';
import { MAX_ROW_FIELDS } from './row.ts';

const HAS_FRACTIONS =
  'across Vaults, a person has whole numbers only; divide after the aggregate, as in sum(spend) / 100.0, or compare products, as in sum(spend) > 500 * count(*)';

const notInJoins = (problem: string, path: PlanPath): PlanError => new PlanError('NotInJoins', problem, path);

/** The checked relations of one side, in the plan's order. */
type CheckedSide = readonly CheckedRelation[];

const checkCarriedTypes = (columns: readonly Checked[], path: PlanPath): void => {
  const key = columns.find(({ type }) => type === 'key');
  if (key) {
    const { name } = [...key.reads][0]!;
    const problem = `${name} is a key, which stays in its Vault; count it with count(DISTINCT ...) and GROUP BY the identifier before the join`;
    throw new PlanError('NotInJoins', problem, path, { kind: 'carriedKey', column: name });
  }
  if (columns.some(({ type }) => type === 'decimal')) throw notInJoins(HAS_FRACTIONS, path);
};

const isKeyColumn = (value: Expression | undefined, { columns }: Scope): boolean =>
  value?.op === 'column' && columns.get(value.name)!.type === 'key';

/** Checks that a side sends only types that the joiner takes, and that they fit into one row. */
const checkPartialAggregates = ({ relations, carries }: SidePlan, checked: CheckedSide, path: PlanPath): void => {
  let fields = 0;
  for (const [i, { input, limit }] of carries.entries()) {
    const relation = relations[input]!;
    const at = [...path, 'relations', input];
    if (relation.op !== 'aggregate') throw malformed('a carry reads an aggregate', [...path, 'carries', i]);
    const { columns } = checked[input]!;
    checkCarriedTypes([...columns.values()], at);
    for (const { fn, value } of relation.aggregates)
      if (fn === 'countDistinct' && !isKeyColumn(value, checked[relation.input]!))
        throw malformed('a carried distinct count is one of a key', at);
    // One field counts the groups, and then each group has its columns.
    fields += 1 + limit * columns.size;
  }
  if (fields > MAX_ROW_FIELDS)
    throw tooLarge(
      `a person's row would have ${fields} numbers, above ${MAX_ROW_FIELDS}; ask for fewer events or columns, or split the report`,
      path,
      { kind: 'tooManyEvents' },
    );
};

/** The traced attributes that the condition reads through this input's columns. */
const tracedAttributes = (condition: Expression, { columns }: Scope): ReadonlySet<TableColumn> => {
  const attributes = new Set<TableColumn>();
  for (const [node] of nodesIn(condition)) {
    if (node.op !== 'column') continue;
    for (const { origin } of columns.get(node.name)?.traces ?? []) attributes.add(origin.column);
  }
  return attributes;
};

/** A condition that reads one attribute on both sides may bring the same records together. */
const tiesSides = (condition: Expression, left: Scope, right: Scope): boolean => {
  const ofLeft = tracedAttributes(condition, left);
  return [...tracedAttributes(condition, right)].some((attribute) => ofLeft.has(attribute));
};

/**
 * Checks a join of two relations in the joiner. The right side's cuts get their own origins. They
 * also count with the left side's if the condition may bring the same records together (`isTied`).
 */
const checkPair = (
  { on, order, matched }: Extract<JoinerRelation, { op: 'pair' }>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  checkWidth(left, right, path);
  const isTied = tiesSides(on, left, right);
  const copy = originCopier({});
  const rightColumns = new Map<string, Checked>();
  for (const [name, value] of right.columns) {
    const traces = isTied ? value.traces : value.traces.map(copy);
    const cuts = new Set(copiedCuts([...value.cuts], copy, isTied));
    rightColumns.set(name, { ...value, traces, cuts, ranges: [] });
  }

  const bothSides = { ...left, columns: named([...left.columns, ...rightColumns], path) };
  const condition = checkCondition(on, bothSides, [...path, 'on']);
  const ordering = order.map(({ column }, i) => columnIn({ columns: rightColumns }, column, [...path, 'order', i]));
  const rightCuts = copiedCuts(cutsWhere(right.conditions), copy, isTied);
  const match: Checked = {
    ...derived('boolean', [condition, ...ordering, ...right.conditions]),
    cuts: union([condition.cuts, ...ordering.map(({ cuts }) => cuts), rightCuts]),
  };

  const joined = [...rightColumns].map(([name, value]): NamedColumn => {
    const column = { ...value, reads: union([value.reads, match.reads]), cuts: union([value.cuts, match.cuts]) };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  // Every pair counts, so even a statement that reads no column of the right side has its cuts.
  const conditions = [...left.conditions, match];
  return { ...left, conditions, columns: named([...left.columns, ...joined, [matched, match]], path) };
};

/**
 * Checks a union. A column may come from either input, as with CASE. Both inputs may hold the same records, so their
 * cuts count together, and the range of one input bounds no row of the other.
 */
const checkUnion = (
  { columns }: Extract<JoinerRelation, { op: 'union' }>,
  inputs: readonly [CheckedRelation, CheckedRelation],
  path: PlanPath,
): CheckedRelation => {
  const merged = columns.map((name, i): NamedColumn => {
    const values = inputs.map((input) => columnIn(input, name, [...path, 'columns', i]));
    const [{ type }, other] = values as [Checked, Checked];
    if (type !== other.type) throw malformed(`${name} is ${type} in one input, and ${other.type} in the other`, path);
    const shows = union(values.map((value) => value.shows));
    const column = { ...derived(type, values), perSubject: false, shows, traces: selectionTraces(values) };
    countSteps(inputs[0], column, path);
    return [name, column];
  });
  const conditions = inputs.map((input): Checked => ({
    ...derived('boolean', input.conditions),
    cuts: new Set(copiedCuts(cutsWhere(input.conditions), originCopier({}), true)),
  }));
  for (const condition of conditions) countSteps(inputs[0], condition, path);
  return { columns: named(merged, path), size: inputs[0].size, conditions, hasFixedWork: true };
};

/** Returns a side's aggregate as the joiner sees it. */
const checkCarried = (
  { vault, clipped }: Extract<JoinerRelation, { op: 'carried' }>,
  aggregate: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const columns: NamedColumn[] = [...aggregate.columns];
  if (vault !== undefined) columns.push([vault, derived('text', [])]);
  if (clipped !== undefined) columns.push([clipped, derived('boolean', [])]);
  // Several subjects and Vaults meet here, so no value is the same for all of a person's rows.
  const varying = columns.map(([name, value]): NamedColumn => [name, { ...value, perSubject: false }]);
  return { columns: named(varying, path), size: aggregate.size, conditions: aggregate.conditions, hasFixedWork: true };
};

const checkJoinerRelations = (
  { sides, relations }: JoinPlan,
  checkedSides: readonly CheckedSide[],
  size: Scope['size'],
): readonly CheckedRelation[] => {
  const checked: CheckedRelation[] = [];
  const check = (relation: JoinerRelation, path: PlanPath): CheckedRelation => {
    if (relation.op === 'anybody') return { columns: new Map(), size, conditions: [], hasFixedWork: true };
    if (relation.op === 'pair') return checkPair(relation, checked[relation.left]!, checked[relation.right]!, path);
    if (relation.op === 'union') return checkUnion(relation, [checked[relation.left]!, checked[relation.right]!], path);
    if (relation.op === 'carried') {
      const carry = sides[relation.side]?.carries[relation.carry];
      if (!carry) throw malformed('there is no such carry', path);
      return checkCarried(relation, checkedSides[relation.side]![carry.input]!, path);
    }
    return checkUnary(relation, checked[relation.input]!, path);
  };
  for (const [index, relation] of relations.entries()) checked.push(check(relation, ['relations', index]));
  return checked;
};

/** Refuses the types and functions for which the joiner has no gates. */
const checkJoinerExpressions = ({ relations, statements }: JoinPlan): void => {
  const centring = centringConstants(statements);
  for (const [{ op }, path] of nodesIn({ relations, statements }))
    if (isRealFunction(op))
      throw notInJoins(
        `across Vaults, a person has whole numbers only, so ${op} can't follow the join; write its steps, as in CASE WHEN days < 7 THEN 1 WHEN days < 14 THEN 0.5 ELSE 0.25 END`,
        path,
      );
  for (const [node, path] of nodesIn({ relations, statements })) {
    if (centring.has(node)) continue;
    if (node.op === 'toDecimal' || ('type' in node && node.type === 'decimal')) throw notInJoins(HAS_FRACTIONS, path);
  }
  for (const [{ op }, path] of nodesIn({ relations, statements }))
    if (isTextFunction(op))
      throw notInJoins(
        `open text stays in its Vault, so ${op} can't follow the join; use it in WHERE or FILTER of one table`,
        path,
      );
};

/** Makes the checks that need no catalogue. */
const checkShape = (plan: JoinPlan): void => {
  const { sides, relations, statements } = plan;
  const tables = sides.flatMap(tablesIn);
  if (new Set(tables).size < tables.length) throw malformed('two sides have one domain', ['sides']);
  const readers: RelationReader[] = [...statements];
  for (const statement of statements)
    if (statement.kind === 'sums' && statement.clipped) readers.push(statement.clipped);
  checkGraph(relations, readers, []);
  for (const [index, side] of sides.entries()) checkGraph(side.relations, side.carries, ['sides', index]);
  checkJoinerExpressions(plan);
  checkSize(plan);
};

const checkStatements = ({ statements }: JoinPlan, relations: readonly CheckedRelation[]): void => {
  for (const [index, statement] of statements.entries()) {
    checkStatement(statement, relations[statement.input]!, ['statements', index]);
    if (statement.kind === 'sums' && statement.clipped)
      checkCuts(cutsWhere(relations[statement.clipped.input]!.conditions));
  }
};

/**
 * Checks the cuts of every partial aggregate if the plan uses `anybody`. This relation has a row
 * for each person with any carried group, so it depends even on aggregates that no statement reads.
 */
const checkCutsOfAnybody = ({ sides, relations }: JoinPlan, checkedSides: readonly CheckedSide[]): void => {
  if (!relations.some(({ op }) => op === 'anybody')) return;
  for (const [side, { carries }] of sides.entries())
    for (const { input } of carries) checkCuts(cutsWhere(checkedSides[side]![input]!.conditions));
};

/** `checkCarriedTypes` has refused keys, so each column has the type of a value. */
const carriedColumns = ({ columns }: CheckedRelation): { name: string; type: ValueType }[] =>
  [...columns].map(([name, { type }]) => ({ name, type: type as ValueType }));

/**
 * Throws a PlanError for the first rule that the plan breaks. `tables` has those of all sides. The
 * size of the circuit depends on the Vaults, so `circuitOf` checks that.
 */
export const resolveJoin = (
  plan: JoinPlan,
  tables: readonly Columns[],
  hashKeyOf: (attribute: string) => string,
): ResolvedJoin => {
  checkShape(plan);
  const size = emptySize(tables.flat());
  const checkedSides = plan.sides.map((side, index) => {
    const checked = checkRelations(side, tables, size, ['sides', index]);
    checkPartialAggregates(side, checked, ['sides', index]);
    return checked;
  });
  checkStatements(plan, checkJoinerRelations(plan, checkedSides, size));
  checkCutsOfAnybody(plan, checkedSides);

  const sides = plan.sides.map((side, index) => ({
    ...side,
    sources: sourcesOf(side, tables, hashKeyOf),
    carries: side.carries.map((carry) => ({ ...carry, columns: carriedColumns(checkedSides[index]![carry.input]!) })),
  }));
  return { ...plan, sides, revised: true };
};
