/** Small studies over one table, in a group where 1 % of the budget is 5,000 micro-rho. */
import { loadPostgres } from '@scs/planner/postgres';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import type { QuoteContext } from '../../sql/asking/quote-context.ts';
import { withTableFile } from '../../tables/table-file.ts';
import { cohortContext } from '../budget.ts';
import { readStudy } from '../file.ts';
import { planCohort, planSteps, type PlannedStep, type PlannedStudy } from '../plan.ts';
import { digestsOf, Run } from '../runs.ts';

const TABLE = `table: study.patient
rows: one-per-subject
columns: { sex: [F, M], ward: [a, b, c], died: boolean, age: { type: integer, range: [0, 100] } }`;

export const catalogue = withTableFile(TABLE, 'tables.yaml', 'CatalogueInvalid');
export const postgres = await loadPostgres();
export const policy = aPolicyWith({
  subjectLimitMicroRho: { personal: 0n, marketing: 0n, analytics: 1_000_000n, training: 1_000_000n },
  vaultsPerPerson: 2,
});

export const SITES = ['alder/main', 'birch/main'];
export const CRUDE = { kind: 'comparison', by: 'sex', outcome: 'died' };
export const MODEL = { kind: 'logistic', formula: 'died ~ sex' };
export const COUNT = { kind: 'sql', sql: 'SELECT count(*) FROM study.patient' };

export const aStudy = (steps: object, ofCohort: object = {}, sites = SITES): PlannedStudy => {
  const cohort = { sql: 'SELECT subject, sex, ward, died, age FROM study.patient', ...ofCohort };
  const text = JSON.stringify({ name: 'deaths', title: 'Deaths', purpose: 'Who dies?', budget: '20%', cohort, steps });
  return planSteps(planCohort({ file: readStudy(text, 'a.yaml'), catalogue, postgres }), sites);
};

const offline = await cohortContext(aStudy({ flow: { kind: 'flow' } }), policy, undefined);
export const context: QuoteContext = {
  ...offline,
  quorum: 2,
  vaults: SITES.map((vault) => ({ ...offline.vaults[0]!, vault })),
};

/** It has answered the step, for 2 % of the budget. */
export const aRun = (step: PlannedStep, more: Partial<Run> = {}): Run => ({
  step: step.name,
  attempt: '',
  shares: [[step.name, 2]],
  cohort: '',
  sites: SITES,
  task: step.name,
  created: '',
  state: 'done',
  microRho: 10_000,
  vaults: SITES,
  answers: { ...digestsOf(step), usage: 'analytics', choice: '' },
  ...more,
});
