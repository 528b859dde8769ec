/**
 * Draws the true histograms that could have given a noised one.
 *
 *   people   #                    Noise hides the heaviest people, who matter most. So many smooth
 *            # #                  tails are fitted to the last visible bins, and each is drawn as
 *          # # # #                often as it explains the noised counts.
 *   noise -#-#-#-#-#- - - - - -
 *        # # # # # # ? ? ? ?      norm
 *
 * The method is sampling importance resampling (Rubin 1988). The prior's draws are the shapes of
 * tail-shapes.ts, and a shape's weight is its Gaussian profile likelihood.
 *
 * The histogram counts people by their norm: the L2 norm of all that they add to one sum's cells. A
 * bin is visible if it stands out from the noise, whose standard deviation is `deviation`.
 */
import type { PresentedSum, WithLimit } from '@scs/planner/formats';
import { limitUnder } from '../row-limit.ts';
import { TAIL } from '../../tuning.ts';
import { seededNormal, seededUniform, type Normal, type Uniform } from '../../numbers/gaussian.ts';
import { typicalNorms, visibleBins, type NormHistogram, type Scale, type VisibleBins } from './histogram.ts';
import { logMeanExp, poisson, resample } from '../../numbers/sampling.ts';
import { total } from '../../numbers/total.ts';
import { normalDensities, FITTED_BINS, HORIZON, minorityGroups, outlierGroups, tailShapes } from './tail-shapes.ts';

/** A histogram as it could be without noise. */
export interface TrueHistogram {
  readonly counts: readonly number[];
  /** The sum of all people's norms. */
  readonly amount: number;
  /** In the tail, people's norms are this many times the typical one of their bin. */
  readonly stretch: number;
  readonly hasOutliers: boolean;
  /** The logarithm of its chance, up to a constant. */
  readonly logWeight: number;
}

/** Many draws of the true histogram behind one noised histogram. */
export interface Population {
  readonly scale: Scale;
  /** The fullest bin. */
  readonly mode: number;
  /** The last bin that stands out from the noise. */
  readonly last: number;
  /** The norm of a typical person in each bin. */
  readonly norms: readonly number[];
  /** Set if no bin stands out. `mode` and `last` are then those of the likeliest population. */
  readonly isFaint?: boolean;
  /** Set with `isFaint`: how many times as likely the counts are without people as with some. */
  readonly oddsOfNobody?: number;
  /** Draws with a smooth tail. All have the same weight. */
  readonly smooth: readonly TrueHistogram[];
  /** Draws with a second kind of people far out. */
  readonly withOutliers: readonly TrueHistogram[];
  /** Draws with a minority far above the mean. There are none for counts and long tails. */
  readonly withMinority: readonly TrueHistogram[];
}

const SMOOTH_DRAWS = 200;
const OUTLIER_DRAWS = 100;

/**
 * Whether a bin is far emptier than both its neighbours. Whole numbers and round prices leave bins
 * empty between full ones. No tail explains those.
 */
const isGap = (counts: readonly number[], bin: number, deviation: number): boolean =>
  Math.min(counts[bin - 1] ?? 0, counts[bin + 1] ?? 0) > TAIL.gap * Math.max(counts[bin]!, deviation);

/** A noised histogram in which some bins stand out, prepared for fitting tails to it. */
interface Observed extends VisibleBins, Pick<Population, 'mode' | 'norms'> {
  readonly counts: readonly number[];
  readonly deviation: number;
  /** The logarithm of the ratio of two edges. */
  readonly binWidth: number;
  /** The first bin of the tail. */
  readonly start: number;
  /** The counts of the tail's bins, and their weights in a fit. */
  readonly seen: readonly number[];
  readonly weights: readonly number[];
}

/** The weights divide by the noise, of which an exact histogram has none. */
const LEAST_DEVIATION = 1e-3;

/** Undefined if no bin is visible. */
const observe = (
  { values, edges, deviation: given }: NormHistogram,
  scale: Scale,
  limit: number,
): Observed | undefined => {
  const deviation = Math.max(given, LEAST_DEVIATION);
  // The bin above the last edge has no typical norm, and the edges reach beyond any real amount.
  const counts = values.slice(0, edges.length).map(Number);
  const visible = visibleBins(counts, deviation);
  if (!visible) return undefined;
  const { first, last } = visible;
  const mode = counts.indexOf(Math.max(...counts.slice(first, last + 1)), first);
  const start = Math.max(mode, last - FITTED_BINS);
  const seen = counts.slice(start, start + HORIZON);
  // Inverse variances: the noise, Poisson's variance and the shape's misfit.
  const weights = seen.map((count, i) => {
    const people = start + i <= last ? Math.max(0, count) : 0;
    return isGap(counts, start + i, deviation) ? 0 : 1 / (deviation ** 2 + people + (TAIL.misfit * people) ** 2);
  });
  const norms = typicalNorms(edges, limit).slice(0, start + seen.length);
  const binWidth = Math.log(scale === 'square' ? 2 : Math.SQRT2);
  return { first, last, mode, norms, counts, deviation, binWidth, start, seen, weights };
};

