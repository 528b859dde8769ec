/**
 * Rewrites the decimals of a join across Vaults as whole numbers. The joiner, the enclave that
 * matches people across Vaults, has no fractions. So each Vault sends its partial aggregates in
 * units of their last digit, and the joiner's expressions follow. With prices of two places:
 *
 *   sum(price) > 9.5   becomes   sum(round(price * 100)) > 950
 */
import type { Constant, Contribution, Expression } from '@scs/protocol/sql';
import { remembered } from '@scs/protocol/core';
import { valuesOf } from '../../algebra/facts.ts';
import { KEEP_PLACES, MAX_JOINED_PLACES, placesIn, placesOfConstant } from '../../algebra/places.ts';
import { project, type PartialAggregate, type PersonRelation, type RelationTree } from '../../algebra/relation.ts';
import { call, column, constant, constantIn, decimalText, integer, origins, withOrigin } from '../../algebra/value.ts';
import type { Grouping } from '../../model.ts';
import { overColumns, replacing, type SplitOptions } from './pushdown.ts';

/** The places of each column that stands for a decimal. */
type Places = ReadonlyMap<string, number | undefined>;

interface Scaled {
  readonly value: Expression;
  /** Undefined unless the value stands for a decimal. */
  readonly places?: number | undefined;
}

/** Thrown for a value with too many decimal places or for a function that needs fractions. */
class HasFractions extends Error {}

const COMPARISONS = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge', 'same', 'isNull']);

const checkedPlaces = (places: number): number => {
  if (places > MAX_JOINED_PLACES) throw new HasFractions();
  return places;
};

const shifted = (value: Expression, digits: number): Expression =>
  digits === 0 ? value : call('multiply', value, integer(10 ** digits));

const requireUnscaled = ({ value, places }: Scaled): Expression => {
  if (places !== undefined) throw new HasFractions();
  return value;
};

const scaledProduct = (a: Scaled, b: Scaled): Scaled => {
  const places = (a.places ?? 0) + (b.places ?? 0);
  // A factor such as 100 only moves the point.
  const zeros = /^1(0+)$/.exec(String(constantIn(b.value)))?.[1]!.length ?? Infinity;
  if (zeros <= places) return { value: a.value, places: places - zeros };
  const product = call('multiply', a.value, b.value);
  // A quotient has all places already, so its product is cut as it was.
  if (places > MAX_JOINED_PLACES && [a.places, b.places].includes(MAX_JOINED_PLACES))
    return { value: call('divide', product, integer(10 ** (places - MAX_JOINED_PLACES))), places: MAX_JOINED_PLACES };
  return { value: product, places: checkedPlaces(places) };
};

/** A quotient is cut after the last place that a join has. */
const scaledQuotient = (a: Scaled, b: Scaled): Scaled => {
  const digits = MAX_JOINED_PLACES + (b.places ?? 0) - (a.places ?? 0);
  // A divisor's zeros only move the point. Multiplying first could saturate, as with the microseconds of a month.
  const divisor = constantIn(b.value);
  const zeros = Math.min(digits, /[1-9](0*)$/.exec(String(divisor))?.[1]!.length ?? 0);
  const by = zeros > 0 ? constant('integer', String(divisor).slice(0, -zeros)) : b.value;
  return { value: call('divide', shifted(a.value, digits - zeros), by), places: MAX_JOINED_PLACES };
};

/** Halves round away from zero. */
const rounded = ({ value, places }: Scaled): Expression => {
  if (!places) return value;
  const half = 10 ** places / 2;
  const signedHalf = call('case', call('lt', value, integer(0)), integer(-half), integer(half));
  return call('divide', call('add', value, signedHalf), integer(2 * half));
};

/** The joiner's division rounds toward zero. */
const floored = ({ value, places }: Scaled): Expression => {
  if (!places) return value;
  const belowZero = call('case', call('lt', value, integer(0)), integer(10 ** places - 1), integer(0));
  return call('divide', call('subtract', value, belowZero), integer(10 ** places));
};

