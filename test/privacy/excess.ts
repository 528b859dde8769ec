/** Compares a task's releases on two neighbouring data sets with the ledger's charge (B5, B7). */
import { isDeepStrictEqual } from 'node:util';
import { selectBest, selectionSeed, tieBreakersOf } from '@scs/protocol/privacy';
import { computeOf, thresholdEpsilon } from '@scs/protocol/plan';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { differenceOf, exactLoss, rhoOf } from './exact/exact-loss.ts';
import { sampledLeak, thresholdMeter, type LossMeter } from './measured-loss.ts';
import { ANN } from '@scs/executor/testing/people.ts';
import { statedOutput } from './stated-noise.ts';
import type { ObservedRelease } from './whole-task.ts';

type Pair = readonly [ObservedRelease, ObservedRelease];

/**
 * Ann's charge represents everybody's, so all subjects of the executor must be charged the same.
 */
const ledgerProblem = ({ eligible, charges, certifiedMicroRho }: ObservedRelease): string | undefined => {
  const odd = eligible.find(({ subject }) => charges.get(subject) !== certifiedMicroRho);
  return (
    odd &&
    `the ledger took ${charges.get(odd.subject) ?? 0n} of ${odd.subject}, and the masters count ${certifiedMicroRho}`
  );
};
const noiseProblem = ({ input, exact, released }: ObservedRelease): string | undefined =>
  isDeepStrictEqual(statedOutput(input, exact), released)
    ? undefined
    : 'the release has other noise than its plan states';

const tiesOf = ({ eligible, input }: ObservedRelease): ReadonlyMap<string, number> => {
  const drawn = tieBreakersOf(selectionSeed(input.noiseSeed), eligible.length);
  return new Map(eligible.map(({ subject }, i) => [subject, drawn[i]!]));
};
/** Gives the members of an audience with `best` for any seed. */
const selector = (
  { input: { plan }, eligible, ranking }: ObservedRelease,
  ties: ReadonlyMap<string, number>,
): ((seed: string) => string[]) => {
  const output = computeOf(plan)?.output;
  if (!ranking || output?.kind !== 'audience') throw new Error('the plan has no threshold');
  const { bestPerMillion = 0, atLeast = -Infinity } = output;
  const candidates = { ...ranking, tieBreakers: Int32Array.from(eligible, ({ subject }) => ties.get(subject) ?? 0) };
  const epsilon = thresholdEpsilon(plan);
  return (seed) => {
    const members = selectBest(selectionSeed(seed), candidates, bestPerMillion, epsilon);
    return eligible.flatMap(({ subject }, i) => (members[i] && ranking.scores[i]! >= atLeast ? [subject] : []));
  };
};
const scoresOfOthers = ({ eligible, ranking }: ObservedRelease): ReadonlyMap<string, number> =>
  new Map(
    eligible.flatMap(({ subject }, i) => (subject !== ANN && ranking?.parts[i] ? [[subject, ranking.scores[i]!]] : [])),
  );
const thresholdProblem = (release: ObservedRelease, other: ObservedRelease): string | undefined => {
  const members = selector(release, tiesOf(release))(release.input.noiseSeed);
  if (!isDeepStrictEqual(new Set(members), new Set(release.kept.keys())))
    return 'the audience is not the one that its noised threshold gives';
  if (release.exact[0] !== BigInt(members.length)) return 'the count is not the size of the audience';
  return isDeepStrictEqual(scoresOfOthers(release), scoresOfOthers(other))
    ? undefined
    : `the scores of others depend on ${ANN}`;
};
/** People see their own coupons and features, so those must not depend on anybody else. */
const keptProblem = (one: ObservedRelease, other: ObservedRelease): string | undefined => {
  const changed = [...one.kept].find(([subject, kept]) => subject !== ANN && other.kept.get(subject) !== kept);
  return changed && `what the Vault keeps of ${changed[0]} depends on ${ANN}`;
};

const takesPart = ({ eligible, ranking }: ObservedRelease): boolean =>
  eligible.some(({ subject }, i) => subject === ANN && ranking?.parts[i]);
/**
 * Each side has drawn its own threshold. At the same threshold, Ann adds at most herself to the
 * count.
 */
const changesOf = (pair: Pair): bigint[] =>
  pair[0].ranking ? [BigInt(pair.some(takesPart))] : differenceOf(pair[0].exact, pair[1].exact);

const thresholdMeters = ([one, other]: Pair): LossMeter[] => {
  if (!one.ranking) return [];
  const ties = tiesOf(one);
  const selectors = [selector(one, ties), selector(other, ties)] as const;
  return [thresholdMeter((seed, side) => selectors[side](seed).filter((subject) => subject !== ANN).length)];
};

/**
 * Returns Ann's loss divided by her charge, or a description of a leak. The data sets are `steps`
 * apart, where a step adds or removes one person, so k steps may cost k^2 times the charge.
 */
export const excess = (pair: Pair, steps: number, mayCount: boolean): number | string => {
  const problem = [pair, pair.toReversed()]
    .map(
      ([one, other]) =>
        ledgerProblem(one!) ?? noiseProblem(one!) ?? (one!.ranking ? thresholdProblem : keptProblem)(one!, other!),
    )
    .find(Boolean);
  const difference = changesOf(pair);
  const tells = difference.some((change) => change !== 0n) || pair.some(({ kept }) => kept.has(ANN));
  const charged = rhoOf(pair[0].charges.get(ANN) ?? 0n);
  if (tells && charged <= 0) return `numbers tell of ${ANN}, who was not charged`;
  if (tells && !mayCount) return `numbers tell of ${ANN}, who has no consent or no budget`;
  if (problem !== undefined || !tells) return problem ?? 0;
  const { plan, vault } = pair[0].input;
  const seen = { plan, vaults: [vault], difference, steps, chargedRho: steps ** 2 * charged };
  const loss = exactLoss(seen);
  return LONG_RUN && typeof loss === 'number' ? (sampledLeak(seen, ...thresholdMeters(pair)) ?? loss) : loss;
};
