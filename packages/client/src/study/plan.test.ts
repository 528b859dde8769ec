import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { nameQuoter } from '@scs/planner/internal/postgres/names.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { ScsError } from '../errors.ts';
import { withTableFile } from '../tables/table-file.ts';
import { readStudy } from './file.ts';
import { planCohort, planSteps, sitesAsked } from './plan.ts';
import { asAnswered } from './as-answered.ts';
import { digestsOf, type Run } from './runs.ts';
import { studyStarter } from './starter.ts';
import { aStudy, COUNT, CRUDE, MODEL, SITES } from './testing/a-study.ts';

const tables = readFileSync(new URL('../../../../examples/hospitals/tables.yaml', import.meta.url), 'utf8');
const catalogue = withTableFile(tables, 'tables.yaml', 'CatalogueInvalid');
const postgres = await loadPostgres();
const planned = (text: string) => planSteps(planCohort({ file: readStudy(text, 'a.yaml'), catalogue, postgres }), []);

const STUDY = `name: deaths
title: Deaths
purpose: Who dies?
budget: 50%
cohort:
  sql: |
    SELECT subject, sex, age, -- größer
      died, follow_up
    FROM study.patient;
  criteria:
    Adults: age >= 40
steps:
  table:
    kind: baseline
    variables:
      - sex
      - age
  model: { kind: logistic, formula: died ~ sex, budget: 30% }
  curves: { kind: survival, time: follow_up, event: died }
  women:
    kind: sql
    sql: >
      WITH women AS (SELECT * FROM cohort WHERE sex = 'F')
      SELECT count(*)
      FROM women
`;

test.each([
  ['purpose:', 'porpose:', /"porpose"\n.*line 3/],
  ['50%', '50', /such as 20%\n.*line 4/],
  ['  table:', '  Table 1:', /lowercase letters.*\n.*line 1[34]/],
  ['kind: baseline', 'kind: table', /one kind: flow.*\n.*line 14/],
  ['variables:', 'columns:', /"columns"\n.*line 15/],
  ['30%', '51%', /line 18, steps\.model\.budget: .*add up to 51%/],
  ['died, follow_up', 'dead, follow_up', /line 8, cohort\.sql: .*dead/],
  ['age >= 40', 'years >= 40', /line 11, cohort\.criteria\.Adults: .*years/],
  ['age >= 40', 'age >= 40) OR (true', /line 11, .*parentheses/],
  ['age >= 40', `"'a' = 'a'--' AND age >= 40\\n''"`, /line 11, .*on one line/],
  ['- age', '- weight', /line 17, steps\.table\.variables: .*weight/],
  ['~ sex', '~ sex + weight', /line 18, steps\.model\.formula: .*weight/],
  ['budget: 30%', 'where: weight > 1', /line 18, steps\.model\.where: .*weight/],
  ['event: died', 'event: dead', /line 19, steps\.curves\.event: .*dead/],
  ['count(*)', 'avg(weight)', /line 24, steps\.women\.sql: .*weight/],
  ['FROM women', 'FROM women; SELECT 1', /line 22, .*one statement/],
  ['FROM women', 'FROM women WHERE age > (SELECT avg(age) FROM cohort)', /line 22, .*State a number/],
  ['FROM women', "FROM study.patient GROUP BY date_trunc('year', enrolled)", /line 22, .*State the limits/],
  ['FROM women', "FROM study.patient WHERE enrolled < date_trunc('year', current_date)", /line 22, .*State the day/],
  ['steps:', '  expect: { died: 7 }\nsteps:', /line 12, cohort\.expect\.died: .*such as 7%/],
  ['steps:', '  expect: { age: 500+-3 }\nsteps:', /line 12, cohort\.expect\.age: .*mean between/],
  ['steps:', '  expect: { sex: 50% }\nsteps:', /line 12, cohort\.expect\.sex: .*COLUMN\[VALUE\]/],
  ['steps:', 'labels: { weight: Weight }\nsteps:', /line 12, labels\.weight/],
  ['steps:', 'labels: { Age: Years }\nsteps:', /line 12, labels\.Age: .*It has sex, age/],
])('%s as %s is refused with its line', (from, to, message) => {
  expect(() => planned(STUDY.replace(from, to))).toThrow(message);
});

