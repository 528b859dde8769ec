/**
 * Release 7 wrote other statements for comparisons. A study keeps those that are paid or approved,
 * so that an upgrade costs neither budget nor another review.
 */
import { standingOf } from '@scs/protocol/rules';
import type { OwnRule } from '../permissions/own-rules.ts';
import { statesExpectations } from './expectations.ts';
import type { PlannedStep, PlannedStudy } from './plan.ts';
import { answeringRun, type Run } from './runs.ts';

export const isOfRelease7 = ({ format }: Run): boolean => format === undefined;

/** Gives each step the statement that its run has asked. */
export const asAnswered = (study: PlannedStudy, runs: readonly Run[]): PlannedStudy => ({
  ...study,
  steps: study.steps.map((step) => {
    if (answeringRun(study, step, undefined, runs)) return step;
    const older = step.asInRelease7();
    return older && answeringRun(study, older, undefined, runs) ? older : step;
  }),
});

interface History {
  readonly runs: readonly Run[];
  readonly rules: readonly Pick<OwnRule, 'statements'>[];
  readonly now: Date;
  /** Whether the group's protocol version is below 8. */
  readonly isBelowVersion8: boolean;
}

/**
 * Chooses each step's statement: the current one, or that of release 7. A step's run decides first,
 * then the owners' approvals, and then the age of the study.
 */
export const asContinued = (study: PlannedStudy, { runs, rules, now, isBelowVersion8 }: History): PlannedStudy => {
  const { spec } = study.file;
  const isOlderStudy = !statesExpectations(spec) && (isBelowVersion8 || runs.some(isOfRelease7));
  const approvalsOf = ({ question }: PlannedStep): number =>
    rules.filter(({ statements }) => {
      const applicable = statements.filter((one) => !one.study || one.study.name === spec.name);
      return (
        standingOf({ ...question, usage: spec.usage, partners: [] }, applicable, now.getTime()).state === 'approved'
      );
    }).length;
  const steps = asAnswered(study, runs).steps.map((step) => {
    const older = answeringRun(study, step, undefined, runs) ? undefined : step.asInRelease7();
    if (!older) return step;
    // An owner who approves again gets the newer statement, so all owners can only agree on that.
    if (approvalsOf(step) > 0) return step;
    return approvalsOf(older) > 0 || isOlderStudy ? older : step;
  });
  return { ...study, steps };
};
