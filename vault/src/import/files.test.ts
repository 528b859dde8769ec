/** Files and folders as systems write them: each is read right, or refused with cause and place. */
import { readdir } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { csvLayout, csvRows, ImportError, readTextChunks } from '@scs/ingest';
import { withTable } from '@scs/ingest/staging';
import { addDocument, listDocuments } from '../store/subjects/documents.ts';
import { DOMAIN, parquetOf, PRODUCER } from '../testing/a-store.ts';
import { aMapping, storeForFiles, type Given } from '../testing/files-for-test.ts';
import { checkRecords } from './check.ts';
import { importConsents, importRecords } from './import.ts';
import { importReports } from './report.ts';

const { store, put, load, loadFolders, held } = await storeForFiles();
const quiet = (): void => undefined;
const FILE = 'who,what\nann,tea\nzoë,café\n';
const BOTH = ['ann:tea', 'zoë:café'];
type Content = string | Uint8Array;

test.each<[string, Content, Given?]>([
  ['semicolons, and a title', `sep=;\nSales, March\n\n${FILE.replaceAll(',', ';')}`],
  ['tabs in UTF-16', Buffer.from(`\ufeff${FILE.replaceAll(',', '\t')}`, 'utf16le')],
  ['Latin-1', Buffer.from(FILE, 'latin1'), { csv: { encoding: 'latin1' } }],
  ['a byte order mark among files in Latin-1', `\ufeff${FILE}`, { csv: { encoding: 'latin1' } }],
  ['a mark of UTF-16 in the other byte order', Buffer.from(`\ufeff${FILE}`, 'utf16le').swap16()],
  ['UTF-16 without a mark', Buffer.from(FILE, 'utf16le'), { csv: { encoding: 'utf-16le' } }],
  ['gzip', gzipSync(FILE)],
  ['spaces, capitals and decomposed letters', 'Who, WHAT\n="ann", "tea"\nzoe\u0308\u00a0, cafe\u0301 \n'],
  ['unnamed and doubled columns', ',who,x,x,what,\n0,ann,5" nail,,tea,\n1,zoë,,,café,\n'],
  ['closing delimiters', 'who,what\nann,tea,\nzoë,café,\n'],
  ['two files joined', 'who,what\nann,tea\nwho,what\nzoë,café\n'],
  ['all line ends, empty rows and the end of DOS', 'who,what\r\nann,tea\r,\n\nzoë,café\x1a'],
  ['no header', 'ann|tea\nzoë|café', { csv: { columns: ['who', 'what'] } }],
])('CSV with %s', async (_, content, more) => {
  await load(content, more);
  expect(await held()).toEqual(BOTH);
  expect(await readdir(store.folders.incoming)).toEqual([]);
});

test.each<[string, Content, Given?]>([
  ['row 1: it has 3 cells and the header has 2', 'who,what\nSmith, John,\nann,tea\n'],
  ['row 2 (line 5): it has 1 cells', 'who,what\n\nann,"t\na"\nSmith\n'],
  ['column who, row 2 (line 5): expected a value', 'who,what\n\nann,"t\na"\n\\N,tea\n'],
  ['row 1: a quote is not closed', 'who,what\n"Smith,tea\n"ann",tea\n'],
  [
    'row 40001: it is not in the encoding utf-8',
    Buffer.from(`who,what\n${'ann,tea\n'.repeat(40_000)}zoë,tea\n`, 'latin1'),
  ],
  ['it is in UTF-8, not in windows-1252; leave out mapping.csv.encoding', FILE, { csv: { encoding: 'latin1' } }],
  ['it is in UTF-8, not in windows-1252', 'who,what\nann,café', { csv: { encoding: 'latin1' } }],
  ['UTF-16 without a byte order mark; name that in mapping.csv.encoding', Buffer.from(FILE, 'utf16le')],
  ['there is no encoding latin-0', FILE, { csv: { encoding: 'latin-0' } }],
  ['column what is missing; the file has who, item, delimited by ";"', 'who;item\nSmith;tea\n'],
  ['column what is there twice', 'who,what,what\nSmith,tea,jam\n'],
  ['the first line is taken as the header', 'Smith,tea\n'],
  ['no column is an attribute', FILE, { attributes: [] }],
  ['no row maps; column who, row 1', 'who,what\n,tea\n', { unmatched: 'skip' }],
  ['the month as %m', FILE, { attributes: [{ attribute: 'purchase.day', column: 'what', dateFormat: '%d.%M.%Y' }] }],
  ['Excel workbook', 'PK\x03\x04'],
  ['it is HTML', '<!DOCTYPE html>'],
  ['compressed by bzip2', 'BZh41AY&SY'],
  ['encrypted by PGP', '-----BEGIN PGP MESSAGE-----\n'],
  ['set format: jsonl', '{"who":"Smith"}'],
  ['gzip: it is cut short', gzipSync(FILE).subarray(0, 20)],
])('refused, without a value: %s', async (says, content, more) => {
  const error: unknown = await load(content, more).catch((thrown: unknown) => thrown);
  expect(String(error)).toContain(says);
  expect(String(error)).not.toContain('Smith');
  expect(await held()).toEqual([]);
});

