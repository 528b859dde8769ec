/** Plans of the hospitals' tables, and a Vault's comparison of them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { isCovered, partsOf, type Question, type StatementRequest } from '@scs/protocol/rules';
import { encodeSqlPlan, tablesOf, type SignedPlan, type SqlPlan } from '@scs/protocol/sql';

const FURTHER_TABLE = `
---
table: study.bill
columns:
  ward: [outpatient, emergency, inpatient]
  cost: integer
  nights: { type: integer, range: [0, 365] }
  day: date
`;
const file = readFileSync(join(import.meta.dirname, '../../../examples/hospitals/tables.yaml'), 'utf8');
export const hospitals = withTableFile(file + FURTHER_TABLE, 'tables.yaml', 'CatalogueInvalid');
export const postgres = await loadPostgres();

export const reportOf = (text: string, catalogue = hospitals) => planReport({ text, name: 'it' }, catalogue, postgres);
export const planOf = (text: string): SqlPlan => wholePlan(reportOf(text)) as SqlPlan;
export const questionOf = (plan: SignedPlan): Question => ({
  usage: 'analytics',
  partners: [],
  sqlPlan: encodeSqlPlan(plan),
});

export const approving = (plan: SignedPlan, more: Partial<StatementRequest> = {}, tables = tablesOf(hospitals)) => {
  const request = { ...questionOf(plan), parameters: [], ...more };
  const approval = { ...request, parts: partsOf(request) };
  return (asked: SignedPlan): boolean => isCovered(questionOf(asked), [approval], tables);
};
