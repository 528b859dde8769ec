/**
 * Checks the plan of a join against its tables (rules S2, S8, B4, B7). Each side is checked as a
 * report is, and the cuts that it makes count together with those in the joiner.
 */
import { NEWEST_PROTOCOL, versionHas } from '../../core/protocol-version.ts';
import {
  checkCondition,
  columnIn,
  countSteps,
  derived,
  emptySize,
  union,
  type Checked,
  type Scope,
} from '../check-expression.ts';
import {
  checkUnary,
  checkWidth,
  cutsWhere,
  named,
  originCopier,
  withoutRanges,
  type CheckedRelation,
} from '../check-relation.ts';
import { checkGraph, checkRelations, checkSize, checkStatement } from '../check.ts';
import { checkCuts, type Cut } from '../granularity.ts';
import { tablesIn, type Columns } from '../plan-tables.ts';
import { isRealFunction, isTextFunction } from '../functions.ts';
import type { ValueType } from '../types.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from '../problem.ts';
import { sourcesOf } from '../sources.ts';
import { nodesIn } from './parts.ts';
import type { JoinerRelation, JoinPlan, ResolvedJoin, SidePlan } from './plan.ts';
import { MAX_ROW_FIELDS } from './row.ts';

const HAS_FRACTIONS =
  'across Vaults, a person has whole numbers only; divide after the aggregate, as in sum(spend) / 100.0, or compare products, as in sum(spend) > 500 * count(*)';

const HAS_TIMES = 'across Vaults, a person has whole days only; cast the timestamp, as in seen::date';
const notInJoins = (problem: string, path: PlanPath): PlanError => new PlanError('NotInJoins', problem, path);

/** Checks that a side sends only types that the joiner takes, and that they fit into one row. */
const checkPartialAggregates = (
  { relations, carries }: SidePlan,
  checked: readonly CheckedRelation[],
  path: PlanPath,
  takesTimes: boolean,
): void => {
  let fields = 0;
  for (const [i, { input, limit }] of carries.entries()) {
    const relation = relations[input]!;
    const at = [...path, 'relations', input];
    if (relation.op !== 'aggregate') throw malformed('a carry reads an aggregate', [...path, 'carries', i]);
    const { columns } = checked[input]!;
    const key = [...columns.values()].find(({ type }) => type === 'key');
    if (key) {
      const problem = `${[...key.reads][0]!.name} is a key, which stays in its Vault; count it with count(DISTINCT ...) and GROUP BY the identifier before the join`;
      throw notInJoins(problem, at);
    }
    if ([...columns.values()].some(({ type }) => type === 'decimal')) throw notInJoins(HAS_FRACTIONS, at);
    if (!takesTimes && [...columns.values()].some(({ type }) => type === 'timestamp')) throw notInJoins(HAS_TIMES, at);
    const source = checked[relation.input]!.columns;
    for (const { fn, value } of relation.aggregates)
      if (fn === 'countDistinct' && (value?.op !== 'column' || source.get(value.name)!.type !== 'key'))
        throw malformed('a carried distinct count is one of a key', at);
    fields += 1 + limit * columns.size;
  }
  if (fields > MAX_ROW_FIELDS)
    throw tooLarge(
      `a person's row would have ${fields} numbers, above ${MAX_ROW_FIELDS}; ask for fewer events or columns, or split the report`,
      path,
    );
};

