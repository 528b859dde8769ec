/** From the noised sums of a statement to its rows and their intervals. */
export type { StatedBound } from '../answer/clipping/bounds.ts';
export {
  boundText,
  histogramEdges,
  typicalNorms,
  visibleBins,
  type NormHistogram,
} from '../answer/clipping/histogram.ts';
export { leadsWithClipped, showsClipped } from '../answer/clipping/leading.ts';
export { clippedCountGap, lossesWithMinority, roughLosses, type Loss } from '../answer/clipping/loss.ts';
export { clipsWithinLimit, plainSum } from '../answer/clipping/plain-sum.ts';
export type { AddedBack } from '../answer/clipping/report.ts';
export { lostShares, quantilesOf } from '../answer/clipping/restored-sum.ts';
export { populationOf, squaredPopulation, type Population, type SumLimits } from '../answer/clipping/tail.ts';
export { differBeyondNoise } from '../answer/agreement.ts';
export { combinedAnswer, combinedEstimate } from '../answer/combination.ts';
export { withHiddenPeople } from '../answer/intervals/hidden-people.ts';
export { binWeights } from '../answer/estimate/damped-bins.ts';
export { centringAt, releasedSum, rowCentringAt } from '../answer/estimate/parts.ts';
export { quantileEstimate, quantileInterval } from '../answer/estimate/quantile.ts';
export { estimatedSums, type DerivableAnswer } from '../answer/estimate/roll-up.ts';
export { isAdditive } from '../answer/estimate/statistics.ts';
export { levelsOf, isShownBySum, withoutFaintCells } from '../answer/estimate/suppression.ts';
export type { ShownInterval, ShownValue } from '../answer/intervals/columns.ts';
export { hasBiasedCell } from '../answer/intervals/marks.ts';
export { nearestPossible, NOT_NEGATIVE, plusOrMinus } from '../answer/intervals/possible.ts';
export {
  chanceToDetect,
  detectableEffect,
  neededFor,
  POWER,
  scaledNoise,
  type Campaign,
  type Design,
  type Lever,
  type Noise,
} from '../answer/lift-power.ts';
export { madeUpRows } from '../answer/made-up-rows.ts';
export {
  hasOneGrouping,
  itemAt,
  printableStatement,
  sampleFunction,
  type AggregateSource,
  type PrintableAggregate,
  type PrintableStatement,
  type Statistic,
} from '../answer/printable.ts';
export {
  isNumberColumn,
  mostPeople,
  statementResult,
  type People,
  type ResultColumn,
  type ResultValue,
  type StatementResult,
} from '../answer/result.ts';
export { limitUnder, withLimit } from '../answer/row-limit.ts';
export { isScaledWith, type AggregateAnswer, type EstimatedSum, type NoEstimate } from '../answer/sums.ts';
