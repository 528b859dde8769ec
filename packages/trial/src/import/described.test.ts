import { expect, test } from 'vitest';
import { Mentions } from '../names/mentions.ts';
import { aFile, catalogueOf } from '../testing/tables.ts';
import { isUnasked, isUndescribed } from './described.ts';

const catalogue = catalogueOf('table: eu.shop.sale\ncolumns: { x: integer }', 'table: visit\ncolumns: { y: integer }');

test.each([
  ['other', 'north/main', true],
  ['sale', 'north/main', false],
  ['other', 'south/main', false],
])('%s is undescribed if visit is in %s: %s', (name, vault, is) => {
  const file = aFile(`${name}(x)`);
  expect(isUndescribed(catalogue, file, [file, aFile('sale(x)'), aFile('visit(y)', { vault })])).toBe(is);
});

test.each([
  ['visit', 'sale', true, false, true],
  ['sale', 'sale', true, false, false],
  ['other', 'sale', true, false, false],
  ['visit', 'other', true, false, false],
  ['visit', 'sale', false, false, false],
  ['visit', 'sale', true, true, false],
])('%s beside FROM %s (selective: %s, only file: %s) is unasked: %s', (name, asked, isSelective, isOnly, is) =>
  expect(isUnasked(catalogue, aFile(`${name}(x)`, { isOnly }), new Mentions(`FROM ${asked}`, isSelective))).toBe(is),
);
