/** Reads the results of `spec.query` and `spec.compute`, and foretells their noise. */
export * from '../query/answer.ts';
export * from '../query/interval.ts';
export { measureName, type MeasureDisplay } from '../query/measures.ts';
export * from '../query/suppression.ts';
export { clippingNote, featureBounds } from '../query/vector.ts';
