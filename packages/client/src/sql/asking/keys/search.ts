/**
 * Finds the common values of free texts in two Tasks (docs/design/plans.md, "Free text"). The first, the sketch, finds
 * their fingerprints: short hashes that also give a text's length. The second, the spelling, finds the bytes of those
 * texts. decode.ts reads both results. Later questions reuse them for free.
 */
import { rhoFor } from '@scs/protocol/core';
import {
  FINGERPRINT_BYTES,
  isKeyBits,
  lengthInFingerprint,
  MAX_SQL_OUTPUT_VALUES,
  type KeyBits,
  type ReportPlan,
} from '@scs/protocol/sql';
import { MAX_FOUND_KEYS, OTHER_KEY } from '@scs/planner/formats';
import {
  assemble,
  overOf,
  searchesOf,
  searchKeyOf,
  searchStatement,
  withKeys,
  type KeySearch,
  type Report,
} from '@scs/planner';
import { ScsError } from '../../../errors.ts';
import { requestOf } from '../request.ts';
import type { ReleasedTask, StoredTask, TaskRequest } from '../runner.ts';
import { answersOf, type History } from '../stored/reuse.ts';
import { commonFingerprints, spelledTexts } from './decode.ts';

/** The parts of a search's budget. A text has more bits than its fingerprint. */
const SHARES = { sketch: 0.4, spelling: 0.6 };
/** A stored search is reused if it had this share of a new one's budget, so twice its noise. */
const STALE_BUDGET = 1 / 4;
const MAX_SEARCHES = 8;

interface Finding {
  /** Identifies the search. The texts that it finds are `keys`, as they become keys of GROUP BY. */
  readonly key: string;
  readonly fingerprints: readonly number[];
  /** Undefined until the fingerprints are spelled. */
  readonly keys: readonly string[] | undefined;
}

/** A search with its budget, and what it has found so far. */
export type Search = KeySearch & { readonly rho: number; readonly found?: Finding | undefined };

export const isOpen = ({ found }: Search): boolean => !found?.keys;

const isPrime = (number: number): boolean =>
  Array.from({ length: number - 2 }, (_, i) => i + 2).every((divisor) => number % divisor !== 0);

/**
 * Returns how many bytes each search can read, if `searches` of them share one Task's output. Each
 * bit takes one number of the output, and one more number counts the people.
 */
const bytesPerSearch = (searches: number): number => Math.floor((MAX_SQL_OUTPUT_VALUES / searches - 1) / 8);

/**
 * The numbers of buckets in a search's two sketches. Both are prime, so that texts which share one
 * bucket rarely share the other.
 */
const sketchSizes = (searches: number): number[] => {
  const bucketsPerSketch = Math.floor(bytesPerSearch(searches) / FINGERPRINT_BYTES / 2);
  const primes = Array.from({ length: bucketsPerSketch }, (_, i) => i + 2).filter(isPrime);
  return primes.slice(-2);
};

export const sketchPlan = (report: Report, searches: readonly KeySearch[]): ReportPlan =>
  assemble(
    overOf(report),
    searches.map(({ relation, text: value }) =>
      searchStatement(
        relation,
        sketchSizes(searches.length).map((buckets) => ({ fn: 'sketch', value, buckets })),
      ),
    ),
  );

/** The commonest fingerprints whose texts fit into so many bytes, in ascending order. */
const commonestThatFit = (fingerprints: readonly number[], bytes: number): number[] => {
  const kept: number[] = [];
  let left = bytes;
  for (const fingerprint of fingerprints) {
    if (lengthInFingerprint(fingerprint) > left || kept.length === MAX_FOUND_KEYS) continue;
    left -= lengthInFingerprint(fingerprint);
    kept.push(fingerprint);
  }
  return kept.toSorted((a, b) => a - b);
};

export const sketchRequest = (report: Report, allSearches: readonly Search[]): TaskRequest | undefined => {
  const searches = allSearches.filter(({ found }) => !found);
  if (searches.length === 0) return undefined;
  return requestOf(
    'keys',
    { report },
    sketchPlan(report, searches),
    SHARES.sketch * allSearches[0]!.rho * searches.length,
  );
};

/** Two made-up fingerprints. A fingerprint below 256 stands for a text of that many bytes. */
const LONGEST_TEXT = 255;
const ONE_BYTE_TEXT = 1;

