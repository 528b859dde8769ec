/** Tests `resolve` on examples/recommendations, unchanged and with common mistakes, and on saved models. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { readCatalogue } from '../genesis/catalogue-file.ts';
import { symphony } from '../testing/cli.ts';

const example = (file: string): string => readFileSync(join(import.meta.dirname, '../../../examples', file), 'utf8');
const folder = mkdtempSync(join(tmpdir(), 'scs-training-'));
afterAll(() => rmSync(folder, { recursive: true }));
const genesis = join(folder, 'genesis.bin');
writeFileSync(
  genesis,
  encodeGenesis({ ...aGenesis(), catalogue: readCatalogue(example('demo/catalogue.yaml'), 'demo', 'Invalid') }),
);

const TRAIN = example('recommendations/train.yaml');
const resolve = (input: string, ...args: string[]) =>
  symphony(['resolve', '-f', '-', '--genesis', genesis, ...args], { input });

test('the example shows its items and the subjects that it needs', async () => {
  const { out, err } = await resolve(TRAIN, '--vaults', '1,1,1');
  expect(err).toBe('');
  expect(out).toMatch(/^items +coffee, tea, cheese, soft_drinks, beer$/m);
  expect(out).toMatch(/^quality .* if 7,100 subjects take part; there are at most 49,152 in 3 Vaults/m);
  expect(out).not.toContain('warning');
});

test.each([
  ['0.1', 'weak', 'weakened by noise: at epsilon 0.1 it needs about 7,100 subjects, and the size bands allow 3,072'],
  ['0.02', 'noise', 'mostly noise'],
])('epsilon %s in the smallest Vaults is %s at best', async (epsilon, atBest, said) => {
  const { out } = await resolve(TRAIN.replace('"0.1"', `"${epsilon}"`), '--vaults', '0,0,0', '-o', 'json');
  expect(JSON.parse(out)).toMatchObject({ forecast: { atBest }, warnings: [expect.stringContaining(said)] });
});

test.each([
  ['items: product_group', 'items: product_group, rounds: 3', 'kind items takes 1 to 2 rounds, not 3'],
  ['items: product_group', 'items: product_group, targetAuc: "0.8"', 'kind items takes no "targetAuc"'],
  [', items: product_group', '', 'kind items needs "items"'],
  ['product_group', 'spend', 'at least three buckets; spend is none'],
])('%s as %j is refused: %s', async (from, to, said) => {
  expect(await resolve(TRAIN.replace(from, to))).toMatchObject({ code: 1, err: expect.stringContaining(said) });
});

const scoringBy = (model: object) =>
  resolve(
    TRAIN.replace(
      /class: train[^]*(?=\n {2}privacy)/,
      `class: compute
  usage: marketing
  compute:
    domain: retail.purchase
    score: { model: ${JSON.stringify(model)} }
    output: { audience: { best: "0.1", expiresSeconds: 604800 } }`,
    ),
  );

const SPEND = { name: 'spend', kind: 'sum', attribute: 'total_spend', most: 800_000 };
const ONE_DAY = [{ attribute: 'purchase_day', from: '2017-06-30', until: '2017-07-01' }];

test.each([
  [[SPEND, SPEND], 'two features are named spend'],
  [[{ ...SPEND, most: 8_000_000 }], 'feature spend has most 8000000, above the bound 1000000'],
  [[{ ...SPEND, most: 0 }], 'most'],
  [[{ ...SPEND, attribute: undefined }], 'feature spend is of kind sum, which needs an attribute'],
  [[{ ...SPEND, attribute: 'age_group' }], 'NotMeasurable'],
  [[{ name: 'away', kind: 'recency', most: 181 }], 'feature away is of kind recency, which needs one range of days'],
  [[{ ...SPEND, where: ONE_DAY }], 'GranularityExceeded'],
])('a model with the features %j is refused: %s', async (features, said) => {
  const scoring = await scoringBy({ kind: 'items', features, parameters: features.map(() => 1) });
  expect(scoring).toMatchObject({ code: 1, err: expect.stringContaining(said) });
});

test.each([
  ['logistic', [0, 0, 4096], /^$/],
  ['logistic', [0, 0], /need 3 parameters, not 2/],
  ['logistic', [0, 0, 2e6], /parameters\[2\] is 2000000, beyond the bound/],
  ['trees', [0, 0], /one parameter and 14 for each tree, not 2/],
  ['trees', Array.from({ length: 15 }, () => 1), /tree 0 splits on a feature that is not among the 1 given/],
  ['items', [1, 2], /need 1 parameters, not 2/],
])('scoring by %s with parameters %j says %s', async (kind, parameters, said) => {
  const features = [{ name: 'records', kind: 'count', most: 9 }];
  expect((await scoringBy({ kind, features, parameters })).err).toMatch(said);
});
