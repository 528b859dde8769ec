/** Divides the budget of a report with GROUP BY vault among its parts. */
import { pooledPart, sitePart, type Report } from '@scs/planner';
import { isBySite } from '@scs/planner/formats';
import { total } from '@scs/statistics/numbers';
import type { Setting, Sites } from '../bounds/sum-bound.ts';
import { sharesOf } from '../budget/split.ts';
import { partForPeople, type Target } from '../budget/target-error.ts';

interface Budget {
  readonly rho: number;
  readonly maxRho: number;
  readonly target?: Target | undefined;
}

interface Question<Request extends Budget> {
  readonly report: Report;
  readonly budgetRequest: Request;
  readonly setting: Setting;
}

const shareOf = <Request extends Budget>(request: Request, share: number): Request => ({
  ...request,
  rho: share * request.rho,
  maxRho: share * request.maxRho,
});

/** The default limit falls with the people, and one Vault has fewer than all. */
const targetFor = (target: Target, people: Target['people']): Target => {
  const { partOfLimit, questions } = target;
  if (partOfLimit === undefined || questions !== undefined) return { ...target, people };
  const raised = (partOfLimit * partForPeople(people)) / partForPeople(target.people);
  return { ...target, people, partOfLimit: Math.min(1, raised) };
};

/** Every Vault's part gets the same budget, since each has its own. The part of all Vaults, if any, comes last. */
export const partsOf = <Request extends Budget>(
  { report, budgetRequest, setting }: Question<Request>,
  { asked }: Sites,
): Question<Request>[] => {
  const pooled = sharesOf(report.statements).filter(({ aggregate }) => !isBySite(aggregate));
  const pooledShare = total(pooled.map(({ share }) => share));
  const request = shareOf(budgetRequest, 1 - pooledShare);
  const { target } = request;
  // A Vault that is asked alone adds the whole noise once.
  const alone: Setting = { ...setting, draws: 1 };
  const parts = asked.map(({ vault, people }) => ({
    report: sitePart(report, vault),
    budgetRequest: { ...request, target: target && targetFor(target, people) },
    setting: alone,
  }));
  if (pooled.length === 0) return parts;
  return [...parts, { report: pooledPart(report), budgetRequest: shareOf(budgetRequest, pooledShare), setting }];
};
