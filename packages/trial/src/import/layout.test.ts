import { expect, test } from 'vitest';
import { Mentions } from '../names/mentions.ts';
import { aFile } from '../testing/tables.ts';
import { byTable, type DataFile } from './layout.ts';

const alone = (layout: string, subject?: string) =>
  aFile(layout, { isAlone: true, settings: subject ? { subject } : {} });

test.each<[DataFile[], string, object]>([
  [[aFile('a(x)'), aFile('b(x)'), aFile('a(y)')], '', { a: 2, b: 1 }],
  [[alone('a(x, y)'), alone('b(X, y, z)')], 'FROM a', { a: 2 }],
  [[alone('a(x, y)'), alone('b(x, y, z, w)')], '', { a: 1, b: 1 }],
  [[alone('a(x)'), alone('b(x)')], 'FROM a JOIN b', { a: 1, b: 1 }],
  [[alone('a(MRN, x)', 'MRN'), alone('b(pid, x)', 'pid')], '', { a: 2 }],
  [[alone('b(x)'), aFile('a(x)'), aFile('b(y)')], '', { a: 1, b: 2 }],
])('the files of each table, case %#', (files, text, counts) =>
  expect(
    Object.fromEntries(Array.from(byTable(files, new Mentions(text)), ([name, { length }]) => [name, length])),
  ).toEqual(counts),
);