if (LONG_RUN)
  test('whatever the text, the database gets the rows that the parser finds, or the same refusal', async () => {
    const cell = fc.constantFrom('a', 'a', 'é', '', ' ', '"b,""c"', '"\n"', '"\r\n"', ' "d"', 'e"', '#', '""');
    const row = fc
      .tuple(cell, cell, fc.constantFrom('\n', '\n', '\n', '\n', '\r\n', '\r', ',\n', ''))
      .map(([a, b, end]) => `${a},${b}${end}`);
    const refusal = (error: unknown) =>
      error instanceof ImportError ? error.message : expect.unreachable(String(error));
    for (const rows of await fc.sample(fc.array(row, { maxLength: 3 }), { seed: 2, numRuns: 100 })) {
      const path = await put('a.csv', `who,what\n${rows.join('')}`);
      const parse = async () => {
        const found: unknown[] = [];
        for await (const some of csvRows(path, await csvLayout(path, ['who'])))
          found.push(...some.map(({ cells }) => ({ c0: cells[0] || null, c1: cells[1] || null })));
        return found;
      };
      const wanted = {
        file: { path, format: 'csv' },
        name: '',
        rules: { expected: [{ name: '', from: 'who', kind: 'name', markers: [] }] },
      } as const;
      const read = withTable(store, wanted, quiet, ({ source }) =>
        store.database.read((sql) => sql.rows(`FROM ${source}`)),
      );
      expect(await read.catch(refusal), JSON.stringify(rows)).toEqual(await parse().catch(refusal));
    }
  });

test.each([
  ['code', 'it has more than 16384 columns'],
  ['the name of a long question', 'its line of names has more than 262144 bytes'],
  ['"a quoted name"', 'its line of names has more than 262144 bytes'],
])('a header of 100,000 names such as %s is not counted in part', async (name, said) => {
  const path = await put('wide.csv', `who${`,${name}`.repeat(100_000)}\nann\n`);
  await expect(csvLayout(path, [])).rejects.toThrow(said);
});

test('markers are missing values, and the report says what was changed', async () => {
  await load('who,what\nann ,\\N\nbob,NA\n');
  expect((await importReports(store)).at(-1)!.notes.join('\n')).toMatch(
    /no column for household.age, purchase.day.*\n.*what: 1 rows mark.*\n.*what: 1 rows have NA.*\n.*who: 1 rows lost spaces/,
  );
  await load('who,what\ncem,NULL\ndan,-99\n', { missing: ['-99'] });
  expect(await held()).toEqual(['ann:', 'bob:NA', 'cem:NULL', 'dan:']);
});

test('JSON Lines: keys in any order, inner objects, and numbers with all their digits', async () => {
  const lines = [
    '\ufeff{"what":"NaN tea","who":{"id":"ann"},"tags":[1]}\r\n\n',
    '{"who":{"id":12345678901234567890}, "what": NaN}\n',
    '{"who":{"id":7},"what":"a,\\"b\\nc"}',
  ];
  await load(gzipSync(lines.join('')), { subject: 'who.id' }, 'jsonl');
  expect(await held()).toEqual(['12345678901234567890:', '7:a,"b\nc', 'ann:NaN tea']);
});