/** A tail's bin holds `level * shape[bin] + deviation * outliers[bin]` people, for some level. */
interface Tail {
  readonly shape: readonly number[];
  readonly outliers: readonly number[];
}

const NO_OUTLIERS = Array.from({ length: HORIZON }, () => 0);

interface FittedTail {
  readonly tail: Tail;
  readonly level: number;
  readonly levelDeviation: number;
  readonly logLikelihood: number;
}

/** Finds the tail's level by weighted least squares. */
const fitTail = (tail: Tail, { seen, weights, deviation }: Observed): FittedTail => {
  let precision = 0;
  let product = 0;
  let squares = 0;
  for (let bin = 0; bin < seen.length; bin++) {
    const withoutOutliers = seen[bin]! - deviation * tail.outliers[bin]!;
    const weighted = weights[bin]! * tail.shape[bin]!;
    precision += weighted * tail.shape[bin]!;
    product += weighted * withoutOutliers;
    squares += weights[bin]! * withoutOutliers * withoutOutliers;
  }
  // With the weights w, the shape s and the counts y, the best level is Σwsy / Σwss. It leaves the
  // squared error Σwyy - level * Σwsy, and the log likelihood is minus half of that.
  const level = product / precision;
  const logLikelihood = (Math.max(0, level) * product - squares) / 2;
  return { tail, level, levelDeviation: 1 / Math.sqrt(precision), logLikelihood };
};

interface Random {
  readonly uniform: Uniform;
  readonly normal: Normal;
}

/** From this mean on, a count is drawn from a normal distribution in place of Poisson's. */
const NORMAL_FROM = 5;

/**
 * Draws a bin's true count from its normal posterior, whose prior mean is the `smooth` tail's. So a
 * full bin, or a clear clump of people, follows its noised count. Others follow the tail.
 */
const drawBin = (smooth: number, seen: number, mayClump: boolean, deviation: number, random: Random): number => {
  const noiseVariance = deviation * deviation;
  const residual = seen - smooth;
  const clumpVariance = mayClump ? Math.max(0, residual * residual - TAIL.clump ** 2 * noiseVariance) : 0;
  const priorVariance = smooth + TAIL.misfit * TAIL.misfit * smooth * smooth + clumpVariance;
  const gain = priorVariance / (priorVariance + noiseVariance);
  const posteriorMean = Math.max(0, smooth + gain * residual);
  if (posteriorMean < NORMAL_FROM) return poisson(posteriorMean, random.uniform);
  return Math.max(0, posteriorMean + Math.sqrt(gain * noiseVariance) * random.normal());
};

/** Draws the bins before the tail around their noised counts, and the others around the tail. */
const drawHistogram = (
  { tail, level, levelDeviation }: FittedTail,
  { counts, deviation, norms, binWidth, first, start, last }: Observed,
  logWeight: number,
  random: Random,
): TrueHistogram => {
  const factor = Math.abs(level + levelDeviation * random.normal());
  const drawn: number[] = [];
  let amount = 0;
  for (let bin = 0; bin < norms.length; bin++) {
    if (bin < first) drawn.push(0);
    else if (bin < start) drawn.push(Math.max(0, counts[bin]! + deviation * random.normal()));
    else {
      const smooth = factor * tail.shape[bin - start]! + deviation * tail.outliers[bin - start]!;
      drawn.push(drawBin(smooth, counts[bin]!, bin <= last + FITTED_BINS, deviation, random));
    }
    amount += drawn[bin]! * norms[bin]!;
  }
  const stretch = Math.exp(TAIL.misplaced * binWidth * random.normal());
  return { counts: drawn, amount, stretch, hasOutliers: tail.outliers !== NO_OUTLIERS, logWeight };
};

const likelyTails = (fits: readonly FittedTail[], count: number): FittedTail[] => {
  const logLikelihoods = fits.map(({ logLikelihood }) => logLikelihood);
  return resample(fits, logLikelihoods, count);
};

