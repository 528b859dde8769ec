/**
 * Splits a join of two relations. Each side aggregates what it can before their rows meet
 * (pushdown.ts). For sum(a.spend) over `a JOIN b`, the left side gives each group's sum of spend,
 * and the right side each group's number of rows. A pair of groups then adds their product.
 *
 * A term is such an aggregate, and its part is its value for one pair of groups. `asked.ask`
 * requests a term from a side, and returns a placeholder column that `splitPair` replaces later.
 */
import type { Expression } from '@scs/protocol/sql';
import { isPerPerson, type Ordering, type PersonRelation, type RelationTree } from '../../algebra/relation.ts';
import type { PickKind } from '../../algebra/cuts.ts';
import { assuming, valuesOf } from '../../algebra/facts.ts';
import {
  and,
  call,
  column,
  columnsIn,
  constant,
  integer,
  keyOf,
  not,
  origins,
  TRUE,
  withOrigin,
} from '../../algebra/value.ts';
import {
  argumentsOf,
  AskedTerms,
  conjunctsOf,
  distinctKeyRefusal,
  filtered,
  guarded,
  leavesIn,
  mapTerm,
  ofOneRow,
  partition,
  projected,
  readsOnly,
  repeated,
  replacing,
  ROWS,
  splitTerm,
  withoutOnes,
  type SplitOptions,
  type Splitter,
  type Pushdown,
  type Parts,
  type Term,
} from './pushdown.ts';

export interface Pairing {
  /**
   * `first` is a left join that keeps only the first match by `order`. `unique` is a left join in
   * which a left row can have one match at most.
   */
  readonly kind: 'inner' | 'left' | 'first' | 'unique';
  readonly on: Expression;
  readonly order: readonly Ordering[];
  /** The name of the column that says whether a left row found a match. */
  readonly matched: string;
}

interface Input {
  readonly relation: PersonRelation;
  readonly owns: (column: string) => boolean;
  readonly asked: AskedTerms;
}

interface Sides {
  readonly left: Input;
  readonly right: Input;
  /** Whether a left row is paired with one right row at most. */
  readonly takesOne: boolean;
  /** Whether left rows without a match are dropped. */
  readonly isInner: boolean;
  /** The condition that a left row found a match. It is the constant TRUE if `isInner` is set. */
  readonly matched: Expression;
  readonly options: SplitOptions;
}

/** The term over the row of NULLs that a left join puts in the place of a missing match. */
const ofNoMatch = (term: Term, { columns, facts }: PersonRelation): Expression => {
  if (term.fn === 'countDistinct' || (term.fn === 'count' && term.value?.op === 'column')) return integer(0);
  const nulls = columns.map((name) => {
    const { type } = valuesOf(column(name), facts);
    return constant(type === 'key' ? 'text' : type, null);
  });
  return ofOneRow(mapTerm(term, replacing(columns.map(column), nulls)));
};

/** Asks how many rows of this side one pair stands for. */
const askRowCount = (input: Input, { left, takesOne, matched }: Sides): Expression => {
  if (input === left) return input.asked.ask(ROWS);
  if (takesOne) return integer(1);
  const count = input.asked.ask(ROWS);
  return matched === TRUE ? count : call('case', matched, count, integer(1));
};

/** The side that can aggregate the term alone. If its value reads no column, its filter decides. */
const homeOf = ({ value, filter }: Term, { left, right, takesOne }: Sides): Input | undefined => {
  if (!value || columnsIn(value).length === 0) {
    const filtersRight = conjunctsOf(filter).some((one) => readsOnly(one, right.owns));
    return filtersRight && !takesOne ? right : left;
  }
  if (!takesOne && readsOnly(value, right.owns)) return right;
  return readsOnly(value, left.owns) ? left : undefined;
};

/** The home side aggregates the term, and each row of the other side repeats the result. */
const partFromHome = (term: Term, home: Input, sides: Sides): Expression => {
  const { left, right, takesOne, matched } = sides;
  const other = home === left ? right : left;
  const meetsOneRow = (home === left && takesOne) || isPerPerson(other.relation);
  if (term.fn === 'countDistinct' && !meetsOneRow && !sides.options.countsOnce) throw distinctKeyRefusal(term);
  const { own, residual } = splitTerm(term, home.owns);
  const asked = home.asked.ask(own);
  const mayBeMissing = home === right && matched !== TRUE;
  const part = mayBeMissing ? call('case', matched, asked, ofNoMatch(own, right.relation)) : asked;
  return repeated(term, guarded(term, residual, part), () => askRowCount(other, sides));
};

