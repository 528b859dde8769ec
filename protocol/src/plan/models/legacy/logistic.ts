/**
 * Scores by a saved `spec.train` model of kind `logistic`. The input x is the constant 1/2, followed by each scaled
 * feature minus 1/2. The parameters are the label's log-odds, then a weight for each entry of x. The score is the
 * log-odds plus the weighted sum. Numbers are fixed-point integers, in which `ONE` stands for 1.
 */
import { ONE } from '../fixed-point.ts';
import type { ScoringKind } from '../segments.ts';
import { scaleOf } from './scale.ts';

const MAX_WEIGHT = 256 * ONE;

export const logistic: ScoringKind = {
  scorer: (features, parameters) => {
    const scales = features.map(scaleOf);
    return (row) => {
      let sum = (ONE / 2) * parameters[1]!;
      for (let i = 0; i < scales.length; i++) sum += ((scales[i]!(row[i]!) - ONE / 2) | 0) * parameters[2 + i]!;
      return (parameters[0]! + Math.round(sum / ONE)) | 0;
    };
  },
  problem: (features, parameters) => {
    if (parameters.length !== features + 2)
      return `${features} features need ${features + 2} parameters, not ${parameters.length}`;
    const place = parameters.findIndex((value) => Math.abs(value) > MAX_WEIGHT);
    return place < 0 ? undefined : `parameters[${place}] is ${parameters[place]}, beyond the bound ${MAX_WEIGHT}`;
  },
};
