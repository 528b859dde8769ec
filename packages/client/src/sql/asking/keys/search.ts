/**
 * Finds the common values of free texts in two Tasks (ADR 0115). The first finds their
 * fingerprints, and the second spells them. Both are kept like bounds, so asking again is free.
 */
import {
  FINGERPRINT_BYTES,
  isKeyBits,
  lengthInFingerprint,
  MAX_SQL_OUTPUT_VALUES,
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
import { requestOf, rhoFor } from '../request.ts';
import type { ReleasedTask, TaskRequest, TaskRunner } from '../runner.ts';
import { answersOf, type History } from '../stored/reuse.ts';
import { commonFingerprints, spelledTexts } from './decode.ts';

/** The parts of a search's budget. A text has more bits than its fingerprint. */
const SHARES = { sketch: 0.4, spelling: 0.6 };
/** A stored search is used unless a new one would have less than half its noise. */
const STALE_BUDGET = 1 / 4;
const MAX_SEARCHES = 8;

interface Finding {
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

/** The bytes of the output that each of so many searches has. One number counts the people. */
const bytesOfEach = (searches: number): number => Math.floor((MAX_SQL_OUTPUT_VALUES / searches - 1) / 8);

/**
 * The numbers of buckets in a search's two sketches. Both are prime, so that texts which share one
 * bucket rarely share the other.
 */
const bucketsOfEach = (searches: number): number[] =>
  Array.from({ length: Math.floor(bytesOfEach(searches) / FINGERPRINT_BYTES / 2) }, (_, i) => i + 2)
    .filter(isPrime)
    .slice(-2);

export const sketchPlan = (report: Report, searches: readonly KeySearch[]): ReportPlan =>
  assemble(
    overOf(report),
    searches.map(({ relation, text: value }) =>
      searchStatement(
        relation,
        bucketsOfEach(searches.length).map((buckets) => ({ fn: 'sketch', value, buckets })),
      ),
    ),
  );

/** The commonest fingerprints whose texts fit into so many bytes, in ascending order. */
const fitting = (fingerprints: readonly number[], bytes: number): number[] => {
  const kept: number[] = [];
  let left = bytes;
  for (const fingerprint of fingerprints) {
    if (lengthInFingerprint(fingerprint) > left || kept.length === MAX_FOUND_KEYS) continue;
    left -= lengthInFingerprint(fingerprint);
    kept.push(fingerprint);
  }
  return kept.toSorted((a, b) => a - b);
};

const sketchRequest = (report: Report, allSearches: readonly Search[]): TaskRequest | undefined => {
  const searches = allSearches.filter(({ found }) => !found);
  if (searches.length === 0) return undefined;
  return requestOf(
    'keys',
    { report },
    sketchPlan(report, searches),
    SHARES.sketch * allSearches[0]!.rho * searches.length,
  );
};

/** A number below 256 is a fingerprint of that length. */
const LONGEST_TEXT = 255;

const spellingRequest = (report: Report, allSearches: readonly Search[]): TaskRequest | undefined => {
  const open = allSearches.filter(isOpen);
  if (open.length === 0) return undefined;
  const bytes = bytesOfEach(open.length);
  const drafts = open.map(({ found, relation, text: value }) => {
    // Until the fingerprints are known, the longest text stands in, since it costs a slice most.
    const wanted = fitting(found?.fingerprints ?? [Math.min(LONGEST_TEXT, bytes)], bytes);
    // A sum has a byte at least, also where only the empty text was found.
    const filler = wanted.some((one) => lengthInFingerprint(one) > 0) ? [] : [1];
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

const bitsIn = (plan: ReportPlan) =>
  plan.statements.map((statement) => ({
    key: searchKeyOf(plan, statement),
    sums: statement.kind === 'sums' ? statement.sums.map(({ of }) => of).filter(isKeyBits) : [],
  }));

/** For each search of a result, the fingerprints or the keys that it found. */
export const findingsIn = (release: ReleasedTask): Finding[] => {
  const answers = answersOf(release);
  return bitsIn(release.plan).flatMap(({ key, sums: [first] }, i): Finding[] => {
    const [, ...estimates] = answers[i]!.sums;
    if (key === undefined || !first) return [];
    if (first.fn === 'spelling') {
      const keys = spelledTexts(first.fingerprints, estimates[0]!).filter((text) => text !== OTHER_KEY);
      return [{ key, fingerprints: first.fingerprints, keys }];
    }
    const fingerprints = commonFingerprints(estimates, release.threshold);
    return [{ key, fingerprints, keys: fingerprints.length === 0 ? [] : undefined }];
  });
};

const withFindings = (searches: readonly Search[], findings: readonly Finding[]): Search[] =>
  searches.map((search) => ({ ...search, found: findings.find(({ key }) => key === search.key) ?? search.found }));

export const withFoundKeys = (report: Report, searches: readonly Search[]): Report =>
  withKeys(report, new Map(searches.flatMap(({ key, found }) => (found?.keys ? [[key, found.keys]] : []))));

/**
 * The keys that the newest of `tasks` found. Each search gets as much of `rho` as a statement does.
 * Throws ScsError.
 */
export const storedKeys = async ({ report, tasks }: History, rho: number): Promise<Search[]> => {
  const open = searchesOf(report);
  if (open.length > MAX_SEARCHES)
    throw new ScsError('SqlTooLarge', `A report finds the keys of ${MAX_SEARCHES} free texts at most. Split it.`);
  const rhoPerSearch = rho / (open.length + report.statements.filter(({ aggregates }) => aggregates.length > 0).length);
  let searches = open.map((search): Search => ({ ...search, rho: rhoPerSearch }));
  for (const { plan, epsilon, open: openTask } of tasks) {
    const missing = searches.filter(({ found }) => !found).map(({ key }) => key);
    if (missing.length === 0) break;
    const spentPerSearch = rhoFor(epsilon) / plan.statements.length;
    const wanted = bitsIn(plan).flatMap(({ key = '', sums: [first] }) =>
      first && missing.includes(key) && spentPerSearch >= STALE_BUDGET * SHARES[first.fn] * rhoPerSearch ? [key] : [],
    );
    const release = wanted.length > 0 ? await openTask() : undefined;
    const findings = release ? findingsIn(release).filter(({ key }) => wanted.includes(key)) : [];
    searches = withFindings(searches, findings);
  }
  return searches;
};

/** Runs the Tasks that find the missing keys, and puts all into the report. Throws ScsError. */
export const findKeys = async (report: Report, known: readonly Search[], runner: TaskRunner): Promise<Report> => {
  let searches = known;
  for (const requestFor of [sketchRequest, spellingRequest]) {
    const request = requestFor(report, searches);
    if (request) searches = withFindings(searches, findingsIn(await runner.run(request)));
  }
  return withFoundKeys(report, searches);
};
