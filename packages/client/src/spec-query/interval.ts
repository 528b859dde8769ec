/**
 * Computes 95 % intervals of the noise. They are only displayed and never reach the rules, so
 * floating point is fine here.
 */
import {
  cellsVariance,
  epsilonShare,
  histogramVariance,
  measureBound,
  measureScale,
  noiseDraws,
  vectorVariance,
  type NoisedSum,
  type PlanMeasure,
  type PlanVector,
  type QueryPlan,
} from '@scs/protocol/plan';

/** Returns P(X = x) of the discrete Laplace distribution, for x in [-reach, reach]. */
const laplace = (scale: number, reach: number): Float64Array => {
  const p = Math.exp(-1 / scale);
  const norm = (1 - p) / (1 + p);
  return Float64Array.from({ length: 2 * reach + 1 }, (_, i) => norm * p ** Math.abs(i - reach));
};

const convolve = (a: Float64Array, b: Float64Array): Float64Array => {
  const out = new Float64Array(a.length + b.length - 1);
  for (let i = 0; i < a.length; i++) for (let j = 0; j < b.length; j++) out[i + j]! += a[i]! * b[j]!;
  return out;
};

/** Beyond these limits, the exact sum would take seconds and an approximation is as good. */
const EXACT_SCALE = 32;
const EXACT_VAULTS = 12;
/** 97.5 % quantile of the normal distribution. */
const Z = 1.959964;

const halfWidthByConvolution = (scale: number, vaults: number): number => {
  // The tails beyond 24 scales have a probability below 1e-10.
  const one = laplace(scale, Math.ceil(24 * scale));
  let sum = one;
  for (let i = 1; i < vaults; i++) sum = convolve(sum, one);
  const middle = (sum.length - 1) / 2;
  let inside = sum[middle]!;
  let width = 0;
  while (inside < 0.95 && width < middle) {
    width += 1;
    inside += sum[middle - width]! + sum[middle + width]!;
  }
  return width;
};

/** A convolution takes milliseconds, and every cell of a result needs the same one. */
const widths = new Map<string, number>();
const exactHalfWidth = (scale: number, vaults: number): number => {
  const key = `${scale}/${vaults}`;
  if (!widths.has(key)) widths.set(key, halfWidthByConvolution(scale, vaults));
  return widths.get(key)!;
};

/**
 * Returns the half width w such that the sum of `vaults` independent noise draws of scale
 * cellsPerSubject / epsilon lies within +-w with probability 95 %.
 *
 * Small cases convolve the exact distribution. A large scale stretches the result of a smaller one.
 * For many Vaults the sum is nearly normal, with variance 2p / (1 - p)^2 per draw.
 */
export const noiseHalfWidth = (cellsPerSubject: number, epsilon: number, vaults: number): number => {
  const scale = cellsPerSubject / epsilon;
  if (vaults > EXACT_VAULTS) {
    const p = Math.exp(-1 / scale);
    // The tails are heavier than normal, so this adds the first term of the Cornish-Fisher
    // expansion.
    const kurtosis = (1 + 4 * p + p ** 2) / (2 * p * vaults);
    return Math.ceil((Z + ((Z ** 3 - 3 * Z) * kurtosis) / 24) * Math.sqrt((vaults * 2 * p) / (1 - p) ** 2));
  }
  if (scale > EXACT_SCALE) return Math.ceil((exactHalfWidth(EXACT_SCALE, vaults) * scale) / EXACT_SCALE);
  return exactHalfWidth(scale, vaults);
};

/** A result, or a plan with the number of Vaults that will answer. */
export interface NoiseParameters extends Pick<QueryPlan, 'cellsPerSubject' | 'epsilon' | 'measures'>, NoisedSum {
  readonly vector?: object | undefined;
  readonly threshold?: boolean;
}
export type AdditiveMeasure = Extract<PlanMeasure, { kind: 'sum' | 'mean' }>;
export type QuantileMeasure = Extract<PlanMeasure, { kind: 'quantile' }>;

/** Returns the half width of a sum of `draws` Gaussian draws, each with the given variance. */
const gaussianHalfWidth = ({ numerator, denominator }: ReturnType<typeof vectorVariance>, draws: number): number =>
  Math.ceil(Z * Math.sqrt((draws * Number(numerator)) / Number(denominator)));
/**
 * Returns the half width where each Vault adds only a share of Gaussian noise (`noiseShares`).
 * `bound` is the most that one subject adds to a cell.
 */
const sharedHalfWidth = (bound: bigint, of: NoiseParameters): number =>
  gaussianHalfWidth(cellsVariance(bound, of.cellsPerSubject, epsilonShare(of)), noiseDraws(of));

export const countHalfWidth = (of: NoiseParameters): number =>
  of.noiseShares
    ? sharedHalfWidth(1n, of)
    : noiseHalfWidth(of.cellsPerSubject, Number(epsilonShare(of)) / 1e6, of.vaults);

/** The half width of a sum's interval, in the attribute's units. */
export const sumHalfWidth = (measure: AdditiveMeasure, of: NoiseParameters): number => {
  if (of.noiseShares) return sharedHalfWidth(measureBound(measure), of);
  // `noiseHalfWidth` uses only the ratio of its first two arguments, which is the Laplace scale.
  const { numerator, denominator } = measureScale(measure, of);
  return noiseHalfWidth(Number(numerator), Number(denominator), of.vaults);
};

export const vectorHalfWidth = (vector: Pick<PlanVector, 'bound' | 'microRho'>, sum: NoisedSum): number =>
  gaussianHalfWidth(vectorVariance(vector), noiseDraws(sum));

/**
 * The number of subjects by which noise may move a quantile's rank, wherever on the grid it lies.
 *
 * For rank q, the error is (1 - q) times the noise of the bins below the quantile, minus q times
 * the noise of those above. Its variance is largest if all bins but one have the larger weight.
 */
export const rankHalfWidth = ({ rank, grid }: QuantileMeasure, of: NoiseParameters): number => {
  const below = rank.numerator / rank.denominator;
  const smaller = Math.min(below, 1 - below);
  const larger = Math.max(below, 1 - below);
  return gaussianHalfWidth(histogramVariance(of), noiseDraws(of) * (larger ** 2 * (grid.length - 1) + smaller ** 2));
};

/**
 * Clamps an interval to the possible values. If it contains none of them, it has missed the truth.
 * A single point at the edge would look exact, so the whole range is returned in that case.
 */
export const clampInterval = <T extends number | bigint>(
  [low, high]: readonly [T, T],
  [least, most]: readonly [T, T],
): [T, T] => (high < least || low > most ? [least, most] : [low < least ? least : low, high > most ? most : high]);
