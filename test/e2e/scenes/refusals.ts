import { expect, test } from 'vitest';
import { refusals } from '../../demo/refusals.ts';
import { scene } from '../installation/scene.ts';
import { system } from '../installation/system.ts';
import { ask, coffees, resultOf } from '../installation/tasks.ts';

export const refusalsScene = scene('refusals, each with reason and advice', () => {
  // The scene in budget.ts uses up a budget that no other scene needs.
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
