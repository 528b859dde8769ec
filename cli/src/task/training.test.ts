/** Tests `resolve` on examples/propensity, unchanged and with common mistakes. */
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

const TRAIN = example('propensity/train.yaml');
const MODEL = /model:\n[^]*(?=\n {2}privacy)/;
const resolve = (input: string, ...args: string[]) =>
  symphony(['resolve', '-f', '-', '--genesis', genesis, ...args], { input });

test('the example shows its features, its label and the subjects that it needs', async () => {
  const { out, err } = await resolve(TRAIN, '--vaults', '1,1,1');
  expect(err).toBe('');
  expect(out).toMatch(
    /^feature +days_away: recency of purchase.day [^]*^label +yes with a record where purchase.coupon in \(campaign\)/m,
  );
  expect(out).toMatch(/^quality .* if 6,700 subjects take part; there are at most 49,152 in 3 Vaults/m);
  expect(out).not.toContain('warning');
});

test.each([
  ['0.1', 'weak', 'weakened by noise: at epsilon 0.1 it needs about 6,700 subjects, and the size bands allow 3,072'],
  ['0.02', 'noise', 'mostly noise'],
])('epsilon %s in the smallest Vaults is %s at best', async (epsilon, atBest, said) => {
  const { out } = await resolve(
    TRAIN.replace(/epsilon: .*/, `epsilon: "${epsilon}"`),
    '--vaults',
    '0,0,0',
    '-o',
    'json',
  );
  expect(JSON.parse(out)).toMatchObject({ forecast: { atBest }, warnings: [expect.stringContaining(said)] });
});

test('the items are the named buckets of their attribute', async () => {
  const { out } = await resolve(TRAIN.replace(MODEL, 'model: { kind: items, items: product_group }'));
  expect(out).toMatch(/^items +coffee, tea, cheese, soft_drinks, beer$/m);
});

test.each<[string | RegExp, string, string]>([
  [/from: .2017-07-01./, 'from: "2017-06-30"', 'feature redemptions reads the records that make the label'],
  [/ {6}label:[^]*(?=\n {2}privacy)/, '', 'kind logistic needs "label"'],
  [/where:(\n.*\n.*)(?=\n {2}privacy)/, 'where:$1\n        known:$1', 'every label would be yes'],
  ['name: coffees', 'name: visits', 'two features are named visits'],
  ['most: 800000', 'most: 8000000', 'feature spend has most 8000000, above the bound 1000000'],
  ['most: 800000', 'most: 0', 'most'],
  ['attribute: total_spend, ', '', 'feature spend is of kind sum, which needs an attribute'],
  ['total_spend', 'age_group', 'NotMeasurable'],
  ['recency, where: [*half]', 'recency', 'feature days_away is of kind recency, which needs one range of days'],
  ['2017-06-01', '2017-06-30', 'GranularityExceeded'],
  ['kind: logistic', 'kind: trees\n      rounds: 2', 'kind trees takes 3 to 16 rounds, not 2'],
  ['kind: logistic', 'kind: logistic\n      rounds: 1\n      targetAuc: "0.8"', 'targetAuc can save no round'],
  ['kind: logistic', 'kind: items', 'kind items takes no "features"'],
  [MODEL, 'model: { kind: items, items: spend }', 'at least three buckets; spend is none'],
])('%s as %j is refused: %s', async (from, to, said) => {
  expect(await resolve(TRAIN.replace(from, to))).toMatchObject({ code: 1, err: expect.stringContaining(said) });
});

test.each([
  ['logistic', [0, 0, 4096], /^$/],
  ['logistic', [0, 0], /need 3 parameters, not 2/],
  ['logistic', [0, 0, 2e6], /parameters\[2\] is 2000000, beyond the bound/],
  ['trees', [0, 0], /one parameter and 14 for each tree, not 2/],
  ['trees', Array.from({ length: 15 }, () => 1), /tree 0 splits on a feature that is not among the 1 given/],
  ['items', [1, 2], /need 1 parameters, not 2/],
])('scoring by %s with parameters %j says %s', async (kind, parameters, said) => {
  const model = JSON.stringify({ kind, features: [{ name: 'records', kind: 'count', most: 9 }], parameters });
  expect(
    (await resolve(example('propensity/audience.yaml').replace('file: model.json', `model: ${model}`))).err,
  ).toMatch(said);
});
