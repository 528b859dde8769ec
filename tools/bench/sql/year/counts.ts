/** Measures the part of a quarter's budget that a plain count takes without options, as the people grow. */
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { bandSubjects } from '@scs/protocol/rules';
import { productionPolicy, type LocalGroup } from '@scs/trial';
import { groupOf, snapshotOf, somePurchases } from '../../../../test/sql/purchases.ts';
import { multiplied, Submitter } from '../../../../test/sql/spending.ts';
import { digits, median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';

const PEOPLE = [500, 3000, 16_000, 100_000, 1_000_000];
const COPIED = 100;
const VAULTS = 3;
const POLICY = productionPolicy();
const catalogue = aSqlCatalogue();

/** The medians of the Tasks, the share of the budget and the half width. */
const measure = async (group: LocalGroup, people: number, runs: number): Promise<string[]> => {
  const postgres = await loadPostgres();
  const text = 'SELECT count(DISTINCT subject) FROM purchase';
  const report = planReport({ text, name: 'count' }, catalogue, postgres);
  const band = POLICY.fees.query.perSizeBand.findIndex((_, i) => people / VAULTS <= bandSubjects(POLICY, i));
  const figures: (readonly [tasks: number, share: number, halfWidth: number])[] = [];
  for (let seed = 1; seed <= runs; seed++) {
    const submitter = new Submitter(POLICY, band);
    const { preparation, runner, quoteContext } = await submitter.quote(report, {}, group.runner({ seed }));
    const { statements, paid } = await ask(preparation, runner, postgres);
    const { low, high } = statements[0]!.result.rows[0]![0]!.interval!;
    figures.push([paid.length, submitter.spent / quoteContext.epochRho, (high - low) / 2 / people]);
  }
  const [tasks, ...shares] = [0, 1, 2].map((i) => median(figures.map((run) => run[i]!)));
  return [String(tasks), ...shares.map((share) => `${digits(100 * share, 2)} %`)];
};

export const sqlCounts = async (runs: number, cases: number): Promise<BenchReport> => {
  using snapshot = await snapshotOf(catalogue, somePurchases(COPIED));
  const rows: string[][] = [];
  for (const people of PEOPLE.slice(0, cases)) {
    const group = groupOf(catalogue, multiplied(snapshot, people / COPIED), POLICY.privacy.minimumResultCardinality);
    rows.push([people.toLocaleString('en-US'), ...(await measure(group, people, runs))]);
  }
  const head = ['people', 'Tasks', 'budget', 'half width'];
  return {
    name: 'sql-counts',
    work: [
      `Each count is asked ${runs} times under the policy \`production\`. The budget is a share of one submitter's quarter.`,
    ],
    tables: [{ head, rows }],
  };
};
