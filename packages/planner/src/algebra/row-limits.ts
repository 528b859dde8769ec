/**
 * Finds the most that a person can add to a sum within the tables' declared row limits. Some people
 * exceed those limits, so nothing here may drop a row or a cell. The results serve contribution
 * bounds, confidence intervals and the room of a join.
 *
 * For example, with at most 20 rows a person and spend in [0, 50], sum(spend) lies in [0, 1000].
 */
import { MAX_SUBJECT_PAIRS, type Aggregate, type Contribution } from '@scs/protocol/sql';
import { isDoubled } from './copies.ts';
import { assuming, valuesOf, type Facts } from './facts.ts';
import { isPerPerson, type PersonRelation } from './relation.ts';
import { pointsOf, union, within, type ValueSet } from './value-set.ts';
import { column, columnsIn, keyOf, TRUE } from './value.ts';

/** A person's most rows in a relation, and the facts that hold within the row limits. */
interface Limits {
  readonly rows: number;
  readonly facts: Facts;
}

type Ends = Pick<ValueSet, 'low' | 'high'>;

const aggregateEnds = ({ fn, value = TRUE, filter = TRUE }: Omit<Aggregate, 'name'>, { rows, facts }: Limits): Ends => {
  if (fn === 'count' || fn === 'countDistinct') return { low: 0, high: rows };
  const { low, high } = valuesOf(value, assuming(facts, filter));
  const hasNoValue = low > high;
  if (hasNoValue) return { low: -Infinity, high: Infinity };
  if (fn !== 'sum') return { low, high };
  return { low: low < 0 ? rows * low : 0, high: high > 0 ? rows * high : 0 };
};

/** The most values that these columns have among a person's rows. A pairing repeats the values of one input. */
const valueCount = (relation: PersonRelation, names: readonly string[]): number => {
  const { operator, inputs } = relation;
  if (operator.op === 'project') {
    const read = operator.columns.filter(({ name }) => names.includes(name)).flatMap(({ value }) => columnsIn(value));
    return valueCount(inputs[0]!, read);
  }
  const place = inputs.findIndex(({ columns }) => names.every((name) => columns.includes(name)));
  if (place < 0 || !['filter', 'window', 'pairing'].includes(operator.op)) return mostRows(relation);
  const addsNull = place === 1 && operator.op === 'pairing' && operator.kind !== 'inner';
  return Math.min(mostRows(relation), valueCount(inputs[place]!, names) + Number(addsNull));
};

/** The most rows that a filter leaves by keeping one row number of each partition. */
const pickedRows = ({ inputs, facts, columns }: PersonRelation): number => {
  const partitionsBehind = ({ operator, inputs: [input] }: PersonRelation, name: string): number => {
    if (operator.op === 'window' && operator.functions.some((one) => one.name === name && one.fn === 'rowNumber'))
      return valueCount(input!, operator.partition.flatMap(columnsIn));
    const value = operator.op === 'project' ? operator.columns.find((one) => one.name === name)?.value : column(name);
    const passes = ['filter', 'project', 'window'].includes(operator.op);
    return passes && value?.op === 'column' ? partitionsBehind(input!, value.name) : Infinity;
  };
  const pinned = columns.filter((name) => pointsOf(valuesOf(column(name), facts), 1) !== undefined);
  return Math.min(...pinned.map((name) => partitionsBehind(inputs[0]!, name)));
};

const rowsOf = (relation: PersonRelation, [left, right]: readonly Limits[]): number => {
  const { operator } = relation;
  if (isPerPerson(relation)) return 1;
  if (!left) return relation.maxRows ?? Infinity;
  if (operator.op === 'pairing' && operator.kind !== 'first') return left.rows * right!.rows;
  if (operator.op === 'union') return left.rows + right!.rows;
  if (operator.op === 'aggregate') return valueCount(relation.inputs[0]!, operator.keys);
  if (operator.op === 'filter') return Math.min(left.rows, pickedRows(relation));
  if (operator.op !== 'product') return left.rows;
  if (isDoubled(relation)) return 2 * left.rows;
  if (operator.limit !== undefined) return left.rows * Math.min(operator.limit, right!.rows);
  // A product without a limit pairs no right row twice. At worst, one left row takes them all.
  const unmatchedRows = operator.paired === undefined ? 0 : left.rows - 1;
  return right!.rows + unmatchedRows;
};

