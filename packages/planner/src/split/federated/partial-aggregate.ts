/**
 * Plans one Vault's part of a join across Vaults. A slice is the enclave that reads this Vault's
 * rows. It groups each person's rows, and sends a limited number of these groups to the joiner, the
 * enclave that matches people across Vaults. The joiner reads them by the operator `carried`.
 *
 * The request that arrives here has conditions, keys and terms, which are aggregates that can be
 * computed in parts (pushdown.ts). A subject is a person as one Vault knows them.
 */
import { msg } from '@scs/protocol/core';
import { isTime, type Aggregate, type Expression } from '@scs/protocol/sql';
import {
  aggregate,
  filter,
  VAULT,
  type PartialAggregate,
  type PersonRelation,
  type TableUse,
} from '../../algebra/relation.ts';
import { valuesOf } from '../../algebra/facts.ts';
import { keyAmong } from '../../algebra/one-row.ts';
import { mergingFunction } from './merged-groups.ts';
import { mostRows } from '../../algebra/row-limits.ts';
import { isSubjectKey } from '../../algebra/tables-read.ts';
import { pointsOf } from '../../algebra/value-set.ts';
import {
  and,
  call,
  column,
  columnsIn,
  filterField,
  integer,
  isTrue,
  keyOf,
  operandsOf,
  origins,
} from '../../algebra/value.ts';
import { textOfCells } from '../../formats/found-keys.ts';
import { Refusal, SUBJECT } from '../../refusal.ts';
import {
  AskedTerms,
  distinctKeyRefusal,
  filtered,
  guarded,
  isLeaf,
  leavesIn,
  ofOneRow,
  partition,
  projected,
  readsOnly,
  repeated,
  replacing,
  ROWS,
  splitTerm,
  type Parts,
  type Pushdown,
  type Splitter,
  type Term,
} from './pushdown.ts';
import { meetsFault } from '../../known-faults.ts';

/** By default, a slice sends all of a person's groups if no more than this many are possible. */
export const MAX_LISTED_GROUPS = 64;
/** Otherwise it sends this many, the latest first. `events =>` in FROM sets another limit. */
export const DEFAULT_EVENTS = 16;

const CLIPPED = '_clipped';

/**
 * Returns the table and the Vaults that a relation reads, if a slice can run it alone. Undefined if
 * the relation may bring two subjects together, which only the joiner can do. Grouping or joining
 * by a column of the type `key` stays within one subject.
 */
export const localUse = ({ operator, inputs, use, reach }: PersonRelation): TableUse | undefined => {
  const [first, second] = inputs.map(localUse);
  const isKey = (name: string): boolean => valuesOf(column(name), inputs[0]!.facts).type === 'key';
  if (operator.op === 'filter' || operator.op === 'project') return first;
  if (operator.op === 'window') return reach === 'person' ? undefined : first;
  if (operator.op === 'aggregate') return operator.keys.some(isKey) ? first : undefined;
  if (operator.op !== 'join' && operator.op !== 'product') return use;
  // A product only pairs rows of the same subject, so it needs no key.
  if (!first || !second || (operator.op === 'join' && !operator.on.some(({ left }) => isKey(left)))) return undefined;
  if (first.domain === second.domain && !first.hasSubject)
    return JSON.stringify(first) === JSON.stringify(second) ? first : undefined;
  return first.vaults?.join() === second.vaults?.join()
    ? { ...first, events: first.events ?? second.events, isUnshared: Boolean(first.isUnshared || second.isUnshared) }
    : undefined;
};

const SUBJECT_LEAVES_VAULT = msg`A subject and a key mean nothing outside of their Vault, and several subjects may share one ${SUBJECT}. Join the tables of one Vault in a subquery of their own, with the same choice of Vaults for each. Outside of that subquery, write ${SUBJECT} in place of the subject's column.`;
export const subjectLeavesVault = (at: object | number | undefined): Refusal =>
  new Refusal('SqlUnsupported', SUBJECT_LEAVES_VAULT, at, { kind: 'subjectLeavesVault' });

