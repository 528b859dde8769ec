/**
 * Checks a join among one person's rows (rules S2, B4). Each row of the left side may meet one row
 * of the right side at most. The operators `product` and `pair` share some of these checks.
 *
 * The check also carries cuts and traces across the join. A cut is a place where a condition
 * divides an attribute's values, and a trace says how a value depends on an attribute. Cuts with
 * the same origin must together keep the catalogue's granularity (granularity.ts). A key "ties"
 * rows if rows that agree in it may all have the same day or value. The right side's cuts then
 * count together with the left side's.
 */
import { checkComparison, columnIn, countSteps, derived, union, type Checked, type Scope } from './expression.ts';
import {
  copiedCuts,
  cutsWhere,
  MAX_JOINED_COLUMNS,
  named,
  originCopier,
  tiesRows,
  type CheckedRelation,
  type NamedColumn,
} from './relation.ts';
import type { Relation } from '../plan.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from '../problem.ts';
import { commonType } from '../types.ts';

/** The two columns of one equality in `on`. */
export interface KeyPair {
  readonly leftKey: Checked;
  readonly rightKey: Checked;
}

export const keyPairsOf = (
  on: Extract<Relation, { op: 'product' }>['on'],
  left: Scope,
  right: Scope,
  path: PlanPath,
): KeyPair[] =>
  on.map((names, i) => ({
    leftKey: columnIn(left, names.left, [...path, 'on', i]),
    rightKey: columnIn(right, names.right, [...path, 'on', i]),
  }));

const isSameAttribute = (a: Checked, b: Checked): boolean =>
  a.isAttribute && b.isAttribute && [...a.shows].some((column) => b.shows.has(column));

/** Checks that the two columns can be compared, and returns their equality as a condition. */
export const checkKeyPair = ({ leftKey, rightKey }: KeyPair, path: PlanPath): Checked => {
  if (leftKey.type !== 'key' && rightKey.type !== 'key') {
    if (!commonType([leftKey.type, rightKey.type]))
      throw malformed(`${leftKey.type} can't be joined with ${rightKey.type}`, path);
    if (isSameAttribute(leftKey, rightKey)) return derived('boolean', [leftKey, rightKey]);
    return checkComparison('eq', leftKey, rightKey, path);
  }
  // A table may link to itself, as in visit.id = visit.previous.
  if (leftKey.type !== rightKey.type)
    throw new PlanError('KeyMisused', 'a key can only be joined with the same key', path);
  return derived('boolean', [leftKey, rightKey]);
};

export const checkWidth = (left: Scope, right: Scope, path: PlanPath): void => {
  if (left.columns.size + right.columns.size >= MAX_JOINED_COLUMNS)
    throw tooLarge(`the join has more than ${MAX_JOINED_COLUMNS} columns`, path);
};

const checkAtMostOneMatch = (pairs: readonly KeyPair[], right: CheckedRelation, path: PlanPath): void => {
  const isJoinedOn = (key: Checked): boolean => pairs.some(({ rightKey }) => rightKey === key);
  if (!right.uniqueBy?.every(isJoinedOn)) {
    const problem =
      'this join could multiply rows; group one side by subject and by exactly the columns that it is joined on';
    throw new PlanError('WorkDependsOnData', problem, path);
  }
  const convertsToDecimal = ({ leftKey, rightKey }: KeyPair): boolean =>
    leftKey.type === 'decimal' && rightKey.type === 'integer' && rightKey.isAttribute;
  if (pairs.some(convertsToDecimal)) {
    const problem = 'this join could multiply rows, as decimals saturate; round the decimal to an integer';
    throw new PlanError('WorkDependsOnData', problem, path);
  }
};

const mayMatchSameRecord = ({ leftKey, rightKey }: KeyPair): boolean =>
  tiesRows(rightKey) && (rightKey.type === 'key' || isSameAttribute(leftKey, rightKey));

export const checkJoin = (
  { on, matched }: Extract<Relation, { op: 'join' }>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const pairs = keyPairsOf(on, left, right, path);
  checkAtMostOneMatch(pairs, right, path);
  checkWidth(left, right, path);
  const equalities = pairs.map((pair, i) => checkKeyPair(pair, [...path, 'on', i]));

  // The right side has other rows, so its cuts and traces (granularity.ts) get their own origins.
  const copy = originCopier({});
  const isTied = pairs.some(({ rightKey }) => tiesRows(rightKey));
  const isSameRecord = pairs.some(mayMatchSameRecord);
  const match: Checked = {
    ...derived('boolean', [...equalities, ...right.conditions]),
    perSubject: pairs.every(({ leftKey }) => leftKey.perSubject),
    cuts: union([cutsWhere(equalities), copiedCuts(cutsWhere(right.conditions), copy, isTied)]),
  };

  // A column of the right side is NULL where its conditions fail, so it is no attribute any more.
  const joined = [...right.columns].map(([name, value]): NamedColumn => {
    const cuts = union([match.cuts, copiedCuts([...value.cuts], copy, isTied)]);
    const column = {
      ...derived(value.type, [value, match]),
      perSubject: match.perSubject,
      shows: value.shows,
      traces: isSameRecord ? value.traces : value.traces.map(copy),
      cuts,
    };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  return { ...left, columns: named([...left.columns, ...joined, [matched, match]], path) };
};
