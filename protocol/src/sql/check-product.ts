/** Checks the one operator that multiplies a person's rows (rules S2, B4, ADR 0110). */
import { countSteps, derived, type Checked } from './check-expression.ts';
import {
  checkJoinKey,
  checkWidth,
  cutsWhere,
  named,
  originCopier,
  pairsOn,
  tiesRows,
  withoutRanges,
  type CheckedRelation,
} from './check-relation.ts';
import type { Cut } from './granularity.ts';
import type { Relation } from './plan.ts';
import { malformed, PlanError, type PlanPath } from './problem.ts';

export const checkProduct = (
  { on, limit, paired }: Extract<Relation, { op: 'product' }>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const pairs = pairsOn(on, left, right, path);
  const { pairsValues } = left.size;
  if (pairsValues && pairs.some(([a, b]) => a.type !== b.type))
    throw malformed('a product compares values of one type', path);
  if (!pairsValues && pairs.some(([a, b]) => ![a, b].every(({ type, isAttribute }) => type === 'key' && isAttribute))) {
    const problem = 'this key comes out of another join; join on the key of the table that has the single rows';
    throw new PlanError('WorkDependsOnData', problem, path);
  }
  const isJoinedOn = (key: Checked): boolean => pairs.some(([a]) => a === key);
  const isLeftUnique = left.uniqueBy?.every(isJoinedOn) || (pairsValues && left.numberedBy?.every(isJoinedOn));
  if (limit === undefined && !isLeftUnique)
    throw new PlanError('WorkDependsOnData', 'this product has no bound; give it a limit', path);
  checkWidth(left, right, path);
  // Rows with one key may all be of one day, so their cuts meet as they do in a join.
  const copy = originCopier({});
  const isTied = pairs.flat().some(tiesRows);
  const cutsFromRight = (cuts: readonly Cut[]): readonly Cut[] => [
    ...cuts.map(copy),
    ...(isTied ? withoutRanges(cuts) : []),
  ];
  const equalities = pairs.map(([a, b], i) => checkJoinKey(a, b, left, [...path, 'on', i]));
  const match: Checked = {
    ...derived('boolean', [...equalities, ...right.conditions]),
    perSubject: false,
    cuts: new Set([...cutsFromRight(cutsWhere(right.conditions)), ...(pairsValues ? cutsWhere(equalities) : [])]),
  };
  // No row is left where a condition of the right side fails, so its attributes stay attributes.
  const joined = [...right.columns].map(([name, value]): readonly [string, Checked] => {
    const { constant: _, ...varying } = value;
    const column = {
      ...varying,
      perSubject: value.perSubject && paired === undefined,
      traces: isTied ? value.traces : value.traces.map(copy),
      cuts: new Set(cutsFromRight([...value.cuts])),
      ranges: [],
    };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  return {
    size: left.size,
    scanned: [left, right].flatMap(({ uniqueBy, scanned }) => uniqueBy ?? scanned ?? []),
    columns: named([...left.columns, ...joined, ...(paired === undefined ? [] : [[paired, match] as const])], path),
    conditions: [...left.conditions, match],
  };
};
