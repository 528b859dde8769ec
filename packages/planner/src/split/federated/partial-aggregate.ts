/**
 * Plans one Vault's part of a join across Vaults. A slice is the enclave that reads this Vault's
 * rows. It groups each person's rows, and sends a limited number of these groups to the joiner, the
 * enclave that matches people across Vaults. The joiner reads them by the operator `carried`.
 *
 * The request that arrives here has conditions, keys and terms, which are aggregates that can be
 * computed in parts (pushdown.ts). A subject is a person as one Vault knows them.
 */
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
import { mostRows } from '../../algebra/row-limits.ts';
import { isSubjectKey } from '../../algebra/tables-read.ts';
import { pointsOf } from '../../algebra/value-set.ts';
import { and, column, columnsIn, filterField, keyOf, operandsOf, origins } from '../../algebra/value.ts';
import { Refusal } from '../../refusal.ts';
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
export const localUse = ({ operator, inputs, use }: PersonRelation): TableUse | undefined => {
  const [first, second] = inputs.map(localUse);
  const isKey = (name: string): boolean => valuesOf(column(name), inputs[0]!.facts).type === 'key';
  if (operator.op === 'filter' || operator.op === 'project' || operator.op === 'window') return first;
  if (operator.op === 'aggregate') return operator.keys.some(isKey) ? first : undefined;
  if (operator.op !== 'join' && operator.op !== 'product') return use;
  // A product only pairs rows of the same subject, so it needs no key.
  if (!first || !second || (operator.op === 'join' && !operator.on.some(({ left }) => isKey(left)))) return undefined;
  if (first.domain === second.domain && !first.hasSubject)
    return JSON.stringify(first) === JSON.stringify(second) ? first : undefined;
  return first.vaults?.join() === second.vaults?.join()
    ? { ...first, events: first.events ?? second.events }
    : undefined;
};

const SUBJECT_LEAVES_VAULT =
  'A subject and a key mean nothing outside of their Vault. Join the tables of one Vault in a subquery of their own, with the same choice of Vaults for each.';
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

interface SliceGroups {
  readonly partial: PartialAggregate;
  /** The columns of the keys, and then those of the terms. */
  readonly names: readonly string[];
  /** Whether a person may have more groups than their row has room for. */
  readonly mayClip: boolean;
}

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
  const { relation, keys: keyNames } = aggregate(rows, keys, aggregates, keys[0] && origins.get(keys[0]));
  const possible = possibleGroups(keys, rows);
  const defaultRoom = possible <= MAX_LISTED_GROUPS ? possible : DEFAULT_EVENTS;
  const limit = Math.min(possible, use.events ?? defaultRoom);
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

/** Refuses a subject that would reach the joiner, and a distinct count that it can't add up. */
const checkKeysStayInVault = (keys: readonly Expression[], terms: readonly Term[], relation: PersonRelation): void => {
  const distinctCounts = terms.filter(({ fn }) => fn === 'countDistinct');
  const leaving = [...keys, ...distinctCounts.flatMap(({ value }) => value ?? [])];
  const subject = leaving.find((value) => columnsIn(value).some((name) => isSubjectKey(relation, name)));
  if (subject) throw subjectLeavesVault(origins.get(subject));
  // A key's values could lie in several groups that are added up later, and count in each.
  for (const term of distinctCounts) {
    const keepsGroupsApart = keys.every((key) => term.within.some((one) => keyOf(one) === keyOf(key)));
    if (!keepsGroupsApart) throw distinctKeyRefusal(term);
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
  const keys = leavesIn(joinerExpressions).filter((leaf) => readsOnly(leaf, isSliceColumn));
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
  const terms = pushdown.terms.map((term) => termOfGroup(term, asked));
  const joinerExpressions = [...joinerConditions, ...pushdown.keys, ...terms];
  const keys = groupKeys(joinerExpressions, relation);
  checkKeysStayInVault(keys, asked.terms, relation);
  const rows = filter(relation, and(...sliceConditions));
  checkTextsStayInVault(joinerExpressions, asked.terms, rows);

  const { partial, names, mayClip } = partialAggregateOf(rows, use, keys, asked.terms);
  if (mayClip) splitter.clipping.set(partial, { ...partial, most: mostRows(relation), rows: relation });

  const carried = [...names, VAULT].map(column);
  const { tree, columns } = projected(splitter, carriedTree(partial, { vault: VAULT }), carried);
  const overCarried = replacing([...keys, ...asked.placeholders, column(VAULT)], columns);
  return {
    tree: filtered(tree, joinerConditions.map(overCarried)),
    keys: pushdown.keys.map(overCarried),
    terms: terms.map(overCarried),
    required: [partial],
  };
};
