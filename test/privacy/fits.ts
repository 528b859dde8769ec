/** A fit of each kind, as the plugin plans it. Ann lies in a corner of the ranges. */
import type { FitSpec } from '@scs/protocol/plan';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { aTrainTask } from '@scs/protocol/testing/rounds.ts';
import { planFit } from '@scs/client/fit';
import { loadPostgres } from '@scs/client/postgres';
import { aCatalogueWithShelves, type AuditQuestion } from './questions.ts';

const SQL = `SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(shelf = 'soap') AS soap,
  least(count(*), 8) AS lines FROM retail.purchase GROUP BY subject`;

const FITS: readonly FitSpec[] = [
  { kind: 'survival', time: 'lines', event: 'young', by: 'soap' },
  { kind: 'cox', method: 'weighted', revision: 2, time: 'lines', event: 'young', rounds: 4 },
  { kind: 'linear', method: 'weighted', revision: 2, label: 'lines', rounds: 4 },
  { kind: 'logistic', method: 'weighted', revision: 2, formula: 'young ~ soap * lines', risks: 'soap', rounds: 4 },
  { kind: 'poisson', method: 'weighted', revision: 2, label: 'lines', rounds: 4 },
  { kind: 'predictor', label: 'young', rounds: 5 },
  { kind: 'predictor', label: 'lines', rounds: 4 },
];

const postgres = await loadPostgres();
export const fits: readonly AuditQuestion[] = FITS.map((asked) => {
  const { fit, plan } = planFit({ text: SQL, name: 'statement' }, asked, aCatalogueWithShelves(), postgres);
  const task = aTrainTask().with({ fit, sql: SQL, sqlPlan: encodeSqlPlan(plan) });
  return { title: `a fit of kind ${fit.kind}`, task, event: 'nothing' };
});
