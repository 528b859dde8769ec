/** Made-up patients in the tables of examples/hospitals, and the questions about them. */
import { readFileSync } from 'node:fs';
import type { FitSpec } from '@scs/protocol/plan';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { aTrainTask } from '@scs/protocol/testing/rounds.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { planFit } from '@scs/client/fit';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';

const TABLE_FILE = readFileSync(new URL('../../../examples/hospitals/tables.yaml', import.meta.url), 'utf8');
export const CATALOGUE = withTableFile(TABLE_FILE, 'tables.yaml', 'CatalogueInvalid', aCatalogue());

export const HEADINGS = {
  'study.patient': 'subject,sex,age,smoker,creatinine,enrolled,follow_up,died',
  'study.prescription': 'subject,drug,started',
  'study.diagnosis': 'subject,visit,code,seen',
};
export type Table = keyof typeof HEADINGS;
export const TABLES = Object.keys(HEADINGS) as Table[];

export interface Patient {
  readonly name: string;
  /** Lines of CSV, without the subject. */
  readonly rows: Partial<Record<Table, readonly string[]>>;
}

export const ordinaryPatient = (i: number): Patient => {
  const creatinine = (0.6 + ((i * 13) % 90) / 100).toFixed(2);
  const patient = [
    'MF'[i % 2],
    30 + ((i * 7) % 50),
    i % 5 === 0,
    creatinine,
    '2020-01-01',
    1 + ((i * 377) % 2100),
    i % 3 === 0,
  ];
  return {
    name: `patient-${i}`,
    rows: {
      'study.patient': [patient.join()],
      'study.prescription': ['insulin,2020-02-01', 'ramipril,2020-03-01'].slice(i % 2),
      'study.diagnosis': [`v${i},E11.${i % 4},2020-01-05`, `v${i},I10,2020-01-05`],
    },
  };
};

/** The one person in whom two sites differ. */
export const ANN = 'ann';
export const ROWS_OF_ANN = {
  extreme: {
    'study.patient': ['F,97,true,2.44,2020-01-01,2200,true'],
    'study.prescription': Array.from({ length: 300 }, (_, i) => `sertraline,2021-0${1 + (i % 9)}-01`),
    'study.diagnosis': [`a1,${'F32.'.repeat(30)},2021-01-01`, 'a2,Ω%_,2021-01-01'],
  },
  incomplete: { 'study.patient': ['M,18,,,2020-01-01,0,false'], 'study.diagnosis': ['a1,,'] },
  absent: {},
} satisfies Record<string, Patient['rows']>;

const postgres = await loadPostgres();
const counting = (domain: Table): TaskBuilder => aTask().asking({ domain, where: [], groupBy: undefined });
const report = (sql: string): TaskBuilder =>
  aTask()
    .sql(wholePlan(planReport({ text: sql, name: 'statement' }, CATALOGUE, postgres))!)
    .with({ sql });
const fitting = (columns: string, asked: FitSpec): TaskBuilder => {
  const sql = `SELECT subject, ${columns} FROM study.patient`;
  const { fit, plan } = planFit({ text: sql, name: 'statement' }, asked, CATALOGUE, postgres);
  return aTrainTask().with({ fit, sql, sqlPlan: encodeSqlPlan(plan) });
};
const weighted = (kind: FitSpec['kind'], formula: string, options: Partial<FitSpec> = {}): TaskBuilder =>
  fitting('follow_up, died, age, sex, creatinine', {
    kind,
    method: 'weighted',
    revision: 2,
    formula,
    rounds: 4,
    ...options,
  });

export const REPORTS = {
  patients: counting('study.patient'),
  prescriptions: counting('study.prescription'),
  aimed: report('SELECT sex, count(*), sum(creatinine) FROM study.patient WHERE age > 95 GROUP BY 1'),
  joined: report(`SELECT drug, count(DISTINCT subject) FROM study.prescription JOIN study.patient USING (subject)
    WHERE 100 / (age - 97) < 5 OR died GROUP BY 1`),
  texts: report(`SELECT count(DISTINCT subject) FROM (SELECT subject, replace(code, '.', '') AS code, count(*) AS n
    FROM study.diagnosis GROUP BY 1, 2) d WHERE n = 1`),
};
export const FITS = {
  cox: weighted('cox', 'Surv(follow_up, died) ~ age + creatinine'),
  logistic: weighted('logistic', 'died ~ sex * age + creatinine', { risks: 'sex' }),
  linear: weighted('linear', 'creatinine ~ age + sex'),
  poisson: weighted('poisson', 'died ~ age + creatinine + offset(log(follow_up))'),
  predictor: fitting('died, age, sex, creatinine', { kind: 'predictor', label: 'died', rounds: 4 }),
};
export type ReportName = keyof typeof REPORTS;
export type FitName = keyof typeof FITS;
