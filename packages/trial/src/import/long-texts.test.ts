import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { fileRecords } from '../local-data/file-records.ts';
import { privateFolder } from '../index.ts';

test.each([
  ['note: text', 'note: { type: text, long: true }'],
  ['remark: { type: text, from: note }', 'remark: { type: text, from: note, long: true }'],
])('a trial refuses a long text in %s, and takes it with the advised %s', async (line, advised) => {
  using folder = privateFolder();
  const path = join(folder.path, 'visit.csv');
  writeFileSync(path, `subject,note\nann,well\nbo,${'x'.repeat(129)}\n`);
  const read = (column: string) => {
    const catalogue = withTableFile(`table: visit\ncolumns:\n  ${column}`, 'visit.yaml', 'CatalogueInvalid');
    return fileRecords({ data: [path], catalogue });
  };
  await expect(read(line)).rejects.toThrow(`row 2: it has more than 128 characters`);
  await expect(read(line)).rejects.toThrow(advised);
  using records = await read(advised);
  expect(records.catalogue.queryAttributes).toMatchObject([{ long: true }]);
});
