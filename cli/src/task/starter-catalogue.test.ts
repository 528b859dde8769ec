/** The retail starter catalogue is valid, and each example resolves (rules S1, S2, S4, S5, T1). */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { lineageOf, type Catalogue } from '@scs/protocol/catalogue';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { readCatalogue } from '../genesis/catalogue-file.ts';
import { symphony } from '../testing/cli.ts';
import { catalogueProblem } from '@scs/protocol/testing/catalogue-problem.ts';

const examples = join(import.meta.dirname, '../../../examples');
const read = (file: string): string => readFileSync(join(examples, file), 'utf8');
const catalogueIn = (file: string): Catalogue => readCatalogue(read(file), file, 'Invalid');
const starter = catalogueIn('retail/catalogue.yaml');

test.each(['retail/catalogue.yaml', 'demo/catalogue.yaml'])('%s is sound', (file) =>
  expect(catalogueProblem(catalogueIn(file))).toBeUndefined(),
);

const folder = mkdtempSync(join(tmpdir(), 'scs-catalogue-'));
afterAll(() => rmSync(folder, { recursive: true }));
const resolve = async (file: string, change: (text: string) => string = (text) => text) => {
  const genesis = join(folder, 'genesis.bin');
  const catalogue = join(folder, 'catalogue.yaml');
  writeFileSync(genesis, encodeGenesis(aGenesis()));
  writeFileSync(catalogue, change(read('retail/catalogue.yaml')));
  return symphony(['resolve', '-f', join(examples, file), '--genesis', genesis, '--catalogue', catalogue]);
};

describe("the overview's examples, with another catalogue than the genesis has", () => {
  test.each([
    ['retail/coffee-in-singapore.yaml', /retail\.receipt, for analytics.*\(50 times overlap.*^Tasks +1$/ms],
    ['retail/luckin-coupon.yaml', /retail\.receipt, for marketing.*^audience +kept by each Vault/ms],
    ['campaign/task.yaml', /retail\.purchase, for marketing.*^Tasks +1$/ms],
    ['campaign/spend.yaml', /retail\.purchase, for analytics.*^Tasks +1$/ms],
  ])('S5, T1: %s is one Task', async (file, shown) => {
    expect(await resolve(file)).toMatchObject({ code: 0, err: '', out: expect.stringMatching(shown) as string });
  });
  test('an unsound catalogue is named', async () => {
    const { code, err } = await resolve('retail/coffee-in-singapore.yaml', (text) =>
      text.replace('from: receipt.city', 'from: receipt.town'),
    );
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(
        /catalogue.yaml is not valid:\n✖ attribute city derives from receipt.town, which there is not\n +→ line \d+ \(CatalogueInvalid\)$/,
      ),
    ]);
  });
});

describe('The Complete Journey', () => {
  const copies = [...read('retail/complete-journey.sql').matchAll(/-- domain: (\S+)\n(COPY [^;]*;)/g)];
  const household = [
    ...read('retail/complete-journey.sql')
      .split('-- domain')[0]!
      .matchAll(/AS "([^"]+)"/g),
  ].map(([, name]) => name!);
  const columnsIn = (domain: string): string[] =>
    starter.canonicalAttributes
      .filter((a) => lineageOf(starter, domain).includes(a.domain))
      .map(({ name }) => name)
      .toSorted();
  test.each(copies.map(([, domain, sql]) => [domain!, sql!]))(
    '%s: every canonical attribute of the domain, and no other',
    (domain, sql) => {
      const own = [...sql.matchAll(/AS "([^"]+)"/g)].map(([, name]) => name!);
      expect([...own, ...household].toSorted()).toEqual(columnsIn(domain));
    },
  );
  test('purchases, households and campaigns are mapped; receipts are not in the data', () =>
    expect(copies.map(([, domain]) => domain)).toEqual(['retail.household', 'retail.purchase', 'retail.campaign']));
});
