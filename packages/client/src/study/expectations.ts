/**
 * Applies a study's expectations to its steps. They are rough figures from the file, such as `{
 * died: 7%, age: 61+-12 }`. A step's "need" is the factor by which they scale its claim on the
 * budget.
 */
import type { FitSpec } from '@scs/protocol/plan';
import { termName } from '@scs/statistics/fit';
import { isBinary, type Cohort } from '../cohort/columns.ts';
import {
  expectedMoments,
  expectedShares,
  groupsNeed,
  isLongTailed,
  outcomeNeed,
  statedMoments,
  statedPeople,
  type Expectations,
} from '../cohort/expected.ts';
import type { StepSpec, StudySpec } from './schema.ts';

/**
 * Whether the cohort or a comparison has `expect`. A study file without it, such as every saved one of release 7, keeps
 * its shares of the budget.
 */
export const statesExpectations = ({ cohort, steps }: StudySpec): boolean =>
  cohort.expect !== undefined ||
  Object.values(steps).some((step) => step.kind === 'comparison' && step.expect !== undefined);

export const ownExpectations = (step: StepSpec): Expectations => ('expect' in step && step.expect) || {};

export const cohortPeople = ({ cohort }: StudySpec): number | undefined =>
  cohort.people ?? statedPeople(cohort.expect ?? {});

/** A step's own figures replace those of the cohort. */
export const expectationsOf = ({ cohort: { people, expect } }: StudySpec, step: StepSpec): Expectations => ({
  ...expect,
  ...(people !== undefined && { people }),
  ...ownExpectations(step),
});

/** A subgroup of half the people needs twice the budget. */
export const subgroupNeed = (study: StudySpec, step: StepSpec): number => {
  const inCohort = cohortPeople(study);
  const inSubgroup = statedPeople(ownExpectations(step));
  return inCohort && inSubgroup ? inCohort / inSubgroup : 1;
};

/** Keeps the figures that a regression's forecast takes, since it refuses any other. */
export const forForecast = ({ kind, columns = [] }: FitSpec, expected: Expectations = {}): Expectations => {
  const names = columns.flatMap(({ name, values, step }) => {
    if (kind === 'survival' || step) return [];
    if (values) return values.map((value) => termName({ column: name, value }));
    return statedMoments(expected, name) ? [name] : [];
  });
  return Object.fromEntries(Object.entries(expected).filter(([name]) => names.includes(name)));
};

/**
 * Finds the cohort's columns that are a fit's outcome and exposure. The outcome is the fit's last
 * column. The exposure is its first column without `step`, which marks a survival time.
 */
export const rolesIn = (fit: FitSpec, { columns }: Cohort) => {
  const find = (name = '') =>
    columns.find((one) => one.name === name) ?? columns.find((one) => one.name === name.toLowerCase());
  const exposure = fit.columns?.slice(0, -1).find(({ step }) => !step);
  return { outcome: find(fit.columns?.at(-1)?.name), exposure: find(exposure?.name), groups: exposure?.values };
};

/**
 * Returns the factor by which a fit's groups and outcome change its need for budget. A fit finds
 * the scale of a number by itself, so only a rare event or a long tail costs more.
 */
export const fitNeed = (fit: FitSpec, cohort: Cohort, expected: Expectations): number => {
  const { outcome, exposure, groups } = rolesIn(fit, cohort);
  const ofGroups = exposure && groups ? groupsNeed(expectedShares(exposure, groups, expected)) : 1;
  const moments = outcome && expectedMoments(outcome, expected);
  if (!outcome || !moments) return ofGroups;
  const needsWholeRange = isBinary(outcome) || isLongTailed(moments, outcome.values);
  return needsWholeRange ? ofGroups * outcomeNeed(moments, outcome.values) : ofGroups;
};