const checkPair = (
  { on, order, matched }: Extract<JoinerRelation, { op: 'pair' }>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  checkWidth(left, right, path);
  const originsOf = ({ columns }: Scope) =>
    [...nodesIn(on)]
      .flatMap(([node]) => (node.op === 'column' ? (columns.get(node.name)?.traces ?? []) : []))
      .map(({ origin }) => origin.column);
  // A condition that reads one attribute on both sides may bring the same records together.
  const ofLeft = new Set(originsOf(left));
  const isTied = originsOf(right).some((column) => ofLeft.has(column));
  const copy = originCopier({});
  const cutsFromRight = (cuts: readonly Cut[]): readonly Cut[] => [
    ...cuts.map(copy),
    ...(isTied ? withoutRanges(cuts) : []),
  ];
  const rightColumns = [...right.columns].map(([name, value]): readonly [string, Checked] => [
    name,
    {
      ...value,
      traces: isTied ? value.traces : value.traces.map(copy),
      cuts: new Set(cutsFromRight([...value.cuts])),
      ranges: [],
    },
  ]);
  const condition = checkCondition(on, { ...left, columns: named([...left.columns, ...rightColumns], path) }, [
    ...path,
    'on',
  ]);
  const ordering = order.map(({ column }, i) =>
    columnIn({ columns: new Map(rightColumns) }, column, [...path, 'order', i]),
  );
  const match: Checked = {
    ...derived('boolean', [condition, ...ordering, ...right.conditions]),
    cuts: union([condition.cuts, ...ordering.map(({ cuts }) => cuts), cutsFromRight(cutsWhere(right.conditions))]),
  };
  const joined = rightColumns.map(([name, value]): readonly [string, Checked] => {
    const column = { ...value, reads: union([value.reads, match.reads]), cuts: union([value.cuts, match.cuts]) };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  // Every pair counts, so even a statement that reads no column of the right side has its cuts.
  const conditions = [...left.conditions, match];
  return { ...left, conditions, columns: named([...left.columns, ...joined, [matched, match]], path) };
};

const checkJoinerRelations = (
  { sides, relations }: JoinPlan,
  ofSides: readonly (readonly CheckedRelation[])[],
  size: Scope['size'],
): readonly CheckedRelation[] => {
  const checked: CheckedRelation[] = [];
  const check = (relation: JoinerRelation, path: PlanPath): CheckedRelation => {
    if (relation.op === 'anybody') return { columns: new Map(), size, conditions: [], hasFixedWork: true };
    if (relation.op === 'pair') return checkPair(relation, checked[relation.left]!, checked[relation.right]!, path);
    if (relation.op === 'carried') {
      const carry = sides[relation.side]?.carries[relation.carry];
      if (!carry) throw malformed('there is no such carry', path);
      const { columns, conditions } = ofSides[relation.side]![carry.input]!;
      const added = [[relation.vault, 'text'] as const, [relation.clipped, 'boolean'] as const].flatMap(
        ([name, type]) => (name === undefined ? [] : [[name, derived(type, [])] as const]),
      );
      // Several subjects and Vaults meet here, so no value is the same for all of a person's rows.
      const carriedColumns = [...columns, ...added].map(
        ([name, value]) => [name, { ...value, perSubject: false }] as const,
      );
      return { columns: named(carriedColumns, path), size, conditions, hasFixedWork: true };
    }
    return checkUnary(relation, checked[relation.input]!, path);
  };
  for (const [index, relation] of relations.entries()) checked.push(check(relation, ['relations', index]));
  return checked;
};

/** Makes the checks that need no catalogue. */
const checkShape = (plan: JoinPlan, takesTimes: boolean): void => {
  const { sides, relations, statements } = plan;
  const tables = sides.flatMap(tablesIn);
  if (new Set(tables).size < tables.length) throw malformed('two sides have one domain', ['sides']);
  const counted = statements.flatMap((statement) => (statement.kind === 'sums' && statement.clipped) || []);
  checkGraph(relations, [...statements, ...counted], []);
  for (const [index, side] of sides.entries()) checkGraph(side.relations, side.carries, ['sides', index]);
  for (const [node, path] of nodesIn({ relations, statements })) {
    if (node.op === 'toDecimal' || isRealFunction(node.op) || ('type' in node && node.type === 'decimal'))
      throw notInJoins(HAS_FRACTIONS, path);
    if (!takesTimes && (node.op === 'toTimestamp' || ('type' in node && node.type === 'timestamp')))
      throw notInJoins(HAS_TIMES, path);
  }
  for (const [{ op }, path] of nodesIn({ relations, statements }))
    if (isTextFunction(op))
      throw notInJoins(
        `open text stays in its Vault, so ${op} can't follow the join; use it in WHERE or FILTER of one table`,
        path,
      );
  checkSize(plan);
};

/**
 * Throws a PlanError for the first rule that the plan breaks. `tables` has those of all sides. The
 * size of the circuit depends on the Vaults, so `circuitOf` checks that.
 */
export const resolveJoin = (
  plan: JoinPlan,
  tables: readonly Columns[],
  hashKeyOf: (attribute: string) => string,
  version = NEWEST_PROTOCOL,
): ResolvedJoin => {
  const takesTimes = versionHas(version, 'joinedTimestamps');
  checkShape(plan, takesTimes);
  const size = emptySize(tables.flat(), version);
  const ofSides = plan.sides.map((side, index) => {
    const checked = checkRelations(side, tables, size, ['sides', index]);
    checkPartialAggregates(side, checked, ['sides', index], takesTimes);
    return checked;
  });
  const relations = checkJoinerRelations(plan, ofSides, size);
  for (const [index, statement] of plan.statements.entries()) {
    if ('losses' in statement) throw malformed('a join measures no losses', ['statements', index]);
    checkStatement(statement, relations[statement.input]!, ['statements', index]);
    if (statement.kind === 'sums' && statement.clipped)
      checkCuts(cutsWhere(relations[statement.clipped.input]!.conditions));
  }
  // `anybody` tells whether a partial aggregate has a group, even if no statement reads it.
  if (plan.relations.some(({ op }) => op === 'anybody'))
    for (const [side, { carries }] of plan.sides.entries())
      for (const { input } of carries) checkCuts(cutsWhere(ofSides[side]![input]!.conditions));
  const sides = plan.sides.map((side, index) => ({
    ...side,
    sources: sourcesOf(side, tables, hashKeyOf),
    carries: side.carries.map((carry) => ({
      ...carry,
      columns: [...ofSides[index]![carry.input]!.columns].map(([name, { type }]) => ({
        name,
        type: type as ValueType,
      })),
    })),
  }));
  return { ...plan, sides };
};
