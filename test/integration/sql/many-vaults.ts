/** A choice of Vaults, and noise that they share after a vote. It changes the policy for good. */
import { mkdir, writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { aRecommendationTask } from '@scs/protocol/testing/rounds.ts';
import type { ConsoleSystem } from '../console/system.ts';
import { until } from '../masters/group.ts';

/** Each Vault has 200 households that buy coffee, and 300 in all. */
const buyers = (from: string): string =>
  `SELECT count(DISTINCT subject) AS households FROM ${from} WHERE product_group = 'coffee'`;
/** A household's total is clipped at 20,000 cents. */
const SPEND = 3 * Array.from({ length: 300 }, (_, h) => Math.min(12 * (600 + 4 * h), 20_000)).reduce((a, b) => a + b);
const manifestOf = (name: string, spec: object): string =>
  JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec });
const terms = {
  usage: 'training',
  privacy: { epsilon: '0.5', minimumResultCardinality: 10 },
  coordination: { quorum: 'all', vaults: 'kind=grocer' },
  maxFee: '30',
};

export const manyVaultsScenarios = (systemOf: () => ConsoleSystem): void => {
  const command = (args: readonly string[], input?: string) => systemOf().command(args, input);
  const json = async (...args: string[]) => JSON.parse(await command([...args, '-o', 'json']));
  const sql = (text: string, ...more: string[]) =>
    json('sql', text, '--usage', 'training', '--epsilon', '0.2', ...more);
  const verified = async (name: string): Promise<string> => {
    await systemOf().settled(name);
    return command(['verify', name]);
  };

  describe('many Vaults', () => {
    test('C1: SQL asks the Vaults with a label, and a misspelt one costs nothing', async () => {
      systemOf().group.chain.deposit(actorKey('roastery').address, parseSym('200'));
      const { statements, tasks } = await sql(buyers("purchase(vaults => 'region=north')"));
      expect(tasks).toMatchObject([{ chosen: 'region=north', coverage: { complete: true, total: 2 } }]);
      const { value, low, high } = statements[0].rows[0].households;
      expect(Math.abs(value - 400)).toBeLessThan(1.5 * (high - low));
      await expect(sql(buyers('purchase'), '--vaults', 'region=nort')).rejects.toThrow('The nearest is region=north');
    });

    test('B1, B9: after a vote, two Vaults add half of their noise and one the whole', async () => {
      const { at } = systemOf();
      for (const master of [0, 1]) {
        await mkdir(at(`master-${master}`));
        await writeFile(at(`master-${master}/durable.key`), masterKey(master).seed);
      }
      const settings = ['privacy.vaultsPerPerson=1', 'privacy.colludingEnterprises=1'].flatMap((one) => ['--set', one]);
      for (const [name, change] of Object.entries({ share: settings, close: ['--close-epoch'] })) {
        await command(['group', 'propose', name, '--reason', 'Less noise', '--keys', at('master-0'), ...change]);
        await command(['group', 'vote', name, 'yes', '--keys', at('master-1')]);
      }
      const explain = ['sql', buyers('purchase'), '--usage', 'training', '--explain'];
      await until('it is in force', async () => (await command(explain)).includes('2 of 3 Vaults add 1/2'), 60_000);

      const { statements, tasks } = await sql(buyers('purchase'));
      const { value, low, high } = statements[0].rows[0].households;
      // Two whole noises give ±13.9 and three ±17.0, before the ends are rounded outwards.
      expect(Math.abs((high - low) / 2 - 14.4)).toBeLessThan(1);
      expect(Math.abs(value - 600)).toBeLessThan(1.5 * (high - low));
      expect(tasks[0].privacyLoss).toMatchObject({ upToVaults: 1 });
    });

    test('B9, M3, H3: counts and sums in finer units are rounded, replayed and proven', async () => {
      const query = { domain: 'retail.purchase', measures: [{ kind: 'sum', attribute: 'spend' }] };
      const manifest = manifestOf('shared', { class: 'query', query, ...terms });
      const resolved = await command(['resolve', '-f', '-', '--budget', '--keys', systemOf().at('roastery')], manifest);
      expect(resolved).toMatch(/^expected error +±12 on each count/m);
      expect(resolved).toMatch(/^your share +100 % of each Vault's budget; this task takes 1\.39 % of that/m);
      await command(['submit', '-f', '-'], manifest);
      const doubt = ['challenge', 'task/shared', '--vault', 'alder/shoppers', '--reason', 'Too little noise.'];
      expect(await command(doubt)).toMatch(/^not_confirmed .* byte for byte/m);
      const { cells, halfWidth95, noiseShares } = await json('result', 'shared');
      expect([halfWidth95, noiseShares]).toEqual([12, { sharing: 2, overlapBound: 1, honest: 2 }]);
      expect(Math.abs(cells[0].count - 900)).toBeLessThan(3 * halfWidth95);
      const [{ value, from, to }] = cells[0].measures;
      expect(Math.abs(value - SPEND)).toBeLessThan(1.5 * (to - from));
    });

    test('B9, I2: a model is trained with shared noise, and verify recomputes both tasks', async () => {
      const { train } = aRecommendationTask({ rounds: 1 }).spec();
      await command(['submit', '-f', '-'], manifestOf('shared-model', { class: 'train', train, ...terms }));
      expect(await verified('shared')).toMatch(/^ok +shared-noise +recomputation[^]*^ok +numbers/m);
      expect(await verified('shared-model')).toMatch(/^ok .*shared-noise[^]*^ok +model/m);
    });
  });
};
