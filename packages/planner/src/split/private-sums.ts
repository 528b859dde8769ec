/**
 * Collects the sums of one SELECT that get noise. Each has a `maxNorm`, the most that one person is known to
 * contribute. A value with a declared range may be centred to lower that bound: x in [0, 100] is added up as x - 50
 * (docs/design/intervals.md, "Declared ranges").
 */
import { isDeepStrictEqual } from 'node:util';
import type { FuncCall, Node } from 'libpg-query';
import type { Contribution, Expression } from '@scs/protocol/sql';
import { columnNode, rewrite } from '../postgres/syntax-tree.ts';
import { assuming, valuesOf } from '../algebra/facts.ts';
import type { Measure, PrivateSum } from '../model.ts';
import { centred, isDeclaredRange, isWideRange, minus, minusText, type Factor } from '../algebra/declared-ranges.ts';
import { isPerPerson } from '../algebra/relation.ts';
import { asUnique } from '../algebra/window.ts';
import type { Scope } from '../bind/scope.ts';
import type { ValueSet } from '../algebra/value-set.ts';
import { and, call, filterField, isNotNull, isTrue, TRUE, type Value } from '../algebra/value.ts';
import { indicatorOf } from '../algebra/indicator.ts';
import { centringOf } from '../formats/centring.ts';
import { plansWith } from '../version.ts';
import { hasOneJoinedRow } from './federated/single-rows.ts';

/** An expression as a label shows it, with its subqueries left out. No expression gives `*`. */
export const labelText = (node: Node | undefined, { context }: Scope): string => {
  const named = rewrite(node, (part) => ('SubLink' in part ? columnNode('subquery') : undefined));
  return named ? context.postgres.deparse(named) : '*';
};

/** Whether this is a join of planner 8, which centres nothing and uses no range for a bound. */
export const isPlainJoin = ({ context }: Scope): boolean =>
  context.report.matching !== undefined && !plansWith(context, 'centredJoins');

const hasOneRow = (scope: Scope): boolean => {
  const { relation, context } = scope;
  const { matching } = context.report;
  return matching && !isPlainJoin(scope)
    ? hasOneJoinedRow(relation, context, matching)
    : isPerPerson(asUnique(relation));
};

/** Whether the values are only 0 and 1, so that their mean is a share. */
export const isShare = ({ type, low, high }: ValueSet): boolean => type === 'integer' && low >= 0 && high <= 1;

/** The value that each row adds to a sum. */
interface Summand {
  readonly value: Value;
  readonly text: string;
  /** Set if the value is centred: no value lies further from zero. */
  readonly reach: number | undefined;
}

/** One factor or the product of two, each less the middle of its range if it has one. */
const summandOf = (first: Factor, second: Factor | undefined): Summand => {
  const a = centred(first);
  if (!second) return { value: a.value, text: a.text, reach: a.centring?.reach };
  const b = centred(second);
  const isSquare = first === second;
  // Squares are never negative, so they are centred once more. (x - 50)^2 lies in [0, 2500], so
  // 1250 is both its offset and its reach.
  const offset = isSquare ? (a.centring?.middleOfSquares ?? 0) : 0;
  const text = minusText(isSquare ? `${a.operand}^2` : `${a.operand} * ${b.operand}`, offset);
  const value: Value = {
    expression: minus(call('multiply', a.value.expression, b.value.expression), offset),
    type: 'numeric',
  };
  if (!a.centring) return { value, text, reach: undefined };
  return { value, text, reach: offset || a.centring.reach * (b.centring?.reach ?? 1) };
};

/** Each method that adds a sum returns its index in `list`. */
export class PrivateSums {
  readonly list: PrivateSum[] = [];
  /** Whether a person has one row at most. */
  readonly isPerPerson: boolean;
  readonly #scope: Scope;

  constructor(scope: Scope) {
    this.#scope = scope;
    this.isPerPerson = hasOneRow(scope);
  }

  /** The name of a sum for users, with the call's FILTER. */
  label(name: string, argument: string, { agg_filter: where }: FuncCall): string {
    const filter = where ? ` FILTER (WHERE ${labelText(where, this.#scope)})` : '';
    return `${name}(${argument})${filter}`;
  }

  valuesWhere({ expression }: Pick<Value, 'expression'>, filter: Expression): ValueSet {
    const { facts } = this.#scope.relation;
    return valuesOf(expression, isTrue(filter) ? facts : assuming(facts, filter));
  }

  /** Adds a sum unless an equal one exists. */
  add(of: Contribution, properties: Omit<PrivateSum, 'of' | 'sensitivity'>): number {
    const known = this.list.findIndex((sum) => JSON.stringify(sum.of) === JSON.stringify(of));
    if (known >= 0) return known;
    const respelled = properties.scale === 'square' ? -1 : this.#sameIndicator(of);
    return respelled < 0 ? this.list.push({ of, sensitivity: 1, ...properties }) - 1 : respelled;
  }

