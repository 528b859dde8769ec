/**
 * The masters' checks of a plan that reads several tables, or multiplies rows (docs/design/plans.md, "Several tables").
 */
import { expect, test } from 'vitest';
import type { Catalogue } from '../../catalogue/catalogue.ts';
import { explain } from '../../core/rejection.ts';
import { standardSeconds } from '../../sql/cost/expensive-plans.ts';
import type { Relation, SqlPlan } from '../../sql/plan.ts';
import { aCatalogue, aPolicy } from '../../testing/genesis.ts';
import { call, column, date, planOf, project, scan, sqlCatalogue } from '../../testing/sql/sql.ts';
import { aTask } from '../../testing/task.ts';
import { resolveTerms } from '../classes/task-classes.ts';

const VISIT = 'retail.visit';
const oneTable: Catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };
const withVisits = (joins: string[]): Catalogue => ({
  ...oneTable,
  domains: [...oneTable.domains, { name: VISIT, overlapBound: 5, description: '', ...(joins.length > 0 && { joins }) }],
});
const together = withVisits(['retail.purchase']);
const resolved = (plan: SqlPlan, catalogue = together) =>
  resolveTerms(aTask().sql(plan).spec(), catalogue, aPolicy(), 0);
const problemOf = (plan: SqlPlan, catalogue = together): string | undefined => {
  const resolution = resolved(plan, catalogue);
  return resolution.ok ? undefined : explain(resolution.rejection);
};

const visits: SqlPlan = { ...planOf([{ op: 'scan', table: VISIT, columns: [] }]), tables: [VISIT] };
const paired = (product: Partial<Extract<Relation, { op: 'product' }>>, ...after: Relation[]): SqlPlan =>
  planOf([
    scan('day', 'spend'),
    project(0, { later: column('day'), more: column('spend') }),
    { op: 'product', left: 0, right: 1, on: [], ...product },
    ...after,
  ]);

test('S4, B1: tables go together by approval, under the largest of their overlap bounds', () => {
  expect(resolved(visits)).toMatchObject({ value: { plan: { domain: 'retail.purchase', overlapBound: 5 } } });
  expect(problemOf(visits, withVisits([]))).toContain('has not let retail.purchase and retail.visit go together');
});

test.each<[string, SqlPlan, string]>([
  ['a scan of a table that the plan does not name', planOf(visits.relations), 'one of the further tables'],
  ['a table twice', { ...visits, tables: [VISIT, VISIT] }, 'ascend by name'],
  ["another table's column", { ...visits, relations: [{ op: 'scan', table: VISIT, columns: ['spend'] }] }, 'spend'],
  ['a product without a bound', paired({}), 'give it a limit'],
  [
    'a single day of the right side',
    paired({ limit: 4 }, { op: 'filter', input: 2, where: call('eq', column('later'), date('2017-01-01')) }),
    'at least 7 days',
  ],
])('%s is refused', (_, plan, problem) => expect(problemOf(plan)).toContain(problem));

test("K1: a product's cost grows with its limit", () => {
  const [few = 0, many = 0] = [1, 128].map((limit) => standardSeconds(paired({ limit })));
  expect(many).toBeGreaterThan(few);
});