/** Possible `outliers` of a tail, and their weight together before any count is seen. */
interface OutlierPrior {
  readonly groups: readonly (readonly number[])[];
  readonly weight: number;
}

/**
 * Draws histograms with outliers. Each group of outliers is added to one likely smooth shape, and
 * is weighted by how much it raises that shape's likelihood.
 */
const drawWithOutliers = (
  { groups, weight }: OutlierPrior,
  smoothFits: readonly FittedTail[],
  observed: Observed,
  random: Random,
): TrueHistogram[] => {
  const likely = likelyTails(smoothFits, groups.length);
  const extended = groups.map((outliers, i) => fitTail({ shape: likely[i]!.tail.shape, outliers }, observed));
  const logGains = extended.map(({ logLikelihood }, i) => logLikelihood - likely[i]!.logLikelihood);
  const logWeight = logMeanExp(logGains) + Math.log(weight / OUTLIER_DRAWS);
  return resample(extended, logGains, OUTLIER_DRAWS).map((fit) => drawHistogram(fit, observed, logWeight, random));
};

/** The minorities that may lie far above the mean. Undefined for counts, squares and long tails. */
const minorityPrior = (observed: Observed, scale: Scale): OutlierPrior | undefined => {
  const { counts, deviation, norms, binWidth, first, start, last } = observed;
  const people = total(counts.slice(first, last + 1));
  const mean = total(norms.slice(first, last + 1).map((norm, i) => norm * counts[first + i]!)) / people;
  const mayHideMinority = (scale === 'integer' || scale === 'decimal') && norms[last]! < TAIL.minority.longTail * mean;
  if (!mayHideMinority) return undefined;
  const groups = minorityGroups().map(({ share, timesMean }) => {
    const centre = Math.log((timesMean * mean) / norms[start]!) / binWidth;
    return normalDensities(centre, 1).map((part) => (part * share * people) / deviation);
  });
  return { groups, weight: TAIL.minority.chance / (1 - TAIL.minority.chance) };
};

/** Fits tails to the last visible bins, and draws from them. Undefined if no bin is visible. */
const drawPopulation = (histogram: NormHistogram, scale: Scale, limit: number): Population | undefined => {
  const observed = observe(histogram, scale, limit);
  if (!observed) return undefined;
  const kind = scale === 'square' ? 'square' : 'linear';
  const outliers = { groups: outlierGroups[kind](), weight: TAIL.outlierChance[kind] };
  const minorities = minorityPrior(observed, scale);
  const smoothFits = tailShapes().map((shape) => fitTail({ shape, outliers: NO_OUTLIERS }, observed));
  const smoothLogWeight = Math.log((1 - outliers.weight) / SMOOTH_DRAWS);
  const random = { uniform: seededUniform(1), normal: seededNormal(2) };
  return {
    scale,
    mode: observed.mode,
    last: observed.last,
    norms: observed.norms,
    smooth: likelyTails(smoothFits, SMOOTH_DRAWS).map((fit) => drawHistogram(fit, observed, smoothLogWeight, random)),
    withOutliers: drawWithOutliers(outliers, smoothFits, observed, random),
    withMinority: minorities ? drawWithOutliers(minorities, smoothFits, observed, random) : [],
  };
};

/** The facts about a sum that follow from its statement. */
export type SumLimits = Pick<PresentedSum, 'scale' | 'rowLimit'> &
  Partial<Pick<PresentedSum, 'maxNorm'>> &
  WithLimit & { readonly isOverPeriods?: boolean };

/** The prior's median norm, where the statement gives a hint of it. */
const usualNorm = ({ scale, rowLimit }: SumLimits, limit: number): number | undefined => {
  if (scale === 'count') return TAIL.faint.rows;
  const most = rowLimit ?? limit;
  return most < Infinity ? most / 2 : undefined;
};

/** For each bin, its z-score as the median's bin, under a normal prior around the `usual` norm. */
const medianPriorScores = (norms: readonly number[], usual: number | undefined): number[] => {
  const priorMean = norms.findLastIndex((norm) => norm <= (usual ?? 1));
  const priorDeviation = usual ? TAIL.faint.prior.limited : TAIL.faint.prior.unlimited;
  return norms.map((_, median) => (median - priorMean) / priorDeviation);
};

