import { expect, test } from 'vitest';
import { tableColumns } from '../names/headings.ts';
import { Mentions } from '../names/mentions.ts';
import { aFile } from '../testing/tables.ts';
import { columnNeed } from './needed-columns.ts';

const settings = { attributes: [{ column: 'mapped', attribute: 'mapped', values: [] }] };
const ALWAYS = 'subject, currency, is_deleted, dose_unit, valueuoms, mapped';
const columns = tableColumns([aFile(`t(${ALWAYS}, weight, community)`, { settings })]);

test.each([
  ['count(*)', ''],
  ['weight', ', weight'],
  ['weigth', ', weight'],
  ['*', ', weight, community'],
])('SELECT %s needs the qualifying columns%s', (list, more) =>
  expect(
    columns
      .filter(columnNeed(columns, new Mentions(`SELECT ${list} FROM t`, true)))
      .map(({ name }) => name)
      .join(', '),
  ).toBe(ALWAYS + more),
);
