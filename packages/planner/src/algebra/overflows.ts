/**
 * Decides what becomes of the matches that a product may leave out. A product has two limits: the matches of one row,
 * and the pairs of one person. The tables' declarations decide, and never a person's data:
 *
 *   the tables declare that    a report                      an audience or a fit
 *   all matches fit            runs                          runs
 *   some may not fit           is refused                    is refused
 *   nothing of the kind        counts who lost a match       is refused, since nothing could count them
 *
 * With `events =>`, the analyst chooses the latest matches, and the statement runs.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import { RECORD_CAP } from '@scs/protocol/plan';
import { MAX_PRODUCT_LIMIT, MAX_SUBJECT_PAIRS, type Expression } from '@scs/protocol/sql';
import { meetsFault } from '../known-faults.ts';
import { Refusal } from '../refusal.ts';
import { valuesOf } from './facts.ts';
import {
  firstScan,
  limitedProductOf,
  overEqualKeys,
  rightKeys,
  USUAL_MATCHES,
  type Counted,
  type LimitedProduct,
} from './product.ts';
import { aggregate, ANYBODY, filter, join, joinAny, subjectsIn, type PersonRelation } from './relation.ts';
import { mostRows, mostUnfilteredRows } from './row-limits.ts';
import { relationsIn } from './tables-read.ts';
import { and, call, column, integer, isNotNull, or } from './value.ts';

/** A limit on how many of a person's rows (events) a join keeps from the table `domain`, or on a person's pairs. */
export interface EventCut {
  readonly domain: string;
  readonly limit: number;
  /** The most events that the tables' row limits allow. */
  readonly most: number;
  /** The relation that may lack rows. */
  readonly rows: PersonRelation;
}

export interface Overflow {
  readonly domain: string;
  readonly cuts: readonly EventCut[];
  /** It has one row for each subject of whom a product may have left rows out. */
  readonly relation: PersonRelation;
}

const countText = (count: number): string => count.toLocaleString('en-US');

const tableOf = (relation: PersonRelation): string => {
  const { operator } = firstScan(relation);
  return (operator.op === 'scan' && operator.table) || 'the joined rows';
};

const productsIn = (relation: PersonRelation): LimitedProduct[] =>
  relationsIn([relation]).flatMap((one) => limitedProductOf(one) ?? []);

/** Whether a person with so many rows on the left may get fewer matches than the limit. One match always fits. */
const exceedsPairs = ({ limit, mostMatches }: LimitedProduct, leftRows: number): boolean =>
  limit > 1 && leftRows * Math.min(limit, mostMatches) > MAX_SUBJECT_PAIRS;

const mayLosePairs = (product: LimitedProduct): boolean =>
  exceedsPairs(product, mostUnfilteredRows(product.left, RECORD_CAP));

/** The declared rows of the left side. Behind an equality they are unknown, since few of the declared rows may match. */
const declaredLeftRows = ({ left }: LimitedProduct): number | undefined => {
  const rows = mostUnfilteredRows(left, Infinity);
  const isLoose = productsIn(left).some(({ hasEquality, limit }) => hasEquality && limit > 1);
  return rows < Infinity && !isLoose ? rows : undefined;
};

const declaresTooManyPairs = (product: LimitedProduct): boolean =>
  exceedsPairs(product, declaredLeftRows(product) ?? 0);

/** The advice to choose as many matches as surely fit. */
const choiceAdvice = (product: LimitedProduct): string => {
  const fitting = Math.floor(MAX_SUBJECT_PAIRS / (declaredLeftRows(product) ?? 1));
  const events = Math.max(1, Math.min(MAX_PRODUCT_LIMIT, fitting));
  return `write ${tableOf(product.factor.relation)}(events => ${events}) to choose the latest ${events} matches of each row`;
};

const tooManyPairs = (product: LimitedProduct): string => {
  const [rows, matches] = [declaredLeftRows(product)!, Math.min(product.limit, product.mostMatches)];
  return `By the tables' maxRows, a person can have ${countText(rows)} rows with ${matches} matches each here, and a join keeps ${countText(MAX_SUBJECT_PAIRS)} pairs.`;
};