test.each([
  ['line 3: it is no JSON object', '{"who":"ann","what":"tea"}\n\n{"who":"Smith","wh'],
  ['column what has lists', '{"who":"Smith","what":["tea"]}'],
  ['column who, row 2 (line 4): expected a value', '{"who":"ann","what":"tea"}\n\n\n{"what":"Smith"}'],
  ['JSON with a list', '[{"who":"Smith"}]'],
])('JSON Lines that are refused: %s', async (says, content) => {
  const error = String(await load(content, {}, 'jsonl').catch((thrown: unknown) => thrown));
  expect([error.includes(says), error.includes('Smith')], error).toEqual([true, false]);
});

if (LONG_RUN)
  test('whatever the JSON, its rows are stored or refused by a code', async () => {
    const row = fc.dictionary(fc.constantFrom('who', 'what', 'who.id', ''), fc.jsonValue({ maxDepth: 1 }));
    for (const rows of await fc.sample(fc.array(row, { maxLength: 3 }), { seed: 3, numRuns: 25 })) {
      const text = [{ who: 'ann', what: 'tea' }, ...rows].map((one) => JSON.stringify(one)).join('\n');
      const outcome: unknown = await load(text, { unmatched: 'skip' }, 'jsonl').catch((thrown: unknown) => thrown);
      if (outcome instanceof Error) expect(outcome.message, text).toMatch(/^column \w+ has lists/);
    }
    expect(await held()).toContain('ann:tea');
  });

test('only bytes of another encoding end the text as such', async () => {
  const pieces = readTextChunks(await put('a.csv', FILE), 'utf-8');
  await pieces.next();
  await expect(pieces.throw(new TypeError('a bug'))).rejects.toThrow('a bug');
});

test('a filter leaves rows out before their cells are checked', async () => {
  const where = [{ column: 'status', isNot: ['voided', ''] }];
  const { notes } = await load('who,what,status\nann,tea,paid\n,jam, VOIDED\nbob,jam,NULL\n', { where });
  expect([await held(), notes.at(-1)]).toEqual([['ann:tea'], '2 rows are left out by mapping.where']);
});

test('a listed day means none in any format, and one that is not listed is noted', async () => {
  const day = { attribute: 'purchase.day', column: 'day', dateFormat: '%d.%m.%Y' };
  const { notes } = await load('who,day\nann,01.01.1900\nbob,31.12.9999\n', {
    attributes: [day],
    missing: ['1900-01-01'],
  });
  expect(notes.at(-1)).toMatch(/^column day: 1 rows have a day such as/);
  const days = `SELECT "purchase.day"::VARCHAR AS day FROM "records/${DOMAIN}" ORDER BY 1`;
  expect(await store.database.read((sql) => sql.rows(days))).toEqual([{ day: '9999-12-31' }, { day: null }]);
});

test('a row of totals refuses its file, and can be left out', async () => {
  await load(`${FILE}Total,2\n`, { missing: ['Total'], unmatched: 'skip' });
  expect(await held()).toEqual(BOTH);
  await expect(load(`${FILE}Total,\n`)).rejects.toThrow('column who: rows look like a row of totals');
});

test('Parquet with binary text, NaN and a column that hides the numbers of rows', async () => {
  const path = await parquetOf(
    store,
    `SELECT 'ann'::BLOB AS subject, unnest([17, 'NaN'::DOUBLE]) AS "purchase.commodity", 'x' AS file_row_number, '${PRODUCER}' AS producer`,
  );
  expect((await importRecords(store, DOMAIN, { path, format: 'parquet' }, quiet)).notes).toContain(
    'columns that are not read: file_row_number',
  );
  expect(await held()).toEqual(['ann:', 'ann:17']);
});

