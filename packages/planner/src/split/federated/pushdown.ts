/**
 * The planner reads a join as if all rows lay in one place. The split then asks each relation, from
 * the top down, for as little as will do: rows that agree in some keys may be merged, as long as
 * their partial aggregates are kept. This is the eager aggregation of Yan and Larson (1995).
 *
 * This moves work into the slices, the enclaves that each read one Vault's rows. The joiner, which
 * matches people across Vaults, merges their results. For a sum of spend by month, a slice sends
 * one partial sum for each person and month, in place of every purchase.
 */
import { msg } from '@scs/protocol/core';
import {
  givesFreeText,
  MAX_EXPRESSION_NODES,
  type Aggregate,
  type Expression,
  type ValueType,
} from '@scs/protocol/sql';
import type { Splits } from '../../algebra/cuts.ts';
import type { EventCut } from '../../algebra/overflows.ts';
import { textOfCells } from '../../formats/found-keys.ts';
import { Refusal, SUBJECT } from '../../refusal.ts';
import type { PartialAggregate, NamedExpression, PersonRelation, RelationTree } from '../../algebra/relation.ts';
import {
  and,
  call,
  column,
  columnsIn,
  constant,
  constantIn,
  integer,
  isNotNull,
  isTrue,
  keyOf,
  nodeCount,
  operandsOf,
  origins,
  TRUE,
  withOrigin,
} from '../../algebra/value.ts';

/** An aggregate that can be computed in parts. `countDistinct` qualifies only on a key column. */
export interface Term {
  readonly fn: Aggregate['fn'];
  readonly value?: Expression | undefined;
  readonly filter: Expression;
  /** The type of its result. */
  readonly type: ValueType;
  /** The keys of the groups in which its parts will be merged. */
  readonly within: readonly Expression[];
}

/** The request that is pushed down to a relation. All its expressions are over that relation. */
export interface Pushdown {
  /** Only rows for which all are true count. */
  readonly conditions: readonly Expression[];
  readonly keys: readonly Expression[];
  readonly terms: readonly Term[];
}

/** A relation of the joiner. Each of its rows stands for one or more rows that were asked for. */
export interface Parts {
  readonly tree: RelationTree;
  /** The pushdown's keys, as expressions over `tree`. */
  readonly keys: readonly Expression[];
  /** Each term's aggregate over the rows that a row stands for. */
  readonly terms: readonly Expression[];
  /** A person has a row only if each of these partial aggregates has a group. */
  readonly required: readonly PartialAggregate[];
  /** Set if its rows are a slice's groups, of which the slice keeps those with the greatest first key. */
  readonly keepsGreatest?: boolean;
  /** With `countsOnce`, each distinct count has the values that tell its slice's groups apart. */
  readonly sliceGroups?: readonly (readonly Expression[] | undefined)[];
}

/** Ways to split that cost more or assume more. Each is tried only after the plain way is refused. */
export interface SplitOptions {
  /** Lets a join repeat the groups that carry a distinct count (merged-groups.ts). */
  readonly countsOnce?: boolean;
  /** Takes a group for one row, if the catalogue says that a person has only one in a Vault. */
  readonly trustsSingleRows?: boolean;
  /** Adds up one side's decimals before they are multiplied or divided by values of the other. */
  readonly sumsBeforeScaling?: boolean;
  /** Sends each single decimal as an event, in units of its last digit. It needs protocol version 11. */
  readonly carriesDecimals?: boolean;
}

export interface Splitter extends SplitOptions, Splits {
  readonly split: (relation: PersonRelation, pushdown: Pushdown) => Parts;
  /** Gives a name that no other column has. */
  readonly name: () => string;
  /** Collects the partial aggregates that may leave groups out. */
  readonly clipping: Map<PartialAggregate, EventCut>;
}

/** The term count(*). */
export const ROWS: Term = { fn: 'count', filter: TRUE, type: 'integer', within: [] };

export const conjunctsOf = (condition: Expression): Expression[] => {
  if (condition.op === 'and')
    return condition.args.flatMap((one) => conjunctsOf(withOrigin(one, origins.get(condition))));
  return isTrue(condition) ? [] : [condition];
};

export const readsOnly = (expression: Expression, owns: (column: string) => boolean): boolean =>
  columnsIn(expression).every(owns);

export const partition = <T>(items: readonly T[], holds: (item: T) => boolean): [T[], T[]] => [
  items.filter(holds),
  items.filter((item) => !holds(item)),
];

const isColumnOrItsDate = (expression: Expression): boolean =>
  (expression.op === 'toDate' ? expression.args[0] : expression)?.op === 'column';

/** Whether a slice can group by it: a column, its calendar period, a part of its text, or that text's cell. */
export const isLeaf = (expression: Expression): boolean =>
  isColumnOrItsDate(expression) ||
  [textOfCells(expression)].some((text) => text && isLeaf(text)) ||
  ('args' in expression && givesFreeText(expression.op) && isLeaf(expression.args[0]!)) ||
  ((expression.op === 'dateTrunc' || expression.op === 'datePart') && isColumnOrItsDate(expression.value));

/**
 * The leaves from which the expressions can be computed. A leaf that follows from another is left
 * out, such as the month of a day that is a leaf itself.
 */
export const leavesIn = (expressions: readonly Expression[]): Expression[] => {
  const within = (one: Expression): Expression[] => (isLeaf(one) ? [one] : operandsOf(one).flatMap(within));
  const leaves = new Map(expressions.flatMap(within).map((leaf) => [keyOf(leaf), leaf]));
  return [...leaves.values()].filter((leaf) => !operandsOf(leaf).some((day) => leaves.has(keyOf(day))));
};

