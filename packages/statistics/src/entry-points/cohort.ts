/** The estimators of baseline tables and of comparisons. */
export { contrastOf, scoreInterval, type Quotient, type ScoreInterval } from '../cohort/contrasts.ts';
export {
  differenceOfLevels,
  differenceOfMeans,
  differenceOfShares,
  rankMoments,
  standardised,
  type Moments,
} from '../cohort/differences.ts';
export { Histogram, sharesOf } from '../cohort/histogram.ts';
export type {
  BaselineSpec,
  BaselineTable,
  BaselineVariable,
  ByGroup,
  CohortGroup,
  ComparedGroup,
  Comparison,
  ComparisonSpec,
  Estimate,
  GroupContrast,
  Proportion,
  VariableSummary,
} from '../cohort/model.ts';
export {
  deltaMethod,
  countOf,
  estimateOf,
  projectedEstimate,
  inverseVarianceMean,
  SHARES,
  standsOut,
  valuesOf,
  type Formula,
  type Noised,
  type ReleasedSum,
} from '../cohort/noised.ts';