test('a step is planned once it states the limits that its refusal asks for', () => {
  const limited =
    "FROM study.patient WHERE enrolled BETWEEN '2019-01-01' AND '2021-12-31' GROUP BY date_trunc('year', enrolled)";
  expect(planned(STUDY.replace('FROM women', limited)).steps).toHaveLength(4);
});

test.each([
  ['größer', 'a comment', []],
  ['subject, sex', 'subject, smoker, sex', []],
  ['count(*)', 'count(*) AS people', []],
  ['~ sex', '~ sex + age', ['model']],
  ['event: died', 'event: died, until: 900', ['curves']],
  ['- age', '- died', ['table']],
  ['>= 40', '>= 41', ['table', 'model', 'curves', 'women']],
])('%s as %s changes the steps %j', (from, to, changed) => {
  const known = planned(STUDY).steps.flatMap((step) => Object.values(digestsOf(step)));
  const { steps } = planned(STUDY.replace(from, to));
  const fresh = steps.filter((step) => Object.values(digestsOf(step)).every((digest) => !known.includes(digest)));
  expect(fresh.map(({ name }) => name)).toEqual(changed);
});

test.each([
  ['kind: baseline', 'kind: baseline\n    where: least(follow_up, 90) > 30', ['table']],
  ['budget: 30%', 'where: "least(follow_up, 90) > 30"', ['model']],
  ["sex = 'F'", 'least(follow_up, 90) > 30', ['women']],
  ['age >= 40', 'least(follow_up, 90) > 30', []],
])('%s as %s gives the steps %j a warning of their own', (from, to, warned) => {
  const { steps } = planned(STUDY.replace(from, to));
  expect(steps.filter(({ warnings }) => warnings.length > 0).map(({ name }) => name)).toEqual(warned);
});

test('a damaged file is planned, or refused with its name', async () => {
  const junk = fc.constantFrom('', "'", '"', '(', ')', ';', '--', '/*', ':', '\n', '#', 'é', '\0', '*', '$$');
  await fc.assert(
    fc.property(fc.nat(STUDY.length), fc.nat(6), junk, (at, cut, text) => {
      try {
        return planned(STUDY.slice(0, at) + text + STUDY.slice(at + cut)).steps.length > 0;
      } catch (error) {
        return error instanceof ScsError && error.message.startsWith('a.yaml');
      }
    }),
    { numRuns: 60 },
  );
});

test.each([
  [undefined, ['flow', 'baseline', 'crude', 'adjusted']],
  ['study.visit', ['flow', 'baseline']],
])('the starter for %s can be planned', async (table, names) => {
  const { steps } = planned(studyStarter(tablesOf(catalogue), table, await nameQuoter()));
  expect(steps.map(({ name }) => name)).toEqual(names);
});

test('a rare outcome raises the need of a comparison and of a fit alike', () => {
  const text = STUDY.replace(
    'steps:',
    '  expect: { died: 1% }\nsteps:\n  crude: { kind: comparison, by: sex, outcome: died }',
  );
  // Noise has the variance p^2 + (1 - p)^2, and sampling p (1 - p). The usual p is a fifth.
  const need = expect.closeTo(0.9802 / 0.0099 / (0.68 / 0.16), 6);
  expect(planned(text).steps.map((step) => step.need)).toEqual([need, undefined, need, need, undefined]);
});

