/** A person with records in several tables is charged once, and that covers all of them (B4). */
import { beforeAll, expect, test } from 'vitest';
import type { Catalogue } from '@scs/protocol/catalogue';
import { resolveTerms } from '@scs/protocol/rules';
import { decodeSignedPlan, type SqlPlan } from '@scs/protocol/sql';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { SqlError } from '@scs/planner/internal/refusal.ts';
import { assemble, overOf, planAudience, planReport, sumsStatement } from '@scs/client/planner';
import { loadPostgres, type Postgres } from '@scs/client/postgres';
import { statementOver } from '../sql/tables/generate.ts';
import { catalogueOf, generatedTables, snapshotOfTables, type GeneratedTable } from '../sql/tables/schemas.ts';
import { differenceOf, exactLoss, leaksIn, rhoOf } from './exact/exact-loss.ts';
import { exactNumbers } from './exact/exact-runs.ts';
import { audit } from './neighbours.ts';
import { ANN, ANNS, crowd, type Purchase } from '@scs/executor/testing/people.ts';
import { aCatalogueWithRefunds, type AuditQuestion, type SubjectEvent } from './questions.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await loadPostgres();
});

/** The bounds are so tight that Ann reaches each. */
const taskOf = (text: string, catalogue: Catalogue): TaskBuilder => {
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  const drafts = report.statements
    .flatMap(({ aggregates }) => aggregates)
    .map((aggregate) =>
      sumsStatement(
        aggregate,
        aggregate.sums.map(() => ({ length: '1', weight: 1 })),
      ),
    );
  return aTask().sql(assemble(overOf(report), drafts) as SqlPlan);
};

const PAIRS = `SELECT age_group, count(*), sum(amount) FROM retail.purchase p
  JOIN retail.refund(events => 4) r USING (subject) WHERE r.day >= p.purchase_day AND item LIKE 'C%' GROUP BY 1`;
const APART = 'SELECT count(DISTINCT subject) FROM retail.purchase; SELECT count(*), sum(amount) FROM retail.refund';
const ORDERED = `SELECT kind, count(*) FROM (SELECT item, row_number() OVER (PARTITION BY subject ORDER BY amount) AS n
    FROM retail.refund WHERE subject IN (SELECT subject FROM retail.purchase WHERE product_group = 'coffee')) r
  JOIN (VALUES ('COFFEE', 'drink'), ('SOAP', 'care')) l(item, kind) USING (item) WHERE n <= 3 GROUP BY 1`;
const asking = (text: string, event: SubjectEvent = 'nothing'): AuditQuestion => ({
  title: text,
  task: taskOf(text, aCatalogueWithRefunds()),
  event,
});

const refunds = (records: readonly Purchase[]): Purchase[] => records.map((record) => ({ ...record, isRefund: true }));
const hers = ANNS['many expensive records in every cell'];
const others = [...crowd.slice(6), ...refunds(crowd.slice(0, 20))];

test('B4, B7: a whole task over two tables costs Ann no more than the ledger takes from her', async () => {
  const questions = [PAIRS, APART, ORDERED].map((text) => asking(text));
  const { leak, losses } = await audit(
    { kind: 'no records', sides: [[...hers, ...refunds(hers), ...others], others] },
    questions,
  );
  expect(leak).toBeUndefined();
  expect(Math.min(...losses.values())).toBeGreaterThan(0.5);
});

test('B7, T1: an audience in SQL costs Ann no more than the ledger takes, and selects no other by her', async () => {
  const buyers = 'SELECT subject FROM retail.purchase WHERE subject IN (SELECT subject FROM retail.refund)';
  const audiences = [{ text: buyers }, { text: `${buyers} GROUP BY subject ORDER BY sum(spend) DESC`, best: '0.5' }];
  const questions = audiences.map(({ text, best }): AuditQuestion => {
    const { sqlPlan } = planAudience({ text, name: 'statement' }, { best }, aCatalogueWithRefunds(), postgres);
    return { title: text, task: aTask().audience(decodeSignedPlan(sqlPlan), best), event: 'nothing' };
  });
  // Among a few people the threshold nearly always selects all, and sampling would measure
  // nothing.
  const many = Array.from({ length: 120 }, (_, i) => ({ ...crowd[0]!, subject: `buyer ${i}`, cents: 100 * i }));
  const rivals = [...others, ...many, ...refunds(many)];
  const { leak, losses } = await audit(
    { kind: 'no records', sides: [[...hers, ...refunds(hers), ...rivals], rivals] },
    questions,
  );
  expect(leak).toBeUndefined();
  expect(losses.size).toBe(2);
  expect(losses.get(buyers)).toBeGreaterThan(0.8);
});

