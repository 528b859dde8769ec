/**
 * Checks the one operator that multiplies a person's rows (rules S2, B4). A product is a one-to-many or many-to-many
 * join, and the number of its rows must have a public bound.
 *
 * The check also carries cuts and traces across the product. A cut is a place where a condition
 * divides an attribute's values, and a trace says how a value depends on an attribute. Cuts with
 * the same origin must together keep the catalogue's granularity (granularity.ts).
 */
import { countSteps, derived, type Checked } from './expression.ts';
import { checkKeyPair, checkWidth, keyPairsOf, type KeyPair } from './join.ts';
import {
  copiedCuts,
  cutsWhere,
  named,
  originCopier,
  tiesRows,
  type CheckedRelation,
  type NamedColumn,
} from './relation.ts';
import type { Relation } from '../plan.ts';
import { malformed, PlanError, type PlanPath } from '../problem.ts';

/**
 * Whether each row of the right side meets one row of the left side at most.
 *
 * This holds if the join is on all columns that identify a left row: an aggregate's keys
 * (`uniqueBy`), or a window's partition and row number (`numberedBy`).
 */
const isOneToMany = (pairs: readonly KeyPair[], left: CheckedRelation): boolean => {
  const isJoinedOn = (key: Checked): boolean => pairs.some(({ leftKey }) => leftKey === key);
  if (left.uniqueBy?.every(isJoinedOn)) return true;
  return left.numberedBy !== undefined && left.numberedBy.every(isJoinedOn);
};

export const checkProduct = (
  { on, limit, paired }: Extract<Relation, { op: 'product' }>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const pairs = keyPairsOf(on, left, right, path);
  if (pairs.some(({ leftKey, rightKey }) => leftKey.type !== rightKey.type))
    throw malformed('a product compares values of one type', path);
  if (limit === undefined && !isOneToMany(pairs, left))
    throw new PlanError('WorkDependsOnData', 'this product has no bound; give it a limit', path);
  checkWidth(left, right, path);
  const equalities = pairs.map((pair, i) => checkKeyPair(pair, [...path, 'on', i]));

  // The right side's cuts get their own origins, because they apply to other rows. But if rows with
  // the same key may all be of one day (`isTied`), these cuts also count with the left side's.
  const copy = originCopier({});
  const isTied = pairs.some(({ leftKey, rightKey }) => tiesRows(leftKey) || tiesRows(rightKey));
  const rightCuts = copiedCuts(cutsWhere(right.conditions), copy, isTied);
  const match: Checked = {
    ...derived('boolean', [...equalities, ...right.conditions]),
    perSubject: false,
    cuts: new Set([...rightCuts, ...cutsWhere(equalities)]),
  };

  // No row is left where a condition of the right side fails, so its attributes stay attributes.
  const addedColumns = [...right.columns].map(([name, value]): NamedColumn => {
    const { constant: _, ...varying } = value;
    const column = {
      ...varying,
      perSubject: value.perSubject && paired === undefined,
      traces: isTied ? value.traces : value.traces.map(copy),
      cuts: new Set(copiedCuts([...value.cuts], copy, isTied)),
      ranges: [],
    };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  if (paired !== undefined) addedColumns.push([paired, match]);
  return {
    size: left.size,
    scanned: [left, right].flatMap(({ uniqueBy, scanned }) => uniqueBy ?? scanned ?? []),
    columns: named([...left.columns, ...addedColumns], path),
    conditions: [...left.conditions, match],
  };
};
