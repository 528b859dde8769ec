/**
 * Estimates a model's AUC from a noised histogram of its scores by label. The model's first
 * parameter must be the label's log-odds. The histogram has the bands of the label no, and then
 * those of yes. The AUC is the chance that a yes scores above a no, and a tie counts half.
 *
 * A band is one bin of the histogram. Scores are log-odds in fixed point, where `ONE` stands for 1.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import { atLeast, dot, ONE, range, total, clampToNumber } from './fixed-point.ts';
import { labelOf, type NoisedSums, type QualityMeasurement, type Scorer, type VectorSegment } from './segments.ts';
import type { PlanTraining } from './plan.ts';
import type { ModelQuality, ModelState } from './state.ts';

const BANDS = 10;
/**
 * Band edges relative to the label's log-odds, in quarters. Bands are narrow where a weak model has
 * all its scores. Each extra band adds noise.
 */
const EDGES = [-8, -5, -3, -1, 0, 2, 5, 9, 14];

/** `EDGES` are for a label whose yes is the rarer value. Otherwise they are mirrored. */
const edgesOf = (baseLogOdds: number): number[] => {
  const quarters = baseLogOdds <= 0 ? EDGES : EDGES.map((edge) => -edge).toReversed();
  return quarters.map((edge) => baseLogOdds + (edge * ONE) / 4);
};

/** Each subject with a label adds `bound` to one band. */
const histogramSegment = (scorer: Scorer, training: PlanTraining, bound: number): VectorSegment => ({
  length: 2 * BANDS,
  bound,
  writer: (parameters, scratch) => {
    const scoreOf = scorer(training.features, parameters, scratch);
    const edges = edgesOf(parameters[0]!);
    return (row, into) => {
      const score = scoreOf(row);
      const label = labelOf(training, row);
      if (label === undefined) return;
      const band = edges.findLastIndex((edge) => edge <= score) + 1;
      into[label * BANDS + band] = bound;
    };
  },
});

const MILLION = 1_000_000n;

/** The half of the histogram that belongs to one label. */
interface LabelBands {
  readonly counts: readonly bigint[];
  readonly all: bigint;
  /** For each band, the share of the counts below its middle, in millionths. */
  readonly sharesBelow: readonly bigint[];
}

const labelBandsOf = (counts: readonly bigint[], oneSubject: bigint): LabelBands => {
  const all = atLeast(total(counts), oneSubject);
  const sharesBelow = counts.map((count, band) => {
    const inLowerBands = total(counts.slice(0, band));
    return (inLowerBands * MILLION + count * (MILLION / 2n)) / all;
  });
  return { counts, all, sharesBelow };
};

/**
 * The standard deviation of the AUC, in millionths. The delta method estimates how much one
 * `deviation` in each count changes the AUC.
 */
const aucNoise = (no: LabelBands, yes: LabelBands, auc: bigint, deviation: bigint): bigint => {
  const changes = range(BANDS).flatMap((band) => [
    ((no.sharesBelow[band]! - auc) * deviation) / yes.all,
    ((MILLION - yes.sharesBelow[band]! - auc) * deviation) / no.all,
  ]);
  return integerSqrt(dot(changes, changes));
};

const nearestThousandths = (millionths: bigint): number => clampToNumber((millionths + 500n) / 1000n, 0, 1000);
const ceilThousandths = (millionths: bigint): number => clampToNumber((millionths + 999n) / 1000n, 0, 1000);
/** In thousandths. */
const AUC_OF_GUESSING = 500;

const qualityOf = (
  { sums, deviation }: NoisedSums,
  bound: number,
  { parameters, rounds }: ModelState,
): ModelQuality => {
  const oneSubject = BigInt(bound);
  const no = labelBandsOf(sums.slice(0, BANDS), oneSubject);
  const yes = labelBandsOf(sums.slice(BANDS), oneSubject);
  const auc = dot(yes.counts, no.sharesBelow) / yes.all;
  const inSubjects = (count: bigint): number => Number((count + oneSubject / 2n) / oneSubject);
  return {
    metric: 'auc',
    value: nearestThousandths(auc),
    noise: ceilThousandths(aucNoise(no, yes, auc, deviation)),
    baseline: AUC_OF_GUESSING,
    after: rounds,
    bands: { edges: edgesOf(parameters[0]!), no: no.counts.map(inSubjects), yes: yes.counts.map(inSubjects) },
  };
};

export const aucOf = (scorer: Scorer): QualityMeasurement => ({
  part: (training, bound) => histogramSegment(scorer, training, bound),
  quality: qualityOf,
});