/** Only the joiner has the column with the Vault's name. */
const inSlices = (name: string): boolean => name !== VAULT;

/** The most groups that a person can have. Infinite if a key's values can't be listed. */
const possibleGroups = (keys: readonly Expression[], { facts }: PersonRelation): number => {
  let groups = 1;
  for (const key of keys) {
    const set = valuesOf(key, facts);
    const values = pointsOf(set)?.length ?? Infinity;
    groups *= Math.max(1, set.nullable ? values + 1 : values);
  }
  return groups;
};

/** A row that can't hold all declared events gets only this many. More would cost much work, and leave the doubt. */
export const MORE_EVENTS = 2 * DEFAULT_EVENTS;

/** The groups that a row carries of a table that declares so many, within a wider room. */
const declaredEvents = (most: number, room = DEFAULT_EVENTS): number => {
  if (most === Infinity) return DEFAULT_EVENTS;
  return Math.max(DEFAULT_EVENTS, most <= room ? most : Math.min(room, MORE_EVENTS));
};

/** The groups that a row carries unless the statement says otherwise. */
const roomFor = (possible: number, rows: PersonRelation, { isUnshared, room, widerRoom }: TableUse): number => {
  const most = mostRows(rows);
  if (most === 1 && isUnshared) return 1;
  const fitting = most === 1 ? room?.ofSingleRows : room?.ofOthers;
  return Math.min(fitting ?? Infinity, possible <= MAX_LISTED_GROUPS ? possible : declaredEvents(most, widerRoom));
};

/** The most groups that a person is declared to have. A small room must also reckon with shared identifiers. */
const mostGroups = (rows: PersonRelation, { isUnshared, room }: TableUse): number =>
  room && !isUnshared ? Infinity : mostRows(rows);

interface SliceGroups {
  readonly partial: PartialAggregate;
  /** The columns of the keys, and then those of the terms. */
  readonly names: readonly string[];
  /** Whether a person may have more groups than their row has room for. */
  readonly mayClip: boolean;
}

/**
 * Groups one subject's rows. A slice adds up the counts of subjects who share an identifier, so a distinct count of
 * subjects is a count of 1 for each group in which the subject has a row.
 */
const groupsOfSubject = (
  rows: PersonRelation,
  keys: readonly Expression[],
  aggregates: readonly Aggregate[],
): ReturnType<typeof aggregate> => {
  const location = keys[0] && origins.get(keys[0]);
  const countsSubjects = ({ fn, value }: Aggregate): boolean => fn === 'countDistinct' && readsSubject(value, rows);
  if (!aggregates.some(countsSubjects)) return aggregate(rows, keys, aggregates, location);
  const counted = aggregates.map((one): Aggregate => (countsSubjects(one) ? { ...one, fn: 'count' } : one));
  const groups = aggregate(rows, keys, counted, location);
  const merged = aggregates.map((one): Aggregate => {
    const { name, fn } = one;
    if (countsSubjects(one)) return { name, fn: 'count', filter: call('gt', column(name), integer(0)) };
    return { name, fn: mergingFunction(fn), value: column(name) };
  });
  return aggregate(groups.relation, groups.keys.map(column), merged, location);
};

const partialAggregateOf = (
  rows: PersonRelation,
  use: TableUse,
  keys: readonly Expression[],
  terms: readonly Term[],
): SliceGroups => {
  const aggregates = terms.map(({ fn, value, filter: where }, i) => ({
    name: `_part${i}`,
    fn,
    ...(value && { value }),
    ...filterField(where),
  }));
  const { relation, keys: keyNames } = groupsOfSubject(rows, keys, aggregates);
  const possible = possibleGroups(keys, rows);
  const limit = Math.min(possible, use.events ?? roomFor(possible, rows, use));
  const names = [...keyNames, ...aggregates.map(({ name }) => name)];
  return { partial: { domain: use.domain, relation, limit }, names, mayClip: limit < possible };
};

