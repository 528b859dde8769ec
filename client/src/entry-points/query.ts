/** Reads the results of `spec.query` and `spec.compute`, and foretells their noise. */
export { queryAnswer } from '../query/answer.ts';
export {
  countHalfWidth,
  rankHalfWidth,
  sumHalfWidth,
  vectorHalfWidth,
  type NoiseParameters,
} from '../query/interval.ts';
export { measureName, type MeasureDisplay } from '../query/measures.ts';
export { suppressionOf, type Suppression } from '../query/suppression.ts';
export { clippingNote, featureBounds } from '../query/vector.ts';
