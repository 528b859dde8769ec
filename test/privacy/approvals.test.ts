/** C5: a Vault counts the people whom the text that its owner approved describes. */
import { expect, test } from 'vitest';
import type { Decision } from '@scs/protocol/rules';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { loadPostgres } from '@scs/client/postgres';
import { reviewRequest } from '@scs/client/sql';
import { cohortContext, planCohort, planSteps, readStudy, studyToApprove } from '@scs/client/study';
import { Approvals } from '@scs/vault/internal/permissions/approvals.ts';
import { ROASTERY } from '@scs/vault/testing/a-group.ts';
import { aHospital, hospitalTables, patients, plannedText } from './hospital.ts';

const PEOPLE = [
  ...patients(200, 'living'),
  ...patients(30, 'late', { died: true }),
  ...patients(5, 'treated', { drug: 'sertraline' }),
];
const MANIFEST = { actors: [], rules: [{ actor: ROASTERY, statements: 'approved' }] };
const FOR = { submitter: ROASTERY, usage: 'training' } as const;
const adding = (planned: Extract<Decision, { kind: 'add' }>['planned']) => ({
  ...FOR,
  kind: 'add' as const,
  parameters: [],
  planned,
});

const aStudy = async (cohort: object, catalogue = hospitalTables()) => {
  const steps = { size: { kind: 'sql', sql: 'SELECT count(DISTINCT subject) FROM cohort' } };
  const spec = { name: 'drugs', title: 'Drugs', purpose: 'Research', budget: '20%', usage: FOR.usage, cohort, steps };
  const file = readStudy(JSON.stringify(spec), 'study.yaml');
  const planned = planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), []);
  const context = await cohortContext(planned, aPilot({ catalogue }).policy, undefined, ROASTERY);
  const study = studyToApprove(planned, context, { allows: [], limits: [] });
  const { source, question } = planned.steps[0]!;
  return {
    decision: { ...FOR, kind: 'study', study } as const,
    page: Object.fromEntries(study.page),
    size: { sql: source.text, ...question },
  };
};

const ROWS = "FROM study.prescription WHERE drug NOT LIKE 'para%'";
const COUNT = `SELECT count(DISTINCT subject) ${ROWS}`;
/** Under these tables, that pattern selects the five patients on an antidepressant. */
const ONE_DRUG = hospitalTables((text) => text.replace(/drug: \[.*\]/, 'drug: [sertraline]'));
const MISMATCH = {
  code: 'CatalogueMismatch',
  message: expect.stringContaining('of study.prescription than') as unknown,
};

test("a study is approved only as planned with the Vault's tables", async () => {
  const { approvals, exactCount } = await aHospital(PEOPLE, MANIFEST);
  const cohort = { sql: `SELECT subject, count(*) > 1 AS several ${ROWS} GROUP BY 1` };
  const own = await aStudy(cohort);
  const other = await aStudy(cohort, ONE_DRUG);
  await approvals.decide(own.decision);
  await expect(approvals.decide(other.decision)).rejects.toMatchObject(MISMATCH);
  expect([await exactCount(own.size), await exactCount(other.size)]).toEqual([235, 'ApprovalPending']);
});

test("a text is added, approved and renewed only as planned with the Vault's tables", async () => {
  const { approvals, exactCount } = await aHospital(PEOPLE, MANIFEST);
  const own = await plannedText(COUNT);
  const other = await plannedText(COUNT, ONE_DRUG);
  await approvals.decide(adding(own));
  expect(await exactCount(other)).toBe('ApprovalPending');
  const before = approvals.requests;
  const renewal = { kind: 'renew', number: 1, sqlPlan: other.sqlPlan } as const;
  for (const decision of [
    adding(other),
    { kind: 'approve' as const, number: 2, parameters: [], planned: other },
    { ...renewal, catalogue: other.catalogue },
    { ...renewal, catalogue: {} },
  ])
    await expect(approvals.decide(decision)).rejects.toMatchObject(MISMATCH);
  expect([approvals.requests, await exactCount(own)]).toEqual([before, 235]);
});

test('a change of another table stops no decision, and a new column voids no approval', async () => {
  const { store, context, approvals } = await aHospital(PEOPLE, MANIFEST);
  const planned = await plannedText(COUNT);
  const weighed = (text: string) => text.replace(/( +)smoker:/, '$1obese: boolean\n$&');
  await store.learn(hospitalTables(weighed), true);
  await approvals.decide(adding(planned));
  await store.learn(
    hospitalTables((text) => weighed(text).replace(/( +)drug: \[/, '$1generic: boolean\n$&')),
    true,
  );
  await expect(approvals.decide(adding(planned))).rejects.toMatchObject(MISMATCH);

  const restarted = await Approvals.open(store, context.manifest, Date.now);
  const { sqlPlan } = await plannedText(COUNT, store.catalogue);
  expect(restarted.refusalOf(ROASTERY, { ...FOR, partners: [], sqlPlan })).toBeUndefined();
});

test('the pin has a table that the text names and the plan does not read', async () => {
  const { catalogue } = await plannedText(`WITH unused AS (SELECT subject FROM study.patient) ${COUNT}`);
  expect(Object.keys(catalogue)).toEqual(['study.patient', 'study.prescription']);
});

test('a page shows an exclusion only if it runs', async () => {
  const { approvals, exactCount } = await aHospital(PEOPLE, MANIFEST);
  const all = 'SELECT subject, died FROM study.patient';
  const seen = [];
  // PostgreSQL reads a no-break space as a letter, so the second is the table's alias.
  for (const ending of ['WHERE NOT died', 'WHERE\u00a0NOT\u00a0died']) {
    const { decision, page, size } = await aStudy({ sql: `${all} ${ending}` });
    await approvals.decide(decision);
    seen.push([page['cohort'], page['marks']?.length, await exactCount(size)]);
  }
  expect(seen).toEqual([
    [[`${all} WHERE NOT (died)`], 0, 205],
    [[`${all} AS "where\\u{a0}not\\u{a0}died"`], 1, 235],
  ]);
});

test('a page that release 7 has stored gets its marks when it is read', async () => {
  const { approvals } = await aHospital(PEOPLE, MANIFEST);
  const { decision } = await aStudy({ sql: 'SELECT subject, died FROM study.patient' });
  const page: [string, string[]][] = [['cohort', ['FROM patient WHERE\u00a0adult']]];
  const stored = await approvals.decide({ ...decision, study: { ...decision.study, page } });
  expect((await reviewRequest(stored, hospitalTables())).study?.page).toEqual([
    ['cohort', ['FROM patient WHERE\\u{a0}adult']],
    ['marks', [expect.stringContaining('invisible')]],
  ]);
});

test("a table's name in a review can't pass for a filter", async () => {
  const { approvals, exactCount } = await aHospital(PEOPLE, MANIFEST);
  const name = '"patient AS (SELECT * FROM study.patient WHERE NOT died), one"';
  const planned = await plannedText(`WITH ${name} AS (SELECT subject FROM study.patient) SELECT count(*) FROM patient`);
  const { statement } = await reviewRequest(await approvals.decide(adding(planned)), hospitalTables());
  expect([await exactCount(planned), statement]).toEqual([235, expect.stringContaining(`WITH ${name} AS`)]);
});
