import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { symphony } from '../testing/cli.ts';
import { readCatalogue } from './catalogue-file.ts';

const example = (file: string): string => join(import.meta.dirname, '../../../examples', file);
const DEMO = example('demo/catalogue.yaml');
const LOYALTY = example('governance/add-domain.yaml');

const folder = mkdtempSync(join(tmpdir(), 'scs-tables-'));
afterAll(() => rmSync(folder, { recursive: true }));
const written = (name: string, content: string | Uint8Array): string => {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
};
const demo = readCatalogue(readFileSync(DEMO, 'utf8'), DEMO, 'CatalogueInvalid');
const inGroup = ['--genesis', written('genesis.bin', encodeGenesis(aGenesis({ catalogue: demo })))];
const visits = written('visit.yaml', 'table: visit\ncolumns: { shop: [north, south] }');

test.each([
  ['stands alone without a group', [visits], ['visit']],
  ["adds to a group's tables", [LOYALTY, ...inGroup], ['retail.loyalty', 'retail.purchase']],
  [
    "replaces a group's tables if it describes the root",
    [written('whole.yaml', `table: global\n---\n${readFileSync(visits, 'utf8')}`), ...inGroup],
    ['visit'],
  ],
])('a table file in --catalogue %s', async (_what, options, names) => {
  const { out, err } = await symphony(['tables', '-o', 'json', '--catalogue', ...options]);
  const { tables } = JSON.parse(out || '{}') as { tables?: { name: string }[] };
  expect(tables?.map(({ name }) => name).toSorted(), err).toEqual(names);
});

test('propose names the line of a fault in a table file', async () => {
  const input = 'table: visit\ncolumns:\n  paid: number';
  const { err } = await symphony(['group', 'propose', 'p', '--reason', 'Why', '--dry-run', '-f', '-', ...inGroup], {
    input,
  });
  expect(err).toContain('at visit.paid, line 3');
});

const inLoyalty = { domain: 'retail.loyalty', state: 'active', description: '' };
const tier = { ...inLoyalty, name: 'loyalty.tier', type: 'integer', directlyQueryable: true };
const derivation = { kind: 'aggregate', from: tier.name, unit: 'number' };
const spend = { ...inLoyalty, name: 'spend', derivation, granularity: {}, groupable: false };
test.each([
  [[], 'SQL will see no table retail.loyalty'],
  [[{ kind: 'addQuery', attribute: spend }], 'retail.purchase has a column spend already; a table file'],
])('single changes that miss their aim lead to the table file: %#', async (more, sentence) => {
  const changes = [
    { kind: 'addDomain', domain: { name: 'retail.loyalty', parent: 'retail', overlapBound: 3, description: '' } },
    { kind: 'addCanonical', attribute: tier },
    ...more,
  ];
  const input = JSON.stringify({ kind: 'catalogue', changes });
  const { err } = await symphony(['group', 'propose', 'p', '--reason', 'Why', '--dry-run', '-f', '-', ...inGroup], {
    input,
  });
  expect(err).toContain(sentence);
  expect(err).not.toContain('comes next');
});

test.each([
  [['new', 'catalogue']],
  [['table', 'check', visits]],
  [['table', 'check', visits, '--table', 'visit', ...inGroup]],
])('a command that lacks a table leads to table new: %#', async (args) =>
  expect((await symphony(args)).err).toContain('kubectl symphony table new NAME --from FILE'),
);

const NEWER = written(
  'newer.yaml',
  `table: sale
columns:
  coupon: { values: ["", SPRING], collation: en_US, nullable: false }
  paid: { type: timestamp, timeZone: Asia/Tokyo }
  month: { type: date, period: month }
  product: { type: text, common: [tea], sqlType: citext }
  invoice_no: { type: text, key: true }
  name: { type: text, key: true }
  shop: [north]`,
);
const OLDER = written(
  'older.yaml',
  `table: sale
columns: { coupon: [SPRING], paid: timestamp, month: date, product: text, invoice_no: key, name: text, shop: [north] }`,
);
const genesisAt = (protocolVersion: number): string =>
  written('versioned.bin', encodeGenesis(aGenesis({ protocolVersion })));

test('a file that was voted below version 8 tells the digest that it got then', async () => {
  const shown = (file: string) => symphony(['group', 'genesis', 'show', genesisAt(7), '--catalogue', file]);
  expect((await shown(NEWER)).err).toContain(`the semantic version is ${(await shown(OLDER)).out.trim()}.`);
});
