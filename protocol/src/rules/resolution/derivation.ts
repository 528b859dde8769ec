/**
 * Translates query attributes into canonical terms (rules S1, S2, S8): groups become their values,
 * bands become ranges, and dates become ranges of days. A predicate finer than the attribute's
 * granularity is rejected. The cells of a grouping come from the catalogue, never from the data.
 */
import {
  canBeGroupable,
  groupNames,
  type CanonicalAttribute,
  type DerivationRule,
  type QueryAttribute,
} from '../../catalogue/catalogue.ts';
import { scaledNumber } from '../../catalogue/numbers.ts';
import { MAX_CELLS, type Plan, type PlanPredicate } from '../../plan/plan.ts';
import type { Predicate } from '../../resources/task.ts';
import { dayNumber } from '../../core/dates.ts';
import { refused, resolved, type Resolved } from './outcome.ts';

type Alternatives = Plan['where'][number];
type RuleOf<K extends DerivationRule['kind']> = Extract<DerivationRule, { kind: K }>;
type ListedRule = RuleOf<'bucket' | 'boolean' | 'values' | 'listedNumbers' | 'nullableBoolean'>;
/** Returns an attribute's hash key for the epoch in which the task was admitted. */
export type HashKeyOf = (attribute: string) => string;

const sortedUnique = (values: readonly string[]): string[] => [...new Set(values)].toSorted();
const invalid = (attribute: string, problem: string): Resolved<never> =>
  refused({ code: 'PredicateInvalid', attribute, problem });
const tooFine = (attribute: string, asked: number, finest: number, unit: string): Resolved<never> =>
  refused({ code: 'GranularityExceeded', attribute, asked: `${asked} ${unit}(s)`, finest: `${finest} ${unit}s` });

/** Returns the distinct requested groups. Rejects unknown groups and too fine a selection. */
const groupsAsked = (
  { name, granularity }: QueryAttribute,
  known: readonly string[],
  predicate: Predicate,
): Resolved<readonly string[]> => {
  if (!predicate.in) return invalid(name, 'it has buckets; name some in "in"');
  const asked = sortedUnique(predicate.in);
  const unknown = asked.find((group) => !known.includes(group));
  if (unknown !== undefined)
    return refused({ code: 'UnknownBucket', attribute: name, bucket: unknown, known: known.slice(0, MAX_CELLS) });
  const finest = granularity.minimumBuckets ?? 1;
  return asked.length >= finest ? resolved(asked) : tooFine(name, asked.length, finest, 'bucket');
};

/**
 * A boolean is two buckets, of which the second is everything else. A listed value is a bucket of
 * its own.
 */
const asBuckets = (rule: ListedRule): RuleOf<'bucket'> => {
  if (rule.kind === 'bucket') return rule;
  const { from } = rule;
  const single = (name: string, value = name) => ({ name, values: [value] });
  if (rule.kind === 'nullableBoolean')
    return { kind: 'bucket', from, buckets: [single('true', '1'), single('false', '0')] };
  const { values } = rule;
  if (rule.kind === 'listedNumbers')
    return { kind: 'bucket', from, buckets: values.map((name) => single(name, `${scaledNumber(name, rule.places)}`)) };
  if (rule.kind === 'boolean') return { kind: 'bucket', from, buckets: [{ name: 'true', values }], otherwise: 'false' };
  const buckets = values.filter((value) => value !== rule.otherwise).map((value) => single(value));
  return { kind: 'bucket', from, buckets, otherwise: rule.otherwise };
};

const inBuckets = (attribute: QueryAttribute, rule: RuleOf<'bucket'>, predicate: Predicate): Resolved<Alternatives> => {
  const selection = groupsAsked(attribute, groupNames(rule), predicate);
  if (!selection.ok) return selection;
  const asked = selection.value;
  const column = rule.from;
  const values = sortedUnique(rule.buckets.filter(({ name }) => asked.includes(name)).flatMap((b) => b.values));
  const alternatives: PlanPredicate[] = [];
  if (asked.some((name) => name !== rule.otherwise)) alternatives.push({ op: 'in', column, values });
  if (rule.otherwise !== undefined && asked.includes(rule.otherwise))
    alternatives.push({ op: 'notIn', column, values: sortedUnique(rule.buckets.flatMap((b) => b.values)) });
  return resolved(alternatives);
};

/**
 * Merges adjacent bands into one range. Ranges are sorted by their bounds, whatever the requested
 * order.
 */
