/**
 * The joiner's operator `pair` as gates: a nested-loop join of one person's rows. A slot is a place
 * for a row, which may be absent. Flags, ranks and values here are indices of gates.
 *
 * A value (`Wires`) has two gates: `number`, and `known`, which is 0 for NULL.
 * `g.select(flag, a, b)` gives a if the flag is 1, and else b. A pair of kind `first` is a left
 * join that keeps only the first match in `order`.
 */
import type { Gates } from './gates.ts';
import {
  areSame,
  chosen,
  flagWires,
  lowerExpression,
  onlyWhere,
  type Columns,
  type Lowering,
  type Wires,
} from './lower-expression.ts';
import type { Slot } from './lower-groups.ts';
import type { JoinerRelation } from './plan.ts';

type Pair = Extract<JoinerRelation, { op: 'pair' }>;

const mapped = (columns: Columns, change: (wires: Wires, name: string) => Wires): Columns =>
  new Map([...columns].map(([name, wires]) => [name, change(wires, name)]));

/** Whether `a` comes strictly before `b`. */
const precedes = (g: Gates, order: Pair['order'], a: Columns, b: Columns): number => {
  let isBefore = g.zero;
  // Each column overrides the later ones, unless its two values are the same.
  for (let i = order.length - 1; i >= 0; i--) {
    const { column, descending, nullsFirst } = order[i]!;
    const x = a.get(column)!;
    const y = b.get(column)!;
    const byNumber = descending ? g.apply('less', y.number, x.number) : g.apply('less', x.number, y.number);
    // If just one value is NULL, x comes first by being NULL under NULLS FIRST, and by not being
    // NULL under NULLS LAST.
    const byNull = nullsFirst ? y.known : x.known;
    const ifDifferent = g.select(g.and(x.known, y.known), byNumber, byNull);
    isBefore = g.select(areSame(g, x, y), isBefore, ifDifferent);
  }
  return isBefore;
};

/** Each slot's place in the order. It is found once, and serves every row of the left side. */
const ranksOf = (g: Gates, order: Pair['order'], slots: readonly Slot[]): readonly number[] =>
  slots.map((slot) =>
    g.total(slots.map((other) => (other === slot ? g.zero : precedes(g, order, other.columns, slot.columns)))),
  );

/** The columns of the matching slot with the lowest rank, or NULLs. */
const firstMatch = (
  g: Gates,
  slots: readonly Slot[],
  matches: readonly number[],
  ranks: readonly number[],
): Columns => {
  const noRank = g.constant(slots.length);
  let lowest = g.select(matches[0]!, ranks[0]!, noRank);
  let best = slots[0]!.columns;
  for (let i = 1; i < slots.length; i++) {
    const rank = g.select(matches[i]!, ranks[i]!, noRank);
    const isBetter = g.apply('less', rank, lowest);
    best = mapped(best, (wires, name) => chosen(g, isBetter, slots[i]!.columns.get(name)!, wires));
    lowest = g.apply('min', lowest, rank);
  }
  const found = g.or(matches);
  return mapped(best, (wires) => onlyWhere(g, found, wires));
};

export const lowerPair = (
  lowering: Lowering,
  { kind, on, order, matched }: Pair,
  left: readonly Slot[],
  right: readonly Slot[],
): readonly Slot[] => {
  const { g } = lowering;
  const columnCount = 1 + left[0]!.columns.size + right[0]!.columns.size;
  g.spend(left.length * right.length * columnCount);
  const takesOne = kind === 'first' || (kind === 'left' && right.length === 1);
  const ranks = takesOne ? ranksOf(g, order, right) : [];
  const joined = (leftSlot: Slot, rightSlot: Slot, isMatched: number): Slot => ({
    present: g.and(leftSlot.present, rightSlot.present),
    columns: new Map([...leftSlot.columns, ...rightSlot.columns, [matched, flagWires(g, isMatched)]]),
  });

  return left.flatMap((slot) => {
    const matches = right.map(({ present, columns }) => {
      const condition = lowerExpression(lowering, on, new Map([...slot.columns, ...columns]));
      return g.and(present, condition.number);
    });
    if (takesOne) {
      const first = { present: g.one, columns: firstMatch(g, right, matches, ranks) };
      return [joined(slot, first, g.or(matches))];
    }
    const pairs = right.map(({ columns }, i) => joined(slot, { present: matches[i]!, columns }, g.one));
    if (kind === 'inner') return pairs;
    const nulls = mapped(right[0]!.columns, (wires) => onlyWhere(g, g.zero, wires));
    const unmatched = { present: g.not(g.or(matches)), columns: nulls };
    return [...pairs, joined(slot, unmatched, g.zero)];
  });
};
