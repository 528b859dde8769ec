/** C5: the demo's Vaults go on without a command when the examples' votes add tables beside theirs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { onlyTightens } from '@scs/protocol/catalogue';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { readCatalogue, votedCatalogue } from './catalogue-file.ts';

const example = (path: string): string => join(import.meta.dirname, '../../../examples', path);
const DEMO = example('demo/catalogue.yaml');
const catalogue = readCatalogue(readFileSync(DEMO, 'utf8'), DEMO, 'Invalid');

test.each([
  'campaign-lift/catalogue-change.yaml',
  'governance/add-domain.yaml',
  'hospitals/tables.yaml',
  'promotion/table.yaml',
  'publisher/tables.yaml',
  'receipts/table.yaml',
  'shop/tables.yaml',
])('the vote for %s takes nothing from retail.purchase', async (file) => {
  const voted = await votedCatalogue(anInvocation({}, { texts: () => [example(file)] }), aGenesis({ catalogue }));
  const added = voted.domains.at(-1)!.name;
  expect(onlyTightens(catalogue, voted, ['retail.purchase'])).toBe(true);
  expect(onlyTightens(catalogue, voted, [added])).toBe(false);
});
