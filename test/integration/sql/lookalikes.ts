/** A model from the brand's list and an audience by its score, over the people of joins.ts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { API_VERSION } from '@scs/protocol/resources';
import type { PlainFit } from '@scs/client';
import type { ConsoleSystem } from '../console/system.ts';
import { until } from '../masters/group.ts';

export const lookalikeScenarios = (systemOf: () => ConsoleSystem, example: (file: string) => string): void => {
  const command = (...args: string[]): Promise<string> => systemOf().command(args);

  test('a lookalike model holds the truth, replays, verifies, and selects an audience', async () => {
    const young = "bool_or(age_group = 'under_45') AS young FROM retail.purchase GROUP BY 1";
    const fit = [
      'fit',
      'logistic',
      '--label',
      'member',
      `SELECT email, email IN (SELECT email FROM brand.contact) AS member, ${young}`,
    ];
    await expect(command(...fit, '--usage', 'analytics')).rejects.toThrow('is for the usage training');
    const isThere = async () => (await systemOf().tasks()).some(({ metadata }) => metadata.name === 'alike');
    const [fitted, verdict] = await Promise.all([
      command(...fit, '--name', 'alike', '-o', 'json'),
      until('its Task is there', isThere, 60_000).then(() =>
        command('challenge', 'task/alike', '--reason', 'Too young.'),
      ),
    ]);
    const { lookalike } = JSON.parse(fitted) as PlainFit;
    expect(verdict).toMatch(/^not_confirmed .*the joiner.* byte for byte/m);
    // The list has 1,620 shoppers who may be matched, and 720 of them are young.
    expect(Math.abs(lookalike!.terms[0]!.labelled.value - 720 / 1620)).toBeLessThan(0.06);
    expect(await command(...fit)).toContain('Stored result of task/alike');

    const file = systemOf().at('alike.json');
    writeFileSync(file, await command('result', 'alike', '-o', 'model'));
    const audience = `SELECT subject FROM (SELECT subject, ${young}) shopper WHERE score(member) > 0.7`;
    const { cells } = JSON.parse(
      await command('audience', audience, '--model', `member=${file}`, '--epsilon', '0.2', '-o', 'json'),
    );
    // In each retailer's Vault, 120 young households consent to marketing.
    expect(Math.abs(Number(cells[0].count) - 360)).toBeLessThan(100);
    await systemOf().settled('alike');
    expect(await command('verify', 'alike')).toMatch(/^ok +sql +recomputation/m);
  });

  test('a manifest of a lookalike model is signed as its join', async () => {
    const spec = {
      class: 'train',
      usage: 'training',
      sql: readFileSync(example('lookalike.sql'), 'utf8'),
      fit: { kind: 'logistic', label: 'chosen' },
      privacy: { epsilon: '0.1', minimumResultCardinality: 10 },
      maxFee: '30',
    };
    const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'written' }, spec });
    expect(parse(await systemOf().command(['sign', '-f', '-'], manifest)).spec).toMatchObject({
      class: 'query',
      sql: expect.stringMatching(/^-- The sums for a lookalike model/),
      join: { vaults: expect.objectContaining({ length: 4 }) },
    });
  });

  test("the example's lookalike model and its audience can be asked", async () => {
    const fit = ['fit', 'logistic', '--label', 'chosen', '-f', example('lookalike.sql'), '--explain'];
    expect(await command(...fit)).toMatch(/10% of this period's budget for training[^]*people needed/);
    const terms = [
      { column: 'lines', range: [1, 1000] },
      { column: 'coffees', range: [0, 10] },
    ];
    const file = systemOf().at('chosen.json');
    writeFileSync(
      file,
      JSON.stringify({ kind: 'logistic', label: 'chosen', terms, intercept: -3, coefficients: [0.004, -0.01] }),
    );
    expect(
      await command('audience', '-f', example('audience.sql'), '--model', `chosen=${file}`, '--explain'),
    ).toContain('kept by each Vault');
  });
};
