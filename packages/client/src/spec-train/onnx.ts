/** Converts a model of `spec.train` into an ONNX graph, which clips its features. */
import type { PlanModel } from '@scs/protocol/plan';
import { savedScoring } from '../model/legacy/saved-models.ts';
import { onnxFile, type OnnxGraph } from '../model/onnx-file.ts';
import { matrix, vector, type Scoring } from '../model/onnx-parts.ts';
import { weightsOf } from './weights.ts';

const bodyOf = (model: PlanModel): Scoring => {
  const weights = weightsOf(model);
  if (weights.kind === 'items')
    return {
      constants: { towards: matrix(weights.towards) },
      nodes: [['score', 'Gemm', ['bounded', 'towards'], { transB: 1 }]],
      outputs: { score: model.features.length },
    };
  return savedScoring(model.features, weights);
};

export const onnxOf = (model: PlanModel, card: object): Uint8Array => {
  const { constants, nodes, outputs } = bodyOf(model);
  const graph: OnnxGraph = {
    inputs: { features: model.features.length },
    outputs,
    constants: { zero: vector([0]), most: vector(model.features.map(({ most }) => most)), ...constants },
    nodes: [['positive', 'Max', ['features', 'zero']], ['bounded', 'Min', ['positive', 'most']], ...nodes],
  };
  return onnxFile(model.kind, graph, {
    features: JSON.stringify(model.features.map(({ name }) => name)),
    card: JSON.stringify(card),
  });
};