/** The advice that loses no match. It is empty unless the left side's rows fit as matches. */
const swapAdvice = ({ left, factor }: LimitedProduct): string => {
  const fitsSwapped = mostRows(left) <= Math.min(MAX_PRODUCT_LIMIT, MAX_SUBJECT_PAIRS / mostRows(factor.relation));
  return fitsSwapped ? ` In an inner join, name ${tableOf(factor.relation)} first, and all matches fit.` : '';
};

const tooManyMatches = (product: LimitedProduct): string =>
  `By the tables' maxRows, a row can have ${countText(product.mostMatches)} matches in ${tableOf(product.factor.relation)}, and a join keeps ${MAX_PRODUCT_LIMIT}.${swapAdvice(product)}`;

/** Says why the declared rows don't fit. They say nothing about the matches of an equality. */
const misfitOf = (product: LimitedProduct): string | undefined => {
  if (product.isChosen || product.hasEquality) return undefined;
  if (product.mostMatches <= product.limit) return declaresTooManyPairs(product) ? tooManyPairs(product) : undefined;
  return mostRows(product.factor.relation) < Infinity ? tooManyMatches(product) : undefined;
};

const recordFaults = (product: LimitedProduct): void => {
  if (!product.isChosen && product.limit > USUAL_MATCHES) meetsFault('declaredMatches');
  if (mayLosePairs(product)) meetsFault('uncountedPairs');
};

/** Throws Refusal if the tables declare more matches than a product under the relation keeps. */
export const checkMatchesFit = (relation: PersonRelation): void => {
  for (const product of productsIn(relation)) {
    recordFaults(product);
    const misfit = misfitOf(product);
    if (!misfit) continue;
    meetsFault('declaredMatches');
    const ways = `Add an equality to the join, group ${tableOf(product.factor.relation)} by subject first, or ${choiceAdvice(product)}.`;
    throw new Refusal('SqlTooLarge', `${misfit} ${ways}`, product.factor.location);
  }
};

const uncountedRefusal = (product: LimitedProduct): Refusal | undefined => {
  const { left, factor, limit, mostMatches, isChosen } = product;
  const table = tableOf(factor.relation);
  const refusal = (message: string): Refusal => new Refusal('SqlTooLarge', message, factor.location);
  const ways = `Group ${table} by subject first, or ${choiceAdvice(product)}.`;
  if (declaresTooManyPairs(product)) return refusal(`${tooManyPairs(product)} ${ways}`);
  if (isChosen || (mostMatches <= limit && !mayLosePairs(product))) return undefined;
  const undeclared = new Set([left, factor.relation].filter((side) => mostRows(side) === Infinity).map(tableOf));
  const declare = undeclared.size > 0 ? ` Or have maxRows declared for ${[...undeclared].join(' and ')}.` : '';
  return refusal(
    `This join may leave out matches in ${table}, and nothing would count who lost some.${swapAdvice(product)} ${ways}${declare}`,
  );
};

/**
 * Checks rows that stay in their Vault, as an audience's or a fit's. Throws Refusal if a product may leave out matches
 * that the statement did not choose to leave out. Warns where the chosen matches rest on an undeclared number of rows.
 */
export const checkUncountedMatches = (relation: PersonRelation): Note[] => {
  const products = productsIn(relation);
  for (const product of products) {
    recordFaults(product);
    const refusal = uncountedRefusal(product);
    if (!refusal) continue;
    meetsFault('uncountedMatches');
    throw refusal;
  }
  return products.filter(mayLosePairs).map(({ left, limit }) => {
    const rows = countText(Math.floor(MAX_SUBJECT_PAIRS / limit));
    const text = `A person with more than ${rows} rows before this join keeps fewer than ${limit} matches of each, and nothing counts such people. If there are none, have maxRows declared for ${tableOf(left)}.`;
    return noteOf('join-limit', text);
  });
};

