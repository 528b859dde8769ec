import { onlyPredicts, type FitSpec } from '@scs/protocol/plan';

/** Gives a regression the weighted method, in the revision that measures each term's bias. */
export const withNewestMethod = (fit: FitSpec): FitSpec =>
  onlyPredicts(fit.kind) || fit.kind === 'survival' ? fit : { ...fit, method: 'weighted', revision: 2 };
