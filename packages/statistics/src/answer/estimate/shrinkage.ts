/**
 * Estimates how much of each cell is noise, by empirical Bayes (docs/design/intervals.md, "Shrinking"). The cells
 * scatter around a pattern by their noise, and by a true spread of unknown size. Each candidate for that spread gives an
 * estimate, and these are averaged by their likelihoods.
 */
import { total } from '../../numbers/total.ts';
import { SHRINKAGE } from '../../tuning.ts';

export interface NoisedCell {
  readonly value: number;
  readonly deviation: number;
  /** A series has one row, and its periods are the columns. */
  readonly row: number;
  readonly column: number;
}

interface Candidate {
  readonly logLikelihood: number;
  /** For each cell, the estimate minus its noised value. */
  readonly shifts: readonly number[];
}

const dot = (a: readonly number[], b: readonly number[]): number => total(a.map((value, i) => value * b[i]!));

const averaged = (candidates: readonly Candidate[]): number[] => {
  const best = Math.max(...candidates.map(({ logLikelihood }) => logLikelihood));
  const weights = candidates.map(({ logLikelihood }) => Math.exp(logLikelihood - best));
  const all = total(weights);
  return candidates[0]!.shifts.map(
    (_, cell) => total(candidates.map(({ shifts }, i) => weights[i]! * shifts[cell]!)) / all,
  );
};

/**
 * Factors the covariance V of a series: `own[i]` on the diagonal, plus a drift of variance `drift` whose correlation
 * falls with the distance of periods. A Kalman filter and its smoother solve V x = b in linear time (de Jong 1989).
 */
const seriesCovariance = (cells: readonly NoisedCell[], own: readonly number[], drift: number) => {
  const steps: { variance: number; gain: number; decay: number }[] = [];
  let predicted = drift;
  for (const [i, { column }] of cells.entries()) {
    const decay = SHRINKAGE.correlation ** ((cells[i + 1]?.column ?? Infinity) - column);
    const variance = predicted + own[i]!;
    steps.push({ variance, gain: (decay * predicted) / variance, decay });
    predicted = (decay ** 2 * predicted * own[i]!) / variance + (1 - decay ** 2) * drift;
  }
  const solve = (values: readonly number[]): number[] => {
    let state = 0;
    const solution = steps.map(({ variance, gain, decay }, i) => {
      const innovation = values[i]! - state;
      state = decay * state + gain * innovation;
      return innovation / variance;
    });
    let later = 0;
    for (let i = steps.length - 1; i >= 0; i--) {
      solution[i]! -= steps[i]!.gain * later;
      later = solution[i]! + steps[i]!.decay * later;
    }
    return solution;
  };
  return { solve, logDeterminant: total(steps.map(({ variance }) => Math.log(variance))) };
};

/**
 * The shift of each period toward the series' level and its neighbours. Earlier and later periods count alike, so a
 * change never shows late. The cells must be in the order of time.
 */
export const seriesShifts = (cells: readonly NoisedCell[]): number[] => {
  const values = cells.map(({ value }) => value);
  const ones = cells.map(() => 1);
  const size = total(values.map(Math.abs)) / values.length;
  const candidate = (spread: number, driftShare: number): Candidate => {
    const variance = (spread * size) ** 2;
    const own = cells.map(({ deviation }) => deviation ** 2 + (1 - driftShare) * variance);
    const { solve, logDeterminant } = seriesCovariance(cells, own, driftShare * variance);
    const weights = solve(ones);
    const level = dot(weights, values) / total(weights);
    const residuals = values.map((value) => value - level);
    const solved = solve(residuals);
    return {
      logLikelihood: -(dot(residuals, solved) + logDeterminant + Math.log(total(weights))) / 2,
      shifts: cells.map(({ deviation }, i) => -(deviation ** 2) * solved[i]!),
    };
  };
  return averaged(
    SHRINKAGE.spreads.flatMap((spread) => SHRINKAGE.driftShares.map((share) => candidate(spread, share))),
  );
};

/** The cells that neither a row's nor a column's total decides. */
export const freeCells = (cells: readonly Pick<NoisedCell, 'row' | 'column'>[]): number =>
  cells.length + 1 - new Set(cells.map(({ row }) => row)).size - new Set(cells.map(({ column }) => column)).size;

/** Fits each cell as a factor of its row times a factor of its column, by alternating least squares. */
const productFit = (cells: readonly NoisedCell[]): number[] => {
  const refitted = (by: 'row' | 'column', others: readonly number[]): number[] => {
    const factors = cells.map(() => 0);
    for (const members of Map.groupBy(cells.keys(), (i) => cells[i]![by]).values()) {
      const squares = total(members.map((i) => others[i]! ** 2));
      const factor = total(members.map((i) => others[i]! * cells[i]!.value)) / squares;
      for (const i of members) factors[i] = squares > 0 ? factor : 0;
    }
    return factors;
  };
  let ofRows = cells.map(() => 1);
  let ofColumns = ofRows;
  for (let pass = 0; pass < SHRINKAGE.passes; pass++) {
    ofColumns = refitted('column', ofRows);
    ofRows = refitted('row', ofColumns);
  }
  return ofRows.map((factor, i) => factor * ofColumns[i]!);
};

/** The shift of each cell of a two-way table toward the value that its row and its column suggest. */
export const twoWayShifts = (cells: readonly NoisedCell[]): number[] => {
  const fitted = productFit(cells);
  const size = total(cells.map(({ value }) => Math.abs(value))) / cells.length;
  // A small cell strays further in proportion than a large one.
  const scales = fitted.map((value) => size * (Math.abs(value) / size) ** SHRINKAGE.spreadPower);
  const residuals = cells.map(({ value }, i) => value - fitted[i]!);
  const freeShare = freeCells(cells) / cells.length;
  const candidate = (spread: number): Candidate => {
    const variances = cells.map(({ deviation }, i) => deviation ** 2 + (spread * scales[i]!) ** 2);
    const solved = residuals.map((residual, i) => residual / variances[i]!);
    return {
      logLikelihood: -(dot(residuals, solved) + freeShare * total(variances.map(Math.log))) / 2,
      shifts: cells.map(({ deviation }, i) => -(deviation ** 2) * solved[i]!),
    };
  };
  return averaged(SHRINKAGE.spreads.map(candidate));
};
