/** The end of examples/campaign-lift: a model from the club's list, and a coupon by its score. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { PlainFit } from '@scs/client';
import { FittedModel } from '@scs/planner/internal/formats/model-file.ts';
import { asRoastery } from '../../../tools/demo/report.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { AUDIENCE, expectTrueMeans, LOOKALIKE, trueScores } from '../examples/lookalikes.ts';
import { activatedFor } from '../installation/coupons.ts';
import { scenario } from '../installation/scenario.ts';
import { inVault, PATIENCE_MS, system } from '../installation/system.ts';
import { wholeResultOf } from '../installation/tasks.ts';
import { clubIsOpen } from './campaign-lift.ts';

/** A Vault rounds the score, so a person this near to the cut may fall on either side. */
const ROUNDING = 1e-4;

export const lookalikes = scenario("lookalikes of the club's list", () => {
  let fit: PlainFit;
  beforeAll(clubIsOpen);

  test('J1: a join over four Vaults fits the model', async () => {
    const options = ['--label', 'chosen', '--epsilon', '1', '--name', 'lookalike', '-o', 'json'];
    fit = JSON.parse(await asRoastery(system, 'fit', 'logistic', '-f', LOOKALIKE, ...options)) as PlainFit;
    await expectTrueMeans(system.data, fit.lookalike!);
  });

  test("C2: alder's webhook gets those who score high and consent", async () => {
    const model = FittedModel.options[0].parse(fit.model);
    const file = join(system.group.folder, 'chosen.json');
    await writeFile(file, JSON.stringify(model));
    const options = ['--model', `chosen=${file}`, '--epsilon', '0.5', '--name', 'lookalike-coupon'];
    await asRoastery(system, 'audience', '-f', AUDIENCE, ...options);
    const uid = (await wholeResultOf('lookalike-coupon')).metadata.uid!;
    const isKept = async () => (await inVault('alder', 'audiences')).stdout.includes(uid) || undefined;
    await until('alder to keep the audience', PATIENCE_MS, isKept);
    expect((await inVault('alder', 'activate', '--task', uid, '--message', 'Join the club')).stderr).toBe('');

    const scores = [...(await trueScores(system.data, model))];
    const above = (cut: number): string[] => scores.filter(([, score]) => score > cut).map(([subject]) => subject);
    const reached = await activatedFor(system.kubectl, uid);
    expect(reached.length).toBeGreaterThan(50);
    expect(reached).toEqual(expect.arrayContaining(above(ROUNDING)));
    expect(above(-ROUNDING)).toEqual(expect.arrayContaining([...reached]));
  });

  test('both complete and verify', async () => {
    for (const name of ['lookalike', 'lookalike-coupon']) {
      expect((await followToEnd(system, name, PATIENCE_MS)).status?.state).toBe('completed');
      const lines = await asRoastery(system, 'verify', `task/${name}`, '--chain-url', `${system.chainUrl}/v1`);
      expect(lines).toMatch(/^ok +sql +recomputation/m);
    }
  });
});
