/** C5: a join's approval holds the plans of both planners, so it serves before and after the vote for version 11. */
import { expect, test } from 'vitest';
import { runnableForm } from '@scs/client/internal/offers/group-view.ts';
import { planToApprove, wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { withTableFile } from '@scs/client/tables';
import { planReport, type Report } from '@scs/planner';
import { isCovered, partsOf } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { postgres, questionOf } from '../approvals/plans.ts';

const catalogue = withTableFile(
  `table: patient
rows: one-per-subject
unshared: [email]
columns:
  email: { identifier: email, joins: [claim] }
  hba1c: { type: decimal, places: 1, range: [4, 15] }
  stage: [a, b, c]
---
table: claim
columns: { email: { identifier: email }, plan: [gold, basic] }`,
  'tables.yaml',
  'CatalogueInvalid',
);
const PEOPLE = `(SELECT email, min(plan) AS plan, min(stage) AS stage, max(hba1c) AS hba1c
  FROM patient JOIN claim USING (email) GROUP BY 1) p`;
const peopleIn = (stage: string): string => `count(DISTINCT email) FILTER (WHERE stage = '${stage}')`;

/** Gives the Vault's answer to a form, and the one that the submitter foresees from the Vault's note. */
const answersOf = (approved: Report) => {
  const request = { ...questionOf(planToApprove(approved, catalogue).plan!), parameters: [], isTextChecked: true };
  const approval = { ...request, parts: partsOf(request) };
  return (form: Report): boolean[] =>
    [approval, { ...approval, sqlPlan: undefined }].map((pattern) =>
      isCovered(questionOf(wholePlan(form)!), [pattern], tablesOf(catalogue)),
    );
};

test.each(['avg(hba1c)', `count(DISTINCT email), ${peopleIn('a')}`, `${peopleIn('a')}, ${peopleIn('b')}`])(
  'the approval of %s',
  async (list) => {
    const text = `SELECT plan, ${list} FROM ${PEOPLE} GROUP BY 1`;
    const report = planReport({ text, name: 'It' }, catalogue, postgres);
    const older = await runnableForm(report, () => Promise.resolve(false));
    expect([older.planner, report.planner]).toEqual([8, 9]);
    const [ofToday, ofRelease10] = [answersOf(report), answersOf(older)];
    expect(ofToday(older)).toEqual([true, true]);
    expect(ofToday(report)).toEqual([true, true]);
    expect(ofRelease10(older)).toEqual([true, true]);
    expect(ofRelease10(report)).toEqual([false, false]);
  },
);
