/** The output of databases' own clients, and files with one untidy column. */
import { expect, test } from 'vitest';
import { dateReading } from '@scs/ingest';
import { stage, strptimeSql } from '@scs/ingest/staging';
import { storeForFiles } from '../testing/files-for-test.ts';

const { store, load, held } = await storeForFiles();

test.each([
  ['sqlcmd', 'who,what\n---,----\nann,tea\nbob,jam\n\n(2 rows affected)\n\nCompletion time: 2024-03-01T10:00:00\n'],
  ['sqlcmd without a count', 'who,what\n---,----\nann,tea\nbob,jam\n'],
  ['psql', ' who | what\n-----+-----\n ann | tea\n bob | jam\n(2 rows)\n'],
  ['psql twice', 'who|what\nann|tea\n(1 row)\nwho|what\nbob|jam\n(1 row)\n'],
  ['SQL*Plus', '\nWHO,WHAT\n---,----\nann,tea\n\nWHO,WHAT\n---,----\nbob,jam\n\n2 rows selected.\n'],
])('the output of %s has its records alone', async (_, text) => {
  await load(text);
  expect(await held()).toEqual(['ann:tea', 'bob:jam']);
});

test('a count that differs from the rows refuses the file', async () => {
  await expect(load('who,what\nann,tea\n(2 rows affected)\n')).rejects.toThrow('another number of rows');
});

test.each([
  ['23-JAN-23 02.15.00.000000000 PM', '23-JAN-23'],
  ['23-JAN-2023 14.15.00', '23-JAN-2023 00.00.00.000'],
  ['23.01.23 14:15:00,000000000', '23.01.23'],
  ['1/23/2023 2:15:00 PM', '1/23/2023'],
  ['23/01/2023, 14:15:00', '23/01/2023'],
  ['Jan 23 2023  2:15PM', 'Jan 23 2023 12:00AM'],
  ['Jan 23 2023  2:15:00:000PM', 'Jan 23 2023'],
  ['2023-01-23-14.15.00.000000', '2023-01-23'],
  ['23JAN2023:14:15:00.000', '23JAN2023:00:00:00'],
  ['2023-01-23 2:15 PM', '2023-01-23'],
])('%s and %s have one format', async (...cells) => {
  const habits = { hasDecimalComma: false, isDayFirst: false, markers: [] };
  const reading = dateReading({ name: 'a', heading: 'a', type: 'VARCHAR', cells, habits, given: {} });
  expect(reading).toMatchObject({ hasTime: true, doubts: [] });
  const times = cells.map((cell) => strptimeSql(`'${cell}'`, reading!.spelling.dateFormat!, undefined));
  const read = await store.database.read((sql) => sql.texts(`SELECT unnest([${times.join()}])::VARCHAR`));
  expect(read).toEqual(['2023-01-23 14:15:00', '2023-01-23 00:00:00']);
});

test('among shifted years, only a placeholder is noted', async () => {
  const rows = [2150, 2151, 2152, 2153, 2154, 2155, 9999].map((year) => `ann,${year}-12-31`);
  const { notes } = await load(['who,day', ...rows].join('\n'), {
    attributes: [{ attribute: 'purchase.day', column: 'day' }],
  });
  expect(notes.join()).toContain('column day: 1 rows have a day such as');
});

test('text is read once, though a cell has a trailing space', async () => {
  const source = "(SELECT 'ann ' AS subject, nextval('reads')::VARCHAR AS n)";
  const columns = ['subject', 'n'].map((name) => ({ name, sql: name, type: 'VARCHAR' }));
  const expected = [
    { name: 'subject', from: 'subject', kind: 'name', markers: [''] },
    { name: 'n', from: 'n', kind: 'integer', markers: [''] },
  ] as const;
  const { taken, close } = await store.database.copyToTemporaryTables(async (sql) => {
    await sql.run('CREATE TEMP SEQUENCE reads');
    const table = { format: 'csv', source, columns, number: '1', shape: '', notes: [] } as const;
    await stage(sql, table, { expected, others: 'ignore', unmatched: 'refuse' });
    return sql.rows("SELECT subject, currval('reads') AS reads FROM staged");
  }, 'check');
  await close();
  expect(taken).toEqual([{ subject: 'ann', reads: 1n }]);
});
