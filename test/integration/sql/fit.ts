/** A fit through the library and the plugin, against three Vaults of 300 households each. */
import { expect, test } from 'vitest';
import { connect } from '@scs/client';
import type { ConsoleSystem } from '../console/system.ts';

/** A household spends 600 + 4h cents on a line, and the first 120 are young. */
export const HOUSEHOLDS = `SELECT subject, bool_or(age_group = 'under_45') AS young,
  least(greatest(max(spend), 600), 1800) AS cents FROM retail.purchase GROUP BY subject`;

export const fitScenario = (system: () => ConsoleSystem): void =>
  test('I1: a regression costs what it was quoted, holds the truth, is then stored, and verifies', async () => {
    const { at, kubeconfig, command, settled } = system();
    const settings = { kubeconfig, namespace: 'roastery', keys: at('roastery'), genesis: at('genesis.bin') };
    const client = await connect({ ...settings, cap: { budget: 60 }, onWarning: () => undefined });
    const options = { kind: 'linear', label: 'cents', usage: 'training', budget: 40, name: 'cents' } as const;
    const { price } = await client.explainFit(HOUSEHOLDS, options);
    const { coefficients, tasks } = await client.fit(HOUSEHOLDS, options);
    const young = coefficients[1]!;
    expect(young.standardError).toBeLessThan(50);
    expect(Math.abs(young.value + 600)).toBeLessThan(5 * young.standardError);
    expect([tasks[0]!.price, client.spent.fee]).toEqual([price, price]);
    await expect(client.fit(HOUSEHOLDS, { ...options, fresh: true })).rejects.toMatchObject({ code: 'CapReached' });
    const again = ['fit', 'linear', '--label', 'cents', '--usage', 'training', HOUSEHOLDS];
    expect(await command(again)).toContain('Stored result of task/cents');
    expect(JSON.parse(await command(['result', 'cents', '-o', 'model']))).toMatchObject({
      coefficients: [young.value],
    });
    await settled('cents');
    expect(await command(['verify', 'cents'])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
  });