/** For example, 9.25 becomes 925 with two places. */
const scaledDecimal = (decimal: Constant): Scaled => {
  const digits = decimal && String(BigInt(String(decimal).replace('.', '')));
  return { value: constant('integer', digits), places: checkedPlaces(placesOfConstant(decimal)) };
};

/** Rewrites an expression to count in units of its last digit. Throws HasFractions. */
const scaled = (expression: Expression, columns: Places): Scaled => {
  const withSameOrigin = (value: Expression): Expression => withOrigin(value, origins.get(expression));
  if (expression.op === 'column') return { value: expression, places: columns.get(expression.name) };
  if (expression.op === 'constant')
    return expression.type === 'decimal' ? scaledDecimal(expression.value) : { value: expression };
  if (!('args' in expression)) {
    const operand = requireUnscaled(scaled(expression.value, columns));
    return { value: withSameOrigin({ ...expression, value: operand }) };
  }

  const { op } = expression;
  const args = expression.args.map((argument) => scaled(argument, columns));
  const places = Math.max(...args.map((argument) => argument.places ?? 0));
  if (op === 'toDecimal') return { value: args[0]!.value, places };
  if (args.every((argument) => argument.places === undefined))
    return { value: withSameOrigin(call(op, ...args.map(requireUnscaled))) };
  if (op === 'multiply') return scaledProduct(args[0]!, args[1]!);
  if (op === 'divide') return scaledQuotient(args[0]!, args[1]!);
  if (op === 'round') return { value: rounded(args[0]!) };
  if (op === 'floor') return { value: floored(args[0]!) };
  if (op !== 'case' && !KEEP_PLACES.has(op) && !COMPARISONS.has(op)) throw new HasFractions();

  // Give all operands the same places. Those of CASE are: when, then, when, then, ..., else.
  const isCondition = (i: number): boolean => op === 'case' && i % 2 === 0 && i < args.length - 1;
  const aligned = args.map((one, i) => shifted(one.value, isCondition(i) ? 0 : places - (one.places ?? 0)));
  return { value: withSameOrigin(call(op, ...aligned)), places: COMPARISONS.has(op) ? undefined : places };
};

const inUnits = (value: Expression, places: number): Expression => call('round', shifted(value, places));

/** The rows with each decimal key in whole units. Aggregates read the decimal itself under another name. */
const withWholeKeys = (rows: PersonRelation, keys: readonly string[], places: Places) => {
  const exact = keys.map((name, i) => ({ name: `_exact${i}`, value: column(name) }));
  const columns = rows.columns.map((name) => ({
    name,
    value: keys.includes(name) ? inUnits(column(name), places.get(name)!) : column(name),
  }));
  return {
    rows: keys.length > 0 ? project(rows, [...columns, ...exact]) : rows,
    overRows: replacing(
      keys.map(column),
      exact.map(({ name }) => column(name)),
    ),
  };
};

const scaledPartial = (
  partial: PartialAggregate,
  { carriesDecimals }: SplitOptions,
): { partial: PartialAggregate; columns: Places } => {
  const { relation } = partial;
  const { operator, facts } = relation;
  const decimals = relation.columns.filter((name) => valuesOf(column(name), facts).type === 'decimal');
  const columns = new Map(decimals.map((name) => [name, checkedPlaces(placesIn(column(name), relation))]));
  if (operator.op !== 'aggregate' || columns.size === 0) return { partial, columns };
  const keys = operator.keys.filter((name) => columns.has(name));
  if (keys.length > 0 && !carriesDecimals) throw new HasFractions();
  const { rows, overRows } = withWholeKeys(relation.inputs[0]!, keys, columns);
  const aggregates = operator.aggregates
    .map((one) => overColumns(one, overRows))
    .map((one) => (columns.has(one.name) ? { ...one, value: inUnits(one.value!, columns.get(one.name)!) } : one));
  const whole = withOrigin({ ...operator, aggregates }, origins.get(operator));
  return { partial: { ...partial, relation: { ...relation, operator: whole, inputs: [rows] } }, columns };
};

