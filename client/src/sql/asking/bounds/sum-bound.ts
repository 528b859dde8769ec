/** Gives each sum its contribution bound: from the statement, the user or a histogram. */
import { boundOnGrid } from '@scs/protocol/rules';
import { binCount, cellCount } from '@scs/protocol/sql';
import { UsageError } from '../../../errors.ts';
import { Z95 } from '../../answer/gaussian.ts';
import { boundText, type NormHistogram } from '../../answer/scaling/histogram.ts';
import type { CellWeights } from '../../cell-weights.ts';
import { hasKnownBound, isMeasured } from '../../planner/assemble/sums-statements.ts';
import type { PrivateAggregate, PrivateSum, Report } from '../../planner/model.ts';
import { BOUND_CHOICE, BUDGET_SPLIT } from '../../tuning.ts';
import { chooseBound, expectedHalfWidth, peopleBound, type BoundChoice } from './choose-bound.ts';

const MAX_BOUND = 1e18;

/** Both maps go by the key of a sum. */
export interface KnownBounds {
  readonly histograms: ReadonlyMap<string, NormHistogram>;
  /** The bounds that the user gave. */
  readonly given: ReadonlyMap<string, number>;
}

export interface Setting {
  /** The noise equals that of this many Vaults, each with its whole. Shared noise lowers it. */
  readonly draws: number;
  /** Cells with fewer people than this are suppressed. */
  readonly threshold: number;
  /** An approval takes no weights of cells, and counts people only above the bounds of its grid. */
  readonly needsApproval?: boolean;
}

export interface SumBudget {
  readonly sum: PrivateSum;
  /** The rho that it costs a person in each Vault. */
  readonly rho: number;
  readonly bound: number;
  /** An `unknown` bound is not found yet, and is a placeholder for the quote. */
  readonly source: 'statement' | 'given' | 'found' | 'unknown' | 'squared' | 'perRow';
  /** Set if the bound was found: what the histogram says about the answer under it. */
  readonly choice?: BoundChoice | undefined;
  /** The weights of the histogram that the bound was found in. */
  readonly weights?: CellWeights | undefined;
}

export const cellsIn = ({ dimensions }: PrivateAggregate): number => cellCount({ dimensions: [...dimensions] });

/** The deviation of a sum's noise for each unit of its bound. */
export const unitNoise = (rho: number, draws: number): number => Math.sqrt(draws / (2 * rho));

/** The half width of a typical cell's interval. `noise` is for each unit of the bound. */
export const halfWidthAt = ({ bound, choice }: Pick<SumBudget, 'bound' | 'choice'>, noise: number): number =>
  choice ? expectedHalfWidth(choice, noise) : Z95 * noise * bound;

export const isScaledWith = (factors: PrivateAggregate['factors'], index: number, other: number): boolean =>
  other === index || (factors[index] !== undefined && factors[other] === factors[index]);

/**
 * Whether the statement limits each person's value, as with least(total, 50000), in this sum and in
 * all that share its factor. The limit is then the bound, and nobody is clipped.
 */
const isLimited = ({ sums, factors }: PrivateAggregate, index: number): boolean =>
  sums
    .filter((_, other) => isScaledWith(factors, index, other))
    .every(({ of, maxNorm, hasWideRange }) => of.fn === 'sum' && !hasWideRange && maxNorm <= MAX_BOUND);

/** The index of the sum from whose bound this one's follows, if there is one. */
export const leaderOf = ({ squaresOf, perRow }: PrivateSum): number | undefined => squaresOf ?? perRow?.count;

/** A quote needs a plan before the bounds are found. No Task runs with these. */
const PLACEHOLDERS = { count: 16, integer: 10_000, decimal: 1000, square: 1e8 };

export const sumBudget = (
  aggregate: PrivateAggregate,
  index: number,
  rho: number,
  known: KnownBounds,
  setting: Setting,
): SumBudget => {
  const { draws, threshold, needsApproval } = setting;
  const sum = aggregate.sums[index]!;
  const allowed = (bound: number): number => (needsApproval ? boundOnGrid(bound, sum.of, cellsIn(aggregate)) : bound);
  const noise = unitNoise(rho, draws) * sum.sensitivity;
  if (hasKnownBound(sum)) return { sum, rho, bound: sum.maxNorm, source: 'statement' };
  if (!isMeasured(aggregate, index)) {
    // A count that only suppresses takes a higher bound as long as its noise lifts no empty cell.
    const norms = known.histograms.get(aggregate.sumKeys[index]!);
    const bound = Math.max((norms && peopleBound(norms)) ?? 1, threshold / (BOUND_CHOICE.suppressionMargin * noise));
    return { sum, rho, bound: Math.min(sum.maxNorm, bound), source: 'statement' };
  }
  if (sum.perRow) {
    const rows = Number(boundText(sumBudget(aggregate, sum.perRow.count, rho, known, setting).bound));
    return { sum, rho, bound: allowed(Math.min(rows * sum.perRow.most, MAX_BOUND)), source: 'perRow' };
  }
  const key = aggregate.sumKeys[index]!;
  const [given, histogram] = [known.given.get(key), known.histograms.get(key)];
  if (given !== undefined) return { sum, rho, bound: allowed(given), source: 'given' };
  if (isLimited(aggregate, index)) {
    const bound = aggregate.factors[index] === undefined ? sum.maxNorm : allowed(sum.maxNorm);
    return { sum, rho, bound, source: 'statement' };
  }
  if (sum.squaresOf !== undefined) {
    const { bound } = sumBudget(aggregate, sum.squaresOf, rho / BUDGET_SPLIT.sampleSquares, known, setting);
    return { sum, rho, bound: Math.min(bound ** 2, MAX_BOUND), source: 'squared' };
  }
  if (!histogram)
    return { sum, rho, bound: allowed(Math.min(sum.maxNorm, PLACEHOLDERS[sum.scale])), source: 'unknown' };
  const choice = chooseBound(histogram, sum, cellsIn(aggregate) * binCount(sum.of), noise);
  return { sum, rho, bound: allowed(choice.bound), source: 'found', choice, weights: histogram.weights };
};

export const givenBounds = (
  { statements }: Report,
  bounds: ReadonlyMap<string, number> = new Map(),
): Map<string, number> => {
  const plain = (name: string): string => name.toLowerCase().replaceAll(/\s/g, '');
  const candidates = statements.flatMap(({ aggregates, columns }) =>
    aggregates.flatMap((aggregate) =>
      aggregate.sums.flatMap((sum, i) => {
        if (hasKnownBound(sum) || sum.perRow || !isMeasured(aggregate, i)) return [];
        const showing = columns.filter(
          ({ direct, measures }) =>
            direct &&
            measures.some(({ block, measure }) => block === aggregate.block && measure.sums.join() === String(i)),
        );
        const names = [sum.label, ...showing.map(({ name }) => name)].map(plain);
        return [{ key: aggregate.sumKeys[i]!, label: sum.label, names }];
      }),
    ),
  );
  return new Map(
    [...bounds].flatMap(([name, bound]) => {
      const named = candidates.filter(({ names }) => names.includes(plain(name)));
      if (named.length > 0) return named.map(({ key }) => [key, bound] as const);
      const labels = [...new Set(candidates.map(({ label }) => label))];
      throw new UsageError(
        `No sum is named ${name}. ${labels.length > 0 ? `These take a bound: ${labels.join(', ')}.` : 'This report needs no bound.'}`,
      );
    }),
  );
};