const columnEnds = ({ operator }: PersonRelation, name: string, inputs: readonly Limits[]): Ends | undefined => {
  if (operator.op === 'project')
    return valuesOf(operator.columns.find((one) => one.name === name)!.value, inputs[0]!.facts);
  if (operator.op === 'aggregate') {
    const aggregate = operator.aggregates.find((one) => one.name === name);
    if (aggregate) return aggregateEnds(aggregate, inputs[0]!);
  }
  const key = keyOf(column(name));
  if (operator.op === 'union') return union(inputs[0]!.facts.get(key)!, inputs[1]!.facts.get(key)!);
  return inputs.find(({ facts }) => facts.has(key))?.facts.get(key);
};

const cache = new WeakMap<PersonRelation, Limits>();

const limitsOf = (relation: PersonRelation): Limits => {
  const earlier = cache.get(relation);
  if (earlier) return earlier;
  const inputs = relation.inputs.map(limitsOf);
  const facts = new Map(relation.facts);
  for (const name of relation.columns) {
    const set = valuesOf(column(name), facts);
    if (set.type !== 'integer' && set.type !== 'decimal') continue;
    const ends = columnEnds(relation, name, inputs);
    // A statement may ask for the very people beyond the limit. Then the two ranges don't overlap.
    if (ends && ends.low <= set.high && set.low <= ends.high)
      facts.set(keyOf(column(name)), within(set, ends.low, ends.high));
  }
  const found = { rows: rowsOf(relation, inputs), facts };
  cache.set(relation, found);
  return found;
};

/** The most rows of a person in one Vault. Infinite if the tables declare no limit. */
export const mostRows = (relation: PersonRelation): number => limitsOf(relation).rows;

/** The number of values that a column of a table can have, whatever the conditions. Infinite for a computed one. */
const storedValueCount = ({ operator, inputs, facts }: PersonRelation, name: string): number => {
  if (operator.op === 'scan') return (pointsOf(valuesOf(column(name), facts))?.length ?? Infinity) + 1;
  const value = operator.op === 'project' ? operator.columns.find((one) => one.name === name)!.value : column(name);
  if (value.op !== 'column' || (operator.op === 'aggregate' && !operator.keys.includes(name))) return Infinity;
  const input = inputs.find(({ columns }) => columns.includes(value.name));
  return input ? storedValueCount(input, value.name) : Infinity;
};

/** The most rows of a person, with those that conditions leave out. A table without a limit has `undeclared` rows. */
export const mostUnfilteredRows = (relation: PersonRelation, undeclared: number): number => {
  const { operator, inputs } = relation;
  if (operator.op === 'anybody') return 1;
  if (operator.op === 'scan') return relation.maxRows ?? undeclared;
  const left = mostUnfilteredRows(inputs[0]!, undeclared);
  if (operator.op === 'aggregate') {
    const groups = operator.keys.reduce((count, key) => count * storedValueCount(inputs[0]!, key), 1);
    return Math.min(left, groups);
  }
  if (operator.op !== 'product') return left;
  const right = mostUnfilteredRows(inputs[1]!, undeclared);
  const unpaired = operator.paired === undefined ? 0 : left;
  if (operator.limit === undefined) return right + unpaired;
  const pairs = left * Math.min(operator.limit, right);
  return (operator.limit > 1 && pairs < Infinity ? Math.min(pairs, MAX_SUBJECT_PAIRS) : pairs) + unpaired;
};

/** The largest L2 norm of one person's contributions to all cells, within the row limits. */
export const largestNorm = (of: Contribution, relation: PersonRelation): number => {
  const input = limitsOf(relation);
  // A person adds 1 to as many cells as they have rows, at most.
  if (of.fn === 'people') return Math.sqrt(input.rows);
  if (of.fn !== 'sum') return input.rows;
  const { low, high } = aggregateEnds(of, input);
  return Math.max(-low, high);
};
