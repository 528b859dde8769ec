import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { withTableFile } from '@scs/client/tables';
import { readMapping } from '../../import/mapping.ts';
import { symphony } from '../../testing/cli.ts';

const folder = await mkdtemp(join(tmpdir(), 'scs-check-'));
afterAll(() => rm(folder, { recursive: true }));
const CATALOGUE = join(import.meta.dirname, '../../../../examples/retail/catalogue.yaml');
const put = async (name: string, content: string | Buffer): Promise<string> => {
  await writeFile(join(folder, name), content);
  return join(folder, name);
};
const check = (path: string, more = ['--table', 'retail.purchase']) =>
  symphony(['table', 'check', path, '--catalogue', CATALOGUE, ...more]);

test('the proposal is an entry of spec.sources', async () => {
  const text =
    'Kasse 3\nBeleg;Pos;Kunde;Datum;Ware;Preis;Notiz\n1;1;Jürgen ;01.03.2024;TEAS;1.012,50;x\n1;2;Jürgen;01.03.2024;NULL;4,99;\n';
  const path = await put('a.csv', Buffer.from(text, 'latin1'));
  expect((await check(path)).err).toMatch(/not in the encoding utf-8.*--encoding, such as windows-1252/);
  const { out } = await check(path, ['--table', 'retail.purchase', '--encoding', 'windows-1252']);
  expect(out).toMatch(
    /keyWith: \[Pos\].*Jürgen +101250 +TEAS +2024-03-01.*499 +\(missing\).*not read: Notiz.*2 of 2 rows map/s,
  );
  const entry = /sources:\n(.*?)\n\n/s.exec(out)![1]!;
  const by = async (source: string) => check(path, ['--source', await put('source.yaml', source)]);
  expect(await by(entry)).toMatchObject({ code: 0, out: out.slice(out.indexOf('\nThe first records')) });
  expect((await by(entry.replace('keyWith: [Pos]', ''))).err).toContain('KeyNotUnique');
  expect((await by(entry.replace('scale', 'scael'))).err).toMatch(/there is no field .*scael/);
});

test('all that a check printed serves as a mapping, and so do its parts', async () => {
  const { out } = await check(await put('c.csv', 'Customer,Price\nann,4.50\n'));
  const mapping = { subject: 'Customer', unmatched: 'refuse', attributes: [expect.objectContaining({ scale: 2 })] };
  const whole = await readMapping(await put('printed.txt', out));
  expect([whole.domain, JSON.parse(whole.json)]).toEqual(['retail.purchase', mapping]);
  for (const given of ['{"subject":"id"}', 'subject: id', await put('m.yaml', 'mapping:\n  subject: id\n')])
    expect(await readMapping(given)).toMatchObject({ json: '{"subject":"id"}' });
});

test('a table file needs no mapping, and the check names what would vanish', async () => {
  const table = await put(
    'lab.yaml',
    'table: lab.result\nrows: one-per-subject\ncolumns:\n  cause: [respiratory]\n  level: { type: decimal, places: 1, range: [0, 5] }\n  died: boolean\n  seen: timestamp\n  visits: integer\n',
  );
  const catalogue = await put(
    'catalogue.json',
    JSON.stringify(withTableFile(await readFile(table, 'utf8'), table, 'Invalid')),
  );
  const run = async (text: string, ...more: string[]) =>
    symphony(['table', 'check', await put('d.csv', text), '--catalogue', catalogue, '--subject', 'nr', ...more]);
  const text = 'Nr;Cause;Level;Died;Seen\n1;respi_ratory;7,25;yes;2024-03-01 21:30\n';
  expect((await run(text)).out).toMatch(/1 +respi_ratory +true +7.3 +2024-03-01 21:30:00\n/);
  expect(JSON.parse((await run(text, '-o', 'json')).out)).toMatchObject({
    findings: [
      { column: 'cause', kind: 'NotListed', rows: 1, commonest: [{ value: 'respi_ratory', near: 'respiratory' }] },
      { column: 'level', kind: 'OutOfRange', commonest: [{ value: '7.3' }] },
      { column: 'level', kind: 'TooPrecise', commonest: [{ value: '7,25' }] },
    ],
  });
  expect((await run('nr,visits\n1,True\n')).err).toContain('make the column a boolean');
  expect((await run('nr,visits\n1,2\n1,3\n')).err).toContain('row 2: an earlier row has this subject');
});

test('C4: the proposal for an export of consents is an entry of spec.sources', async () => {
  const path = join(import.meta.dirname, '../../../../examples/deliveries/klaviyo/profiles.csv');
  const { out } = await symphony(['table', 'check', path, '--consents']);
  expect(out).toMatch(/kind: email.*marketing: 1 revoked\n +marketing: 2 granted.*3 of 3 decisions map/s);
  const entry = /sources:\n(.*?)\n\n/s.exec(out)![1]!;
  const by = async (source: string) => check(path, ['--source', await put('source.yaml', source)]);
  expect(await by(entry)).toMatchObject({ code: 0, out: out.slice(out.indexOf('\nThe first decisions')) });
  expect((await by(entry.replace(/.*ignored.*/, ''))).err).toContain('column Email Marketing Consent, row 4');
});

