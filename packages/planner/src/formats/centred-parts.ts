/**
 * A part counts some of the people whom another sum, its whole, counts. Where each person has one
 * row, a plan may subtract half of the whole from the part. That halves the part's bound:
 *
 *   people() where bought, bound 1   becomes   sum(case(bought, 1, 0) - coalesce(0.5) * 1), bound
 * 0.5
 *
 * The reader adds half of the noised whole again. The planner never writes a coalesce of one
 * argument, so that form marks the centring. Stored results rely on it, so it must never change.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Contribution, Expression } from '@scs/protocol/sql';

export interface PartCentring {
  /** The index of the whole among the statement's sums. */
  readonly whole: number;
  /** Half of the amount that a person of the part adds. If the whole counts rows, the middle of a row's range. */
  readonly middle: number;
}

type Sums = readonly { readonly of: Contribution }[];

const ZERO: Expression = { op: 'constant', type: 'integer', value: '0' };
const ONE: Expression = { op: 'constant', type: 'integer', value: '1' };

/** The amount that one row adds to a sum or to a count of people. It is never NULL. */
const amountOf = (of: Contribution): Expression => {
  const amount: Expression = of.fn === 'sum' ? { op: 'coalesce', args: [of.value, ZERO] } : ONE;
  return of.filter ? { op: 'case', args: [of.filter, amount, ZERO] } : amount;
};

/** The inverse of `amountOf`. */
const contributionOf = (amount: Expression): Contribution => {
  const [filter, added] = amount.op === 'case' ? amount.args : [undefined, amount];
  const value = added?.op === 'coalesce' ? added.args[0] : undefined;
  return { ...(value ? { fn: 'sum', value } : { fn: 'people' }), ...(filter && { filter }) };
};

export const centredPart = (part: Contribution, { whole, middle }: PartCentring, sums: Sums): Contribution => {
  // This `coalesce` has no effect. Planner 7's approvals and answers hold it, and `partIn` finds a part by it.
  const mark: Expression = { op: 'coalesce', args: [{ op: 'constant', type: 'decimal', value: String(middle) }] };
  const half: Expression = { op: 'multiply', args: [mark, amountOf(sums[whole]!.of)] };
  return { fn: 'sum', value: { op: 'subtract', args: [amountOf(part), half] } };
};

/** The inverse of `centredPart`. Undefined for any other sum, or if `sums` lack the whole. */
export const partIn = (of: Contribution, sums: Sums): (PartCentring & { readonly of: Contribution }) | undefined => {
  const [amount, half] = of.fn === 'sum' && of.value.op === 'subtract' ? of.value.args : [];
  const [mark, ofWhole] = half?.op === 'multiply' ? half.args : [];
  const middle = mark?.op === 'coalesce' ? mark.args[0] : undefined;
  if (!amount || !ofWhole || middle?.op !== 'constant') return undefined;
  const whole = sums.findIndex((sum) => isDeepStrictEqual(sum.of, contributionOf(ofWhole)));
  const part = { of: contributionOf(amount), whole, middle: Number(middle.value) };
  return whole >= 0 && isDeepStrictEqual(centredPart(part.of, part, sums), of) ? part : undefined;
};

/** A plan's sum as the statement wrote it. */
export const uncentredPart = (of: Contribution, sums: Sums): Contribution => partIn(of, sums)?.of ?? of;
