import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { encodeGenesis } from '@scs/protocol/governance';
import { VaultSpec } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { withTableFile } from '@scs/client/tables';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-vault-new-'));
afterAll(() => rmSync(folder, { recursive: true }));
const genesis = join(folder, 'genesis.bin');
const catalogue = withTableFile(
  readFileSync('examples/shop/tables.yaml', 'utf8'),
  'shop',
  'Invalid',
  aGenesis().catalogue,
);
writeFileSync(genesis, encodeGenesis(aGenesis({ catalogue })));

const vaultNew = (words: string) =>
  symphony(['vault', 'new', ...words.split(' '), '--genesis', genesis, '--kubeconfig', devNull]);
const USUAL = 'shop -n alder --table retail.purchase --allow roastery';

test('the manifest names its actors, and has the smallest band that holds its people', async () => {
  const { out, err } = await vaultNew(`${USUAL} --people 16385 --disclose shop.product`);
  const { metadata, spec } = parse(out) as { metadata: unknown; spec: unknown };
  expect(metadata, err).toEqual({ name: 'shop', namespace: 'alder' });
  expect(VaultSpec.parse(spec)).toMatchObject({
    enterprise: 'alder',
    domains: [
      { name: 'retail.purchase', usages: ['analytics'], classes: ['query', 'train'] },
      { name: 'shop.product', disclosed: true },
    ],
    actors: ['roastery'],
    sizeBand: 2,
  });
  expect(out).toContain('sizeBand: 2 # up to 131072 people');
});

test.each([
  [USUAL.replace('shop', 'Shop'), "Give the Vault's name"],
  ['shop -n alder --allow roastery', 'Which table?'],
  ['shop -n alder --table retail.purchase', 'Who may ask?'],
  [USUAL.replace('alder', 'elm'), 'Give -n with one of alder, birch, cedar'],
  [`${USUAL} --allow roastry`, 'no submitter roastry. Did you mean roastery?'],
  [`${USUAL} --table visit`, 'has no table visit, but retail.purchase'],
  [`${USUAL} --table shop.product`, 'give --disclose shop.product'],
  [`${USUAL} --disclose shop.orders`, 'is a table of people'],
  [`${USUAL} --table shop.line`, 'Give --table shop.orders too'],
  [`${USUAL} --usage research`, '--usage takes'],
  [`${USUAL} --people 9000000`, 'holds at most 1048576 people'],
])('vault new %s says what to write', async (words, sentence) =>
  expect((await vaultNew(words)).err).toContain(sentence),
);
