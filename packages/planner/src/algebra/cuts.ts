/** Finds how a statement's rows change when a join keeps only some of a person's events. */
import { remembered } from '@scs/protocol/core';
import type { CutEffect } from '../formats/presentation.ts';
import { conjunctsOf, type EventCut } from './product.ts';
import type { PersonRelation } from './relation.ts';

/**
 * Says whether the cuts change nothing, or only remove rows. Undefined if a missing event may add a
 * row or change one, as under NOT EXISTS.
 */
const effectOf = (relation: PersonRelation, cuts: readonly EventCut[]): CutEffect | undefined => {
  const cut = new Set(cuts.filter(({ limit, most }) => most > limit).map(({ rows }) => rows.operator));
  if (cut.size === 0) return 'none';
  const isWhole: (one: PersonRelation) => boolean = remembered(
    ({ operator, inputs }: PersonRelation) => !cut.has(operator) && inputs.every(isWhole),
  );
  /** `required` names the columns that a later filter wants to be true. */
  const onlyLosesRows = ({ operator, inputs }: PersonRelation, required: readonly string[] = []): boolean => {
    const [left, right] = inputs;
    if (!left || inputs.every(isWhole)) return true;
    switch (operator.op) {
      case 'filter':
        return onlyLosesRows(left, [
          ...required,
          ...conjunctsOf(operator.where).flatMap((one) => (one.op === 'column' ? one.name : [])),
        ]);
      case 'project':
        return onlyLosesRows(left);
      case 'aggregate':
        return operator.aggregates.length === 0 && onlyLosesRows(left);
      case 'product':
        return onlyLosesRows(left) && (operator.paired === undefined ? onlyLosesRows : isWhole)(right!);
      case 'join':
      case 'pairing': {
        const isInner = required.includes(operator.matched) && (operator.op === 'join' || operator.kind !== 'first');
        return onlyLosesRows(left, required) && (isInner ? onlyLosesRows : isWhole)(right!);
      }
      default:
        return false;
    }
  };
  return onlyLosesRows(relation) ? 'fewerRows' : undefined;
};

export const describedCuts = (relation: PersonRelation, cuts: readonly EventCut[]) => ({
  partials: cuts.map(({ domain, limit }) => ({ domain, limit })),
  effect: effectOf(relation, cuts),
});
