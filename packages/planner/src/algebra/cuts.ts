/**
 * A join may keep only some of a person's events, which is called a cut. This file finds how cuts
 * change a statement's rows, so that the result can say in which direction it may be off.
 */
import { remembered } from '@scs/protocol/core';
import type { CutEffect } from '../formats/presentation.ts';
import type { EventCut } from './overflows.ts';
import { conjunctsOf } from './product.ts';
import type { PersonRelation } from './relation.ts';

/**
 * Whether cuts below the relation can only remove rows from it. `required` names the columns that a
 * later filter wants to be true.
 */
const onlyLosesRows = (
  { operator, inputs }: PersonRelation,
  isUncut: (relation: PersonRelation) => boolean,
  required: readonly string[] = [],
): boolean => {
  const [left, right] = inputs;
  if (!left || inputs.every(isUncut)) return true;
  // In an outer join, a missing right row turns into NULLs, so that side must be uncut.
  const isRightSafe = (isInner: boolean): boolean => (isInner ? onlyLosesRows(right!, isUncut) : isUncut(right!));
  switch (operator.op) {
    case 'filter': {
      const tested = conjunctsOf(operator.where).flatMap((one) => (one.op === 'column' ? one.name : []));
      return onlyLosesRows(left, isUncut, [...required, ...tested]);
    }
    case 'project':
      return onlyLosesRows(left, isUncut);
    case 'union':
      return inputs.every((input) => onlyLosesRows(input, isUncut));
    case 'aggregate':
      return operator.aggregates.length === 0 && onlyLosesRows(left, isUncut);
    case 'product':
      return onlyLosesRows(left, isUncut) && isRightSafe(operator.paired === undefined);
    case 'join':
    case 'pairing': {
      // A join is an inner one if a later filter requires its `matched` flag. A pairing of the kind
      // `first` never counts as inner, because a cut can change which row comes first.
      const isInner = required.includes(operator.matched) && (operator.op === 'join' || operator.kind !== 'first');
      return onlyLosesRows(left, isUncut, required) && isRightSafe(isInner);
    }
    default:
      return false;
  }
};

/**
 * Says whether the cuts change nothing, or only remove rows. Undefined if a missing event may add a
 * row or change one, as under NOT EXISTS.
 */
const effectOf = (relation: PersonRelation, cuts: readonly EventCut[]): CutEffect | undefined => {
  // A limit cuts nothing if the tables' declared row limits (`most`) stay within it.
  const cutOperators = new Set(cuts.filter(({ limit, most }) => most > limit).map(({ rows }) => rows.operator));
  if (cutOperators.size === 0) return 'none';
  const isUncut: (one: PersonRelation) => boolean = remembered(
    ({ operator, inputs }: PersonRelation) => !cutOperators.has(operator) && inputs.every(isUncut),
  );
  return onlyLosesRows(relation, isUncut) ? 'fewerRows' : undefined;
};

interface DescribedCuts {
  readonly partials: (Pick<EventCut, 'domain' | 'limit'> & { readonly most?: number })[];
  readonly effect: CutEffect | undefined;
}

export const describedCuts = (relation: PersonRelation, cuts: readonly EventCut[]): DescribedCuts => ({
  partials: cuts.map(({ domain, limit, most }) => ({
    domain,
    limit,
    ...(limit < most && most < Infinity && { most }),
  })),
  effect: effectOf(relation, cuts),
});
