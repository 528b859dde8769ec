/** Reads the results of `spec.query` and `spec.compute`, and foretells their noise. */
export * from '../spec-query/answer.ts';
export * from '../spec-query/interval.ts';
export { measureName, type MeasureDisplay } from '../spec-query/measures.ts';
export * from '../spec-query/suppression.ts';
export { clippingNote, featureBounds } from '../spec-query/vector.ts';
