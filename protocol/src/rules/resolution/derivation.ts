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
import { MAX_CELLS, type PlanPredicate, type QueryPlan } from '../../plan/plan.ts';
import type { Predicate } from '../../resources/task.ts';
import { dayNumber } from '../../core/dates.ts';
import { refused, resolved, type Resolved } from './outcome.ts';
import type { PlanWhere } from '../../plan/predicate.ts';

type Alternatives = PlanWhere[number];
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

const singleValueBucket = (name: string, value = name): RuleOf<'bucket'>['buckets'][number] => ({
  name,
  values: [value],
});

/**
 * A boolean is two buckets, of which the second is everything else. A listed value is a bucket of
 * its own.
 */
const asBuckets = (rule: ListedRule): RuleOf<'bucket'> => {
  const { from } = rule;
  switch (rule.kind) {
    case 'bucket':
      return rule;
    case 'boolean':
      return { kind: 'bucket', from, buckets: [{ name: 'true', values: rule.values }], otherwise: 'false' };
    case 'nullableBoolean':
      return { kind: 'bucket', from, buckets: [singleValueBucket('true', '1'), singleValueBucket('false', '0')] };
    case 'listedNumbers': {
      const buckets = rule.values.map((name) => singleValueBucket(name, `${scaledNumber(name, rule.places)}`));
      return { kind: 'bucket', from, buckets };
    }
    case 'values': {
      const buckets = rule.values.filter((value) => value !== rule.otherwise).map((value) => singleValueBucket(value));
      return { kind: 'bucket', from, buckets, otherwise: rule.otherwise };
    }
  }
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

/** Consecutive indexes, with both ends included. */
interface Run {
  first: number;
  last: number;
}

/** Finds the runs of adjacent names that are selected. */
const selectedRuns = (names: readonly string[], selected: readonly string[]): Run[] => {
  const runs: Run[] = [];
  for (const [i, name] of names.entries()) {
    if (!selected.includes(name)) continue;
    const previous = runs.at(-1);
    if (previous && previous.last === i - 1) previous.last = i;
    else runs.push({ first: i, last: i });
  }
  return runs;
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
  // Group i lies between thresholds i - 1 and i. The first and the last group have an open end.
  const thresholds = rule.bands.map(({ atLeast }) => atLeast);
  const ranges = selectedRuns(names, selection.value).map(({ first, last }): PlanPredicate => {
    const atLeast = thresholds[first - 1];
    const below = thresholds[last];
    return {
      op: 'range',
      column: rule.from,
      ...(atLeast !== undefined && { atLeast }),
      ...(below !== undefined && { below }),
    };
  });
  return resolved(ranges);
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
export const groupOf = ({ name, groupable, derivation }: QueryAttribute): Resolved<QueryPlan['group']> => {
  if (!groupable || !isListed(derivation)) return refused({ code: 'NotGroupable', attribute: name });
  const rule = asBuckets(derivation);
  if (rule.buckets.length >= MAX_CELLS) return refused({ code: 'NotGroupable', attribute: name });
  const cells = rule.buckets.map((bucket) => ({ label: bucket.name, values: sortedUnique(bucket.values) }));
  const otherwiseCell = rule.otherwise === undefined ? [] : [{ label: rule.otherwise }];
  return resolved({ column: rule.from, cells: [...cells, ...otherwiseCell] });
};
