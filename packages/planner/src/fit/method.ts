/** Chooses between the weighted method and the legacy one, whose noise goes by the ranges. */
import { needsWeightedFits, onlyPredicts, type FitSpec } from '@scs/protocol/plan';
import { PLANNER_VERSION, plannersFrom, plansWith } from '../version.ts';

/** Undefined if the fit names or needs a newer method than the planner has. */
const withMethodOf = (fit: FitSpec, planner: number): FitSpec | undefined => {
  if (!plansWith({ planner }, 'weightedFits'))
    return needsWeightedFits(fit) || (fit.kind === 'linear' && fit.rounds !== undefined) ? undefined : fit;
  return plansWith({ planner }, 'revisedFits') ? withNewestMethod(fit) : withoutRevision(withNewestMethod(fit));
};

/** The fit under each of its methods, the newest first. Each names the first planner that had it. */
export const methodsOf = (fit: FitSpec): { planner: number; spec: FitSpec }[] => {
  const all = plannersFrom(PLANNER_VERSION, 0).flatMap((planner) => {
    const spec = withMethodOf(fit, planner);
    return spec ? [[`${spec.method} ${spec.revision}`, { planner, spec }] as const] : [];
  });
  return [...new Map(all).values()];
};

export const withNewestMethod = (fit: FitSpec): FitSpec =>
  onlyPredicts(fit.kind) || fit.kind === 'survival' ? fit : { ...fit, method: 'weighted', revision: 2 };

/** The fit with only the sums that version 7 of the protocol has, and that its approvals permit. */
export const withoutRevision = ({ revision: _revision, ...fit }: FitSpec): FitSpec => fit;