export const spellingRequest = (report: Report, allSearches: readonly Search[]): TaskRequest | undefined => {
  const open = allSearches.filter(isOpen);
  if (open.length === 0) return undefined;
  const bytes = bytesPerSearch(open.length);
  const drafts = open.map(({ found, relation, text: value }) => {
    // Until the fingerprints are known, the longest text stands in, since it takes the most work.
    const wanted = commonestThatFit(found?.fingerprints ?? [Math.min(LONGEST_TEXT, bytes)], bytes);
    // A spelling must have at least one byte, even if only the empty text was found.
    const filler = wanted.some((one) => lengthInFingerprint(one) > 0) ? [] : [ONE_BYTE_TEXT];
    return searchStatement(relation, [{ fn: 'spelling', value, fingerprints: [...filler, ...wanted] }]);
  });
  return requestOf(
    'keys',
    { report },
    assemble(overOf(report), drafts),
    SHARES.spelling * allSearches[0]!.rho * open.length,
  );
};

/**
 * The Tasks that would find the missing keys. The second is left out if the first finds nothing.
 */
export const searchRequests = (report: Report, searches: readonly Search[]): TaskRequest[] =>
  [sketchRequest(report, searches), spellingRequest(report, searches)].filter((request) => request !== undefined);

interface PlannedSearch {
  readonly key: string;
  /** The index of its statement in the plan. */
  readonly index: number;
  /** Its first sum of bits, which says whether it sketches or spells. */
  readonly bits: KeyBits;
}

const searchesIn = (plan: ReportPlan): PlannedSearch[] =>
  plan.statements.flatMap((statement, index) => {
    if (statement.kind !== 'sums') return [];
    const key = searchKeyOf(plan, statement);
    const bits = statement.sums.map(({ of }) => of).find(isKeyBits);
    return key !== undefined && bits ? [{ key, index, bits }] : [];
  });

/** For each search of a result, the fingerprints or the keys that it found. */
export const findingsIn = (release: ReleasedTask): Finding[] => {
  const answers = answersOf(release);
  return searchesIn(release.plan).map(({ key, index, bits }): Finding => {
    // The first sum counts the people.
    const estimates = answers[index]!.sums.slice(1);
    if (bits.fn === 'spelling') {
      const keys = spelledTexts(bits.fingerprints, estimates[0]!).filter((text) => text !== OTHER_KEY);
      return { key, fingerprints: bits.fingerprints, keys };
    }
    const fingerprints = commonFingerprints(estimates, release.threshold);
    return { key, fingerprints, keys: fingerprints.length === 0 ? [] : undefined };
  });
};

const withFindings = (searches: readonly Search[], findings: readonly Finding[]): Search[] =>
  searches.map((search) => ({ ...search, found: findings.find(({ key }) => key === search.key) ?? search.found }));

export const withFindingsOf = (release: ReleasedTask, searches: readonly Search[]): Search[] =>
  withFindings(searches, findingsIn(release));

export const withFoundKeys = (report: Report, searches: readonly Search[]): Report =>
  withKeys(report, new Map(searches.flatMap(({ key, found }) => (found?.keys ? [[key, found.keys]] : []))));

/** Identifies the searches of a stored Task that had enough budget to replace a new one. */
const reusableSearches = ({ plan, epsilon }: StoredTask, rhoPerSearch: number): string[] => {
  const spentPerSearch = rhoFor(epsilon) / plan.statements.length;
  return searchesIn(plan)
    .filter(({ bits }) => spentPerSearch >= STALE_BUDGET * SHARES[bits.fn] * rhoPerSearch)
    .map(({ key }) => key);
};

/**
 * The keys that the newest of `tasks` found. Each search gets as much of `rho` as a statement does.
 * Throws ScsError.
 */
export const storedKeys = async ({ report, tasks }: History, rho: number): Promise<Search[]> => {
  const needed = searchesOf(report);
  if (needed.length > MAX_SEARCHES)
    throw new ScsError('SqlTooLarge', `A report finds the keys of ${MAX_SEARCHES} free texts at most. Split it.`);
  const paidStatements = report.statements.filter(({ aggregates }) => aggregates.length > 0);
  const rhoPerSearch = rho / (needed.length + paidStatements.length);
  let searches = needed.map((search): Search => ({ ...search, rho: rhoPerSearch }));
  for (const task of tasks) {
    const missing = searches.filter(({ found }) => !found).map(({ key }) => key);
    if (missing.length === 0) break;
    const wanted = reusableSearches(task, rhoPerSearch).filter((key) => missing.includes(key));
    const release = wanted.length > 0 ? await task.open() : undefined;
    const findings = release ? findingsIn(release).filter(({ key }) => wanted.includes(key)) : [];
    searches = withFindings(searches, findings);
  }
  return searches;
};