  /** Finds a sum that counts the same people in other words. Returns -1 if there is none. */
  #sameIndicator(of: Contribution): number {
    const { relation } = this.#scope;
    if (isPlainJoin(this.#scope) || !this.isPerPerson) return -1;
    const wanted = indicatorOf(of, relation.facts);
    return wanted ? this.list.findIndex((sum) => isDeepStrictEqual(indicatorOf(sum.of, relation.facts), wanted)) : -1;
  }

  update(index: number, changes: Partial<PrivateSum>): void {
    this.list[index] = { ...this.list[index]!, ...changes };
  }

  people(filter: Expression, label: string): number {
    return this.add(
      { fn: 'people', ...filterField(filter) },
      { label, unit: 'people', scale: 'count', maxNorm: this.isPerPerson ? 1 : Infinity },
    );
  }

  /** Counts the rows in which `value` is not NULL. If `value` is undefined, it counts all rows. */
  count(value: Value | undefined, filter: Expression, label: string): number {
    const counted = value && this.valuesWhere(value, filter).nullable ? value.expression : undefined;
    if (this.isPerPerson) return this.people(and(filter, counted ? isNotNull(counted) : TRUE), label);
    const of = { fn: 'count', ...(counted && { value: counted }), ...filterField(filter) } as const;
    return this.add(of, { label, unit: 'rows', scale: 'count', maxNorm: Infinity });
  }

  /** The sum of one factor, or of the product of two. */
  moment(functionCall: FuncCall, filter: Expression, [first, second]: readonly [Factor, Factor?]): number {
    const { value, text, reach } = summandOf(first, second);
    const label = this.label('sum', text, functionCall);
    const { of, ...size } = this.#total(value, filter, second !== undefined);
    const hasWideRange = this.hasWideRange(first.value, filter);
    const index = this.add(of, { label, unit: value.unit, ...size, hasWideRange });
    // A shared sum has a wide range only if it has one in each of its uses.
    if (!hasWideRange) this.update(index, { hasWideRange });
    if (reach === undefined) return index;

    const centredValues = [...new Set([first, second ?? first])].map((factor) => factor.value.expression);
    this.update(index, { maxNorm: reach, isCentred: true, centredValues });
    if (!second) {
      const uncentred = { ...this.#total(first.value, filter), label: this.label('sum', first.text, functionCall) };
      this.update(index, { uncentred });
    }
    return index;
  }

  /** Whether most values may lie so far below the range's end that a smaller bound may pay off. */
  hasWideRange(value: Value, filter: Expression): boolean {
    const { relation } = this.#scope;
    return !isPlainJoin(this.#scope) && isWideRange(value.expression, this.valuesWhere(value, filter), relation);
  }

  /** Describes the sum of a value, with the bounds that its range gives. */
  #total(
    value: Value,
    filter: Expression,
    isProduct = false,
  ): Pick<PrivateSum, 'of' | 'scale' | 'maxNorm' | 'rowLimit'> {
    const { type, low, high } = this.valuesWhere(value, filter);
    const rowLimit = Math.max(-low, high, 0) || 1;
    const plainScale = type === 'integer' ? 'integer' : 'decimal';
    return {
      of: { fn: 'sum', value: value.expression, ...filterField(filter) },
      scale: isProduct ? 'square' : plainScale,
      maxNorm: this.isPerPerson ? rowLimit : Infinity,
      ...(Number.isFinite(rowLimit) && { rowLimit }),
    };
  }

  /** The ranges of the values, if their sums are centred. */
  rangesOf(values: readonly Value[], filter: Expression): Pick<Measure, 'ranges'> {
    const { relation } = this.#scope;
    const sets = values.map((value) => this.valuesWhere(value, filter));
    const isCentred =
      this.isPerPerson && !isPlainJoin(this.#scope) && sets.every((set) => isDeclaredRange(set, relation));
    return isCentred ? { ranges: sets.map(({ low, high }) => ({ low, high })) } : {};
  }

  /**
   * Ties the bound of each of a measure's sums to the bound of its count of rows, times the most
   * that one row adds. This applies where a person may have many rows, all within a declared range.
   * A person is then clipped only for having many rows, and never for high values.
   */
  boundByRows({ statistic, sums }: Measure): void {
    const { relation, context } = this.#scope;
    if (this.isPerPerson || isPlainJoin(this.#scope)) return;
    const [count = 0, ...others] = sums;
    const moments = others.map((index) => {
      const { value, filter = TRUE } = this.list[index]!.of as Extract<Contribution, { fn: 'sum' }>;
      return { index, set: this.valuesWhere({ expression: value }, filter) };
    });
    // A histogram costs a join twice the noise, and could only find what a share's count has found already.
    const areShares = context.report.matching && moments.every(({ set }) => isShare(set) && set.high === 1);
    const areDeclared = statistic.kind !== 'sampleMean' && moments.every(({ set }) => isDeclaredRange(set, relation));
    if (!areShares && !areDeclared) return;
    // A sum that an earlier measure has tied keeps its `perRow`.
    for (const { index, set } of moments) {
      const perRow = { count, most: Math.max(-set.low, set.high) };
      this.list[index] = { perRow, rowMiddle: centringOf(set).middle, ...this.list[index]! };
    }
  }
}
