/**
 * Finds the joins that protocol version 10 can answer wrongly (`ResolvedJoin.revised`). Such a stored answer is marked,
 * and such a question waits for version 11.
 *
 * Any number without a range could be too large, but marking them all would hide the likely cases. So this follows the
 * size of ordinary values through the plan, from types and declarations alone.
 */
import { remembered } from '@scs/protocol/core';
import { UNREVISED_LIMITS, type Aggregate, type Expression } from '@scs/protocol/sql';
import { valuesOf, type Facts } from '../../algebra/facts.ts';
import type { PersonRelation, RelationTree } from '../../algebra/relation.ts';
import { call, column, operandsOf } from '../../algebra/value.ts';
import type { KnownFault } from '../../known-faults.ts';
import type { Grouping } from '../../model.ts';

interface Estimate {
  /** The magnitude that ordinary data can reach. A timestamp has 0. */
  readonly size: number;
  readonly isTime?: boolean;
  /** The limit at which the value may have stopped. */
  readonly cutAt?: number | undefined;
  /** The carried relations whose Vault's name it may be. */
  readonly vaults?: readonly RelationTree[];
}
type Columns = ReadonlyMap<string, Estimate>;

const SMALL: Estimate = { size: 1 };
const TIME: Estimate = { size: 0, isTime: true };
/** Stands for the least or greatest of several names. A test of it does not limit those names. */
const EXTREME: RelationTree = { operator: { op: 'anybody' }, inputs: [] };
const ORDINARY_NUMBER = 1000;
/** 35 years in microseconds, as since a birth. */
const ORDINARY_DURATION = 1.1e15;

const ORDERINGS = new Set(['lt', 'le', 'gt', 'ge', 'least', 'greatest']);
const TESTS = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge', 'same', 'isNull', 'in']);
const SELECTIONS = new Set(['case', 'coalesce', 'least', 'greatest']);

const estimateOf = (expression: Expression, operands: readonly Estimate[]): Estimate => {
  const { op } = expression;
  const [a = SMALL, b = SMALL] = operands;
  const largest = Math.max(0, ...operands.map(({ size }) => size));
  if (op === 'constant')
    return expression.type === 'timestamp' ? TIME : { size: Math.abs(Number(expression.value)) || 0 };
  if (op === 'lookup') return { size: Math.max(0, ...expression.to.map((value) => Math.abs(Number(value)) || 0)) };
  if (TESTS.has(op) || op === 'toDate' || op === 'timeOfDay') return SMALL;
  if (op === 'subtract' && b.isTime) return { size: ORDINARY_DURATION };
  if (op === 'toTimestamp' || operands.some(({ isTime }) => isTime)) return TIME;
  if (op === 'multiply') return { size: a.size * b.size };
  if (op === 'divide') return { size: a.size / (b.size || 1) };
  return { size: op === 'modulo' || op === 'least' ? Math.min(a.size, b.size) : largest };
};

/** Moves a column's estimate into the range that the catalogue or WHERE gives it. */
const withinFacts = (name: string, estimate: Estimate, facts: Facts): Estimate => {
  const { type, points, low, high } = valuesOf(column(name), facts);
  if (type === 'timestamp') return TIME;
  if ((type !== 'integer' && type !== 'decimal') || low > high) return estimate;
  const largest = Math.max(-low, high);
  return { size: points ? largest : Math.min(largest, Math.max(estimate.size, low, -high)) };
};

const cutBeyond = (limit: number, estimate: Estimate): Estimate =>
  estimate.size >= limit ? { ...estimate, cutAt: Math.min(limit, estimate.cutAt ?? limit) } : estimate;

