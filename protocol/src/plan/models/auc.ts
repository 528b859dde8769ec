/**
 * Estimates a model's AUC from a noised histogram of its scores by label. The model's first
 * parameter must be the label's log-odds.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import { atLeast, dot, ONE, range, total, clampToNumber } from './fixed-point.ts';
import { labelOf, type QualityMeasurement, type Scorer } from './learner.ts';

const BANDS = 10;
/**
 * Band edges relative to the label's log-odds, in quarters. Bands are narrow where a weak model has
 * all its scores. Each extra band adds noise.
 */
const EDGES = [-8, -5, -3, -1, 0, 2, 5, 9, 14];
const edgesOf = (base: number): number[] =>
  (base <= 0 ? EDGES : EDGES.map((e) => -e).toReversed()).map((e) => base + (e * ONE) / 4);

/** Returns, for each band, the share of `counts` below its middle, in millionths. */
const sharesBelow = (counts: readonly bigint[], all: bigint): bigint[] =>
  counts.map((count, i) => ((2n * total(counts.slice(0, i)) + count) * 500_000n) / all);

export const aucOf = (scorer: Scorer): QualityMeasurement => ({
  part: (training, bound) => ({
    length: 2 * BANDS,
    bound,
    writer: (parameters, scratch) => {
      const scoreOf = scorer(training.features, parameters, scratch);
      const edges = edgesOf(parameters[0]!);
      return (row, into) => {
        const score = scoreOf(row);
        const label = labelOf(training, row);
        if (label !== undefined) into[label * BANDS + edges.findLastIndex((edge) => edge <= score) + 1] = bound;
      };
    },
  }),
  quality: ({ sums, deviation }, bound, { parameters, rounds }) => {
    const unit = BigInt(bound);
    const no = sums.slice(0, BANDS);
    const yes = sums.slice(BANDS);
    const allNo = atLeast(total(no), unit);
    const allYes = atLeast(total(yes), unit);
    const noBelow = sharesBelow(no, allNo);
    const yesBelow = sharesBelow(yes, allYes);
    const auc = dot(yes, noBelow) / allYes;
    // The delta method estimates how much one standard deviation in each count changes the AUC.
    const moves = range(BANDS).flatMap((i) => [
      ((noBelow[i]! - auc) * deviation) / allYes,
      ((1_000_000n - yesBelow[i]! - auc) * deviation) / allNo,
    ]);
    const subjects = (counts: readonly bigint[]) => counts.map((count) => Number((count + unit / 2n) / unit));
    return {
      metric: 'auc',
      value: clampToNumber((auc + 500n) / 1000n, 0, 1000),
      noise: clampToNumber((integerSqrt(dot(moves, moves)) + 999n) / 1000n, 0, 1000),
      baseline: 500,
      after: rounds,
      bands: { edges: edgesOf(parameters[0]!), no: subjects(no), yes: subjects(yes) },
    };
  },
});