/** No single decimal can leave its Vault, but sum(revenue / n) is sum(revenue) / n among the rows that agree in n. */
const scaledSum = (term: Term, sides: Sides): Expression | undefined => {
  const { value } = term;
  if (value?.op !== 'multiply' && value?.op !== 'divide') return undefined;
  const summable = value.op === 'divide' ? value.args.slice(0, 1) : value.args;
  for (const [i, operand] of summable.entries()) {
    if (columnsIn(operand).length === 0) continue;
    const inner = { ...term, value: operand };
    const home = homeOf(inner, sides);
    if (home && valuesOf(operand, home.relation.facts).type !== 'decimal') continue;
    const summed = home ? partOf(inner, sides) : scaledSum(inner, sides);
    if (summed) return call(value.op, ...value.args.with(i, summed));
  }
  return undefined;
};

/** The term's part for one pair of rows, over columns of both sides and their placeholders. */
const partOf = (term: Term, sides: Sides): Expression => {
  const home = homeOf(term, sides);
  if (home) return partFromHome(term, home, sides);
  const { fn, value, filter } = term;
  if (fn === 'sum' && value?.op === 'case' && value.args.length === 3) {
    // Each branch may belong to one side, though the condition reads both.
    const [when, then, otherwise] = value.args as [Expression, Expression, Expression];
    const ifTrue = partOf({ ...term, value: then, filter: and(filter, when) }, sides);
    const ifNot = partOf({ ...term, value: otherwise, filter: and(filter, not(call('same', when, TRUE))) }, sides);
    return call('coalesce', call('add', ifTrue, ifNot), ifTrue, ifNot);
  }
  const scaled = sides.options.sumsBeforeScaling && fn === 'sum' ? scaledSum(term, sides) : undefined;
  if (scaled) return scaled;
  const overLeftRows = repeated(term, ofOneRow(term), () => askRowCount(sides.left, sides));
  return repeated(term, overLeftRows, () => askRowCount(sides.right, sides));
};

const demandsMatch = (condition: Expression, { matched }: Pairing): boolean =>
  keyOf(condition) === keyOf(column(matched));

const sidesOf = (
  splitter: Splitter,
  inputs: readonly PersonRelation[],
  pairing: Pairing,
  { conditions }: Pushdown,
): Sides => {
  const inputOf = (relation: PersonRelation): Input => ({
    relation,
    owns: (name) => relation.columns.includes(name),
    asked: new AskedTerms(splitter),
  });
  const isInner = pairing.kind === 'inner' || conditions.some((one) => demandsMatch(one, pairing));
  return {
    left: inputOf(inputs[0]!),
    right: inputOf(inputs[1]!),
    takesOne: pairing.kind === 'first' || pairing.kind === 'unique',
    isInner,
    options: splitter,
    matched: isInner ? TRUE : column(pairing.matched),
  };
};

/** The conditions of ON and WHERE, by the place at which they apply. */
type PlacedConditions = Readonly<Record<'left' | 'right' | 'on' | 'afterwards', readonly Expression[]>>;

const placeConditions = (
  pairing: Pairing,
  { conditions }: Pushdown,
  { left, right, isInner }: Sides,
): PlacedConditions => {
  const where = conditions.filter((one) => !demandsMatch(one, pairing));
  // Where every row needs a match and no order picks one, ON and WHERE mean the same.
  const areAlike = isInner && pairing.kind !== 'first';
  const [whereLeft, whereRest] = partition(where, (one) => readsOnly(one, left.owns));
  const [whereRight, afterwards] = partition(whereRest, (one) => areAlike && readsOnly(one, right.owns));
  const [onRight, on] = partition(conjunctsOf(pairing.on), (one) => readsOnly(one, right.owns));
  return { left: whereLeft, right: [...onRight, ...whereRight], on, afterwards };
};

/** One side after its split. Over `tree`, `to[i]` stands for the key or placeholder `from[i]`. */
interface SplitSide extends Pick<Parts, 'tree' | 'required' | 'keepsGreatest'> {
  /** The `sliceGroups` of its terms, by the keys of their placeholders. */
  readonly sliceGroups: readonly (readonly [string, readonly Expression[] | undefined])[];
  readonly from: readonly Expression[];
  readonly to: readonly Expression[];
}

const splitLeft = (
  splitter: Splitter,
  { relation, owns, asked }: Input,
  conditions: readonly Expression[],
  leaves: readonly Expression[],
): SplitSide => {
  const keys = leaves.filter((leaf) => readsOnly(leaf, owns));
  const parts = splitter.split(relation, { conditions, keys, terms: asked.terms });
  return {
    tree: parts.tree,
    required: parts.required,
    from: [...keys, ...asked.placeholders],
    to: [...parts.keys, ...parts.terms],
    sliceGroups: asked.placeholders.map((one, i) => [keyOf(one), parts.sliceGroups?.[i]]),
  };
};

