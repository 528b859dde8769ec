/** Converts a fit's model into an ONNX graph. */
import { extentOf, termName } from '@scs/statistics/fit';
import type { FittedModel, TermModel } from '@scs/planner/formats';
import { fittedForest } from './legacy/saved-models.ts';
import { onnxFile, type OnnxGraph } from './onnx-file.ts';
import { matrix, vector, withChance, type Body, type Scoring } from './onnx-parts.ts';
import { predictorOnnx } from './predictor-onnx.ts';

const fittedBody = (model: TermModel): Scoring => {
  if (model.kind === 'trees') return fittedForest(model);
  const body: Body = {
    constants: { intercept: vector([model.intercept]), weights: matrix(model.coefficients.map((value) => [value])) },
    nodes: [['score', 'Gemm', ['bounded', 'weights', 'intercept']]],
  };
  return model.kind === 'linear' ? { ...body, outputs: { score: 1 } } : withChance(body);
};

/**
 * Writes a fit's model as an ONNX file. A model of terms takes a number for each, so a listed
 * column comes as its indicators.
 */
export const fittedOnnx = (model: FittedModel, card: object): Uint8Array => {
  if (model.kind === 'predictor') return predictorOnnx(model, card);
  const { constants, nodes, outputs } = fittedBody(model);
  const extents = model.terms.map(extentOf);
  const least = vector(extents.map(({ low }) => low));
  const most = vector(extents.map(({ low, width }) => low + width));
  const graph: OnnxGraph = {
    inputs: { features: extents.length },
    outputs,
    constants: { least, most, ...constants },
    nodes: [['raised', 'Max', ['features', 'least']], ['bounded', 'Min', ['raised', 'most']], ...nodes],
  };
  return onnxFile(model.kind, graph, {
    features: JSON.stringify(model.terms.map(termName)),
    card: JSON.stringify(card),
  });
};