test("a receipt's lines need a key of several columns, which knows the receipts of before, and documents find them", async () => {
  const before = 'who,what,receipt,line\nann,jam,r0,1\n';
  const lines = `${before}ann,tea,r1,1\nann,ale,r1,2\n`;
  await load(before, { key: 'receipt' });
  await expect(load(lines, { key: 'receipt' })).rejects.toThrow(/column receipt, row 3: .*mapping.keyWith/);
  await load(lines, { key: 'receipt', keyWith: ['line'] });
  await load(`${lines}ann,tea,r1,3\n`, { key: 'receipt', keyWith: ['line'] });
  expect(await held()).toEqual(['ann:ale', 'ann:jam', 'ann:tea', 'ann:tea']);

  const picture = { subject: 'ann', name: 'a.png', content: Buffer.from('picture'), time: 1 };
  expect(await addDocument(store, { ...picture, content: Buffer.alloc(0) })).toMatchObject({ code: 'DocumentEmpty' });
  await addDocument(store, picture);
  expect(await addDocument(store, { ...picture, of: { domain: DOMAIN, record: 'r9' } })).toMatchObject({
    code: 'RecordUnknown',
  });
  await addDocument(store, { ...picture, of: { domain: DOMAIN, record: 'r1' } });
  expect(await listDocuments(store, 'ann')).toMatchObject([{ of: { record: 'r1' } }]);
});

test('a cumulative export brings what is new, equal records too; where the mapping is silent, a few repeats get a note', async () => {
  await load(FILE);
  expect(await load(`${FILE}ann,tea\nbob,tea\n`, { cumulative: true })).toMatchObject({ rows: 2n, duplicates: 2n });
  expect((await load('who,what\nann,jam\n')).notes.join()).not.toContain('equal');
  expect((await load(`${FILE}cem,tea\n`)).notes.join()).toContain('2 rows equal stored records');
});

test('a folder is read with its subfolders, each content once; one without data is told of and holds up no other', async () => {
  await put('in/A[1].CSV', FILE);
  await put('in/A1.CSV', 'who,what\nbob,jam\n');
  await put('in/old/a.csv.gz', gzipSync(FILE));
  for (const name of ['in/._a.csv', 'in/_temporary/a.csv', 'none/a.txt', 'delta/_delta_log/0.json'])
    await put(name, 'x');
  await expect(loadFolders(['none/', 'in/'])).rejects.toThrow(/^none\/: no file was found .* has a.txt$/);
  expect(await held()).toEqual(['ann:tea', 'bob:jam', 'zoë:café']);
  await expect(loadFolders(['delta/'])).rejects.toThrow('a Delta table');
});

test('a file that is overwritten under its name is read again', async () => {
  await put('in/today.csv', FILE);
  await loadFolders(['in/']);
  await put('in/today.csv', 'who,what\nbob,jam\n');
  await loadFolders(['in/']);
  expect(await held()).toEqual(['ann:tea', 'bob:jam', 'zoë:café']);
});

if (LONG_RUN)
  test('partitions are columns, and a file that came in without them does not come again', async () => {
    await load(FILE);
    await put('t/what=tea/b.csv', FILE);
    for (const what of ['jam', 'a%2Fb']) await put(`t/what=${what}/a.csv`, 'who\nbob\n');
    await loadFolders(['t/', 't']);
    expect(await held()).toEqual(['ann:tea', 'bob:a/b', 'bob:jam', 'zoë:café']);
  });

test.each(['2024/03/01 10:00:00', '2024-03-01 10:00:00 ', '2024-03-01  10:00'])(
  'C4: "%s" is a local time',
  async (time) => {
    const file = {
      path: await put('c.csv', `Subject;Usage;State;Time;Source\nann;Marketing;REVOKED;${time};crm\n`),
      format: 'csv',
    } as const;
    await expect(importConsents(store, file, Date.now(), quiet)).rejects.toThrow('--time-zone');
    expect(await importConsents(store, file, Date.now(), quiet, { timeZone: 'UTC' })).toMatchObject({ fresh: true });
  },
);

test('a check proposes, shows and counts, and stores nothing', async () => {
  const lines: string[] = [];
  const path = await parquetOf(
    store,
    "SELECT 45::DECIMAL(38,0) AS customer_id, TIMESTAMPTZ '2024-03-01 10:00:00Z' AS sold, 'tea' AS product",
  );
  await checkRecords(store, DOMAIN, { path, format: 'parquet' }, (line) => lines.push(line));
  expect(lines.join('\n')).toMatch(/subject: customer_id.*timeZone: UTC.*45 +tea +2024-03-01.*1 of 1 rows map/s);
  const file = { path: await put('a.csv', `${FILE},jam\n`), format: 'csv' } as const;
  await expect(checkRecords(store, DOMAIN, file, quiet, { mapping: aMapping() })).rejects.toThrow('column who, row 3');
  expect(await held()).toEqual([]);
});