test.each([
  [undefined, 2],
  ['has never consented', 0],
  ['has budget for one task', 1],
] as const)('C1, B4: with records in the second table alone, Ann (%s) is in %i tasks', async (standing, tasks) => {
  const sides = [[...refunds(hers), ...others], others] as const;
  const questions = ['first', 'second'].map((title) => ({ ...asking(APART), title }));
  const { leak, losses } = await audit({ kind: 'no records', sides, standing }, questions);
  expect(leak).toBeUndefined();
  expect([...losses.values()].filter((loss) => loss > 0)).toHaveLength(tasks);
});

test('B4, C2: the work is the same whether or not her records pair, also when she leaves', async () => {
  const few = hers.slice(0, 4);
  const renamed = few.map((record) => ({ ...record, commodity: `NO ${record.commodity}` }));
  const { leak } = await audit(
    {
      kind: 'other values',
      sides: [
        [...few, ...refunds(few), ...others],
        [...few, ...refunds(renamed), ...others],
      ],
    },
    [asking(PAIRS), asking(ORDERED, 'revokes meanwhile'), asking(PAIRS, 'is erased meanwhile, after a restore')],
  );
  expect(leak).toBeUndefined();
});

/** Ann has the rows of the whole table three times, which is more than a product pairs. */
const rowsOfAnn = ({ rows, isOnePerSubject }: GeneratedTable): GeneratedTable['rows'] =>
  [...rows, ...rows, ...rows].slice(0, isOnePerSubject ? 2 : 100).map((row) => ({ ...row, subject: ANN }));

/**
 * With 256 MiB, the executor refuses one of these products for its worst case (docs/design/plans.md, "Several tables").
 */
const MEMORY_BYTES = 2 ** 30;

test.for([1, 2, 3, 4, 5, 6])(
  'B7, C2: in generated statements over the tables of seed %i, Ann adds just her own bounded numbers',
  { timeout: 120_000 },
  async (first) => {
    const tables = generatedTables(first, first);
    const genesis = aGenesis({ catalogue: catalogueOf(tables) });
    using without = await snapshotOfTables(tables);
    using alone = await snapshotOfTables(
      tables.map((table) => (table.subject ? { ...table, rows: rowsOfAnn(table).toReversed() } : table)),
    );
    using all = await snapshotOfTables(
      tables.map((table) => (table.subject ? { ...table, rows: [...rowsOfAnn(table), ...table.rows] } : table)),
    );
    const count = 20;
    let reached = 0;
    for (let seed = 100 * first; seed < 100 * first + count; seed++) {
      const text = statementOver(tables, seed);
      let task: TaskBuilder;
      try {
        task = taskOf(text, genesis.catalogue);
      } catch (error) {
        if (error instanceof SqlError) continue;
        throw error;
      }
      const resolved = resolveTerms(task.signed(genesis).spec, genesis.catalogue, genesis.policy, 0);
      if (!resolved.ok) throw new Error(`${text}: ${JSON.stringify(resolved.rejection)}`);
      const { plan } = resolved.value;
      const numbersOf = (snapshot: typeof all) => exactNumbers(snapshot, plan, {}, MEMORY_BYTES);
      const difference = differenceOf(await numbersOf(all), await numbersOf(without));
      expect(difference, text).toEqual(await numbersOf(alone));
      const loss = exactLoss({
        plan,
        vaults: ['alder/shoppers'],
        difference,
        steps: 1,
        chargedRho: rhoOf(plan.microRho),
      });
      expect(leaksIn([loss]), text).toEqual([]);
      reached += Number(Number(loss) > 0);
    }
    expect(reached).toBeGreaterThanOrEqual(count / 2);
  },
);
