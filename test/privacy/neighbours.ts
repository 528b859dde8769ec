/**
 * Sends the same questions to two Vaults whose data differ in one person (B4;
 * docs/design/noise.md, "Auditing the privacy loss"). All their output must be equal, except for the noised numbers and
 * a noised threshold. Those may distinguish the two by no more than the ledger charged that person.
 */
import * as fc from 'fast-check';
import { excess } from './excess.ts';
import { neighbours, type Neighbours } from '@scs/executor/testing/people.ts';
import { reports, story, type AuditQuestion } from './questions.ts';
import { realParts, WholeTasks, type AuditAnswer, type ReplaceableParts } from './whole-task.ts';

const BEFORE = 60;
const AFTER = 40;
/** Describes the first difference between two lists of lines, with some context. */
const difference = (one: readonly string[], other: readonly string[]): string | undefined => {
  const at = Array.from({ length: Math.max(one.length, other.length) }, (_, i) => i).find((i) => one[i] !== other[i]);
  if (at === undefined) return undefined;
  const here = one[at] ?? 'nothing';
  const there = other[at] ?? 'nothing';
  const from = Array.from(here).findIndex((digit, i) => digit !== there[i]);
  const shown = (line: string): string => line.slice(Math.max(0, from - BEFORE), Math.max(0, from) + AFTER);
  return `${here.split(':')[0]}: ${shown(here)}\n  beside ${shown(there)}`;
};

export interface Audit {
  /** The first output that distinguishes the data sets by more than was charged. */
  readonly leak: string | undefined;
  /** For each question up to the leak, the largest loss divided by the charge. */
  readonly losses: ReadonlyMap<string, number>;
}

/** Noise from one seed in two releases could be subtracted. */
const seedProblem = (seeds: Set<string>, { release }: AuditAnswer): string | undefined => {
  const seed = release?.input.noiseSeed;
  if (seed === undefined) return undefined;
  if (seeds.has(seed)) return 'two releases have the same noise';
  seeds.add(seed);
  return undefined;
};

export const audit = async (
  pair: Neighbours,
  questions: readonly AuditQuestion[],
  parts: ReplaceableParts = realParts,
): Promise<Audit> => {
  const { kind, sides, place = 'first', standing } = pair;
  await using cleanup = new AsyncDisposableStack();
  const shared = {
    parts,
    place,
    standing,
    hasRefunds: sides.flat().some(({ isRefund }) => isRefund),
    isTimed: kind === 'other values',
    published: new Map<string, readonly bigint[]>(),
  };
  const one = await WholeTasks.open(sides[0], shared);
  cleanup.defer(() => one.close());
  const other = await WholeTasks.open(sides[1], shared);
  cleanup.defer(() => other.close());
  const losses = new Map<string, number>();
  const seeds = new Set<string>();
  const lossOf = (first: AuditAnswer, second: AuditAnswer): number | string => {
    const problem = seedProblem(seeds, first) ?? seedProblem(seeds, second);
    if (problem !== undefined || !first.release || !second.release) return problem ?? 0;
    // Other values are two steps away: Ann leaves, and another Ann comes.
    return excess([first.release, second.release], kind === 'no records' ? 1 : 2, first.mayCount);
  };
  for (const question of questions) {
    const answers = [await one.ask(question), await other.ask(question)] as const;
    // Time depends on the number of records, so only data sets of equal size are compared.
    const slower = shared.isTimed ? difference(one.times, other.times) : undefined;
    const told = difference(one.seen.lines, other.seen.lines) ?? slower;
    const found = told === undefined ? answers[0].map((answer, i) => lossOf(answer, answers[1][i]!)) : [told];
    const leak = found.find((loss) => typeof loss === 'string');
    if (leak !== undefined) return { leak: `${question.title}: ${leak}`, losses };
    losses.set(question.title, Math.max(...found.map(Number)));
  }
  return { leak: undefined, losses };
};

const QUESTIONS = 6;
const PEOPLE = [1, 12, 60] as const;
/**
 * Returns the first leak among `pairs` generated pairs, with a way to reproduce it. The seed is
 * fixed.
 */
export const leakAmong = async (pairs: number): Promise<string | undefined> => {
  for (let seed = 1; seed <= pairs; seed++) {
    const kind = seed % 2 === 0 ? 'no records' : 'other values';
    const one = async <T>(of: fc.Arbitrary<T>): Promise<T> => (await fc.sample(of, { seed, numRuns: 1 }))[0]!;
    const { leak } = await audit(await one(neighbours(kind, PEOPLE[seed % PEOPLE.length]!)), [
      ...(kind === 'no records' ? reports(QUESTIONS, 1000 * seed) : []),
      ...(await one(story(kind === 'other values', QUESTIONS))),
    ]);
    if (leak !== undefined) return `seed ${seed}: ${leak}`;
  }
  return undefined;
};
