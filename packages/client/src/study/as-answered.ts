import { sitesAsked, type PlannedStep, type PlannedStudy } from './plan.ts';
import { answeringRun, type Run } from './runs.ts';

/** Gives a step the SQL of an earlier release if only that has a run, so that an upgrade costs no budget. */
export const asAnswered = (study: PlannedStudy, runs: readonly Run[]): PlannedStudy => {
  const isPaid = (step: PlannedStep): boolean =>
    sitesAsked(study, step).some((site) => answeringRun(study, step, site, runs));
  const steps = study.steps.map((step) => {
    const earlier = runs.length === 0 || isPaid(step) ? undefined : step.earlier?.();
    return earlier && isPaid(earlier) ? earlier : step;
  });
  return { ...study, steps };
};
