/**
 * A report is planned with stand-ins for the keys that nobody listed (docs/design/plans.md, "Free text"). This file
 * lists the searches that it needs, and puts the keys in their places.
 *
 * For GROUP BY city over a free text, the cells are at first '(key 1)', '(key 2)' and so on. A
 * search is a private partition selection, which finds the common cities. `KeySearch.key` is not
 * such a group key, but the hash that identifies a search.
 */
import {
  cellCount,
  isKeyBits,
  type Expression,
  type KeyBits,
  type ReportPlan,
  type Statement,
} from '@scs/protocol/sql';
import { dimensionWith, foundKeysIn } from '../formats/found-keys.ts';
import type { RelationTree } from '../algebra/relation.ts';
import type { Grouping, PrivateAggregate, Report } from '../model.ts';
import { assemble, sumKey, type DraftStatement } from './assemble.ts';
import { aggregateOf, overOf } from './sums-statements.ts';

export interface KeySearch {
  /** Equal for two searches of the same text in the same rows. */
  readonly key: string;
  readonly relation: RelationTree;
  readonly text: Expression;
}

/** The keys that each search found, by the search's key. The commonest comes first. */
export type KeysBySearch = ReadonlyMap<string, readonly string[]>;

/** Shares of the budget. The count of people only has to pass the threshold of suppression. */
const WEIGHTS = { people: 1, bits: 24 };

/** The bound is 1, because a search gains most if every person adds as much as the noise allows. */
export const searchStatement = (relation: RelationTree, sums: readonly KeyBits[]): DraftStatement => ({
  relation,
  statement: {
    kind: 'sums',
    dimensions: [],
    sums: [
      { of: { fn: 'people' }, length: '1', weight: WEIGHTS.people },
      ...sums.map((of) => ({ of, length: '1', weight: WEIGHTS.bits / sums.length })),
    ],
    scaledDown: [],
  },
});

const leastSketch = (value: Expression): KeyBits => ({ fn: 'sketch', value, buckets: 1 });

/** Hashes the rows and the text alone, so that every step of a search has the same key. */
const keyOfSearch = (plan: ReportPlan, statement: Statement, text: Expression): string =>
  sumKey(plan, { ...statement, dimensions: [] }, leastSketch(text));

/** The key of the search that a statement is a part of, if it is. */
export const searchKeyOf = (plan: ReportPlan, statement: Statement): string | undefined => {
  const of = statement.kind === 'sums' ? statement.sums.map((sum) => sum.of).find(isKeyBits) : undefined;
  return of && keyOfSearch(plan, statement, of.value);
};

interface DimensionSearch extends KeySearch {
  /** The index of the dimension that gets the found keys. */
  readonly index: number;
  /** The number of its stand-ins, and so the most keys that it takes. */
  readonly room: number;
}

const searchesIn = (report: Report, { relation, dimensions, searched = [] }: Grouping): DimensionSearch[] =>
  searched.map((index) => {
    const { text, keys } = foundKeysIn(dimensions[index]!)!;
    const plan = assemble(overOf(report), [searchStatement(relation, [leastSketch(text)])]);
    return { key: keyOfSearch(plan, plan.statements[0]!, text), relation, text, index, room: keys.length };
  });

/** Each search once, for the keys that the report still lacks. */
export const searchesOf = (report: Report): KeySearch[] => {
  const all = report.statements.flatMap(({ aggregates }) => aggregates.flatMap((one) => searchesIn(report, one)));
  return [...new Map(all.map(({ key, relation, text }) => [key, { key, relation, text }])).values()];
};

const aggregateWith = (report: Report, aggregate: PrivateAggregate, found: KeysBySearch): PrivateAggregate => {
  const searches = searchesIn(report, aggregate);
  if (!searches.some(({ key }) => found.has(key))) return aggregate;
  const dimensions = [...aggregate.dimensions];
  for (const { key, text, index, room } of searches) {
    const keys = found.get(key)?.slice(0, room);
    if (keys) dimensions[index] = dimensionWith({ text, keys });
  }
  // A person counts once in each cell, and there may be fewer cells than stand-ins.
  const maxPeopleNorm = Math.sqrt(cellCount({ dimensions }));
  const sums = aggregate.sums.map((sum) =>
    sum.of.fn === 'people' ? { ...sum, maxNorm: Math.min(sum.maxNorm, maxPeopleNorm) } : sum,
  );
  const searched = searches.filter(({ key }) => !found.has(key)).map(({ index }) => index);
  return aggregateOf(overOf(report), aggregate.block, { ...aggregate, dimensions, sums, searched });
};

/** The report with the found keys in place of their stand-ins. */
export const withKeys = (report: Report, found: KeysBySearch): Report => {
  if (found.size === 0) return report;
  const statements = report.statements.map((statement) => ({
    ...statement,
    aggregates: statement.aggregates.map((aggregate) => aggregateWith(report, aggregate, found)),
  }));
  return { ...report, statements };
};

/** The keys that a statement has as cells, each list with the key of its search. */
export const foundKeysOf = (plan: ReportPlan, statement: Statement): { search: string; keys: readonly string[] }[] =>
  statement.dimensions
    .flatMap((dimension) => foundKeysIn(dimension) ?? [])
    .map(({ text, keys }) => ({ search: keyOfSearch(plan, statement, text), keys }));

/**
 * The report with the keys that these plans have as cells. Like bounds, they are the submitter's
 * choice.
 */
export const withKeysOf = (report: Report, ...plans: readonly ReportPlan[]): Report => {
  const found = plans.flatMap((plan) => plan.statements.flatMap((statement) => foundKeysOf(plan, statement)));
  // A table with further dimensions has only the first keys, so the longest list counts.
  const longestLast = found.toSorted((a, b) => a.keys.length - b.keys.length);
  return withKeys(report, new Map(longestLast.map(({ search, keys }) => [search, keys])));
};
