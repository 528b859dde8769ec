/**
 * Splits an aggregation over a join across Vaults into two stages (docs/design/joins.md, "From SQL to a circuit"). Each
 * slice, an enclave with one Vault's rows, computes partial aggregates for each person. The joiner, the enclave that
 * matches people across Vaults, merges them.
 *
 * A request (`Pushdown`) travels down the tree of relations. It has conditions, keys to group by,
 * and terms, which are aggregates that can be computed in parts. Each relation answers with
 * `Parts`: a relation of the joiner, with an expression for each key and term.
 */
import { msg } from '@scs/protocol/core';
import {
  binCount,
  cellCount,
  isKeyBits,
  isSigned,
  replacementFactor,
  type Aggregate,
  type Contribution,
  type Expression,
  type ValueType,
} from '@scs/protocol/sql';
import type { Grouping } from '../../model.ts';
import { textOfCells } from '../../formats/found-keys.ts';
import { Refusal, SUBJECT } from '../../refusal.ts';
import { subjectsIn, type PartialAggregate, type PersonRelation, type RelationTree } from '../../algebra/relation.ts';
import { assuming, valuesOf } from '../../algebra/facts.ts';
import {
  and,
  call,
  column,
  columnsIn,
  filterField,
  integer,
  or,
  origins,
  TRUE,
  withOrigin,
} from '../../algebra/value.ts';
import { describedCuts } from '../../algebra/cuts.ts';
import { overflowsIn } from '../../algebra/overflows.ts';
import { meetsFault } from '../../known-faults.ts';
import { withCentredSums } from './centred-sums.ts';
import { unrevisedFaults } from './unrevised-faults.ts';
import { inWholeNumbers } from './whole-numbers.ts';
import { clippingOf, pushIntoSlice, localUse, subjectLeavesVault } from './partial-aggregate.ts';
import { firstRowsApart, withoutWindow, type Window } from './windows.ts';
import { groupedByTableKey, isDistinctAlready } from './keyed-rows.ts';
import { mergedGroups, mergingFunction, withCountsOnce, type Merge } from './merged-groups.ts';
import { splitPair } from './split-pair.ts';
import {
  conjunctsOf,
  distinctKeyRefusal,
  filtered,
  isOne,
  leavesIn,
  mapTerm,
  ofNoRows,
  ofOneRow,
  partition,
  readsOnly,
  replacing,
  ROWS,
  type SplitOptions,
  type Splitter,
  type Pushdown,
  type Parts,
  type Term,
} from './pushdown.ts';

type Unnamed = Omit<Aggregate, 'name'>;
/** One row without columns for each person of whom any slice sends a group. */
const ANYBODY: RelationTree = { operator: { op: 'anybody' }, inputs: [] };

/** Gives a result once the input has been split into these parts. */
type AfterSplit<Result> = (parts: Parts) => Result;

/**
 * Collects the keys and terms that aggregates need of their input. The input is split once for all
 * of them, so each request returns a function that reads its result from the outcome of `split`.
 */
class Merging {
  readonly #input: PersonRelation;
  readonly #groupKeys: readonly Expression[];
  readonly #keys: Expression[];
  readonly #terms: Term[] = [];

  constructor(input: PersonRelation, groupKeys: readonly Expression[]) {
    this.#input = input;
    this.#groupKeys = groupKeys;
    this.#keys = [...groupKeys];
  }

  key(expression: Expression): AfterSplit<Expression> {
    const index = this.#keys.push(expression) - 1;
    return ({ keys }) => keys[index]!;
  }

  term(term: Omit<Term, 'within'>): AfterSplit<Expression> {
    const index = this.#terms.push({ ...term, within: this.#groupKeys }) - 1;
    return ({ terms }) => terms[index]!;
  }

