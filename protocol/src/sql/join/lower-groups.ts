/** Groups among one person's slots, as gates. */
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

const agree = (g: Gates, a: Bundle, b: Bundle): number => g.and(...a.keys.map((key, i) => areSame(g, key, b.keys[i]!)));

/** For each bundle, whether it is the first of its group to have a slot whose flag is 1. */
const leaders = (g: Gates, bundles: readonly Bundle[], flagOf: (slot: number) => number): number[] => {
  g.spend(bundles.length ** 2 / 2);
  const present = bundles.map(({ members }) => g.or(members.map(flagOf)));
  return bundles.map((bundle, i) => {
    const earlier = bundles.slice(0, i).map((other, j) => g.and(present[j]!, agree(g, other, bundle)));
    return g.and(present[i]!, g.not(g.or(earlier)));
  });
};

/**
 * For each slot, the value that an aggregate takes from it, or NULL. For a distinct count, only one
 * slot of each group gives each value.
 */
export const termsOf = (
  lowering: Lowering,
  { fn, value, filter }: { readonly fn: string; readonly value?: Expression; readonly filter?: Expression },
  slots: readonly Slot[],
  keysOfSlots: readonly (readonly Wires[])[],
): readonly Wires[] => {
  const { g } = lowering;
  const terms = slots.map(({ present, columns }) =>
    onlyWhere(
      g,
      g.and(present, filter ? lowerExpression(lowering, filter, columns).number : g.one),
      value ? lowerExpression(lowering, value, columns) : flagWires(g, g.one),
    ),
  );
  if (fn !== 'countDistinct') return terms;
  const bundles = bundlesOf(
    g,
    terms.map((term, slot) => [...keysOfSlots[slot]!, { ...term, known: g.one }]),
  );
  const first = leaders(g, bundles, (slot) => terms[slot]!.known);
  const flags = new Map(bundles.map(({ members }, i) => [members[0], first[i]!]));
  return terms.map((term, slot) => ({ ...term, known: flags.get(slot) ?? g.zero }));
};

/** Applies the aggregate function to the terms. It skips NULLs, as SQL does. */
export const folded = (g: Gates, fn: Aggregate['fn'], terms: readonly Wires[]): Wires => {
  if (fn === 'min' || fn === 'max') return extreme(g, fn, terms);
  const flags = terms.map(({ known }) => known);
  if (fn !== 'sum') return { type: 'integer', number: g.total(flags), known: g.one };
  const total = g.total(terms.map(({ number, known }) => g.select(known, number, g.zero)));
  return { type: 'integer', number: saturated(g, 'integer', total), known: g.or(flags) };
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
    const terms = termsOf(lowering, aggregate, slots, keysOfSlots);
    return bundles.map(({ members }) =>
      folded(
        g,
        aggregate.fn,
        members.map((slot) => terms[slot]!),
      ),
    );
  });
  const isLeader = leaders(g, bundles, (slot) => slots[slot]!.present);
  return bundles.map((bundle, i) => {
    const inSameGroup = bundles.slice(i).map((other) => (other === bundle ? g.one : agree(g, bundle, other)));
    const results = aggregates.map(({ name, fn }, a): readonly [string, Wires] => {
      const parts = inSameGroup.map((isInGroup, j) => onlyWhere(g, isInGroup, partials[a]![i + j]!));
      return [name, parts.length === 1 ? parts[0]! : folded(g, fn === 'min' || fn === 'max' ? fn : 'sum', parts)];
    });
    return {
      present: isLeader[i]!,
      columns: new Map([...keys.map((name, k) => [name, bundle.keys[k]!] as const), ...results]),
    };
  });
};