class Estimator {
  readonly faults = new Set<KnownFault>();
  readonly #orderedVaults = new Set<RelationTree>();
  readonly #namedVaults = new Set<RelationTree>();
  #ordersVaultWithText = false;
  readonly columnsOf = remembered((tree: RelationTree): Columns => this.#columnsOf(tree));

  /** Records a use that needs all of the value. */
  read({ cutAt }: Estimate): void {
    if (cutAt !== undefined) this.faults.add('carriedIntegers');
  }

  /** Names that are all constants of the plan are in order, and so are names of which none is. */
  get misordersVaults(): boolean {
    const hasUnnamed = this.#orderedVaults.values().some((one) => one !== EXTREME && !this.#namedVaults.has(one));
    return hasUnnamed && (this.#ordersVaultWithText || this.#namedVaults.size > 0);
  }

  evaluate(expression: Expression, columns: Columns, limit = UNREVISED_LIMITS.joiner): Estimate {
    if (expression.op === 'column') return columns.get(expression.name) ?? SMALL;
    const operands = operandsOf(expression).map((operand) => this.evaluate(operand, columns, limit));
    return cutBeyond(limit, this.#applied(expression, operands));
  }

  #applied(expression: Expression, operands: readonly Estimate[]): Estimate {
    const { op } = expression;
    const vaults = operands.flatMap((operand) => operand.vaults ?? []);
    const hasOtherText = operands.some((operand) => !operand.vaults?.length);
    const names = op === 'in' || op === 'lookup' || ((op === 'eq' || op === 'same') && hasOtherText);
    for (const tree of vaults) {
      if (names) this.#namedVaults.add(tree);
      if (!ORDERINGS.has(op)) continue;
      this.#orderedVaults.add(tree);
      this.#ordersVaultWithText ||= hasOtherText;
    }
    // A value that was cut still compares rightly with smaller ones.
    const cutAt = Math.min(...operands.map((operand) => operand.cutAt ?? Infinity));
    const large = operands.filter(({ size }) => size >= cutAt);
    if (!TESTS.has(op) && !SELECTIONS.has(op)) for (const operand of operands) this.read(operand);
    else if (large.length > 1 && op !== 'case' && op !== 'coalesce') this.faults.add('carriedIntegers');
    const estimate = estimateOf(expression, operands);
    if (!SELECTIONS.has(op)) return estimate;
    return cutBeyond(cutAt, { ...estimate, vaults: ORDERINGS.has(op) && vaults.length > 0 ? [EXTREME] : vaults });
  }

  #aggregated({ fn, value, filter }: Aggregate, columns: Columns, limit: number): Estimate {
    if (filter) this.evaluate(filter, columns, limit);
    const estimate = value ? this.evaluate(value, columns, limit) : SMALL;
    if (fn === 'min' || fn === 'max') return this.#applied(call('greatest'), [estimate]);
    if (fn !== 'count') this.read(estimate);
    return fn === 'sum' ? estimate : SMALL;
  }

  #columnsOf(tree: RelationTree | PersonRelation): Columns {
    const { operator, inputs, partial } = tree;
    const columns = new Map<string, Estimate>();
    if (partial && operator.op === 'carried') {
      for (const [name, estimate] of this.columnsOf(partial.relation))
        columns.set(name, cutBeyond(UNREVISED_LIMITS.carried, estimate));
      return operator.vault ? columns.set(operator.vault, { size: 0, vaults: [tree] }) : columns;
    }
    for (const [name, estimate] of inputs.flatMap((input) => [...this.columnsOf(input)]))
      if (estimate.size >= (columns.get(name)?.size ?? 0)) columns.set(name, estimate);

    // Only the relations of a slice have facts, and no limit of the joiner applies to them.
    const limit = 'facts' in tree ? Infinity : UNREVISED_LIMITS.joiner;
    if ('facts' in tree && (operator.op === 'scan' || operator.op === 'filter' || operator.op === 'window'))
      for (const name of tree.columns)
        columns.set(name, withinFacts(name, columns.get(name) ?? { size: ORDINARY_NUMBER }, tree.facts));
    if (operator.op === 'window')
      for (const one of operator.functions)
        if ('value' in one && one.value) columns.set(one.name, this.evaluate(one.value, columns, limit));
    if (operator.op === 'filter') this.evaluate(operator.where, columns, limit);
    if (operator.op === 'pair') {
      this.evaluate(operator.on, columns);
      for (const key of operator.order) this.read(this.evaluate(column(key.column), columns));
    }
    if (operator.op === 'project')
      return new Map(operator.columns.map(({ name, value }) => [name, this.evaluate(value, columns, limit)]));
    if (operator.op !== 'aggregate') return columns;
    const keys = operator.keys.map((name) => [name, this.evaluate(column(name), columns)] as const);
    for (const [, key] of keys) this.read(key);
    return new Map([
      ...keys,
      ...operator.aggregates.map((one) => [one.name, this.#aggregated(one, columns, limit)] as const),
    ]);
  }
}

/** `grouping` is split, and in whole numbers. */
export const unrevisedFaults = ({ relation, dimensions, sums }: Grouping): KnownFault[] => {
  const estimator = new Estimator();
  const columns = estimator.columnsOf(relation);
  for (const part of [...dimensions, ...sums.map(({ of }) => of)]) {
    if ('filter' in part && part.filter) estimator.evaluate(part.filter, columns);
    if ('value' in part && part.value) estimator.read(estimator.evaluate(part.value, columns));
  }
  return estimator.misordersVaults ? [...estimator.faults, 'vaultOrder'] : [...estimator.faults];
};