const scaledOperator = (
  operator: RelationTree['operator'],
  input: Places,
): { operator: RelationTree['operator']; columns: Places } => {
  const columns = new Map(input);
  const condition = (expression: Expression): Expression => requireUnscaled(scaled(expression, input));
  if (operator.op === 'filter') return { operator: { ...operator, where: condition(operator.where) }, columns };
  if (operator.op === 'pair') return { operator: { ...operator, on: condition(operator.on) }, columns };
  if (operator.op === 'project') {
    const projected = operator.columns.map(({ name, value: expression }) => {
      const { value, places } = scaled(expression, input);
      columns.set(name, places);
      return { name, value };
    });
    return { operator: { ...operator, columns: projected }, columns };
  }
  if (operator.op !== 'aggregate') return { operator, columns };
  // The split gives an aggregate only columns, so its filter needs no change.
  const aggregates = operator.aggregates.map((one) => {
    if (!one.value) return one;
    const { value, places } = scaled(one.value, input);
    columns.set(one.name, one.fn.startsWith('count') ? undefined : places);
    return { ...one, value };
  });
  return { operator: { ...operator, aggregates }, columns };
};

interface ScaledTree {
  readonly tree: RelationTree;
  readonly columns: Places;
}

/** The inputs of a union must count each column in the same unit. */
const withEqualPlaces = (inputs: readonly ScaledTree[], names: readonly string[]): ScaledTree[] => {
  const decimals = names.filter((name) => inputs.some(({ columns }) => columns.get(name) !== undefined));
  const most = new Map(
    decimals.map((name) => [name, Math.max(...inputs.map(({ columns }) => columns.get(name) ?? 0))]),
  );
  return inputs.map(({ tree, columns }) => {
    const valueOf = (name: string): Expression =>
      shifted(column(name), (most.get(name) ?? 0) - (columns.get(name) ?? 0));
    const values = names.map((name) => ({ name, value: valueOf(name) }));
    return {
      tree: decimals.length > 0 ? { operator: { op: 'project', columns: values }, inputs: [tree] } : tree,
      columns: most,
    };
  });
};

const scaledContribution = (of: Contribution, columns: Places): Contribution => {
  const filter = of.filter && { filter: requireUnscaled(scaled(of.filter, columns)) };
  if (!('value' in of)) return { ...of, ...filter };
  const { value, places } = scaled(of.value, columns);
  if (of.fn === 'sum' && places) throw new HasFractions();
  if (of.fn !== 'histogram' || !places) return { ...of, ...filter, value };
  return { ...of, ...filter, value, edges: of.edges.map((edge) => decimalText(Number(edge) * 10 ** places)) };
};

/**
 * Rewrites a grouping for the joiner. A grouping that needs true fractions stays as it is, and the
 * plan's check then says where.
 */
export const inWholeNumbers = (grouping: Grouping, options: SplitOptions): Grouping => {
  const partialOf = remembered((partial: PartialAggregate) => scaledPartial(partial, options));
  const treeOf = remembered((tree: RelationTree): ScaledTree => {
    if (tree.partial) {
      const { partial, columns } = partialOf(tree.partial);
      return { tree: { ...tree, partial }, columns };
    }
    const own = tree.inputs.map((input) => treeOf(input));
    const inputs = tree.operator.op === 'union' ? withEqualPlaces(own, tree.operator.columns) : own;
    const { operator, columns } = scaledOperator(tree.operator, new Map(inputs.flatMap((input) => [...input.columns])));
    return {
      tree: { operator: withOrigin(operator, origins.get(tree.operator)), inputs: inputs.map((input) => input.tree) },
      columns,
    };
  });
  try {
    const { dimensions, sums, clipped } = grouping;
    const { tree, columns } = treeOf(grouping.relation);
    return {
      ...grouping,
      relation: tree,
      dimensions: dimensions.map((one) =>
        withOrigin({ ...one, value: requireUnscaled(scaled(one.value, columns)) }, origins.get(one)),
      ),
      sums: sums.map((sum) => ({ ...sum, of: withOrigin(scaledContribution(sum.of, columns), origins.get(sum.of)) })),
      clipped: clipped && { ...clipped, relation: treeOf(clipped.relation).tree },
    };
  } catch (error) {
    if (error instanceof HasFractions) return grouping;
    throw error;
  }
};
