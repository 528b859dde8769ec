/** The story of examples/propensity: train, get the model, score, keep an audience, send the coupon. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { TaskState } from '@scs/protocol';
import { scorer } from '@scs/protocol/models/score.ts';
import { TrainedModel } from '@scs/protocol/models/spec.ts';
import { exactAuc, trainOn } from '@scs/protocol/testing/training.ts';
import { ensureKubectl } from '../cluster/cluster.ts';
import { enterprises, type Enterprise } from '../demo/data.ts';
import { repository } from '../demo/folders.ts';
import type { Group } from '../demo/group.ts';
import { households, propensity } from '../demo/households.ts';
import { followTo, type Scene } from '../demo/scenario.ts';
import { vaultManifest } from '../demo/system.ts';
import { activations, COUPONS_URL, startCoupons, vaultSecrets } from './sovereignty/coupons.ts';

const MINUTES = 60_000;
const SHIFT_DAYS = 184;

/** The demo's Vault, which can send coupons. */
export const activatingVault = (group: Group, enterprise: Enterprise): string => {
  const vault = parse(vaultManifest(group, enterprise)) as { spec: object };
  const spec = { ...vault.spec, activation: { url: COUPONS_URL, keySecret: 'coupons' } };
  return [...vaultSecrets(enterprise), { ...vault, spec }].map((object) => JSON.stringify(object)).join('\n---\n');
};

export const propensityStory = (scene: () => Scene): void => {
  const inFolder = (file: string): string => join(scene().group.folder, file);
  const symphony = async (...args: readonly string[]): Promise<string> => {
    const { group, as } = scene();
    const keys = group.keys('submitter-roastery');
    const { code, stdout, stderr } = await group.symphonyAs(as.roastery, ...args, '--keys', keys, '-n', 'roastery');
    expect([code, stderr], stdout).toEqual([0, '']);
    return stdout;
  };
  const submitUntil = async (file: string, name: string, state: TaskState) => {
    copyFileSync(join(repository, 'examples/propensity', file), inFolder(file));
    await symphony('submit', '-f', inFolder(file));
    const task = await followTo(scene(), name, state, 5 * MINUTES);
    expect(task.status?.history, task.status?.message).toContainEqual(expect.objectContaining({ state }));
    return task;
  };
  const parameters = () => TrainedModel.parse(JSON.parse(readFileSync(inFolder('model.json'), 'utf8'))).parameters;

  describe('T1: who will redeem a coupon', () => {
    test('I1, I2: three Vaults train a model in three rounds', async () => {
      const [{ status }] = await Promise.all([
        submitUntil('train.yaml', 'redeemers', 'awaiting_settlement'),
        startCoupons(scene().kubectl),
      ]);
      expect(status?.training?.rounds?.map(({ outcome }) => outcome)).toEqual(['verified', 'verified', 'verified']);
    });

    test('B7: the model is about as good as one of pooled rows without noise, and its card says so', async () => {
      writeFileSync(inFolder('model.json'), await symphony('result', 'task/redeemers', '-o', 'model', '--shift-days', `${SHIFT_DAYS}`));
      const all = await Promise.all(enterprises.map((name) => households(scene().data, name)));
      const rows = all.flat().flatMap(({ row, usages }) => (usages.includes('training') ? [row] : []));
      const auc = exactAuc(propensity, parameters(), rows);
      expect(auc).toBeGreaterThan(exactAuc(propensity, trainOn(propensity, [rows]).parameters, rows) - 0.03);
      const { subjects, quality } = JSON.parse(await symphony('result', 'task/redeemers', '-o', 'json')) as {
        subjects: { all: number };
        quality: { value: number; noise: number };
      };
      // Six deviations of the noise, and what the bands of scores blur.
      expect(Math.abs(subjects.all - rows.length)).toBeLessThan(45);
      expect(Math.abs(quality.value - auc)).toBeLessThan(6 * quality.noise + 0.02);
      expect(await symphony('result', 'task/redeemers', '-o', 'onnx')).toContain(JSON.stringify(quality));
    });

    test('each Vault keeps its best thousandth, and its operator sends them the coupon', async () => {
      const { kubectl, data } = scene();
      const { metadata } = await submitUntil('audience.yaml', 'likely-redeemers', 'completed');
      const asOperator = { KUBECONFIG: kubectl.kubeconfig, PATH: `${dirname(await ensureKubectl())}:${process.env['PATH']}` };
      const vault = (name: string, verb: string, ...more: string[]) =>
        scene().group.trySymphony(['vault', verb, 'shoppers', '-n', name, ...more], asOperator);
      expect(await vault('alder', 'audiences')).toMatchObject({ code: 0, stdout: expect.stringContaining(metadata.uid!) });
      const sent = await Promise.all(enterprises.map((name) => vault(name, 'activate', '--task', metadata.uid!, '--message', 'A coupon')));
      expect(sent.filter(({ code }) => code !== 0)).toEqual([]);
      expect(await vault('alder', 'rotate-key')).toMatchObject({ code: 0, stdout: expect.stringContaining('under a new data key') });
      const reached = (await activations(kubectl)).flatMap(({ body }) => (JSON.parse(body) as { subjects: string[] }).subjects);
      // Fewer than a thousand households of each Vault consent.
      expect(reached).toHaveLength(3);
      const scoreOf = scorer({ ...propensity, parameters: parameters() });
      for (const name of enterprises) {
        const own = (await households(data, name, SHIFT_DAYS)).filter(({ usages }) => usages.includes('marketing'));
        const best = Math.max(...own.map(({ row }) => scoreOf(row)));
        expect(own.filter(({ subject }) => reached.includes(subject)).map(({ row }) => scoreOf(row))).toEqual([best]);
      }
      expect(await kubectl('get', 'tasks,configmaps,events', '-n', 'roastery', '-o', 'json')).not.toMatch(/household-\d/);
    });

    test('N6, P3: the training has settled meanwhile, and its proof holds', async () => {
      expect((await followTo(scene(), 'redeemers', 'completed', 5 * MINUTES)).status?.state).toBe('completed');
      expect(await symphony('verify', 'task/redeemers', '--chain-url', `${scene().chainUrl}/v1`)).toMatch(/^ok +model /m);
    });
  });
};
