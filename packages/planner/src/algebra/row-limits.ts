/**
 * Finds the most that a person can add who keeps to the tables' row limits. Some exceed those,
 * so nothing here may change a plan's rows or cells. It only serves bounds and intervals.
 */
import type { Aggregate, Contribution } from '@scs/protocol/sql';
import { isDoubled } from './copies.ts';
import { assuming, valuesOf, type Facts } from './facts.ts';
import { isPerPerson, type PersonRelation } from './relation.ts';
import { within, type ValueSet } from './value-set.ts';
import { column, keyOf, TRUE } from './value.ts';

/** A person's most rows in a relation, and the facts that hold within the row limits. */
interface Limited {
  readonly rows: number;
  readonly facts: Facts;
}

type Ends = Pick<ValueSet, 'low' | 'high'>;

const aggregated = ({ fn, value = TRUE, filter = TRUE }: Omit<Aggregate, 'name'>, { rows, facts }: Limited): Ends => {
  if (fn === 'count' || fn === 'countDistinct') return { low: 0, high: rows };
  const { low, high } = valuesOf(value, assuming(facts, filter));
  if (low > high) return { low: -Infinity, high: Infinity };
  return fn === 'sum' ? { low: low < 0 ? rows * low : 0, high: high > 0 ? rows * high : 0 } : { low, high };
};

const rowsOf = (relation: PersonRelation, [left, right]: readonly Limited[]): number => {
  const { operator } = relation;
  if (isPerPerson(relation)) return 1;
  if (!left) return relation.maxRows ?? Infinity;
  if (operator.op === 'pairing' && operator.kind !== 'first') return left.rows * right!.rows;
  if (operator.op !== 'product') return left.rows;
  if (isDoubled(relation)) return 2 * left.rows;
  // A product without a limit pairs no right row twice.
  if (operator.limit === undefined) return right!.rows + (operator.paired === undefined ? 0 : left.rows - 1);
  return left.rows * Math.min(operator.limit, right!.rows);
};

const endsOf = ({ operator }: PersonRelation, name: string, inputs: readonly Limited[]): Ends | undefined => {
  if (operator.op === 'project')
    return valuesOf(operator.columns.find((one) => one.name === name)!.value, inputs[0]!.facts);
  const result = operator.op === 'aggregate' && operator.aggregates.find((one) => one.name === name);
  return result
    ? aggregated(result, inputs[0]!)
    : inputs.map(({ facts }) => facts.get(keyOf(column(name)))).find(Boolean);
};

const cache = new WeakMap<PersonRelation, Limited>();

const limited = (relation: PersonRelation): Limited => {
  const earlier = cache.get(relation);
  if (earlier) return earlier;
  const inputs = relation.inputs.map(limited);
  const facts = new Map(relation.facts);
  for (const name of relation.columns) {
    const set = valuesOf(column(name), facts);
    const ends = (set.type === 'integer' || set.type === 'decimal') && endsOf(relation, name, inputs);
    // A statement may ask for the very people beyond the limit.
    if (ends && ends.low <= set.high && set.low <= ends.high)
      facts.set(keyOf(column(name)), within(set, ends.low, ends.high));
  }
  const found = { rows: rowsOf(relation, inputs), facts };
  cache.set(relation, found);
  return found;
};

/** The most rows of a person in one Vault. Infinite if the tables declare no limit. */
export const mostRows = (relation: PersonRelation): number => limited(relation).rows;

/** The largest norm of one person's contribution, within the row limits. */
export const largestNorm = (of: Contribution, relation: PersonRelation): number => {
  const input = limited(relation);
  if (of.fn === 'people') return Math.sqrt(input.rows);
  if (of.fn !== 'sum') return input.rows;
  const { low, high } = aggregated(of, input);
  return Math.max(-low, high);
};