const compared = planned(STUDY.replace(/^steps:.*/ms, 'steps:\n  crude: { kind: comparison, by: sex, outcome: age }'));
const FORMS = { newer: compared.steps[0]!, older: compared.steps[0]!.earlier!()! };
const RUN: Run = {
  step: 'flow',
  attempt: '',
  shares: [],
  cohort: '',
  sites: [],
  task: 'a',
  created: '',
  state: 'done',
  microRho: 1,
  vaults: [],
};

test.each<{ answered: (keyof typeof FORMS)[]; has: keyof typeof FORMS }>([
  { answered: [], has: 'newer' },
  { answered: ['older'], has: 'older' },
  { answered: ['older', 'newer'], has: 'newer' },
])('a comparison whose $answered texts have runs has the $has one', ({ answered, has }) => {
  const runs = answered.map((form) => ({
    ...RUN,
    answers: { ...digestsOf(FORMS[form]), plan: 'of another planner', usage: 'analytics', choice: '' },
  }));
  expect(FORMS.older.source.text).not.toBe(FORMS.newer.source.text);
  expect(asAnswered(compared, [RUN, ...runs]).steps[0]!.source.text).toBe(FORMS[has].source.text);
});

test.each<[object, object]>([
  [{ kind: 'flow' }, { weight: 0.5, isOnCohort: true }],
  [{ kind: 'baseline' }, { title: 'Baseline characteristics' }],
  [{ kind: 'sites', title: 'Own' }, { title: 'Own' }],
  [CRUDE, { title: 'Unadjusted comparison', mainColumns: ['died', 'sex'] }],
  [
    MODEL,
    {
      title: 'Logistic regression',
      weight: 4.6,
      isOnCohort: true,
      mainColumns: ['died', 'sex'],
      options: { expect: { died: '7%' } },
      outputs: [expect.stringContaining('died')],
    },
  ],
  [
    { ...MODEL, where: 'age>5' },
    {
      where: 'age > 5',
      source: { text: expect.stringContaining('(age > 1) AND (age>5)') },
    },
  ],
  [
    { kind: 'linear', formula: 'Age ~ ward' },
    { title: 'Linear regression', weight: 5.2, mainColumns: ['age', 'ward'] },
  ],
  [{ kind: 'poisson', formula: 'age ~ sex' }, { title: 'Poisson regression' }],
  [
    { kind: 'survival', time: 'age', event: 'died', by: 'sex' },
    { title: 'Survival curves', weight: 2, mainColumns: ['died', 'sex'] },
  ],
  [{ kind: 'survival', time: 'age', event: 'died' }, { mainColumns: ['died'] }],
  [COUNT, { title: 'step', weight: 2, isOnCohort: false, outputs: [expect.stringContaining('count(*)')] }],
  [
    { kind: 'sql', sql: 'SELECT count(*) FROM cohort GROUP BY ROLLUP (sex)' },
    { weight: 4, isOnCohort: true },
  ],
])('the step %j is planned with its title, weight and roles', (step, expected) => {
  expect(aStudy({ step }, { criteria: { Older: 'age > 1' }, expect: { died: '7%' } }).steps).toMatchObject([expected]);
});

test('a step by site asks each one that is known', () => {
  const study = aStudy({ sites: { kind: 'sites' } });
  expect([SITES, []].map((sites) => sitesAsked({ ...study, sites }, study.steps[0]!))).toEqual([SITES, [undefined]]);
});

test("a subgroup's forecast takes none of the cohort's figures", () => {
  const { steps } = aStudy({ step: { ...MODEL, where: 'age > 5' } }, { expect: { died: '7%' } });
  expect(steps[0]).toHaveProperty('options.expect', {});
});

test.each([
  [{ kind: 'sql', sql: 'SELECT 1' }, /steps\.step\.sql: /],
  [{ ...CRUDE, expect: { died: 7 } }, /steps\.step\.expect\.died: /],
  [{ kind: 'survival', time: 'sex', event: 'died' }, /steps\.step: /],
])('the step %j is refused at %s', (step, place) => expect(() => aStudy({ step })).toThrow(place));
