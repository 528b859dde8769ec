import { afterAll, expect, test } from 'vitest';
import type { DatabaseTable } from '../files/declarations.ts';
import { Scratch } from '../files/scratch.ts';
import { aCopiedTable, declaring, series } from '../testing/tables.ts';
import { VAULT, type Candidate } from './candidates.ts';
import { findSchema } from './schema.ts';

const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

/** Spaces separate the rows. The column `who` names the person. */
type Given = [layout: string, rows: string, keys?: Partial<DatabaseTable>];
const namesOf = (columns: readonly Candidate[]) => columns.map(({ name }) => name).join();
/** Writes each table as its [key], and its links with their matches. `=>` leads to its owner. */
const schemaOf = async (given: Given[]): Promise<string> => {
  const copied = given.map(([layout, text, keys]) => {
    const rows = text.split(' ').map((row) => `('v',${row})`);
    const table = aCopiedTable(layout, keys && declaring(keys), rows.length);
    return {
      ...table,
      subject: table.columns.find(({ name }) => name === 'who'),
      rows: `(FROM (VALUES ${rows.join()}) t(${VAULT},${namesOf(table.columns)}))`,
    };
  });
  const tables = await findSchema(scratch, copied, ({ name }) => name === 'joined');
  return tables
    .map(({ key, links, unmatched, owner }) =>
      [
        `[${namesOf(key)}]`,
        ...[...links, ...unmatched].map(
          (link) => `${namesOf(link.columns)}${link === owner ? '=>' : '->'}${link.target.name}:${link.matched}`,
        ),
      ].join(' '),
    )
    .join('; ');
};
const VISIT: Given = ['visit(id, who)', '1,7 2,8'];
const WARD: Given = ['ward(id)', '1 2'];
const referring = (column: string, table: string, to = 'id') => ({
  foreignKeys: [{ columns: [column], table, to: [to] }],
  origins: new Map([[column, `${table}.${to}`]]),
});

test.each<[string, Given[], string]>([
  [
    'a chain',
    [VISIT, ['lab(id, visit_id)', '5,1 6,3'], ['flag(lab_id)', '5 5']],
    '[id]; [id] visit_id=>visit:1; [] lab_id=>lab:2',
  ],
  [
    'roles and joins',
    [WARD, ['stay(who, first_ward_id, joined, age)', '7,1,2,1']],
    '[id]; [] first_ward_id->ward:1 joined->ward:1',
  ],
  ['no match', [WARD, ['stay(who, ward_id)', '7,3']], '[id]; [] ward_id->ward:0'],
  [
    'the owner with most matches',
    [VISIT, ['bill(id, who)', '1,7 2,8'], ['lab(visit_id, bill_id)', '1,1 3,2']],
    '[id]; [id]; [] bill_id=>bill:2 visit_id->visit:1',
  ],
  [
    'a declared owner',
    [VISIT, ['bill(id, who)', '1,7'], ['lab(visit_id, paid)', '1,1 2,3', referring('paid', 'bill')]],
    '[id]; [id]; [] paid=>bill:1 visit_id->visit:2',
  ],
  [
    'a declaration against a name',
    [WARD, ['room(id)', '1'], ['stay(who, ward_id)', '7,1 7,2', referring('ward_id', 'room')]],
    '[id]; [id]; [] ward_id->room:1',
  ],
  [
    'a foreign key in the other direction',
    [
      ['ward(id, boss)', '1,1', referring('boss', 'room')],
      ['room(id, ward_id)', '1,1'],
    ],
    '[id] boss->room:1; [id]',
  ],
  [
    'a composite key',
    [
      ['stay(who, seq)', '7,1 7,2 8,1'],
      ['lab(who, seq)', '7,2 7,2 8,2'],
    ],
    '[who,seq]; [] who,seq->stay:2',
  ],
  [
    'the key that others name',
    [
      ['ward(id, ward_code)', '1,5'],
      ['stay(who, ward_code)', '7,5 8,5'],
    ],
    '[ward_code]; [] ward_code->ward:2',
  ],
  ['one stray in 20', [VISIT, ['lab(who, visit_id)', `${'7,1 '.repeat(19)}7,2`]], '[id]; [] visit_id->visit:20'],
  ['one stray in 19', [VISIT, ['lab(who, visit_id)', `${'7,1 '.repeat(18)}7,2`]], '[id]; []'],
  ['a link among own rows', [['visit(id, who, prior_visit_id)', '1,7,1']], '[id]'],
  ['a hierarchy', [['ward(id, parent_ward_id)', '1,1 2,1']], '[id] parent_ward_id->ward:2'],
  ['one repeat in 100', [['ward(id)', series(100, (i) => i % 99).join(' ')]], '[id]'],
  ['one repeat in 99', [['ward(id)', series(99, (i) => i % 98).join(' ')]], '[]'],
  ['a repeat among people', [['visit(id, who)', series(100, (i) => `${i % 99},7`).join(' ')]], '[]'],
  [
    'a repeat among owned rows',
    [VISIT, ['lab(id, visit_id)', series(100, (i) => `${i % 99},1`).join(' ')]],
    '[id]; [] visit_id=>visit:100',
  ],
  [
    'leading columns',
    [
      ['t(a, b)', '1,1 2,1'],
      ['u(c, d, f)', '1,1,1 1,1,2'],
    ],
    '[a]; [c,d,f]',
  ],
])('%s', async (_, given, schema) => expect(await schemaOf(given)).toBe(schema));

test.each<[string, Given[]]>([
  ['NoSubjectColumn', [VISIT, ['lab(visit_id)', '3 3']]],
  ['NoSubjectColumn', [VISIT, ['lab(during)', '3', referring('during', 'visit')]]],
  [
    'KeyNotUnique',
    [
      ['visit(id, who)', '1,7 1,8'],
      ['lab(visit_id)', '1'],
    ],
  ],
])('a broken link to people is refused as %s', (code, given) =>
  expect(schemaOf(given)).rejects.toMatchObject({ code }),
);
