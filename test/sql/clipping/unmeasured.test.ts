import { expect, test } from 'vitest';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { groupOf, snapshotOf } from '../purchases.ts';

test('where an approval lacks the losses, text and CSV mark the whole clipped column', async () => {
  const [catalogue, postgres] = [aSqlCatalogue(), await loadPostgres()];
  // Everybody buys from both categories, for amounts with a long tail.
  const rows = Array.from({ length: 3000 }, (_, subject) =>
    ['COFFEE', 'TEAS'].map((category) => ({
      subject,
      category,
      spend: Math.round(100 / ((subject + 1) / 3000) ** 0.6),
    })),
  ).flat();
  using snapshot = await snapshotOf(
    catalogue,
    rows.map((row) => ({ ...row, purchase_day: '2017-01-02' })),
  );
  const group = groupOf(catalogue, snapshot, 20);
  const text = "SELECT category, sum(spend) FROM purchase WHERE category IN ('COFFEE', 'TEAS') GROUP BY 1";
  const report = planReport({ text, name: 'it' }, catalogue, postgres);
  const runner = group.runner({ seed: 1 });
  const setting = { ...group.settingOf(report), needsApproval: true, approvesLosses: false };
  const answer = await ask(
    await prepare(report, { rho: 0.02, maxRho: 0.02, fresh: true }, setting, runner),
    runner,
    postgres,
  );
  expect(answerLines(answer, new Date(0)).join('\n')).toContain(
    'May be biased: sum, because people were clipped, and it was not measured',
  );
  expect(
    answerCsv(answer)
      .split('\n')
      .filter((line) => line.includes(',sum,')),
  ).toHaveLength(3);
});
