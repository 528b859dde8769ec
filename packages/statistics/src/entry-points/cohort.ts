/** The estimators of baseline tables and of comparisons. */
export { contrastOf, scored, type Quotient, type Scored } from '../cohort/contrasts.ts';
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
  Figure,
  Proportion,
  VariableSummary,
} from '../cohort/model.ts';
export {
  computed,
  countOf,
  figureOf,
  figureOfTwo,
  pooled,
  SHARES,
  standsOut,
  valuesOf,
  type Formula,
  type Noised,
  type ReadSum,
} from '../cohort/noised.ts';
