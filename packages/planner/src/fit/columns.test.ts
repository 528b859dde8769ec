import { expect, test } from 'vitest';
import { planRows, type RowColumn } from '../plan-rows.ts';
import { valuesOf } from '../algebra/facts.ts';
import { expressionSql, relationSql } from '../testing/as-sql.ts';
import { catalogue, lowered, postgres, refusal, ROWS, stored } from '../testing/few-rows.ts';
import {
  amountColumn,
  binaryColumn,
  categoryColumn,
  countColumn,
  featureColumn,
  groupColumn,
  timeColumns,
  type EncodedColumn,
} from './columns.ts';

type Encode = (column: RowColumn, paid: RowColumn) => EncodedColumn;
/** Encodes the sales 1 to 3: tea, milk and tea, of the sizes 1, 2 and 2. The milk is unpaid. */
const encoded = (value: string, encode: Encode) => {
  const text = `SELECT ${value} AS v, paid, subject FROM sale WHERE i < 4`;
  const { relation, values } = lowered(text);
  const { columns } = planRows({ text, name: 'it' }, catalogue, postgres, undefined, { mergesRows: true });
  const [column, paid] = columns.map((one, i) => ({ ...one, expression: values[i]!.expression }));
  const { description, integers } = encode(column!, paid!);
  for (const one of integers) expect(valuesOf(one, relation.facts).type).toBe('integer');
  const list = integers.map((one) => expressionSql(one, relation.facts)).join();
  return [
    description,
    postgres.query(`${ROWS} SELECT ${list} FROM (${relationSql(relation, stored)}) ORDER BY i`).rows.join(' '),
  ];
};
const timeUntil =
  (until?: number, part: 0 | 1 = 0): Encode =>
  (time, event) =>
    timeColumns(time, event, until)[part];
const YES_OR_NO = { values: ['false', 'true'] };

test.each<[string, Encode, object, string]>([
  ['i', featureColumn, { low: '1', high: '3' }, '0 500000 1000000'],
  ['size', featureColumn, { values: ['1', '2', '3'] }, '0,0 1,0 1,0'],
  ['upper(kind)', featureColumn, { values: ['TEA', 'MILK', 'ICE'] }, '0,0 1,0 0,0'],
  ['paid', featureColumn, YES_OR_NO, '1 0 1'],
  ['paid', (column) => categoryColumn(column, 'TRUE'), { values: ['true', 'false'] }, '0 1 0'],
  ['i % 2', binaryColumn, YES_OR_NO, '1 0 1'],
  ['i', groupColumn, { values: ['1', '2', '3'] }, '0 1 2'],
  ['i - 1', countColumn, { low: '0', high: '2', whole: true }, '0 1 2'],
  ['paid', countColumn, YES_OR_NO, '1 0 1'],
  ['(i + 1) / 2.0', countColumn, { low: '0', high: '2' }, '500000 750000 1000000'],
  ['n', timeUntil(120), { low: '0', high: '120', step: '2', whole: true }, '3501 0 3501'],
  ['n', timeUntil(121), { low: '0', high: '121', step: '5', whole: true }, '1401 0 1401'],
  ['x', timeUntil(3), { low: '0', high: '3', step: '0.05', whole: false }, '50001 0 60001'],
  ['i', timeUntil(), { low: '0', high: '3', step: '1', whole: true }, '1001 2001 3001'],
  ['x', timeUntil(2.5, 1), { name: 'paid', ...YES_OR_NO }, '1 0 0'],
])('encoding %#, of %s', (value, encode, description, rows) =>
  expect(encoded(value, encode)).toEqual([{ name: 'v', ...description }, rows]),
);

test.each<[string, Encode, string, string]>([
  ['1', featureColumn, 'SqlInvalid', 'WHERE'],
  ['code', featureColumn, 'SqlCellsUnknown', 'IN ('],
  ['n', groupColumn, 'SqlCellsUnknown', 'v >'],
  ['i * 3 + size', groupColumn, 'SqlTooManyCells', 'CASE'],
  ['day', featureColumn, 'SqlUnsupported', 'v - DATE'],
  ['at', featureColumn, 'SqlUnsupported', 'v::date'],
  ['n', featureColumn, 'SqlUnsupported', 'least(greatest('],
  ['i * 0.0001', featureColumn, 'SqlUnsupported', 'unit'],
  ['i * 1e9', featureColumn, 'SqlUnsupported', 'unit'],
  ['i - 2', amountColumn, 'SqlInvalid', '>= 0'],
  ['i - 1', binaryColumn, 'SqlInvalid', '> 0'],
  ['least(i, 2)', binaryColumn, 'SqlInvalid', '> ...'],
  ["CASE WHEN paid THEN 'Yes' ELSE 'No' END", binaryColumn, 'SqlInvalid', "= 'Yes'"],
  ['kind', (column) => categoryColumn(column, 'beer'), 'SqlInvalid', 'tea, milk'],
  ['-i', timeUntil(), 'SqlInvalid', 'zero'],
  ['n', timeUntil(), 'SqlUnsupported', '--until'],
])('refusal %#, of %s', (value, encode, code, advice) =>
  expect(() => encoded(value, encode)).toThrow(refusal(code, advice)),
);
