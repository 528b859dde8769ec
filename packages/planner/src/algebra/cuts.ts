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
 * The effect of a cut on the one right row that a join picks. Nothing reads an `unread` pick, as in EXISTS. A
 * `latest` one is the greatest by the time that a slice sorts by, so a cut leaves it or leaves no match.
 */
export type PickKind = 'unread' | 'latest' | 'other';

/** How a join across Vaults was split, by the operators of the statement. One may be split several times. */
export interface Splits {
  /** The relations that took the place of a window or a GROUP BY. */
  readonly rewrites: Map<object, PersonRelation[]>;
  readonly picks: Map<object, PickKind[]>;
}

interface Judgement extends Partial<Splits> {
  readonly isUncut: (relation: PersonRelation) => boolean;
  readonly safePicks: readonly PickKind[];
}

/**
 * Whether cuts below the relation can only remove rows from it. `required` names the columns that a
 * later filter wants to be true.
 */
const onlyLosesRows = (relation: PersonRelation, judgement: Judgement, required: readonly string[] = []): boolean => {
  const { operator, inputs } = relation;
  const { isUncut, rewrites, picks, safePicks } = judgement;
  const rewritten = rewrites?.get(operator);
  if (rewritten) return rewritten.every((one) => onlyLosesRows(one, judgement));
  const [left, right] = inputs;
  if (!left || inputs.every(isUncut)) return true;
  // In an outer join, a missing right row turns into NULLs, so that side must be uncut.
  const isRightSafe = (isInner: boolean): boolean => (isInner ? onlyLosesRows(right!, judgement) : isUncut(right!));
  switch (operator.op) {
    case 'filter': {
      const tested = conjunctsOf(operator.where).flatMap((one) => (one.op === 'column' ? one.name : []));
      return onlyLosesRows(left, judgement, [...required, ...tested]);
    }
    case 'project':
      return onlyLosesRows(left, judgement);
    case 'union':
      return inputs.every((input) => onlyLosesRows(input, judgement));
    case 'aggregate':
      return operator.aggregates.length === 0 && onlyLosesRows(left, judgement);
    case 'product':
      return onlyLosesRows(left, judgement) && isRightSafe(operator.paired === undefined);
    case 'join':
    case 'pairing': {
      const picksOne = operator.op === 'pairing' && operator.kind === 'first';
      const keepsPick = !picksOne || picks?.get(operator)?.every((pick) => safePicks.includes(pick)) === true;
      // A join is an inner one if a later filter requires its `matched` flag.
      const isInner = required.includes(operator.matched) && keepsPick;
      return onlyLosesRows(left, judgement, required) && isRightSafe(isInner);
    }
    default:
      return false;
  }
};

/**
 * Says whether the cuts change nothing, or only remove rows. Undefined if a missing event may add a
 * row or change one, as under NOT EXISTS.
 */
const effectOf = (relation: PersonRelation, cuts: readonly EventCut[], splits?: Splits): CutEffect | undefined => {
  // A limit cuts nothing if the tables' declared row limits (`most`) stay within it.
  const cutOperators = new Set(cuts.filter(({ limit, most }) => most > limit).map(({ rows }) => rows.operator));
  if (cutOperators.size === 0) return 'none';
  const isUncut: (one: PersonRelation) => boolean = remembered(
    ({ operator, inputs }: PersonRelation) =>
      !cutOperators.has(operator) && (splits?.rewrites.get(operator) ?? inputs).every(isUncut),
  );
  if (onlyLosesRows(relation, { ...splits, isUncut, safePicks: ['unread'] })) return 'fewerRows';
  return onlyLosesRows(relation, { ...splits, isUncut, safePicks: ['unread', 'latest'] }) ? 'fewerPicks' : undefined;
};

interface DescribedCuts {
  readonly partials: (Pick<EventCut, 'domain' | 'limit'> & { readonly most?: number })[];
  readonly effect: CutEffect | undefined;
}

export const describedCuts = (relation: PersonRelation, cuts: readonly EventCut[], splits?: Splits): DescribedCuts => ({
  partials: cuts.map(({ domain, limit, most }) => ({
    domain,
    limit,
    ...(limit < most && most < Infinity && { most }),
  })),
  effect: effectOf(relation, cuts, splits),
});
