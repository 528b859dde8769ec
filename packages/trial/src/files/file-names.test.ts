import { expect, test } from 'vitest';
import { hasTableEnding, isDocument, isPartName, tableNameOf } from './file-names.ts';

test.each([
  ['a/Order Items.CSV.gz', 'order_items'],
  ['Données2.parquet', 'donnees2'],
  ['2024.xlsx', 'data_2024'],
  ['global.csv', 'data_global'],
  ['globals.zip', 'globals'],
  ['患者.csv', 'data'],
  ['a.csv.old', 'a_csv_old'],
  ['x'.repeat(41), 'x'.repeat(40)],
])('%s holds the table %s', (path, name) => expect(tableNameOf(path)).toBe(name));

test.each([
  ['tables', hasTableEnding, 'a.csv a.gz a.jsonl.zst', 'a a.pdf csv'],
  [
    'documents',
    isDocument,
    'x/README LICENSE.txt licence changelog SHA256SUMS.txt md5sums a.yml a.yaml a.R',
    'license_plates license.2024.csv changelog.csv my-readme a.rds',
  ],
  [
    'parts',
    isPartName,
    'day=12/x.csv part-0.csv a/chunk12.csv 0001.csv data.csv a/data.csv',
    'sales1.csv a=b.csv 2024/sales.csv metadata.csv data.d/x.csv',
  ],
])('the names of %s', (_, is, fitting, others) =>
  expect(`${fitting} ${others}`.split(' ').filter(is).join(' ')).toBe(fitting),
);
