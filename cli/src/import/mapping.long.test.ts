/** `try`, `table new` and `table check` take the settings that they advise, and agree. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { Mapping } from '@scs/protocol/resources';
import { symphony } from '../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-mapping-'));
afterAll(() => rmSync(folder, { recursive: true }));
const put = (name: string, text: string, into = folder): string => {
  writeFileSync(join(into, name), text);
  return join(into, name);
};
const lines = (header: string, row: (i: number) => string, count = 600): string =>
  [header, ...Array.from({ length: count }, (_, i) => row(i))].join('\n');
const tried = async (path: string, value: string, ...more: string[]) => {
  const { out, err } = await symphony([
    'try',
    '--data',
    path,
    '--budget',
    '90%',
    '-o',
    'json',
    ...more,
    `SELECT ${value} FROM t`,
  ]);
  return { err, truth: Number(/"truth": ?([-\d.]+)/.exec(out)?.[1]) };
};

describe('one reader', { timeout: 120_000 }, () => {
  test.each<[string, string, string, number]>([
    ['a code', lines('id,a', (i) => `${i},${[-99, 20, 21][i % 3]}`), 'avg(a)', 20.5],
    ['a limit', lines('id,a', (i) => `${i},${i % 2 ? '<5' : 7}`), 'avg(a)', 6],
    ['zeros', lines('id,a', (i) => `${i},${i % 2 ? '1.5' : '1.50'}`), 'avg(a)', 1.5],
    ['a century', lines('id,a', (i) => `${i},2/22/68`), "count(*) FILTER (WHERE a = '1968-02-22')", 600],
    ['deleted rows', lines('id,_deleted', (i) => `${i},${i < 100}`), 'count(*)', 500],
    ['units', lines('id,a\n,kg', (i) => `${i},${i % 2}`), 'avg(a)', 0.5],
  ])('the advice on %s works as it is printed', async (_, text, value, truth) => {
    const path = put('t.csv', text);
    const [, advice = ''] = /mapping '?((?:attributes|where): \[.*\])/.exec((await tried(path, value)).err) ?? [];
    const followed = await tried(path, value, '--mapping', advice);
    expect(followed.truth, followed.err).toBe(truth);
  });

  test.each<[string, string, string]>([
    ['a row of totals', `${lines('id,a', (i) => `${i},${i % 2}`)}\nTotal,300`, '{ missing: [Total], unmatched: skip }'],
    [
      'corrections',
      lines('id,k,a', (i) => `${i % 600},x,${i < 600 ? 5 : i % 2}`, 1200),
      't.csv={ key: k, changed: replace }',
    ],
    ["R's row names", lines('"id"\t"a"', (i) => `"${i}"\t${i}\t${i % 2}`), '{}'],
    ["Qualtrics' headers", lines('id,a\nWho,How many?\n"{""ImportId"":""id""}",', (i) => `${i},${i % 2}`), '{}'],
  ])('a file with %s has its true mean', async (_, text, mapping) => {
    const { truth, err } = await tried(put('t.csv', text), 'avg(a)', '--mapping', mapping);
    expect(truth, err).toBe(0.5);
  });

  test.each([
    ['other.csv=subject: id', 'A mapping is for other.csv'],
    ['where: [{ column: b, is: [x] }]', 'names the column b'],
    ['timezone: UTC', 'there is no field timezone'],
  ])('the setting %s, which would do nothing, is refused', async (mapping, message) => {
    expect((await tried(put('t.csv', 'id,a\n1,2'), 'count(*)', '--mapping', mapping)).err).toContain(message);
  });

  test('subjects that two tables spell differently are counted', async () => {
    const vault = mkdtempSync(join(folder, 'clinic-'));
    put(
      't.csv',
      lines('patient_id,a', (i) => `${String(i + 1).padStart(3, '0')},1`),
      vault,
    );
    put(
      'lab.csv',
      lines('patient_id,b', (i) => `${i + 1},1`),
      vault,
    );
    expect((await tried(vault, 'count(*) FROM lab; SELECT count(*)')).err).toContain(
      '99 subjects differ only in zeros',
    );
  });

  test('the check proposes the mapping that table new prints, and takes it', async () => {
    const row = (i: number): string =>
      `${i};p${i}@example.org;${i === 1400 ? '.' : i % 50};1.${100 + (i % 800)};01/12/2024;25/12/2024;1;0;x`;
    const path = put('t.csv', lines('id;email;a;b;c;d;e___9;e____9;結果', row, 1500));
    const made = await symphony(['table', 'new', 's.t', '--from', path, '--subject', 'id']);
    const printed = made.err.trim().split('\n').at(-1) ?? '';
    const check = async (...more: string[]) => {
      const { out } = await symphony([
        'table',
        'check',
        path,
        '--catalogue',
        put('t.yaml', made.out),
        '-o',
        'json',
        ...more,
      ]);
      return JSON.parse(out) as { mapping: Mapping };
    };
    const { subject, attributes } = Mapping.parse(JSON.parse(printed));
    for (const checked of [await check(), await check('--source', put('mapping.json', printed))]) {
      expect(checked).toMatchObject({ rows: 1500, unread: ['email'], findings: [], mapping: { subject } });
      expect(new Set(checked.mapping.attributes)).toEqual(new Set(attributes));
    }
  });

  test('the check knows tables whose rows name nobody, and refuses a mark of deletion', async () => {
    const table = put('shop.yaml', 'table: shop\nrows: without-people\nkey: nr\ncolumns: { nr: integer, town: text }');
    const check = (text: string) => symphony(['table', 'check', put('shop.csv', text), '--catalogue', table]);
    expect(await check('id,nr,town,is_deleted\n7,1,Ulm,0\n8,2,Ys,1')).toMatchObject({
      code: 1,
      out: expect.stringContaining('2 of 2 rows map'),
      err: expect.stringContaining('mark deleted rows'),
    });
    expect((await check('nr,town\n1,Ulm\n1,Ys')).err).toMatch(/column nr, row 2.*KeyNotUnique/);
  });
});
