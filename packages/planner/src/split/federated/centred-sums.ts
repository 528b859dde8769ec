/**
 * Takes centred sums through the split of a join. The Vaults send the values in whole numbers, and the joiner centres
 * them. The plan thus has the forms of one Vault, which the client can move to a narrower range:
 *
 *   sum(hba1c - 7.5)   becomes   sum(tenths * 0.1 - 7.5)
 */
import type { Contribution, Expression } from '@scs/protocol/sql';
import { MAX_JOINED_PLACES, placesIn } from '../../algebra/places.ts';
import type { PersonRelation } from '../../algebra/relation.ts';
import { valuesOf } from '../../algebra/facts.ts';
import {
  and,
  call,
  constant,
  filterField,
  integer,
  isNotNull,
  keyOf,
  origins,
  TRUE,
  withOrigin,
} from '../../algebra/value.ts';
import type { Grouping, PrivateSum } from '../../model.ts';

const placesOf = (value: Expression, relation: PersonRelation): number =>
  Math.min(placesIn(value, relation), MAX_JOINED_PLACES);

/** The plain sums behind a centred one: the people who have its values, and then each value. */
const plainSumsOf = (sum: PrivateSum, relation: PersonRelation): PrivateSum[] => {
  const { of, centredValues } = sum;
  if (!centredValues) return [sum];
  const { filter = TRUE } = of;
  const plain = (one: Contribution): PrivateSum => ({ ...sum, of: withOrigin(one, origins.get(of)) });
  const nullable = centredValues.filter((value) => valuesOf(value, relation.facts).nullable);
  const values = centredValues.map((value): PrivateSum => {
    if (valuesOf(value, relation.facts).type !== 'decimal') return plain({ fn: 'sum', value, ...filterField(filter) });
    const divisor = 10 ** placesOf(value, relation);
    const whole = call('round', call('multiply', value, integer(divisor)));
    return { ...plain({ fn: 'sum', value: whole, ...filterField(filter) }), divisor };
  });
  return [plain({ fn: 'people', ...filterField(and(filter, ...nullable.map(isNotNull))) }), ...values];
};

/** A split sum's value in the unit of the statement. */
const inOwnUnit = ({ of, divisor = 1 }: PrivateSum): Expression => {
  if (of.fn !== 'sum') throw new Error('The split of a sum is a sum.');
  return divisor === 1 ? of.value : call('multiply', of.value, constant('decimal', String(1 / divisor)));
};

const replaced = (formula: Expression, values: ReadonlyMap<string, Expression>): Expression =>
  values.get(keyOf(formula)) ??
  ('args' in formula ? { ...formula, args: formula.args.map((operand) => replaced(operand, values)) } : formula);

/** `split` are the sum's plain sums after the split. */
const centredAgain = (sum: PrivateSum, [first, ...split]: readonly PrivateSum[]): PrivateSum => {
  const { of, centredValues, uncentred } = sum;
  if (!centredValues || of.fn !== 'sum') return first!;
  const values = new Map(centredValues.map((value, i) => [keyOf(value), inOwnUnit(split[i]!)]));
  const centred = { fn: 'sum', value: replaced(of.value, values), ...filterField(first!.of.filter ?? TRUE) } as const;
  return {
    ...sum,
    of: withOrigin(centred, origins.get(of)),
    ...(uncentred && { uncentred: { ...uncentred, of: { fn: 'sum', value: inOwnUnit(split[0]!) } } }),
  };
};

/** Splits the grouping by `split`, which takes only sums of whole numbers. */
export const withCentredSums = (
  grouping: Grouping,
  relation: PersonRelation,
  split: (plain: Grouping) => Grouping,
): Grouping => {
  const plainSums = grouping.sums.map((sum) => plainSumsOf(sum, relation));
  const result = split({ ...grouping, sums: plainSums.flat() });
  const left = [...result.sums];
  return { ...result, sums: grouping.sums.map((sum, i) => centredAgain(sum, left.splice(0, plainSums[i]!.length))) };
};