  add({ fn, value, filter = TRUE }: Unnamed): AfterSplit<Merge> {
    const type = value && valuesOf(value, this.#input.facts).type;
    if (fn === 'countDistinct' && type !== 'key') {
      // The rows that pass the filter may be merged with others, so the filter is a term.
      const counted = this.key(value!);
      const passes = this.anyRow(filter);
      return (parts) => ({ fn, value: counted(parts), ...filterField(passes(parts)) });
    }
    const part = this.term({ fn, value, filter, type: fn.startsWith('count') ? 'integer' : (type as ValueType) });
    return (parts) => ({ fn: mergingFunction(fn), value: part(parts) });
  }

  /** Whether the condition holds for any of the rows that a part stands for. */
  anyRow(condition: Expression): AfterSplit<Expression> {
    return condition === TRUE ? () => TRUE : this.term({ fn: 'max', value: TRUE, filter: condition, type: 'boolean' });
  }

  split(splitter: Splitter, conditions: readonly Expression[]): Parts {
    const parts = splitter.split(this.#input, { conditions, keys: this.#keys, terms: this.#terms });
    const counted = this.#terms.find((_, i) => parts.sliceGroups?.[i]);
    if (!counted) return parts;
    // A further key would divide a group, and each part would have the whole count.
    if (this.#keys.length > this.#groupKeys.length) throw distinctKeyRefusal(counted);
    return withCountsOnce(splitter, parts, this.#terms);
  }
}

/** The joiner can't tell rare free texts apart. If only a text's cell is read, they all count as one value. */
const keyOrItsCell = (name: string, read: readonly Expression[]): Expression => {
  const [only, ...others] = leavesIn(read).filter((leaf) => columnsIn(leaf).includes(name));
  return only && others.length === 0 && textOfCells(only)?.op === 'column' ? only : column(name);
};

const splitInPlaceOf = (splitter: Splitter, operator: object, rewritten: PersonRelation, pushdown: Pushdown): Parts => {
  splitter.rewrites.getOrInsert(operator, []).push(rewritten);
  return splitter.split(rewritten, pushdown);
};

/** Splits a GROUP BY: its input gives partial aggregates, and the joiner merges them. */
const splitAggregate = (
  splitter: Splitter,
  { inputs: [input], operator }: PersonRelation,
  { keys, aggregates }: { readonly keys: readonly string[]; readonly aggregates: readonly Aggregate[] },
  pushdown: Pushdown,
): Parts => {
  const [before, afterwards] = partition(pushdown.conditions, (one) => readsOnly(one, (name) => keys.includes(name)));
  const terms = pushdown.terms.map(ofOneRow);
  const wanted = new Set([...afterwards, ...pushdown.keys, ...terms].flatMap(columnsIn));
  const used = aggregates.filter(({ name }) => wanted.has(name));
  const ofTable = groupedByTableKey(input!, keys, used);
  if (ofTable) return splitInPlaceOf(splitter, operator, ofTable, pushdown);
  if (used.length === 0 && isDistinctAlready(input!, keys)) return splitInPlaceOf(splitter, operator, input!, pushdown);
  const groupKeys = keys.map((name) => keyOrItsCell(name, [...afterwards, ...pushdown.keys, ...terms]));
  const merging = new Merging(input!, groupKeys);
  const merges = used.map((one) => merging.add(one));
  const parts = merging.split(splitter, before);
  const merged = merges.map((merge) => merge(parts));
  const { tree, names } = mergedGroups(splitter, parts.tree, parts.keys.slice(0, keys.length), merged);
  withOrigin(tree.operator, origins.get(operator));
  const overGroups = replacing([...groupKeys, ...used.map(({ name }) => column(name))], names.map(column));
  return {
    tree: filtered(tree, afterwards.map(overGroups)),
    keys: pushdown.keys.map(overGroups),
    terms: terms.map(overGroups),
    required: parts.required,
  };
};

/** Takes the rows of two answers to one request. */
const united = (splitter: Splitter, pushdown: Pushdown, split: () => readonly Parts[]): Parts => {
  // Both may have the same value of a key.
  const counted = pushdown.terms.find(({ fn }) => fn === 'countDistinct');
  if (counted) throw distinctKeyRefusal(counted);
  const parts = split();
  const columns = [...pushdown.keys, ...pushdown.terms].map(() => splitter.name());
  const trees = parts.map(({ tree, keys, terms }): RelationTree => {
    const values = [...keys, ...terms].map((value, i) => ({ name: columns[i]!, value }));
    return { operator: { op: 'project', columns: values }, inputs: [tree] };
  });
  const termOf = (name: string, i: number): Expression =>
    parts.every(({ terms }) => isOne(terms[i]!)) ? integer(1) : column(name);
  return {
    tree: { operator: { op: 'union', columns }, inputs: trees },
    keys: columns.slice(0, pushdown.keys.length).map(column),
    terms: columns.slice(pushdown.keys.length).map(termOf),
    required: [],
  };
};

/** The first rows answer the terms that only they add to, and all rows answer the others. */
const splitWindow = (splitter: Splitter, relation: PersonRelation, operator: Window, pushdown: Pushdown): Parts => {
  const apart = firstRowsApart(relation, operator, pushdown);
  if (!apart) return splitInPlaceOf(splitter, operator, withoutWindow(relation, operator, pushdown), pushdown);
  const split = (): Parts[] => {
    const all = splitter.split(relation, apart.all);
    const first = splitter.split(relation, apart.first);
    const terms = pushdown.terms.map((term) => first.terms[apart.first.terms.indexOf(term)] ?? ofNoRows(term));
    return [all, { ...first, terms }];
  };
  return united(splitter, pushdown, split);
};

/** Pushes a request down through one operator, or into a slice if one can run the relation. */
const splitRelation = (splitter: Splitter, relation: PersonRelation, pushdown: Pushdown): Parts => {
  const { operator, inputs } = relation;
  const { conditions, keys, terms } = pushdown;
  if (operator.op === 'filter')
    return splitter.split(inputs[0]!, { ...pushdown, conditions: [...conjunctsOf(operator.where), ...conditions] });
  if (operator.op === 'project') {
    const below = replacing(
      operator.columns.map(({ name }) => column(name)),
      operator.columns.map(({ value }) => value),
    );
    return splitter.split(inputs[0]!, {
      conditions: conditions.map(below).flatMap(conjunctsOf),
      keys: keys.map(below),
      terms: terms.map((term) => mapTerm(term, below)),
    });
  }
  const use = localUse(relation);
  if (use) return pushIntoSlice(splitter, relation, use, pushdown);
  if (operator.op === 'aggregate') return splitAggregate(splitter, relation, operator, pushdown);
  if (operator.op === 'window') return splitWindow(splitter, relation, operator, pushdown);
  if (operator.op === 'union')
    return united(splitter, pushdown, () => inputs.map((input) => splitter.split(input, pushdown)));
  if (operator.op === 'product') throw subjectLeavesVault(origins.get(operator));
  if (operator.op === 'pairing') return splitPair(splitter, relation, operator, pushdown);
  if (operator.op !== 'join')
    return { tree: filtered(ANYBODY, conditions), keys, terms: terms.map(ofOneRow), required: [] };
  const on = and(...operator.on.map(({ left, right }) => call('eq', column(left), column(right))));
  return splitPair(splitter, relation, { kind: 'unique', on, order: [], matched: operator.matched }, pushdown);
};

/** Registers what a sum needs of the rows. The result builds that sum over the split parts. */
const contributionOf = (of: Contribution, merging: Merging, { facts }: PersonRelation): AfterSplit<Contribution> => {
  const { filter = TRUE } = of;
  if (of.fn === 'people') {
    const passes = merging.anyRow(filter);
    return (parts) => ({ fn: 'people', ...filterField(passes(parts)) });
  }
  if (of.fn === 'histogram') {
    const value = merging.key(of.value);
    const passes = merging.key(filter);
    const rows = merging.term(ROWS);
    return (parts) => {
      if (isOne(rows(parts))) return { ...of, value: value(parts), ...filterField(passes(parts)) };
      const message = msg`In a join, a percentile takes the rows of a subquery with GROUP BY ${SUBJECT}, such as the sum of each person. Group them first.`;
      throw new Refusal('SqlUnsupported', message, origins.get(of), { kind: 'repeatedRows' });
    };
  }
  if (isKeyBits(of)) throw new Error('A join across Vaults searches no keys.');
  const merge = merging.add(of);
  const isPositive = of.fn !== 'sum' || valuesOf(of.value, assuming(facts, filter)).low >= 0;
  return (parts) => {
    const { fn, value, filter: passes = TRUE } = merge(parts);
    if (fn === 'countDistinct') return { fn, value, ...filterField(passes) };
    // This form tells the masters that no entry is negative, which halves the noise's variance.
    return { fn: 'sum', value: isPositive ? call('greatest', value, integer(0)) : value };
  };
};

/**
 * Like `contributionOf`, for a sum that the planner has rounded to whole units. Rounding a person's total instead of
 * each row lets a Vault add up its decimals first.
 */
const roundedAfterSum = (of: Contribution, merging: Merging, relation: PersonRelation): AfterSplit<Contribution> => {
  if (of.fn !== 'sum' || of.value.op !== 'round') return contributionOf(of, merging, relation);
  const unrounded = contributionOf({ ...of, value: of.value.args[0]! }, merging, relation);
  return (parts) => {
    const sum = unrounded(parts);
    return sum.fn === 'sum' ? { ...sum, value: call('round', sum.value) } : sum;
  };
};

/**
 * Builds a relation with a row for each person whom a limit may have cut: a slice left out some of
 * their groups, or they are in one of the `overflows`. A person who lacks a group in one of
 * `required` is not in the answer anyway, and gets no row.
 */
const clippedPeople = (
  splitter: Splitter,
  required: readonly PartialAggregate[],
  overflows: readonly PartialAggregate[],
): RelationTree => {
  let tree = ANYBODY;
  const isClipped: Expression[] = [];
  const hasOverflow: Expression[] = [];
  const hasRequired: Expression[] = [];
  for (const partial of new Set([...splitter.clipping.keys(), ...required, ...overflows])) {
    const people = clippingOf(splitter, partial);
    const matched = splitter.name();
    tree = { operator: { op: 'pair', kind: 'first', on: TRUE, order: [], matched }, inputs: [tree, people.tree] };
    const isThere = column(matched);
    if (splitter.clipping.has(partial)) isClipped.push(people.isClipped);
    if (overflows.includes(partial)) hasOverflow.push(isThere);
    if (required.includes(partial)) hasRequired.push(isThere);
  }
  return filtered(tree, [or(...isClipped, ...hasOverflow), ...hasRequired]);
};

/**
 * Describes the limits that may cut a person's data, if there are any. A slice limits the groups
 * that it sends. A product, which is a many-to-many join within a Vault, limits the rows that it
 * pairs. Its overflow lists the people beyond that limit.
 */
const clippedOf = (splitter: Splitter, relation: PersonRelation, { required }: Parts): Grouping['clipped'] => {
  const overflows = overflowsIn(relation);
  const cuts = [...splitter.clipping.values(), ...overflows.flatMap((overflow) => overflow.cuts)];
  if (cuts.length === 0) return undefined;
  const carriedOverflows = overflows.map((overflow) => ({
    domain: overflow.domain,
    relation: subjectsIn(overflow.relation),
    limit: 1,
  }));
  return { relation: clippedPeople(splitter, required, carriedOverflows), ...describedCuts(relation, cuts, splitter) };
};

/** Subqueries that read each other twice could make the work grow without end. */
const MAX_SPLITS = 2000;

const newSplitter = (location: number | undefined, options: SplitOptions): Splitter => {
  let names = 0;
  let splits = 0;
  const splitter: Splitter = {
    ...options,
    name: () => `_${names++}`,
    clipping: new Map(),
    rewrites: new Map(),
    picks: new Map(),
    split: (input, pushdown) => {
      if (splits++ > MAX_SPLITS)
        throw new Refusal('SqlTooLarge', 'This join has too many steps. Simplify it.', location);
      return splitRelation(splitter, input, pushdown);
    },
  };
  return splitter;
};

const splitGrouping = (grouping: Grouping, relation: PersonRelation, options: SplitOptions): Grouping => {
  const splitter = newSplitter(grouping.location, options);
  const keys = grouping.dimensions.map(({ value }) => value);
  const merging = new Merging(relation, keys);
  const contributions = grouping.sums.map(({ of, divisor }) =>
    (divisor && options.sumsBeforeScaling ? roundedAfterSum : contributionOf)(of, merging, relation),
  );
  const parts = merging.split(splitter, []);

  const dimensions = grouping.dimensions.map((one, i) =>
    withOrigin({ ...one, value: parts.keys[i]! }, origins.get(one)),
  );
  const sums = grouping.sums.map((sum, i) => ({
    ...sum,
    of: withOrigin(contributions[i]!(parts), origins.get(sum.of)),
  }));
  return { ...grouping, relation: parts.tree, dimensions, sums, clipped: clippedOf(splitter, relation, parts) };
};

/** The option that may get past each kind of refusal. */
const REMEDIES: Readonly<Record<string, keyof SplitOptions>> = {
  repeatedKey: 'countsOnce',
  repeatedRows: 'trustsSingleRows',
};

const REMEDIES_FOR_FRACTIONS = ['sumsBeforeScaling', 'carriesDecimals'] as const;

const splitPlain = (grouping: Grouping, relation: PersonRelation, options: SplitOptions = {}): Grouping => {
  try {
    const split = splitGrouping(grouping, relation, options);
    const whole = inWholeNumbers(split, options);
    // A grouping that needs true fractions comes back as it is.
    const forFractions = whole === split && REMEDIES_FOR_FRACTIONS.find((option) => !options[option]);
    if (forFractions) return splitPlain(grouping, relation, { ...options, [forFractions]: true });
    for (const fault of unrevisedFaults(whole)) meetsFault(fault);
    return whole;
  } catch (error) {
    const remedy = error instanceof Refusal ? REMEDIES[error.detail?.kind ?? ''] : undefined;
    if (!remedy || options[remedy]) throw error;
    return splitPlain(grouping, relation, { ...options, [remedy]: true });
  }
};

/** `relation` has the grouping's rows, as if they lay in one place. Throws Refusal. */
export const splitFederatedJoin = (grouping: Grouping, relation: PersonRelation): Grouping => {
  const split = withCentredSums(grouping, relation, (plain) => splitPlain(plain, relation));
  const cells = cellCount({ dimensions: [...grouping.dimensions] });
  // A person who leaves one Vault may stay in another, so their contribution is replaced and not
  // just removed. This can move the sum by up to twice its bound.
  const sensitivityOf = (of: Contribution): number =>
    Math.sqrt(replacementFactor({ size: cells * binCount(of), signed: isSigned(of) }));
  return { ...split, sums: split.sums.map((sum) => ({ ...sum, sensitivity: sensitivityOf(sum.of) })) };
};
