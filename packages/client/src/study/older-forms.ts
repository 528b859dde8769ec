/** A study keeps the statements that are paid or approved, so that an upgrade costs neither budget nor a review. */
import { choosePlan, formsOf, plansWith, type Evidence } from '@scs/planner';
import { standingOf } from '@scs/protocol/rules';
import type { OwnRule } from '../permissions/own-rules.ts';
import { statesExpectations } from './expectations.ts';
import { sitesAsked, type PlannedStep, type PlannedStudy } from './plan.ts';
import { answeringRun, type Run } from './runs.ts';

/** Gives each step the statement that its run has asked, or else the one that the further evidence calls for. */
export const asAnswered = async (
  study: PlannedStudy,
  runs: readonly Run[],
  evidence: Evidence<PlannedStep> = {},
): Promise<PlannedStudy> => {
  const isPaid = (step: PlannedStep): boolean =>
    sitesAsked(study, step).some((site) => answeringRun(study, step, site, runs));
  const all = { ...evidence, isPaid: runs.length > 0 ? isPaid : undefined };
  return { ...study, steps: await Promise.all(study.steps.map((step) => choosePlan(formsOf(step), all))) };
};

interface History {
  readonly runs: readonly Run[];
  readonly rules: readonly Pick<OwnRule, 'statements'>[];
  readonly now: Date;
  /** Whether the group's protocol version is below 8. */
  readonly isBelowVersion8: boolean;
}

/** Chooses each step's statement by its runs, the owners' approvals and the age of the study. */
export const asContinued = (
  study: PlannedStudy,
  { runs, rules, now, isBelowVersion8 }: History,
): Promise<PlannedStudy> => {
  const { spec } = study.file;
  const approvalsOf = ({ question }: PlannedStep): number =>
    rules.filter(({ statements }) => {
      const applicable = statements.filter((one) => !one.study || one.study.name === spec.name);
      return (
        standingOf({ ...question, usage: spec.usage, partners: [] }, applicable, now.getTime()).state === 'approved'
      );
    }).length;
  // Release 7 wrote no `format`. No approval holds both its comparison and a newer one, so the first owner who approves
  // the newer settles it for all.
  const isOlderStudy =
    !statesExpectations(spec) && (isBelowVersion8 || runs.some(({ format }) => format === undefined));
  const fits = (step: PlannedStep): boolean => {
    if (step.kind !== 'comparison') return true;
    const isSettled = approvalsOf(study.steps.find(({ name }) => name === step.name)!) > 0;
    return plansWith(step, 'leftOutCounts') ? isSettled || !isOlderStudy : !isSettled;
  };
  return asAnswered(study, runs, { fits, approvalsLacking: (step) => rules.length - approvalsOf(step) });
};