/** A lognormal population that may lie below the noise. */
interface FaintCandidate {
  /** The bin of its median norm. */
  readonly median: number;
  /** The share of its people in each bin. */
  readonly shares: readonly number[];
  /** In units of the histogram's noise. */
  readonly people: number;
  readonly logWeight: number;
}

/** Weighs each combination of a median, a width and a number of people, in order of the median. */
const faintCandidates = ({ values, deviation }: NormHistogram, priorScores: readonly number[]): FaintCandidate[] =>
  priorScores.flatMap((priorScore, median) =>
    TAIL.faint.widths.flatMap((width) => {
      const shares = normalDensities(median, width, priorScores.length);
      const match = total(shares.map((share, bin) => share * values[bin]!)) / deviation;
      const squares = total(shares.map((share) => share ** 2));
      return TAIL.faint.people.map((people) => {
        // The log posterior: a Gaussian likelihood ratio against no people, and a normal prior.
        const logWeight = people * match - (people ** 2 * squares + priorScore ** 2) / 2;
        return { median, shares, people, logWeight };
      });
    }),
  );

type FaintDraw = TrueHistogram & Pick<FaintCandidate, 'median'>;

/** The most draws whose medians lie near one bin. In a tie, the higher bin wins. */
const largestCluster = (draws: readonly FaintDraw[], bins: number): FaintDraw[] => {
  let largest: FaintDraw[] = [];
  for (let bin = 0; bin < bins; bin++) {
    const near = draws.filter(({ median }) => Math.abs(median - bin) <= TAIL.faint.near);
    if (near.length >= largest.length) largest = near;
  }
  return largest;
};

/**
 * Where no bin stands out, whole populations are weighed by how well they explain all bins. Those
 * near the likeliest median give the estimate. Those above it widen the interval, as outliers do.
 */
const faintPopulation = (histogram: NormHistogram, { scale, rowLimit }: SumLimits, limit: number): Population => {
  const { edges, deviation } = histogram;
  const norms = typicalNorms(edges, limit).filter((_, bin) => (edges[bin - 1] ?? 0) < limit);
  const priorScores = medianPriorScores(norms, usualNorm({ scale, rowLimit }, limit));
  const candidates = faintCandidates(histogram, priorScores);
  const logWeights = candidates.map(({ logWeight }) => logWeight);
  const draws = resample(candidates, logWeights, SMOOTH_DRAWS).map(({ median, shares, people }): FaintDraw => {
    const counts = shares.map((share) => share * people * deviation);
    const amount = total(counts.map((count, bin) => count * norms[bin]!));
    return { median, counts, amount, stretch: 1, hasOutliers: false, logWeight: 0 };
  });
  const smooth = largestCluster(draws, norms.length);
  const mode = smooth[Math.floor(smooth.length / 2)]!.median;
  const withOutliers = draws.slice(draws.indexOf(smooth.at(-1)!) + 1).map((draw) => ({ ...draw, hasOutliers: true }));
  const logPriors = priorScores.map((score) => -(score ** 2) / 2);
  const oddsOfNobody = Math.exp(logMeanExp(logPriors) - logMeanExp(logWeights));
  return { scale, mode, last: mode, norms, isFaint: true, oddsOfNobody, smooth, withOutliers, withMinority: [] };
};

const cache = new WeakMap<NormHistogram, Map<number, Population>>();

/** Draws true histograms for a noised one. The same histogram always gives the same draws. */
export const populationOf = (histogram: NormHistogram, sum: SumLimits): Population => {
  const limit = limitUnder(sum, histogram);
  const byLimit = cache.get(histogram) ?? new Map<number, Population>();
  const population =
    byLimit.get(limit) ?? drawPopulation(histogram, sum.scale, limit) ?? faintPopulation(histogram, sum, limit);
  cache.set(histogram, byLimit.set(limit, population));
  return population;
};

/** The population of the squares, where each person adds one value. */
export const squaredPopulation = (population: Population, outlierOdds = 1): Population => {
  const norms = population.norms.map((norm) => norm ** 2);
  const squared = (draw: TrueHistogram): TrueHistogram => ({
    ...draw,
    amount: total(draw.counts.map((count, bin) => count * norms[bin]!)),
    stretch: draw.stretch ** 2,
    logWeight: draw.logWeight + (population.withOutliers.includes(draw) ? Math.log(outlierOdds) : 0),
  });
  return {
    ...population,
    norms,
    smooth: population.smooth.map(squared),
    withOutliers: population.withOutliers.map(squared),
    withMinority: population.withMinority.map(squared),
  };
};