/** The right side's values become columns, so that they are NULL where nothing matches. */
const splitRight = (
  splitter: Splitter,
  { relation, owns, asked }: Input,
  conditions: readonly Expression[],
  leaves: readonly Expression[],
  order: readonly Ordering[],
): SplitSide & { readonly orderColumns: readonly string[] } => {
  const keys = leaves.filter((leaf) => readsOnly(leaf, owns));
  const sortKeys = order.map(({ value }) => value);
  const parts = splitter.split(relation, { conditions, keys: [...sortKeys, ...keys], terms: asked.terms });
  const groupKeys = parts.sliceGroups?.flatMap((group) => group ?? []) ?? [];
  const { tree, names, columns } = projected(splitter, parts.tree, [...parts.keys, ...parts.terms, ...groupKeys]);
  const groupColumn = (key: Expression): Expression => columns.at(groupKeys.indexOf(key) - groupKeys.length)!;
  const keyColumns = columns.slice(sortKeys.length, parts.keys.length);
  const termColumns = columns.slice(parts.keys.length);
  const terms = parts.terms.map((term, i) => (term.op === 'constant' ? term : termColumns[i]!));
  return {
    tree,
    required: parts.required,
    from: [...keys, ...asked.placeholders],
    to: [...keyColumns, ...terms],
    sliceGroups: asked.placeholders.map((one, i) => [keyOf(one), parts.sliceGroups?.[i]?.map(groupColumn)]),
    keepsGreatest: parts.keepsGreatest === true,
    orderColumns: names.slice(0, sortKeys.length),
  };
};

/** `read` has the values that are computed from the pairs. */
const pickKind = (
  { on, order: [first, ...others] }: Pairing,
  { facts }: PersonRelation,
  { owns }: Input,
  { keepsGreatest }: SplitSide,
  read: readonly Expression[],
): PickKind => {
  if (!read.flatMap(columnsIn).some(owns)) return 'unread';
  if (!first?.descending || others.length > 0 || !keepsGreatest) return 'other';
  // A slice takes NULL for the least value, and so cuts it first.
  return first.nullsFirst && valuesOf(first.value, assuming(facts, on)).nullable ? 'other' : 'latest';
};

const pairKind = ({ takesOne, isInner }: Sides): 'first' | 'inner' | 'left' => {
  if (takesOne) return 'first';
  return isInner ? 'inner' : 'left';
};

export const splitPair = (
  splitter: Splitter,
  relation: PersonRelation,
  pairing: Pairing,
  pushdown: Pushdown,
): Parts => {
  const { inputs, operator } = relation;
  const sides = sidesOf(splitter, inputs, pairing, pushdown);
  const conditions = placeConditions(pairing, pushdown, sides);
  const terms = pushdown.terms.map((term) => partOf(term, sides));

  // Each side groups by those of its values that the pairs still need.
  const leaves = leavesIn([...conditions.on, ...conditions.afterwards, ...pushdown.keys, ...terms]);
  const left = splitLeft(splitter, sides.left, conditions.left, leaves);
  const right = splitRight(splitter, sides.right, conditions.right, leaves, pairing.order);
  const read = [...conditions.afterwards, ...pushdown.keys, ...pushdown.terms.flatMap(argumentsOf)];
  splitter.picks.getOrInsert(operator, []).push(pickKind(pairing, relation, sides.right, right, read));

  const matched = splitter.name();
  const hasMatch = column(matched);
  const overPair = replacing(
    [...left.from, ...right.from, column(pairing.matched)],
    [...left.to, ...right.to, hasMatch],
  );
  const pair = {
    op: 'pair' as const,
    kind: pairKind(sides),
    on: and(...conditions.on.map(overPair)),
    order: pairing.order.map(({ descending, nullsFirst }, i) => ({
      column: right.orderColumns[i]!,
      descending,
      nullsFirst,
    })),
    matched,
  };
  const tree: RelationTree = { operator: withOrigin(pair, origins.get(operator)), inputs: [left.tree, right.tree] };
  const where = conditions.afterwards.map(overPair);
  // The kind `first` keeps left rows without a match.
  if (sides.isInner && sides.takesOne) where.unshift(hasMatch);
  const sliceGroups = new Map([...left.sliceGroups, ...right.sliceGroups]);
  const sliceGroupOf = (term: Expression) =>
    leavesIn([term])
      .map((leaf) => sliceGroups.get(keyOf(leaf)))
      .find(Boolean);
  return {
    tree: filtered(tree, where),
    sliceGroups: terms.map(sliceGroupOf),
    keys: pushdown.keys.map(overPair),
    terms: terms.map((term) => withoutOnes(overPair(term))),
    required: sides.isInner ? [...left.required, ...right.required] : left.required,
  };
};
