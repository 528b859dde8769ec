/**
 * GROUP BY and aggregates among one person's rows, as gates (gates.ts). A circuit can't move rows
 * by their values. So it compares the keys of all pairs, and the first row of each group gets the
 * group's result. Flags and values here are indices of gates.
 */
import type { Expression } from '../plan-expressions.ts';
import type { Aggregate } from '../plan.ts';
import type { Gates } from './gates.ts';
import {
  areSame,
  extreme,
  flagWires,
  lowerExpression,
  onlyWhere,
  saturated,
  type Columns,
  type Lowering,
  type Wires,
} from './lower-expression.ts';

/** A place for one row of a relation. The plan and the Vaults fix the number of slots. */
export interface Slot {
  /** 1 if the person has this row. */
  readonly present: number;
  readonly columns: Columns;
}

/** Slots whose keys are the same gates. They lie in one group whatever the data are. */
export interface Bundle {
  readonly keys: readonly Wires[];
  /** Indices of slots. */
  readonly members: readonly number[];
}

export const bundlesOf = (g: Gates, keysOfSlots: readonly (readonly Wires[])[]): readonly Bundle[] => {
  g.spend(keysOfSlots.length);
  const byGates = Map.groupBy(keysOfSlots.keys(), (slot) =>
    keysOfSlots[slot]!.map(({ number, known }) => `${number} ${known}`).join(),
  );
  return [...byGates.values()].map((members) => ({ keys: keysOfSlots[members[0]!]!, members }));
};

const haveSameKeys = (g: Gates, a: Bundle, b: Bundle): number =>
  g.and(...a.keys.map((key, i) => areSame(g, key, b.keys[i]!)));

/** For each bundle, whether it is the first of its group to have a slot whose flag is 1. */
const leaders = (g: Gates, bundles: readonly Bundle[], flagOf: (slot: number) => number): number[] => {
  g.spend(bundles.length ** 2 / 2);
  const present = bundles.map(({ members }) => g.or(members.map(flagOf)));
  return bundles.map((bundle, i) => {
    const earlierInGroup = bundles.slice(0, i).map((other, j) => g.and(present[j]!, haveSameKeys(g, other, bundle)));
    return g.and(present[i]!, g.not(g.or(earlierInGroup)));
  });
};

/** Keeps each value once in each group, and makes its repeats NULL. */
const distinctTerms = (
  g: Gates,
  terms: readonly Wires[],
  keysOfSlots: readonly (readonly Wires[])[],
): readonly Wires[] => {
  const keysWithValues = terms.map((term, slot) => [...keysOfSlots[slot]!, { ...term, known: g.one }]);
  const bundles = bundlesOf(g, keysWithValues);
  const isLeader = leaders(g, bundles, (slot) => terms[slot]!.known);
  // A bundle's first slot stands for all its members.
  const knownBySlot = new Map(bundles.map(({ members }, i) => [members[0], isLeader[i]!]));
  return terms.map((term, slot) => ({ ...term, known: knownBySlot.get(slot) ?? g.zero }));
};

/**
 * For each slot, the value that an aggregate takes from it, or NULL. For a distinct count, only one
 * slot of each group gives each value.
 *
 * These values are the aggregate's "terms". A term's gate `known` is 0 where it is NULL.
 */
export const termsOf = (
  lowering: Lowering,
  { fn, value, filter }: { readonly fn: string; readonly value?: Expression; readonly filter?: Expression },
  slots: readonly Slot[],
  keysOfSlots: readonly (readonly Wires[])[],
): readonly Wires[] => {
  const { g } = lowering;
  const terms = slots.map(({ present, columns }) => {
    const passesFilter = filter ? lowerExpression(lowering, filter, columns).number : g.one;
    const isCounted = g.and(present, passesFilter);
    const term = value ? lowerExpression(lowering, value, columns) : flagWires(g, g.one);
    return onlyWhere(g, isCounted, term);
  });
  return fn === 'countDistinct' ? distinctTerms(g, terms, keysOfSlots) : terms;
};

/** Applies the aggregate function to the terms. It skips NULLs, as SQL does. */
export const folded = (g: Gates, fn: Aggregate['fn'], terms: readonly Wires[]): Wires => {
  if (fn === 'min' || fn === 'max') return extreme(g, fn, terms);
  const flags = terms.map(({ known }) => known);
  if (fn !== 'sum') return { type: 'integer', number: g.total(flags), known: g.one };
  const total = g.total(terms.map(({ number, known }) => g.select(known, number, g.zero)));
  return { type: 'integer', number: saturated(g, 'integer', total), known: g.or(flags) };
};

/** Merges the partial results of the bundles whose flag in `isInGroup` is 1. Counts add up. */
const merged = (g: Gates, fn: Aggregate['fn'], partials: readonly Wires[], isInGroup: readonly number[]): Wires => {
  const parts = partials.map((partial, i) => onlyWhere(g, isInGroup[i]!, partial));
  if (parts.length === 1) return parts[0]!;
  return folded(g, fn === 'min' || fn === 'max' ? fn : 'sum', parts);
};

/**
 * GROUP BY as gates. Each bundle is aggregated alone. A group's first bundle then takes in the
 * later bundles with equal keys, and only its slot is present.
 */
export const lowerAggregate = (
  lowering: Lowering,
  { keys, aggregates }: { readonly keys: readonly string[]; readonly aggregates: readonly Aggregate[] },
  slots: readonly Slot[],
): readonly Slot[] => {
  const { g } = lowering;
  const keysOfSlots = slots.map(({ columns }) => keys.map((name) => columns.get(name)!));
  const bundles = bundlesOf(g, keysOfSlots);
  const partials = aggregates.map((aggregate) => {
    const { name, fn } = aggregate;
    const terms = termsOf(lowering, aggregate, slots, keysOfSlots);
    const termsIn = ({ members }: Bundle): Wires[] => members.map((slot) => terms[slot]!);
    return { name, fn, ofBundles: bundles.map((bundle) => folded(g, fn, termsIn(bundle))) };
  });

  const isLeader = leaders(g, bundles, (slot) => slots[slot]!.present);
  return bundles.map((bundle, i) => {
    const isInGroup = bundles.slice(i).map((other) => (other === bundle ? g.one : haveSameKeys(g, bundle, other)));
    const columns = new Map(keys.map((name, k) => [name, bundle.keys[k]!]));
    for (const { name, fn, ofBundles } of partials) columns.set(name, merged(g, fn, ofBundles.slice(i), isInGroup));
    return { present: isLeader[i]!, columns };
  });
};
