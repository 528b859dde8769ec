/** The formats that the planner shares with a result’s readers. Nothing here imports a phase. */
export {
  CellWeights,
  noiseKept,
  takesWeights,
  weightAt,
  weighted,
  weightsAlong,
  withoutWeights,
} from '../formats/cell-weights.ts';
export { partIn, uncentredPart, type PartCentring } from '../formats/centred-parts.ts';
export { storedNote } from '../formats/legacy/stored-notes.ts';
export {
  asDeclared,
  centringOf,
  clippingRange,
  momentsAt,
  rangeWithin,
  recentred,
  withoutMiddles,
  type Moments,
  type ValueRange,
} from '../formats/centring.ts';
export type { FitDesign } from '../formats/fit-design.ts';
export { foundKeysIn, MAX_FOUND_KEYS, OTHER_KEY } from '../formats/found-keys.ts';
export {
  FittedModel,
  LookalikeDesign,
  MAX_JOINED_TERMS,
  type ModelTerm,
  type ModelTree,
  type TermModel,
} from '../formats/model-file.ts';
export { dimensionsAt, isBySite, PART_TEXT, siteOf } from '../formats/site-key.ts';
export { hasPeriods } from '../formats/periods.ts';
export { allEffects, predict, Predictor, type PredictorColumn, type RawValue } from '../formats/predictor.ts';
export {
  countsValues,
  extendedNumber,
  formatOf,
  MAX_SEALED_LENGTH,
  Presentation,
  PRESENTATION_FORMAT,
  PRESENTATION_OF_ROWS,
  presentationJson,
  type PresentedMeasure,
  type PresentedStatement,
  type PresentedSum,
  type Statistic,
  type WithLimit,
} from '../formats/presentation.ts';
export { isListed, placesOfCell, type KeyDependency } from '../formats/key-dependencies.ts';
export { factorOf, withoutFactor, withParentheses, writtenLabel } from '../formats/written-label.ts';
