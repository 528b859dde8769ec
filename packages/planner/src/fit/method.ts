/** Chooses between the weighted method and the legacy one, whose noise goes by the ranges. */
import { needsWeightedFits, type FitSpec } from '@scs/protocol/plan';

export const withNewestMethod = (fit: FitSpec): FitSpec =>
  fit.kind === 'trees' || fit.kind === 'survival' ? fit : { ...fit, method: 'weighted' };

/** Undefined if the fit names the weighted method, or needs it. */
export const withLegacyMethod = (fit: FitSpec): FitSpec | undefined =>
  needsWeightedFits(fit) || (fit.kind === 'linear' && fit.rounds !== undefined) ? undefined : fit;
