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
import { ScsError } from '../../../errors.ts';
import { MAX_FOUND_KEYS, OTHER_KEY } from '../../found-keys.ts';
import { assemble } from '../../planner/assemble/assemble.ts';
import {
  searchesOf,
  searchKeyOf,
  searchStatement,
  type KeysBySearch,
  type KeySearch,
} from '../../planner/assemble/key-searches.ts';
import { overOf } from '../../planner/assemble/sums-statements.ts';
import type { Report } from '../../planner/model.ts';
import { requestOf, rhoFor } from '../request.ts';
import type { ReleasedTask, StoredTask, TaskRequest, TaskRunner } from '../runner.ts';
import { answersOf } from '../stored/reuse.ts';
import { commonFingerprints, spelledTexts } from './decode.ts';

/** The parts of a search's budget. A text has more bits than its fingerprint. */
const SHARES = { sketch: 0.4, spelling: 0.6 };
/** A stored search is used unless a new one would have less than half its noise. */
const STALE_BUDGET = 1 / 4;
const MAX_SEARCHES = 8;

/** All that is known of a report's keys. Both maps go by the key of a search. */
export interface KeyFindings {
  readonly keys: KeysBySearch;
  readonly fingerprints: ReadonlyMap<string, readonly number[]>;
  /** The searches whose keys are not known. */
  readonly open: readonly KeySearch[];
  /** The budget of one search, and that of all together. */
  readonly rho: { readonly each: number; readonly all: number };
}

const isPrime = (number: number): boolean =>
  Array.from({ length: number - 2 }, (_, i) => i + 2).every((divisor) => number % divisor !== 0);

/** The bytes of the output that each of so many searches has. One number counts the people. */
const bytesOfEach = (searches: number): number => Math.floor((MAX_SQL_OUTPUT_VALUES / searches - 1) / 8);

/** Two primes, so that texts which share one bucket rarely share the other. */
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

const sketchRequest = (report: Report, { open, fingerprints, rho }: KeyFindings): TaskRequest | undefined => {
  const searches = open.filter(({ key }) => !fingerprints.has(key));
  if (searches.length === 0) return undefined;
  return requestOf('keys', { report }, sketchPlan(report, searches), SHARES.sketch * rho.each * searches.length);
};

/** A number below 256 is a fingerprint of that length. */
const LONGEST_TEXT = 255;

const spellingRequest = (report: Report, { open, fingerprints, rho }: KeyFindings): TaskRequest | undefined => {
  if (open.length === 0) return undefined;
  const bytes = bytesOfEach(open.length);
  const drafts = open.map(({ key, relation, text: value }) => {
    // Until the fingerprints are known, the longest text stands in, since it costs a slice most.
    const wanted = fitting(fingerprints.get(key) ?? [Math.min(LONGEST_TEXT, bytes)], bytes);
    // A sum has a byte at least, also where only the empty text was found.
    const filler = wanted.some((one) => lengthInFingerprint(one) > 0) ? [] : [1];
    return searchStatement(relation, [{ fn: 'spelling', value, fingerprints: [...filler, ...wanted] }]);
  });
  return requestOf('keys', { report }, assemble(overOf(report), drafts), SHARES.spelling * rho.each * open.length);
};

/**
 * The Tasks that would find the missing keys. The second is left out if the first finds nothing.
 */
export const searchRequests = (report: Report, findings: KeyFindings): TaskRequest[] =>
  [sketchRequest(report, findings), spellingRequest(report, findings)].filter((request) => request !== undefined);

const bitsIn = (plan: ReportPlan) =>
  plan.statements.map((statement) => ({
    key: searchKeyOf(plan, statement),
    sums: statement.kind === 'sums' ? statement.sums.map(({ of }) => of).filter(isKeyBits) : [],
  }));

interface Finding {
  readonly key: string;
  readonly fingerprints: readonly number[];
  /** Undefined until the fingerprints are spelled. */
  readonly keys: readonly string[] | undefined;
}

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

const withFindings = (findings: KeyFindings, news: readonly Finding[]): KeyFindings => {
  const keys = new Map(findings.keys);
  const fingerprints = new Map(findings.fingerprints);
  for (const found of news) {
    fingerprints.set(found.key, found.fingerprints);
    if (found.keys) keys.set(found.key, found.keys);
  }
  return { ...findings, keys, fingerprints, open: findings.open.filter(({ key }) => !keys.has(key)) };
};

/**
 * The keys that the newest of `tasks` found. Each search gets as much of `rho` as a statement does.
 * Throws ScsError.
 */
export const storedKeys = async (report: Report, rho: number, tasks: readonly StoredTask[]): Promise<KeyFindings> => {
  const open = searchesOf(report);
  if (open.length > MAX_SEARCHES)
    throw new ScsError('SqlTooLarge', `A report finds the keys of ${MAX_SEARCHES} free texts at most. Split it.`);
  const each = rho / (open.length + report.statements.filter(({ aggregates }) => aggregates.length > 0).length);
  let findings: KeyFindings = {
    keys: new Map(),
    fingerprints: new Map(),
    open,
    rho: { each, all: each * open.length },
  };
  for (const { plan, epsilon, open: openTask } of tasks) {
    if (findings.open.length === 0) break;
    const spent = rhoFor(epsilon) / plan.statements.length;
    const wanted = bitsIn(plan).flatMap(({ key = '', sums: [first] }) => {
      const isMissing = findings.open.some((search) => search.key === key) && !findings.fingerprints.has(key);
      return first && isMissing && spent >= STALE_BUDGET * SHARES[first.fn] * each ? [key] : [];
    });
    const release = wanted.length > 0 ? await openTask() : undefined;
    const news = release ? findingsIn(release).filter(({ key }) => wanted.includes(key)) : [];
    findings = withFindings(findings, news);
  }
  return findings;
};

/** Runs the Tasks that find the missing keys. Throws ScsError. */
export const findKeys = async (report: Report, known: KeyFindings, runner: Pick<TaskRunner, 'run'>) => {
  const paid: ReleasedTask[] = [];
  let findings = known;
  for (const requestFor of [sketchRequest, spellingRequest]) {
    const request = requestFor(report, findings);
    if (!request) continue;
    const release = await runner.run(request);
    paid.push(release);
    findings = withFindings(findings, findingsIn(release));
  }
  return { keys: findings.keys, paid };
};