const ROWS = '_rows';

/**
 * Counts a person's rows with equal keys. A value whose type is not `key` may be computed, and an
 * aggregate can't group by that, so a window counts instead.
 */
const countedBy = (rows: PersonRelation, keys: readonly Expression[]): Counted => {
  if (keys.some((key) => valuesOf(key, rows.facts).type !== 'key')) return overEqualKeys(rows, 'count', keys);
  const { relation } = aggregate(rows, keys, [{ name: ROWS, fn: 'count' }], undefined);
  return { relation, value: column(ROWS) };
};

/** The rows that take a product's room. A slice's work must not depend on conditions, so they include filtered ones. */
const unfiltered = (relation: PersonRelation): PersonRelation => {
  const { operator, inputs } = relation;
  if (operator.op === 'filter') return unfiltered(inputs[0]!);
  const giveRows = operator.op === 'product' ? 2 : 1;
  return { ...relation, inputs: inputs.map((input, i) => (i < giveRows ? unfiltered(input) : input)) };
};

const aboveLimit = ({ factor, limit }: LimitedProduct): PersonRelation => {
  const keys = rightKeys(factor);
  const counted = countedBy(factor.relation, keys);
  return subjectsIn(filter(counted.relation, and(call('gt', counted.value, integer(limit)), ...keys.map(isNotNull))));
};

const aboveLimitOrPairs = ({ left, factor, limit }: LimitedProduct): PersonRelation => {
  const keys = rightKeys(factor);
  const counted = countedBy(factor.relation, keys);
  const matchable = filter(counted.relation, and(...keys.map(isNotNull)));
  const most = aggregate(matchable, [], [{ name: '_matches', fn: 'max', value: counted.value }], undefined);
  const leftRows = countedBy(unfiltered(left), []);
  const { relation, carried } = join('inner', most.relation, leftRows.relation, [], [leftRows.value]);
  const matches = column('_matches');
  const pairs = call('multiply', matches, carried[0]!);
  return filter(relation, or(call('gt', matches, integer(limit)), call('gt', pairs, integer(MAX_SUBJECT_PAIRS))));
};

/** `products` share one factor. The first has the most rows on its left. */
const overflowOf = (products: readonly LimitedProduct[]): Overflow | undefined => {
  const [widest] = products as [LimitedProduct];
  const { factor, limit, mostMatches, possibleMatches } = widest;
  const domain = tableOf(factor.relation);
  const rows = factor.relation;
  const ofMatches = limit < possibleMatches ? [{ domain, limit, most: mostRows(rows), rows }] : [];
  const overflow = (cuts: EventCut[], above: PersonRelation, { left }: LimitedProduct): Overflow => ({
    domain,
    cuts,
    relation: join('inner', above, subjectsIn(left), [], []).relation,
  });
  if (!mayLosePairs(widest))
    return ofMatches.length > 0 ? overflow(ofMatches, aboveLimit(widest), products.at(-1)!) : undefined;
  // The answer's advice follows the first cut, and more events don't help where the declared ones fit.
  const ofPairs = { domain, limit: MAX_SUBJECT_PAIRS, most: Infinity, rows };
  const cuts = mostMatches <= limit ? [ofPairs, ...ofMatches] : [...ofMatches, ofPairs];
  return overflow(cuts, aboveLimitOrPairs(widest), widest);
};

/** The overflow of each product under the relation. */
export const overflowsIn = (relation: PersonRelation): Overflow[] => {
  // A left join pairs one factor twice.
  const byFactor = Map.groupBy(productsIn(relation), ({ factor }) => factor);
  return [...byFactor.values()].flatMap((products) => overflowOf(products) ?? []);
};

/** The subjects who are in any of the overflows. */
export const anyOverflow = (overflows: readonly Overflow[]): PersonRelation => {
  if (overflows.length === 1) return overflows[0]!.relation;
  const sides = overflows.map(({ relation }) => ({ relation, carried: [] }));
  return joinAny(ANYBODY, sides).relation;
};
