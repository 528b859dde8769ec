/** The part of a join that a slice computes, and the groups that it sends to the joiner. */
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
  type Splitter,
  type Pushdown,
  type Parts,
} from './pushdown.ts';

/** A row has room for every possible group if there are no more than this. */
export const MAX_LISTED_GROUPS = 64;
/** Otherwise it has room for the latest of them. */
export const DEFAULT_EVENTS = 16;

const CLIPPED = '_clipped';

/** The table of a relation that never brings two subjects together, so that a slice can run it. */
export const localUse = ({ operator, inputs, use }: PersonRelation): TableUse | undefined => {
  const [first, second] = inputs.map(localUse);
  const isKey = (name: string): boolean => valuesOf(column(name), inputs[0]!.facts).type === 'key';
  if (operator.op === 'filter' || operator.op === 'project' || operator.op === 'window') return first;
  if (operator.op === 'aggregate') return operator.keys.some(isKey) ? first : undefined;
  if (operator.op !== 'join' && operator.op !== 'product') return use;
  // A product is always one of a subject's rows.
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

const inSlices = (name: string): boolean => name !== VAULT;

const partialAggregateOf = (
  rows: PersonRelation,
  use: TableUse,
  keys: readonly Expression[],
  aggregates: readonly Aggregate[],
) => {
  const { relation, keys: names } = aggregate(rows, keys, aggregates, keys[0] && origins.get(keys[0]));
  const possible = keys
    .map((key) => valuesOf(key, rows.facts))
    .reduce((product, set) => product * Math.max(1, (pointsOf(set)?.length ?? Infinity) + Number(set.nullable)), 1);
  const limit = Math.min(possible, use.events ?? (possible <= MAX_LISTED_GROUPS ? possible : DEFAULT_EVENTS));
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

/** The joiner can't tell apart the values of a free text that the plan does not name. */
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
  const terms = pushdown.terms.map((term) => {
    if (term.value && !readsOnly(term.value, inSlices)) return repeated(term, ofOneRow(term), () => asked.ask(ROWS));
    const { own: part, residual } = splitTerm(term, inSlices);
    return guarded(term, residual, asked.ask(part));
  });
  const leaves = leavesIn([...joinerConditions, ...pushdown.keys, ...terms]);
  const tellsTime = (key: Expression): boolean => isTime(valuesOf(key, relation.facts).type);
  // The greatest groups are kept, so times come first.
  const keys = partition(
    leaves.filter((leaf) => readsOnly(leaf, (name) => inSlices(name) && relation.columns.includes(name))),
    tellsTime,
  ).flat();
  const leaving = [
    ...keys,
    ...asked.terms.flatMap(({ fn, value }) => (fn === 'countDistinct' && value ? [value] : [])),
  ];
  const subject = leaving.find((value) => columnsIn(value).some((name) => isSubjectKey(relation, name)));
  if (subject) throw subjectLeavesVault(origins.get(subject));
  // A key's values could lie in several groups that are added up later, and count in each.
  const scattered = asked.terms.find(
    ({ fn, within }) => fn === 'countDistinct' && !keys.every((key) => within.some((one) => keyOf(one) === keyOf(key))),
  );
  if (scattered) throw distinctKeyRefusal(scattered);
  const aggregates = asked.terms.map(({ fn, value, filter: where }, i) => ({
    name: `_part${i}`,
    fn,
    ...(value && { value }),
    ...filterField(where),
  }));
  const rows = filter(relation, and(...sliceConditions));
  const extremes = asked.terms.flatMap(({ fn, value }) => (value && (fn === 'min' || fn === 'max') ? [value] : []));
  for (const carriedValue of [...joinerConditions, ...pushdown.keys, ...terms]) checkNamed(carriedValue, rows);
  for (const extreme of extremes) if (valuesOf(extreme, rows.facts).type === 'text') checkNamed(extreme, rows);
  const { partial, names, mayClip } = partialAggregateOf(rows, use, keys, aggregates);
  if (mayClip) splitter.clipping.set(partial, { ...partial, most: mostRows(relation), rows: relation });
  const carried = [...names, ...aggregates.map(({ name }) => name), VAULT].map(column);
  const { tree, columns } = projected(splitter, carriedTree(partial, { vault: VAULT }), carried);
  const overCarried = replacing([...keys, ...asked.placeholders, column(VAULT)], columns);
  return {
    tree: filtered(tree, joinerConditions.map(overCarried)),
    keys: pushdown.keys.map(overCarried),
    terms: terms.map(overCarried),
    required: [partial],
  };
};
