/** Splits a join of two relations. Each side aggregates what it can before their rows meet. */
import type { Expression } from '@scs/protocol/sql';
import { isPerPerson, type Ordering, type PersonRelation, type RelationTree } from '../../algebra/relation.ts';
import { valuesOf } from '../../algebra/facts.ts';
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
  type Splitter,
  type Pushdown,
  type Parts,
  type Term,
} from './pushdown.ts';

export interface Pairing {
  /** With `unique`, a row of the left side has one match at most. */
  readonly kind: 'inner' | 'left' | 'first' | 'unique';
  readonly on: Expression;
  readonly order: readonly Ordering[];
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
  readonly takesOne: boolean;
  /** True throughout where every row has a match. */
  readonly matched: Expression;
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

/** The term's part for one pair of rows, over columns of both sides and their placeholders. */
const partOf = (term: Term, sides: Sides): Expression => {
  const { left, right, takesOne, matched } = sides;
  const copies = (input: Input) => (): Expression => {
    if (input === left) return left.asked.ask(ROWS);
    if (takesOne) return integer(1);
    return matched === TRUE ? right.asked.ask(ROWS) : call('case', matched, right.asked.ask(ROWS), integer(1));
  };
  const { fn, value, filter } = term;
  const deciding = value && columnsIn(value).length > 0 ? [value] : conjunctsOf(filter);
  const isOf = (input: Input): boolean => deciding.some((one) => readsOnly(one, input.owns));
  // Choose the side that can compute the term alone, if there is one.
  const home = !takesOne && isOf(right) ? right : isOf(left) || deciding[0] !== value || !value ? left : undefined;
  if (!home && fn === 'sum' && value?.op === 'case' && value.args.length === 3) {
    // Each branch may belong to one side, though the condition reads both.
    const [when, then, otherwise] = value.args as [Expression, Expression, Expression];
    const a = partOf({ ...term, value: then, filter: and(filter, when) }, sides);
    const b = partOf({ ...term, value: otherwise, filter: and(filter, not(call('same', when, TRUE))) }, sides);
    return call('coalesce', call('add', a, b), a, b);
  }
  if (!home) return repeated(term, repeated(term, ofOneRow(term), copies(left)), copies(right));
  const other = home === left ? right : left;
  if (fn === 'countDistinct' && !(home === left && takesOne) && !isPerPerson(other.relation))
    throw distinctKeyRefusal(term);
  const { own, residual } = splitTerm(term, home.owns);
  const asked = home.asked.ask(own);
  const part =
    home === right && matched !== TRUE ? call('case', matched, asked, ofNoMatch(own, right.relation)) : asked;
  return repeated(term, guarded(term, residual, part), copies(other));
};

export const splitPair = (
  splitter: Splitter,
  { inputs, operator }: PersonRelation,
  pairing: Pairing,
  pushdown: Pushdown,
): Parts => {
  const [left, right] = inputs.map((relation): Input => ({
    relation,
    owns: (name) => relation.columns.includes(name),
    asked: new AskedTerms(splitter),
  })) as [Input, Input];
  const matched = column(pairing.matched);
  const [demanded, conditions] = partition(pushdown.conditions, (one) => keyOf(one) === keyOf(matched));
  const isInner = pairing.kind === 'inner' || demanded.length > 0;
  const takesOne = pairing.kind === 'first' || pairing.kind === 'unique';
  // Where every row needs a match and no order picks one, ON and WHERE mean the same.
  const areAlike = isInner && pairing.kind !== 'first';
  const [ofLeft, notOfLeft] = partition(conditions, (one) => readsOnly(one, left.owns));
  const [ofRight, afterwards] = partition(notOfLeft, (one) => areAlike && readsOnly(one, right.owns));
  const [onRight, on] = partition(conjunctsOf(pairing.on), (one) => readsOnly(one, right.owns));
  const terms = pushdown.terms.map((term) =>
    partOf(term, { left, right, takesOne, matched: isInner ? TRUE : matched }),
  );

  const leaves = leavesIn([...on, ...afterwards, ...pushdown.keys, ...terms]);
  const leftKeys = leaves.filter((leaf) => readsOnly(leaf, left.owns));
  const rightKeys = leaves.filter((leaf) => readsOnly(leaf, right.owns));
  const leftParts = splitter.split(left.relation, { conditions: ofLeft, keys: leftKeys, terms: left.asked.terms });
  const rightParts = splitter.split(right.relation, {
    conditions: [...onRight, ...ofRight],
    keys: [...pairing.order.map(({ value }) => value), ...rightKeys],
    terms: right.asked.terms,
  });
  // The right side's values become columns, so that they are NULL where nothing matches.
  const brought = projected(splitter, rightParts.tree, [...rightParts.keys, ...rightParts.terms]);
  const found = column(splitter.name());
  const overPair = replacing(
    [...leftKeys, ...left.asked.placeholders, ...rightKeys, ...right.asked.placeholders, matched],
    [
      ...leftParts.keys,
      ...leftParts.terms,
      ...brought.columns.slice(pairing.order.length, rightParts.keys.length),
      ...rightParts.terms.map((term, i) =>
        term.op === 'constant' ? term : brought.columns[rightParts.keys.length + i]!,
      ),
      found,
    ],
  );
  const pair = {
    op: 'pair' as const,
    kind: takesOne ? ('first' as const) : isInner ? ('inner' as const) : ('left' as const),
    on: and(...on.map(overPair)),
    order: pairing.order.map(({ descending, nullsFirst }, i) => ({
      column: brought.names[i]!,
      descending,
      nullsFirst,
    })),
    matched: columnsIn(found)[0]!,
  };
  const tree: RelationTree = {
    operator: withOrigin(pair, origins.get(operator)),
    inputs: [leftParts.tree, brought.tree],
  };
  return {
    tree: filtered(tree, [...(isInner && takesOne ? [found] : []), ...afterwards.map(overPair)]),
    keys: pushdown.keys.map(overPair),
    terms: terms.map((term) => withoutOnes(overPair(term))),
    required: [...leftParts.required, ...(isInner ? rightParts.required : [])],
  };
};
