/**
 * The resolved plan of a task, the layout of its output, and the models and programs that it runs.
 */
export {
  featuresOf,
  keptColumn,
  PlanCompute,
  PlanInput,
  PlanOutput,
  PlanProgram,
  PlanVector,
  rowLength,
  trainingOf,
  type BuiltInProgram,
} from './compute-plan.ts';
export { decodePlan, encodePlan, planDigest, storedPlan, StoredPlan, withStoredPlan } from './encoding.ts';
export type { Measured } from './fits/estimator.ts';
export { hessianError } from './fits/numerics.ts';
export {
  coxColumns,
  coxSums,
  regressionColumns,
  regressionSums,
  type NewtonSums,
  type Standardization,
} from './fits/legacy/unweighted.ts';
export { decodePredictor, MAX_BANDS, type PredictorModel } from './fits/predictor/model.ts';
export { MOMENT_WEIGHTS } from './fits/predictor/quality.ts';
export { hasLearned, predictorSums, type PredictorSums } from './fits/predictor/rounds.ts';
export { columnsWithRoom, MAX_CLASSES, MAX_COUNTED_VALUES, shapeOf } from './fits/predictor/shape.ts';
export { effectsOf, termsOfBins } from './fits/predictor/terms.ts';
export {
  DATE_ORIGIN,
  FitColumn,
  fitKinds,
  FitSpec,
  MAX_COLUMN_VALUES,
  MAX_CURVES,
  MAX_PREDICTOR_COLUMNS,
  MAX_SCALE_STEPS,
  MAX_TIME_STEPS,
  needsPredictors,
  needsWeightedFits,
  onlyPredicts,
  RANGE_PARTS,
  STEP_PARTS,
  stepsOf,
} from './fits/spec.ts';
export { atRiskOf, lifeTablesOf, survivalSums, type LifeTable, type LifeTables } from './fits/survival.ts';
export {
  eigenpairs,
  fromTriangle,
  inner,
  quadraticForm,
  times,
  withEigenvalues,
  type Symmetric,
  type Vector,
} from './fits/symmetric.ts';
export { ONE, range, total } from './models/fixed-point.ts';
export { itemWeights, recommendationCount } from './models/items.ts';
export {
  hasLearner,
  PlanFeature,
  PlanModel,
  PlanTraining,
  type FeatureRow,
  type LearnerTraining,
} from './models/plan.ts';
export { unitsOf } from './models/legacy/scale.ts';
export { isScoringModel, scorer } from './models/scoring.ts';
export { Feature, MAX_FEATURES, ModelSpec, TrainedModel } from './models/spec.ts';
export { ModelState, type ModelFinding, type ModelQuality } from './models/state.ts';
export { acceptsModel, isTrainable, roundOf, roundRho, roundSums, trainingStep } from './models/training.ts';
export { treesOf, type Tree } from './models/legacy/trees.ts';
export {
  cellLabels,
  cellsPerSubjectOf,
  MAX_OUTPUT_VALUES,
  outputLength,
  outputParts,
  reportLayoutOf,
  vectorOf,
  type OutputPart,
} from './output-layout.ts';
export {
  cellsVariance,
  countEpsilon,
  epsilonShare,
  histogramVariance,
  measureBound,
  measureScale,
  noiseOutput,
  thresholdEpsilon,
  vectorVariance,
} from './output-noise.ts';
export type { JoinedVault, PlanJoin } from './join.ts';
export type { PlanWhere } from './predicate.ts';
export { PersonGuard, unguardedScratch, type OnFailure, type Scratch } from './person-guard.ts';
export {
  audienceOf,
  computeOf,
  domainsRead,
  featuresToKeep,
  hasClearSums,
  hasThreshold,
  isReport,
  joinOf,
  keepsInVault,
  linkedSources,
  MAX_CELLS,
  measuresOf,
  Plan,
  planKinds,
  PlanMeasure,
  planOfVault,
  PlanPredicate,
  RECORD_CAP,
  reportOf,
  runsProgram,
  sourcesRead,
  sqlOf,
  tablesLinked,
  tablesRead,
  tablesUsed,
  withClearSums,
  withRecordCap,
  type PlanOf,
  type ProgramPlan,
  type QueryPlan,
} from './plan.ts';
export { encodeVector, signed, sized, unsigned } from './programs/binary.ts';
export { ClippedSum, euclideanNorm, writeRow } from './programs/clipped-sum.ts';
export {
  DEFAULT_PROGRAM_LIMITS,
  MAX_MODULE_BYTES,
  MISSING,
  ProgramLimits,
  programMs,
  type ProgramShape,
} from './programs/limits.ts';
export { moduleProblem, Sandbox, type SubjectOutput } from './programs/sandbox.ts';
export { noiseOfVault, roundedSums, sharedRuns } from './shared-mechanism.ts';
export {
  noiseDraws,
  NoiseShares,
  noiseSharesOf,
  noiseSharesText,
  sharedNoiseOf,
  sharesNoise,
  withSharedNoise,
  type NoisedSum,
} from './shared-noise.ts';
export { minShownCount, shownReportNumbers } from './suppression.ts';
export { spendingOf } from './spending.ts';
export { basisColumns, shrunkEigenpairs, stepInBasis } from './fits/weighted/basis.ts';
export { hessianSignalToNoise, hasUnitWeights } from './fits/weighted/bounds.ts';
export { factorsOfTerms, indicatorSteps } from './fits/weighted/design.ts';
export { decodeModel, type WeightedModel } from './fits/weighted/model.ts';
export { outcomeOfRow, SPARE_EVENTS } from './fits/weighted/people.ts';
export { meanRisks } from './fits/weighted/risks.ts';
export {
  fitSizeOf,
  LEAST_SIGNAL_TO_NOISE,
  sizeWithLabels,
  weightedSums,
  type WeightedSums,
} from './fits/weighted/rounds.ts';
export { meatBound, scaled, splitNewton } from './fits/weighted/sums.ts';
