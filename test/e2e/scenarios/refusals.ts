import { expect, test } from 'vitest';
import { refusals } from '../../../tools/demo/refusals.ts';
import { asRoastery } from '../../../tools/demo/report.ts';
import { campaign, followToEnd } from '../../../tools/demo/scenario.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';
import { ask, coffees, resultOf } from '../installation/tasks.ts';

export const refusalsScenario = scenario('refusals, each with reason and advice', () => {
  for (const refusal of refusals)
    test(`${refusal.expected}: ${refusal.what}`, { concurrent: true }, async () => {
      const seen = await refusal.show(system);
      expect(seen, seen.lines.join('\n')).toMatchObject({ asExpected: true });
    });

  test('cells under the minimum cardinality are suppressed, and the task is paid', { concurrent: true }, async () => {
    // The youngest of six age bands has few households.
    const byBand = campaign((spec) => {
      spec.query.groupBy = 'age_band';
    });
    await ask('coffee-by-band', byBand);
    const { status } = await followToEnd(system, 'coffee-by-band', PATIENCE_MS);
    expect(status?.state, status?.message).toBe('completed');
    expect(Number(status?.fee?.charged)).toBeGreaterThan(0);
    expect(await asRoastery(system, 'result', 'task/coffee-by-band')).toContain('suppressed');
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
