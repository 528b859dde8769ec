/** Does the computing of a manifest's planning, so that a server can learn in another thread whether it ends. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { TaskSpec } from '@scs/protocol/resources';
import { checkLimits, planAudience, planFit, planReport, withNewestMethod, type SqlSource } from '@scs/planner';
import { exceedsLimit, loadPostgres } from '@scs/planner/postgres';
import { planLookalike } from '../fit/joined/plan.ts';

export interface DryRun extends Pick<TaskSpec, 'audience' | 'fit'> {
  readonly source: SqlSource;
  readonly catalogue: Catalogue;
  readonly today: string;
}

/** Throws ScsError if a limit is exceeded. Any other mistake is left to the real planning. */
export const dryRun = async ({ source, audience, fit, catalogue, today }: DryRun): Promise<void> => {
  const postgres = await loadPostgres();
  try {
    if (audience) planAudience(source, audience, catalogue, postgres, today);
    else if (!fit) checkLimits(planReport(source, catalogue, postgres, today), postgres);
    else if (!planLookalike(source, fit, catalogue, postgres, today))
      planFit(source, fit.columns ? fit : withNewestMethod(fit), catalogue, postgres, today);
  } catch (error) {
    if (exceedsLimit(error)) throw error;
  }
};