export const carriedTree = (
  partial: PartialAggregate,
  columns: { readonly vault?: string; readonly clipped?: string },
) => ({ operator: { op: 'carried', ...columns }, inputs: [], partial }) as const;

/**
 * One row for each person who has a group in the partial aggregate. Its column says if any was left
 * out.
 */
export const clippingOf = (splitter: Splitter, partial: PartialAggregate) => {
  const name = splitter.name();
  const aggregates: Aggregate[] = [{ name, fn: 'max', value: column(CLIPPED) }];
  const inputs = [carriedTree(partial, { clipped: CLIPPED })];
  return { tree: { operator: { op: 'aggregate' as const, keys: [], aggregates }, inputs }, isClipped: column(name) };
};

/**
 * Refuses an expression that needs a free text's value in the joiner. The joiner can tell apart
 * only the values that the plan names, as in an IN list.
 */
const checkNamed = (expression: Expression, rows: PersonRelation): void => {
  const isTested = expression.op === 'in' || expression.op === 'lookup' || expression.op === 'isNull';
  if (isTested && operandsOf(expression).every(isLeaf)) return;
  if (!isLeaf(expression)) return operandsOf(expression).forEach((operand) => checkNamed(operand, rows));
  if (!readsOnly(expression, (name) => inSlices(name) && rows.columns.includes(name))) return;
  const { type, points } = valuesOf(expression, rows.facts);
  if (type !== 'text' || points) return;
  const message =
    'Free text stays in its Vault, except for the values that the statement names. Name them with WHERE ... IN (...), or test the text in WHERE or FILTER of its own table.';
  throw new Refusal('SqlUnsupported', message, origins.get(expression));
};

const checkTextsStayInVault = (
  joinerExpressions: readonly Expression[],
  terms: readonly Term[],
  rows: PersonRelation,
): void => {
  for (const expression of joinerExpressions) checkNamed(expression, rows);
  for (const { fn, value } of terms) {
    const isExtreme = fn === 'min' || fn === 'max';
    if (value && isExtreme && valuesOf(value, rows.facts).type === 'text') checkNamed(value, rows);
  }
};

/** Refuses a whole number that is known to be rounded on its way to the joiner. Neighbours would arrive as one. */
const checkCarriedSize = (value: Expression, { facts }: PersonRelation): void => {
  const { type, points = [], low, high } = valuesOf(value, facts);
  const isTooLarge = (number: unknown): boolean => Math.abs(Number(number)) > Number.MAX_SAFE_INTEGER;
  const isAllBeyond = low <= high && (low > Number.MAX_SAFE_INTEGER || high < Number.MIN_SAFE_INTEGER);
  if (type !== 'integer' || !(isAllBeyond || points.some(isTooLarge))) return;
  meetsFault('carriedIntegers');
  const message =
    'Across Vaults, a whole number keeps 15 digits, and this one has more. Count each value with a FILTER of its own table.';
  throw new Refusal('SqlUnsupported', message, origins.get(value));
};

const readsSubject = (value: Expression | undefined, relation: PersonRelation): boolean =>
  value !== undefined && columnsIn(value).some((name) => isSubjectKey(relation, name));

/** Whether each value of the term's key lies in one row, and so in one group. */
const isInOneRow = ({ value }: Term, relation: PersonRelation): boolean =>
  mostRows(relation) === 1 || (!readsSubject(value, relation) && keyAmong(relation, [value!])?.length === 1);

/** Refuses a subject that would reach the joiner, and a distinct count that it can't add up. */
const checkKeysStayInVault = (
  keys: readonly Expression[],
  terms: readonly Term[],
  relation: PersonRelation,
  { countsOnce }: Splitter,
): void => {
  const subject = keys.find((value) => readsSubject(value, relation));
  if (subject) throw subjectLeavesVault(origins.get(subject));
  // A key's values could lie in several groups that are added up later, and count in each.
  for (const term of terms.filter(({ fn }) => fn === 'countDistinct')) {
    const keepsGroupsApart = keys.every((key) => term.within.some((one) => keyOf(one) === keyOf(key)));
    const isExact = countsOnce
      ? keepsGroupsApart || isInOneRow(term, relation)
      : keepsGroupsApart && !readsSubject(term.value, relation);
    if (!isExact) throw distinctKeyRefusal(term);
  }
};

