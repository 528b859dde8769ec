/**
 * A statement as gates: one person's entry in each cell and bin of each of its vectors. Slots with
 * the same keys form a bundle, which is aggregated once. Each cell then adds up the bundles that
 * lie in it. All numbers here that stand for values are indices of gates.
 *
 * A slot is a place for one of the person's rows, which may be absent. Its term is the value that
 * an aggregate takes from it. A value (`Wires`) has two gates: `number`, and `known`, which is 0
 * for NULL.
 */
import { DECIMAL_ONE, parseDecimal } from '../constants.ts';
import type { Contribution, Dimension, Statement } from '../plan.ts';
import type { Gates } from './gates.ts';
import {
  areSame,
  constantWires,
  lowerExpression,
  onlyWhere,
  saturated,
  type Lowering,
  type Wires,
} from './lower-expression.ts';
import { bundlesOf, folded, termsOf, type Bundle, type Slot } from './lower-groups.ts';

/** For each bundle, a flag that is 1 if the bundle lies in this cell. */
type Cell = readonly number[];

const intersection = (g: Gates, a: Cell, b: Cell): Cell => a.map((flag, bundle) => g.and(flag, b[bundle]!));

/** Begins with one cell that has all bundles, and splits it by each dimension in turn. */
const cellsOf = (lowering: Lowering, dimensions: readonly Dimension[], bundles: readonly Bundle[]): readonly Cell[] => {
  const { g } = lowering;
  let cells: readonly Cell[] = [bundles.map(() => g.one)];
  for (const [index, dimension] of dimensions.entries()) {
    const keys = bundles.map((bundle) => bundle.keys[index]!);
    const ownCells = dimension.cells.map((constant) =>
      keys.map((key) => areSame(g, constantWires(lowering, key.type, constant), key)),
    );
    cells = cells.flatMap((outer) => ownCells.map((inner) => intersection(g, outer, inner)));
  }
  return cells;
};

const roundedUp = (decimal: string): number => {
  const parts = parseDecimal(decimal)!;
  const whole = parts / DECIMAL_ONE;
  return Number(parts % DECIMAL_ONE > 0n ? whole + 1n : whole);
};

/** For each bin of the contribution, the terms with NULL in place of those outside the bin. */
const binned = (g: Gates, of: Contribution, terms: readonly Wires[]): readonly (readonly Wires[])[] => {
  if (of.fn !== 'histogram') return [terms];
  const edges = of.edges.map((edge) => g.constant(roundedUp(edge)));
  const onlyInBin = (term: Wires, bin: number): Wires => {
    const isBelowStart = bin === 0 ? g.zero : g.apply('less', term.number, edges[bin - 1]!);
    const isBelowEnd = bin === edges.length ? g.one : g.apply('less', term.number, edges[bin]!);
    // For flags of 0 or 1, a < b means "b and not a": below the end, and not below the start.
    return onlyWhere(g, g.apply('less', isBelowStart, isBelowEnd), term);
  };
  return Array.from({ length: edges.length + 1 }, (_, bin) => terms.map((term) => onlyInBin(term, bin)));
};

const bundleEntry = (g: Gates, { fn }: Contribution, { members }: Bundle, termsOfSlots: readonly Wires[]): number => {
  const terms = members.map((slot) => termsOfSlots[slot]!);
  if (fn === 'people') return g.or(terms.map(({ known }) => known));
  return folded(g, fn === 'sum' ? 'sum' : 'count', terms).number;
};

const cellEntry = (g: Gates, { fn }: Contribution, cell: Cell, bundleEntries: readonly number[]): number => {
  const parts = bundleEntries.map((entry, bundle) => g.select(cell[bundle]!, entry, g.zero));
  return fn === 'people' ? g.or(parts) : saturated(g, 'integer', g.total(parts));
};

/** Returns a statement's `CircuitStatement.vectors`. */
export const lowerVectors = (
  lowering: Lowering,
  statement: Statement,
  slots: readonly Slot[],
): readonly (readonly number[])[] => {
  const { g } = lowering;
  const { dimensions } = statement;
  const keysOfSlots = slots.map(({ columns }) =>
    dimensions.map(({ value }) => lowerExpression(lowering, value, columns)),
  );
  const bundles = bundlesOf(g, keysOfSlots);
  const cells = cellsOf(lowering, dimensions, bundles);
  const vectors = statement.kind === 'sums' ? statement.sums : statement.histograms;
  return vectors.map(({ of }) => {
    const termsByBin = binned(g, of, termsOf(lowering, of, slots, keysOfSlots));
    const entriesByBin = termsByBin.map((terms) => bundles.map((bundle) => bundleEntry(g, of, bundle, terms)));
    return cells.flatMap((cell) => entriesByBin.map((bundleEntries) => cellEntry(g, of, cell, bundleEntries)));
  });
};