/** Gives a function that puts `to[i]` in the place of each leaf `from[i]`. Throws Refusal. */
export const replacing = (
  from: readonly Expression[],
  to: readonly Expression[],
): ((expression: Expression) => Expression) => {
  const replacements = new Map(from.map((leaf, i) => [keyOf(leaf), to[i]!]));
  const replaced = (one: Expression): Expression => {
    const found = isLeaf(one) ? replacements.get(keyOf(one)) : undefined;
    if (found) return found;
    if (one.op === 'column' || one.op === 'constant') return one;
    const copy = 'args' in one ? { ...one, args: one.args.map(replaced) } : { ...one, value: replaced(one.value) };
    return withOrigin(copy, origins.get(one));
  };
  return (expression: Expression): Expression => {
    const result = replaced(expression);
    if (nodeCount(result) <= MAX_EXPRESSION_NODES) return result;
    throw new Refusal('SqlTooLarge', 'This expression is too large. Simplify it.', origins.get(expression));
  };
};

/** The same aggregate or window function over other columns. */
export const overColumns = <Call extends Pick<Aggregate, 'value' | 'filter'>>(
  one: Call,
  change: (value: Expression) => Expression,
): Call => ({
  ...one,
  ...(one.value && { value: change(one.value) }),
  ...(one.filter && { filter: change(one.filter) }),
});

export const argumentsOf = (one: Partial<Pick<Term, 'value' | 'filter'>>): Expression[] => [
  one.value ?? TRUE,
  one.filter ?? TRUE,
];

export const mapTerm = (term: Term, change: (expression: Expression) => Expression): Term => ({
  ...term,
  value: term.value && change(term.value),
  filter: change(term.filter),
  within: term.within.map(change),
});

export const distinctKeyRefusal = ({ value }: Term): Refusal =>
  new Refusal(
    'SqlUnsupported',
    msg`A key or a subject stays in its Vault, and here one of its values could be counted twice. Count ${SUBJECT} instead. Or count it in a subquery with GROUP BY ${SUBJECT} and the day, and add those counts up after the join.`,
    value && origins.get(value),
    { kind: 'repeatedKey' },
  );

export const ofNoRows = ({ fn, type }: Term): Expression =>
  fn.startsWith('count') ? integer(0) : constant(type, null);

/** Gives `part` where the condition holds, and else the term's value over no rows. */
export const guarded = (term: Term, condition: Expression, part: Expression): Expression =>
  isTrue(condition) ? part : call('case', condition, part, ofNoRows(term));

/** The term over a single row. */
export const ofOneRow = (term: Term): Expression => {
  const { fn, value, filter } = term;
  if (fn === 'countDistinct') throw distinctKeyRefusal(term);
  if (fn !== 'count') return guarded(term, filter, value!);
  return guarded(term, and(filter, value ? isNotNull(value) : TRUE), integer(1));
};

export const isOne = (expression: Expression): boolean => constantIn(expression) === '1';

/**
 * The value of `part` if each of its rows occurs `copies()` times, as in a join. Only counts and
 * sums change. `copies` is called only for them, because calling it may ask an input for a count.
 */
export const repeated = ({ fn }: Term, part: Expression, copies: () => Expression): Expression => {
  if (fn !== 'count' && fn !== 'sum') return part;
  return isOne(part) ? copies() : call('multiply', part, copies());
};

/** Drops factors of one, which show only once the placeholders are replaced. */
export const withoutOnes = (expression: Expression): Expression => {
  if (expression.op !== 'multiply') return expression;
  const [a, b] = expression.args.map(withoutOnes) as [Expression, Expression];
  if (isOne(a)) return b;
  if (isOne(b)) return a;
  return withOrigin(call('multiply', a, b), origins.get(expression));
};

/**
 * The terms that are asked of one input. A placeholder stands for each until the input is split.
 */
export class AskedTerms {
  readonly terms: Term[] = [];
  readonly placeholders: Expression[] = [];
  readonly #splitter: Splitter;

  constructor(splitter: Splitter) {
    this.#splitter = splitter;
  }

  ask(term: Term): Expression {
    const contentOf = ({ fn, value, filter }: Term): string => JSON.stringify([fn, value, filter]);
    const known = this.terms.findIndex((other) => contentOf(other) === contentOf(term));
    if (known >= 0) return this.placeholders[known]!;
    this.terms.push(term);
    this.placeholders.push(column(this.#splitter.name()));
    return this.placeholders.at(-1)!;
  }
}

/** The term as an input with these columns can compute it, and the condition that is left. */
export const splitTerm = (term: Term, owns: (column: string) => boolean): { own: Term; residual: Expression } => {
  const [own, residual] = partition(conjunctsOf(term.filter), (one) => readsOnly(one, owns));
  const within = term.within.filter((key) => readsOnly(key, owns));
  return { own: { ...term, filter: and(...own), within }, residual: and(...residual) };
};

export const filtered = (tree: RelationTree, conditions: readonly Expression[]): RelationTree =>
  isTrue(and(...conditions)) ? tree : { operator: { op: 'filter', where: and(...conditions) }, inputs: [tree] };

/** A relation with exactly these values, in columns with new names. */
export const projected = (
  { name }: Splitter,
  input: RelationTree,
  values: readonly Expression[],
): { tree: RelationTree; names: string[]; columns: Expression[] } => {
  const columns = values.map((value): NamedExpression => ({ name: name(), value }));
  const tree: RelationTree = { operator: { op: 'project', columns }, inputs: [input] };
  return { tree, names: columns.map((one) => one.name), columns: columns.map((one) => column(one.name)) };
};
