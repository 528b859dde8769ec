/** The joiner's operator `pair` as gates. */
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
const precedes = (g: Gates, order: Pair['order'], a: Columns, b: Columns): number =>
  order.reduceRight((ifSame, { column, descending, nullsFirst }) => {
    const x = a.get(column)!;
    const y = b.get(column)!;
    const byNumber = descending ? g.apply('less', y.number, x.number) : g.apply('less', x.number, y.number);
    const ifDifferent = g.select(g.and(x.known, y.known), byNumber, nullsFirst ? y.known : x.known);
    return g.select(areSame(g, x, y), ifSame, ifDifferent);
  }, g.zero);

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
  const none = g.constant(slots.length);
  let lowest = g.select(matches[0]!, ranks[0]!, none);
  let best = slots[0]!.columns;
  for (let i = 1; i < slots.length; i++) {
    const rank = g.select(matches[i]!, ranks[i]!, none);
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
  g.spend(left.length * right.length * (1 + left[0]!.columns.size + right[0]!.columns.size));
  const takesOne = kind === 'first' || (kind === 'left' && right.length === 1);
  const ranks = takesOne ? ranksOf(g, order, right) : [];
  return left.flatMap((slot) => {
    const paired = (present: number, columns: Columns, isMatched: number): Slot => ({
      present: g.and(slot.present, present),
      columns: new Map([...slot.columns, ...columns, [matched, flagWires(g, isMatched)]]),
    });
    const matches = right.map(({ present, columns }) =>
      g.and(present, lowerExpression(lowering, on, new Map([...slot.columns, ...columns])).number),
    );
    if (takesOne) return [paired(g.one, firstMatch(g, right, matches, ranks), g.or(matches))];
    const pairs = right.map(({ columns }, i) => paired(matches[i]!, columns, g.one));
    if (kind === 'inner') return pairs;
    const nulls = mapped(right[0]!.columns, (wires) => onlyWhere(g, g.zero, wires));
    return [...pairs, paired(g.not(g.or(matches)), nulls, g.zero)];
  });
};