test('C4: the check finds an objection in the last row, and lists the columns that it does not use', async () => {
  const rows = Array.from({ length: 2000 }, (_, i) => `${i},yes,${i === 1999 ? 'x' : ''},Rome,2025-05-06T10:00:00Z`);
  const path = await put('late.csv', ['MRN,Research consent,Withdrawn,City,Updated at', ...rows].join('\n'));
  const { out } = await symphony(['table', 'check', path, '--consents']);
  expect(out).toMatch(/analytics: 1 revoked\n +analytics: 1999 granted.*not used:\n +City\n/s);

  const entry = /sources:\n(.*?)\n\n/s.exec(out)![1]!;
  const without = await check(path, ['--source', await put('source.yaml', entry.replace(/.*objections.*/, ''))]);
  expect(without.out).toMatch(/Does Withdrawn hold objections\?.*not used:\n +Withdrawn, City\n/s);
});

test('C4: a switch of unknown meaning holds back the grants, until the owner has answered', async () => {
  const rows = ['1,yes,0', '2,yes,1', '3,no,0'].map((row) => `${row},2025-05-06T10:00:00Z`);
  const path = await put('frozen.csv', ['MRN,Consent,Frozen,Updated at', ...rows].join('\n'));
  const { code, out } = await symphony(['table', 'check', path, '--consents']);
  expect([code, out]).toEqual([1, expect.stringMatching(/the column Frozen is not known.*In all:\n.*1 revoked\n\n/s)]);

  const answer = `${/Then write (.*)\./.exec(out)![1]}\n    objections: [{ column: Frozen, is: ['1'] }]`;
  const entry = /sources:\n(.*?)\n\n/s.exec(out)![1]!.replace('granted: []', answer.replace('\n', '\n  '));
  expect(await check(path, ['--source', await put('source.yaml', entry)])).toMatchObject({
    code: 0,
    out: expect.stringMatching(/1 granted\n +marketing: 2 revoked/),
  });
});

test.each([
  ['MRN', []],
  ['Fall', ['--subject', 'Fall']],
])('the consents of a column %s are checked', async (heading, more) => {
  const path = await put('crm.csv', `${heading},Consent,Updated at\n3004,yes,2025-05-06T10:00:00Z\n`);
  const { code, out, err } = await symphony(['table', 'check', path, '--consents', ...more]);
  expect([code, out], err).toEqual([0, expect.stringContaining(`subject: ${heading}\n`)]);
  expect(out).not.toContain('Which column names the person?');
});

test('the advice for a mapping of consents works', async () => {
  const args = ['table', 'check', await put('crm.csv', 'MRN,Consent,At\n3004,yes,2025-05-06T10:00:00Z\n')];
  const mapping = "{ subject: MRN, usages: [{ usage: analytics }], state: Consent, granted: ['yes'], time: [At] }";
  const { err } = await symphony([...args, '--consents', '--mapping', mapping]);
  const advised = /mapping to ([^.]+)/.exec(err)![1]!.split(' ');
  expect(await symphony([...args, ...advised, mapping])).toMatchObject({ code: 0, err: '' });
});

test("a table file's only table needs no --table, also beside the tables of a group", async () => {
  const genesis = await put('genesis.bin', Buffer.from(encodeGenesis(aGenesis())));
  const table = await put('ward.yaml', 'table: ward.stay\ncolumns: { urgent: boolean }');
  const args = ['table', 'check', await put('april.csv', 'MRN,urgent\n7,yes\n'), '--catalogue', table];
  const { code, out, err } = await symphony([...args, '--genesis', genesis]);
  expect([code, out], err).toEqual([0, expect.stringContaining('domain: ward.stay')]);
});

test('what the rows leave open is asked, and a file that would be refused ends with 1', async () => {
  const { code, out, err } = await check(await put('b.csv', 'Customer ID,Date\nann,01/03/2024\n,02/03/2024\n'));
  expect(out).not.toContain('dateFormat');
  expect(err).toMatch(/Column Date has no date that tells[^]+day comes first.*dateFormat: "%d\/%m\/%Y"/);
  expect([code, err]).toEqual([1, expect.stringContaining('column Customer ID, row 2')]);
  expect((await check(join(folder, 'none.csv'))).err).toContain('FileMissing');
});

test.each(['snappy', 'zstd', 'gzip'])('Parquet, packed by %s', async (codec) => {
  const path = join(folder, 'a.parquet');
  const database = await DuckDBInstance.create();
  const select = "SELECT 45 AS household_id, TIMESTAMP '2024-03-01 23:00:00' AS sold, 4.99 AS price, [1] AS tags";
  await (await database.connect()).run(`COPY (${select}) TO '${path}' (COMPRESSION ${codec})`);
  database.closeSync();
  expect((await check(path)).out).toMatch(/45 +499 +2024-03-01/);
});
