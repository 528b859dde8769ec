import { expect, test } from 'vitest';
import { refusals } from '../../../tools/demo/refusals.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';
import { ask, coffees, resultOf } from '../installation/tasks.ts';

export const refusalsScenario = scenario('refusals, each with reason and advice', () => {
  // The scenario in budget.ts uses up a budget that no other scenario needs.
  for (const refusal of refusals.filter(({ expected }) => expected !== 'BudgetExhausted'))
    test(`${refusal.expected}: ${refusal.what}`, { concurrent: true }, async () => {
      const seen = await refusal.show(system);
      expect(seen, seen.lines.join('\n')).toMatchObject({ asExpected: true });
    });

  test('C5: a Vault refuses, by its own manifest, what the masters certified', { concurrent: true }, async () => {
    await ask('personal', coffees('personal', '0.5'));
    const { status } = await resultOf('personal');
    expect(status?.vaults).toContainEqual(
      expect.objectContaining({ vault: 'cedar/shoppers', state: 'refused', reason: 'QuotaExceeded' }),
    );
    expect(status?.vaults?.filter(({ state }) => state === 'released')).toHaveLength(2);
  });
});
