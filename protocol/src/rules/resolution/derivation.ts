/**
 * Translates query attributes into canonical terms (rules S1, S2, S8): groups become their values,
 * bands become ranges, and dates become ranges of days. A predicate finer than the attribute's
 * granularity is rejected. The cells of a grouping come from the catalogue, never from the data.
 */
import {
  canBeGroupable,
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
const invalid = (attribute: string, problem: string): Resolved<Alternatives> =>
  refused({ code: 'PredicateInvalid', attribute, problem });

/** Returns the distinct requested groups. Rejects unknown groups and too fine a selection. */
const groupsAsked = (
  { name, granularity }: QueryAttribute,
  known: readonly string[],
  predicate: Predicate,
): Resolved<readonly string[]> => {
  if (!predicate.in)
    return refused({ code: 'PredicateInvalid', attribute: name, problem: 'it has buckets; name some in "in"' });
  const asked = sortedUnique(predicate.in);
  const unknown = asked.find((group) => !known.includes(group));
  if (unknown !== undefined)
    return refused({ code: 'UnknownBucket', attribute: name, bucket: unknown, known: known.slice(0, MAX_CELLS) });
  const finest = granularity.minimumBuckets ?? 1;
  if (asked.length >= finest) return resolved(asked);
  return refused({
    code: 'GranularityExceeded',
    attribute: name,
    asked: `${asked.length} bucket(s)`,
    finest: `${finest} buckets`,
  });
};

/**
 * A boolean is two buckets, of which the second is everything else. A listed value is a bucket of
 * its own.
 */
const asBuckets = (rule: ListedRule): RuleOf<'bucket'> => {
  if (rule.kind === 'bucket') return rule;
  const { from } = rule;
  if (rule.kind === 'nullableBoolean')
    return {
      kind: 'bucket',
      from,
      buckets: [
        { name: 'true', values: ['1'] },
        { name: 'false', values: ['0'] },
      ],
    };
  const { values } = rule;
  if (rule.kind === 'listedNumbers')
    return {
      kind: 'bucket',
      from,
      buckets: values.map((name) => ({ name, values: [String(scaledNumber(name, rule.places))] })),
    };
  if (rule.kind === 'boolean') return { kind: 'bucket', from, buckets: [{ name: 'true', values }], otherwise: 'false' };
  const buckets = values.filter((value) => value !== rule.otherwise).map((value) => ({ name: value, values: [value] }));
  return { kind: 'bucket', from, buckets, otherwise: rule.otherwise };
};

const inBuckets = (attribute: QueryAttribute, rule: RuleOf<'bucket'>, predicate: Predicate): Resolved<Alternatives> => {
  const rest = rule.otherwise === undefined ? [] : [rule.otherwise];
  const found = groupsAsked(attribute, [...rule.buckets.map(({ name }) => name), ...rest], predicate);
  if (!found.ok) return found;
  const asked = found.value;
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
  const names = [rule.below, ...rule.bands.map(({ name }) => name)];
  const found = groupsAsked(attribute, names, predicate);
  if (!found.ok) return found;
  const bounds = rule.bands.map(({ atLeast }) => atLeast);
  const wanted = names.map((name) => found.value.includes(name));
  const starts = wanted.flatMap((is, i) => (is && !wanted[i - 1] ? [i] : []));
  return resolved(
    starts.map((start) => {
      const past = wanted.findIndex((is, i) => i > start && !is);
      const [atLeast, below] = [bounds[start - 1], past < 0 ? undefined : bounds[past - 1]];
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
  const known = Array.from({ length: groups }, (_, i) => `${i}`);
  const found = groupsAsked(attribute, known, predicate);
  if (!found.ok) return found;
  const asked = found.value.map(Number).toSorted((a, b) => a - b);
  return resolved([{ op: 'hash', column: from, key: keyOf(attribute.name), groups, in: asked }]);
};

const inDays = (
  {
    name,
    derivation,
    granularity,
  }: Pick<QueryAttribute, 'name' | 'granularity'> & { readonly derivation: { readonly from: string } },
  { from, until }: Predicate,
): Resolved<Alternatives> => {
  if (from === undefined || until === undefined) return invalid(name, 'it is a date; give "from" and "until"');
  const [first, end] = [dayNumber(from), dayNumber(until)];
  if (first === undefined || end === undefined)
    return invalid(name, `${first === undefined ? from : until} is no day of the calendar`);
  if (first >= end) return invalid(name, '"from" must be before "until"');
  const finest = granularity.minimumDays ?? 1;
  if (end - first < finest)
    return refused({
      code: 'GranularityExceeded',
      attribute: name,
      asked: `${end - first} day(s)`,
      finest: `${finest} days`,
    });
  return resolved([{ op: 'days', column: derivation.from, from, until }]);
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
        ? inDays({ ...attribute, derivation }, predicate)
        : invalid(name, 'it is a number: it can be measured, not compared');
  }
};

/**
 * Translates a predicate on a canonical attribute that is queried directly, by its values or days
 * (rule S1). Numbers can only be queried through bands (kind `threshold`).
 */
export const directPredicateOf = ({ name, type }: CanonicalAttribute, predicate: Predicate): Resolved<Alternatives> => {
  if (type === 'date') return inDays({ name, granularity: {}, derivation: { from: name } }, predicate);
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
  const rest = rule.otherwise === undefined ? [] : [{ label: rule.otherwise }];
  return resolved({ column: rule.from, cells: [...cells, ...rest] });
};