const inBands = (
  attribute: QueryAttribute,
  rule: RuleOf<'threshold'>,
  predicate: Predicate,
): Resolved<Alternatives> => {
  const names = groupNames(rule);
  const selection = groupsAsked(attribute, names, predicate);
  if (!selection.ok) return selection;
  const bounds = rule.bands.map(({ atLeast }) => atLeast);
  const wanted = names.map((name) => selection.value.includes(name));
  const starts = wanted.flatMap((isWanted, i) => (isWanted && !wanted[i - 1] ? [i] : []));
  return resolved(
    starts.map((start) => {
      const past = wanted.findIndex((isWanted, i) => i > start && !isWanted);
      const atLeast = bounds[start - 1];
      const below = past < 0 ? undefined : bounds[past - 1];
      return {
        op: 'range',
        column: rule.from,
        ...(atLeast !== undefined && { atLeast }),
        ...(below !== undefined && { below }),
      };
    }),
  );
};

const inHashGroups = (
  attribute: QueryAttribute,
  { from, groups }: RuleOf<'hash'>,
  predicate: Predicate,
  keyOf: HashKeyOf,
): Resolved<Alternatives> => {
  const selection = groupsAsked(attribute, groupNames(attribute.derivation), predicate);
  if (!selection.ok) return selection;
  const asked = selection.value.map(Number).toSorted((a, b) => a - b);
  return resolved([{ op: 'hash', column: from, key: keyOf(attribute.name), groups, in: asked }]);
};

const inDays = (name: string, column: string, finest: number, { from, until }: Predicate): Resolved<Alternatives> => {
  if (from === undefined || until === undefined) return invalid(name, 'it is a date; give "from" and "until"');
  const first = dayNumber(from);
  const end = dayNumber(until);
  if (first === undefined || end === undefined)
    return invalid(name, `${first === undefined ? from : until} is no day of the calendar`);
  if (first >= end) return invalid(name, '"from" must be before "until"');
  if (end - first < finest) return tooFine(name, end - first, finest, 'day');
  return resolved([{ op: 'days', column, from, until }]);
};

/** Translates a predicate into canonical alternatives, of which at least one must hold. */
export const predicateOf = (
  attribute: QueryAttribute,
  predicate: Predicate,
  keyOf: HashKeyOf,
): Resolved<Alternatives> => {
  const { name, derivation } = attribute;
  switch (derivation.kind) {
    case 'bucket':
    case 'boolean':
    case 'values':
    case 'listedNumbers':
    case 'nullableBoolean':
      return inBuckets(attribute, asBuckets(derivation), predicate);
    case 'threshold':
      return inBands(attribute, derivation, predicate);
    case 'hash':
      return inHashGroups(attribute, derivation, predicate, keyOf);
    case 'key':
      return invalid(name, 'it is a key, which is only counted');
    case 'number':
    case 'timestamp':
    case 'text':
      return invalid(name, `only SQL compares a ${derivation.kind} without a list`);
    case 'aggregate':
      return derivation.unit === 'day'
        ? inDays(name, derivation.from, attribute.granularity.minimumDays ?? 1, predicate)
        : invalid(name, 'it is a number: it can be measured, not compared');
  }
};

/**
 * Translates a predicate on a canonical attribute that is queried directly, by its values or days
 * (rule S1). Numbers can only be queried through bands (kind `threshold`).
 */
export const directPredicateOf = ({ name, type }: CanonicalAttribute, predicate: Predicate): Resolved<Alternatives> => {
  if (type === 'date') return inDays(name, name, 1, predicate);
  if (type === 'integer') return invalid(name, 'it is a number; ask a query attribute with bands instead');
  if (!predicate.in) return invalid(name, 'give its values in "in"');
  return resolved([{ op: 'in', column: name, values: sortedUnique(predicate.in) }]);
};

const isListed = (rule: DerivationRule): rule is ListedRule => canBeGroupable(rule) && rule.kind !== 'text';

/** Returns the cells in the catalogue's order, with the `otherwise` cell last (rule S8). */
export const groupOf = ({ name, groupable, derivation }: QueryAttribute): Resolved<Plan['group']> => {
  if (!groupable || !isListed(derivation)) return refused({ code: 'NotGroupable', attribute: name });
  const rule = asBuckets(derivation);
  if (rule.buckets.length >= MAX_CELLS) return refused({ code: 'NotGroupable', attribute: name });
  const cells = rule.buckets.map((bucket) => ({ label: bucket.name, values: sortedUnique(bucket.values) }));
  const otherwiseCell = rule.otherwise === undefined ? [] : [{ label: rule.otherwise }];
  return resolved({ column: rule.from, cells: [...cells, ...otherwiseCell] });
};