/** Asks the slice for its part of a term, and returns the joiner's expression for one group. */
const termOfGroup = (term: Term, asked: AskedTerms): Expression => {
  if (term.value && !readsOnly(term.value, inSlices)) return repeated(term, ofOneRow(term), () => asked.ask(ROWS));
  const { own, residual } = splitTerm(term, inSlices);
  return guarded(term, residual, asked.ask(own));
};

/** The values that the slice must group by, so that the joiner can compute its expressions. */
const groupKeys = (joinerExpressions: readonly Expression[], { columns, facts }: PersonRelation): Expression[] => {
  const isSliceColumn = (name: string): boolean => inSlices(name) && columns.includes(name);
  // A slice's work must not follow from a condition, so it groups by a text itself, and the joiner finds its cell.
  const leaves = leavesIn(joinerExpressions).map((leaf) => textOfCells(leaf) ?? leaf);
  const keys = [...new Map(leaves.map((leaf) => [keyOf(leaf), leaf])).values()].filter((leaf) =>
    readsOnly(leaf, isSliceColumn),
  );
  // The greatest groups are kept, so times come first.
  const [times, others] = partition(keys, (key) => isTime(valuesOf(key, facts).type));
  return [...times, ...others];
};

/** Lets a slice group the relation's rows, and returns the joiner's view of these groups. */
export const pushIntoSlice = (
  splitter: Splitter,
  relation: PersonRelation,
  use: TableUse,
  pushdown: Pushdown,
): Parts => {
  const [sliceConditions, joinerConditions] = partition(pushdown.conditions, (condition) =>
    readsOnly(condition, inSlices),
  );
  if (use.vaults) joinerConditions.push({ op: 'in', value: column(VAULT), list: use.vaults });
  const asked = new AskedTerms(splitter);
  const isOneRow = splitter.trustsSingleRows && use.isUnshared && mostRows(relation) === 1;
  const countsRows = ({ fn, value, filter: where }: Term): boolean => fn === 'count' && !value && isTrue(where);
  const terms = pushdown.terms.map((term) => (isOneRow && countsRows(term) ? integer(1) : termOfGroup(term, asked)));
  const joinerExpressions = [...joinerConditions, ...pushdown.keys, ...terms];
  const keys = groupKeys(joinerExpressions, relation);
  checkKeysStayInVault(keys, asked.terms, relation, splitter);
  const rows = filter(relation, and(...sliceConditions));
  checkTextsStayInVault(joinerExpressions, asked.terms, rows);
  const amounts = asked.terms.flatMap(({ fn, value }) => (value && !fn.startsWith('count') ? value : []));
  for (const value of [...keys, ...amounts]) checkCarriedSize(value, rows);

  const { partial, names, mayClip } = partialAggregateOf(rows, use, keys, asked.terms);
  if (mayClip) splitter.clipping.set(partial, { ...partial, most: mostGroups(relation, use), rows: relation });

  const carried = [...names, VAULT].map(column);
  const { tree, columns } = projected(splitter, carriedTree(partial, { vault: VAULT }), carried);
  const overCarried = replacing([...keys, ...asked.placeholders, column(VAULT)], columns);
  const group = [...keys, column(VAULT)].map(overCarried);
  return {
    tree: filtered(tree, joinerConditions.map(overCarried)),
    keys: pushdown.keys.map(overCarried),
    terms: terms.map(overCarried),
    required: [partial],
    keepsGreatest:
      keys[0] !== undefined && pushdown.keys[0] !== undefined && keyOf(keys[0]) === keyOf(pushdown.keys[0]),
    sliceGroups: pushdown.terms.map(({ fn }) => (fn === 'countDistinct' && splitter.countsOnce ? group : undefined)),
  };
};
