import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { LOSS_AT_DELTA_9 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { withTableFile } from '../tables/table-file.ts';
import { cohortContext } from './budget.ts';
import { readStudy } from './file.ts';
import { studyToApprove } from './owners-page.ts';
import { planCohort, planSteps } from './plan.ts';
import { aStudy, COUNT } from './testing/a-study.ts';

const TABLE = `table: study.patient
rows: one-per-subject
columns: { sex: [F, M], died: boolean, adult: boolean, smoker: boolean }`;
const STUDY = `name: deaths
title: Deaths
purpose: Who dies?
budget: 25%
cohort:
  sql: SELECT subject, sex, died, adult FROM study.patient
  criteria: { Adults: adult }
steps:
  crude: { kind: comparison, by: sex, outcome: died }
  women: { kind: baseline, variables: [died], where: sex = 'F' }
  all: { kind: sql, sql: SELECT count(*) FROM study.patient }`;

const catalogue = withTableFile(TABLE, 'tables.yaml', 'CatalogueInvalid');
const cohort = planCohort({ file: readStudy(STUDY, 'a.yaml'), catalogue, postgres: await loadPostgres() });
const subjectLimitMicroRho = { personal: 0n, marketing: 0n, analytics: 1_000_000n, training: 0n };
const policy = aPolicyWith({ subjectLimitMicroRho, vaultsPerPerson: 2, deltaExponent: 9 });
const approval = studyToApprove(planSteps(cohort, []), await cohortContext(cohort, policy, undefined), {
  allows: ['other days'],
  limits: ['no enclaves'],
});
const page = Object.fromEntries(approval.page);

test("B7: owners read the loss of a quarter of a Vault's rho 0.5, in one Vault and in two", () => {
  expect(approval.microRho).toBe('125000');
  // A changed fact costs 4 rho. By Pinsker's inequality, a guess is right in 1/2 + sqrt(rho / 2).
  expect(page['privacy loss']?.slice(0, 3).map((line) => line.match(/\d[\d.^%-]*/g))).toEqual([
    ['25%'],
    [LOSS_AT_DELTA_9[0.125].epsilon, '10^-9', '75%'],
    ['2', LOSS_AT_DELTA_9[0.25].epsilon, '10^-9', '86%'],
  ]);
});

test('owners read which columns the steps use, and which steps leave the cohort or narrow it', () => {
  expect(page).toMatchObject({
    title: ['Deaths'],
    cohort: [expect.stringContaining('FROM study.patient')],
    criteria: [expect.stringMatching(/^adult .*"Adults"/)],
    columns: ['study.patient: adult, died, sex'],
    outputs: expect.arrayContaining(
      [/^crude: .*sex.*died/, /^women, where sex = 'F': /, /^all, [^,]*outside the cohort: /].map((line) =>
        expect.stringMatching(line),
      ),
    ),
    limits: ['no enclaves'],
    'also allows': expect.arrayContaining(['other days']),
  });
});

test('the page has its parts in order, and says when a step reads no column or names each Vault', async () => {
  const single = aPolicyWith({ subjectLimitMicroRho, vaultsPerPerson: 1 });
  const context = await cohortContext(cohort, single, undefined);
  const pageOf = (step: object) =>
    Object.fromEntries(studyToApprove(aStudy({ step }), context, { allows: [], limits: [] }).page);
  expect(Object.keys(page).join()).toBe(
    'title,purpose,cohort,criteria,columns,outputs,privacy loss,safeguards,limits,also allows,file,marks',
  );
  expect(page).toMatchObject({
    purpose: [expect.stringContaining('Who dies?')],
    file: [`SHA-256 ${cohort.file.digest}`],
  });
  expect([pageOf(COUNT)['columns'], pageOf(COUNT)['privacy loss']!.length, page['safeguards']!.length]).toEqual([
    ['study.patient: no column'],
    3,
    3,
  ]);
  expect(pageOf({ kind: 'sites', variables: ['sex'] })['outputs']![0]).toMatch(
    /^step, for each Vault by name: the number of people; /,
  );
});
