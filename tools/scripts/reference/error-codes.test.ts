import { expect, test } from 'vitest';
import { readErrorTable, readSources, tableProblems, type ErrorTable } from './error-codes.ts';

test('T6: the table explains each code of the source, and no other', () => {
  expect(tableProblems(readErrorTable(), readSources())).toEqual([]);
});

const problems = (source: string, table: ErrorTable = { topics: [], notCodes: [] }) =>
  tableProblems(table, new Map([['a.ts', source]]));

test.each([
  ["new ScsError(\n  'Broken',\n  message)", 'Broken'],
  ["{ reason: 'Broken' }", 'Broken'],
  ["parseWithSchema(Schema, value, file, 'FileBroken')", 'FileBroken'],
  ["{ 'escrow::JarBroken': advice }", 'JarBroken'],
  ['raise PluginError("PipeBroken", message)', 'PipeBroken'],
  ['- alert: VaultBroken', 'VaultBroken'],
])('an unlisted code is found in %j', (source, code) => {
  expect(problems(source)).toEqual([`${code} of a.ts is not listed`]);
});

test('a code may be neither listed twice nor left over', () => {
  const topics = [{ topic: 'Logs', fix: 'Wait.', codes: { Twice: 'A cause.', Gone: 'A cause.' } }];
  expect(problems("fault('Twice')", { topics, notCodes: ['Twice'] })).toEqual([
    'Twice is listed twice',
    'Gone is not in the source',
  ]);
});
