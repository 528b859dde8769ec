import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  Catalogue,
  recordAttributesOf,
  semanticVersion,
  unapprovedJoin,
  unapprovedTables,
} from '@scs/protocol/catalogue';
import { definitionOf } from '@scs/protocol/testing/definition-of.ts';
import { tableOf } from '@scs/protocol/sql';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { tableFileText } from './print.ts';
import { isTableFile, parseTableFile, withTableFile } from './table-file.ts';

const STUDY = `table: study.patient
rows: one-per-subject
columns:
  sex: [F, M]
  grade: [8, 9, 10, 12]
  age: { type: integer, range: [0, 110] }
  creatinine: { type: decimal, places: 2, range: [0, 12.5], unit: mg/dl }
  died: boolean
  enrolled: { type: date, finest: month }
  spend: integer
  email: { identifier: email, joins: [mailing] }
---
table: study.diagnosis
joins: [study.patient]
columns:
  code: text
  seen: { type: timestamp, finest: week }
  visit: key
  spend: { type: decimal, places: 2 }
---
table: mailing
columns:
  email: { identifier: email }
`;
const read = (text: string, base?: Catalogue): Catalogue =>
  withTableFile(text, 'tables.yaml', 'CatalogueInvalid', base);
const study = read(STUDY, aCatalogue());
const repaired = (from: string, to: string, base = study): Catalogue => read(STUDY.replace(from, to), base);
const columnOf = (catalogue: Catalogue, table: string, name: string) =>
  tableOf(catalogue, table)?.columns.find((column) => column.name === name);
const fieldOf = (catalogue: Catalogue, name: string) =>
  columnOf(catalogue, 'study.patient', name)?.attribute.derivation.from;
const oneColumn = (line: string): string => `table: t\ncolumns:\n  ${line}\n`;
const textOf = (catalogue: Catalogue): string =>
  tableFileText(catalogue.domains.flatMap(({ name }) => definitionOf(catalogue, name) ?? []));

describe('a table file', () => {
  test.each<[string, object]>([
    ['[no, yes]', { type: 'text', values: ['no', 'yes'] }],
    ['[01, 1.10]', { type: 'text', values: ['01', '1.10'] }],
    ['[2020-01-01, 1e3, 0x1F, true]', { type: 'text', values: ['2020-01-01', '1e3', '0x1F', 'true'] }],
    ['["8", 9]', { type: 'text', values: ['8', '9'] }],
    ['[8, -9]', { type: 'integer', values: ['8', '-9'], groupable: true }],
    ['[0.5, 1]', { type: 'decimal', values: ['0.5', '1'], places: 6 }],
    ['{ type: decimal, places: 2, range: [-0.50, 100.0] }', { type: 'decimal', range: { low: '-0.5', high: '100' } }],
    ['boolean', { type: 'boolean', nullable: true }],
    ['{ values: [a, b], nullable: false }', { type: 'text', nullable: false }],
    ['timestamp', { type: 'timestamp', minimumDays: 0 }],
    ['{ type: date, finest: month }', { type: 'date', minimumDays: 28 }],
    ['text', { type: 'text', groupable: true }],
  ])('reads and prints %s', (written, column) => {
    const catalogue = read(oneColumn(`x: ${written}`));
    expect(columnOf(catalogue, 't', 'x')).toMatchObject(column);
    expect(semanticVersion(read(textOf(catalogue)))).toBe(semanticVersion(catalogue));
  });

  test.each([
    ['x: [250.00, 401.9]', 'write 250 for the number, or "250.00" for the text'],
    ['x: [a, null]', 'a missing value needs no entry'],
    ['x: [a, a]', 'a is listed twice'],
    ['x: float', 'write { type: decimal, places: 2 }'],
    ['x: decimal', 'needs its digits after the point'],
    ['x: { type: integer, rnge: [0, 1] }', 'did you mean range?'],
    ['x: { type: integer, range: [0, 1,000] }', 'two numbers without commas'],
    ['x: { type: integer, range: [9, 1] }', 'write the lower bound first'],
    ['x: { type: integer, range: [0, 1.5] }', 'write type: decimal, places: 1'],
    ['x: { type: text, description: Red, or green }', 'put a text with a comma in quotes'],
    ['x: { identifier: email, joins: [other] }', 'no table with this identifier'],
    ['First Name: text', 'write first_name'],
    ['x_: text', 'leave that one out'],
    ['subject: key', 'leave it out'],
    ['x: *list', 'no &list comes before this'],
    [`x: [${Array.from({ length: 4000 }, (_, i) => `value${i}`).join()}]`, 'list fewer values, or write x: text'],
  ])('names the line and the way out of fault %#', (line, advice) => {
    expect(parseTableFile(oneColumn(line)).faultsOn(aCatalogue())).toEqual([expect.stringMatching(/line 3$/)]);
    expect(() => read(oneColumn(line))).toThrow(advice);
  });

  test('lists all faults at once', () => {
    const text = STUDY.replace('one-per-subject', 'one')
      .replace('boolean', 'bool')
      .replace('[study.patient]', '[study.patients]');
    const places = parseTableFile(text)
      .faultsOn(aCatalogue())
      .map((fault) => fault.split('→ ')[1]);
    expect(places).toEqual([
      'at study.patient.rows, line 2',
      'at study.patient.died, line 8',
      'at study.diagnosis.joins, line 14',
    ]);
  });

  test('gives each table its own names, identifiers and approvals', () => {
    expect(Catalogue.parse(study)).toEqual(study);
    expect(['study.patient', 'study.diagnosis'].map((table) => columnOf(study, table, 'spend')?.type)).toEqual([
      'integer',
      'decimal',
    ]);
    expect(tableOf(study, 'study.patient')).toMatchObject({
      onePerSubject: true,
      identifiers: [{ column: 'person.email' }],
    });
    expect(tableOf(study, 'study.diagnosis')?.identifiers).toBeUndefined();
    expect(unapprovedJoin(study, 'person.email', ['mailing', 'study.patient'])).toBeUndefined();
    expect(unapprovedTables(study, ['study.patient', 'study.diagnosis'])).toBeUndefined();
    expect(unapprovedTables(study, ['study.patient', 'mailing'])).toEqual(['mailing', 'study.patient']);
    expect([STUDY, 'kind: catalogue'].map(isTableFile)).toEqual([true, false]);
  });

  test("the demo's file keeps the semantic version that release 4 gave it, but for heaviest", () => {
    const text = readFileSync(new URL('../../../../examples/demo/catalogue.yaml', import.meta.url), 'utf8');
    expect(semanticVersion(read(text.replaceAll(/^ *heaviest:.*\n/gm, '')))).toBe(
      '6936646a83277ca58c457010a45e03553244e431bb23ff626773f08cd161ca5f',
    );
  });

  test('tables that joins connects go together, whichever of them names the other', () => {
    const catalogue = read(
      'table: a\njoins: [b, c]\n---\ntable: b\n---\ntable: c\n---\ntable: d\njoins: [c]\n---\ntable: e',
    );
    expect(unapprovedTables(catalogue, ['a', 'b', 'c', 'd'])).toBeUndefined();
    expect(unapprovedTables(catalogue, ['b', 'd', 'e'])).toEqual(['b', 'e']);
  });

  test.each(['demo', 'retail'])('holds all of the %s catalogue', (example) => {
    const text = readFileSync(new URL(`../../../../examples/${example}/catalogue.yaml`, import.meta.url), 'utf8');
    const catalogue = isTableFile(text) ? read(text) : Catalogue.parse(parse(text));
    expect(semanticVersion(read(textOf(catalogue)))).toBe(semanticVersion(catalogue));
    expect(semanticVersion(read(textOf(catalogue), catalogue))).toBe(semanticVersion(catalogue));
  });
});

describe('a table that is set again', () => {
  test('stays as it is if its file does', () => {
    for (const text of [STUDY, textOf(study)]) expect(semanticVersion(read(text, study))).toBe(semanticVersion(study));
  });

  test.each([
    ['sex', '[F, M]', '[F, M, X]'],
    ['sex', '[F, M]', 'text'],
    ['age', '[0, 110]', '[18, 120]'],
    ['grade', '[8, 9, 10, 12]', 'integer'],
  ])('keeps the records of %s from %s to %s', (name, from, to) => {
    expect(columnOf(repaired(from, to), 'study.patient', name)).not.toEqual(columnOf(study, 'study.patient', name));
    expect(recordAttributesOf(repaired(from, to), 'study.patient')).toEqual(recordAttributesOf(study, 'study.patient'));
  });

  test('stores a column with other places in a new field, and keeps the old one', () => {
    const after = repaired('places: 2, range', 'places: 3, range');
    expect(fieldOf(after, 'creatinine')).toBe('study.patient.v2.creatinine');
    expect(
      recordAttributesOf(after, 'study.patient').find(({ name }) => name === 'study.patient.creatinine'),
    ).toMatchObject({ places: 2, state: 'superseded' });
    expect(semanticVersion(read(textOf(after), after))).toBe(semanticVersion(after));
  });

  test('keeps the records of a column that is renamed, grouped, or left out and brought back', () => {
    const renamed = repaired('died: boolean', 'dead: { type: boolean, from: died }');
    expect([fieldOf(renamed, 'died'), fieldOf(renamed, 'dead')]).toEqual([undefined, 'study.patient.died']);
    expect(fieldOf(read(STUDY, renamed), 'died')).toBe('study.patient.died');
    expect(fieldOf(repaired('spend: integer', 'free: { trueFor: [0], from: spend }'), 'free')).toBe(
      'study.patient.spend',
    );
  });

  test('turns an identifier into a text and back, and withdraws its approvals meanwhile', () => {
    const after = repaired('{ identifier: email, joins: [mailing] }', 'text');
    expect(unapprovedJoin(after, 'person.email', ['mailing', 'study.patient'])).toBeDefined();
    expect(recordAttributesOf(after, 'study.patient').map(({ name }) => name)).toContain('person.email');
    expect(tableOf(read(STUDY, after), 'study.patient')).toEqual(tableOf(study, 'study.patient'));
  });

  test.each([
    ['columns: { purchase_day: date }', 'write from: purchase.day to keep its records'],
    ['columns: { purchase_day: { type: timestamp, from: purchase.day } }', 'write from: retail.purchase.purchase_day'],
    ['fields: { purchase.day: text }', 'stored records keep their type'],
    ['overlapBound: 2', 'can only rise'],
    ['parent: global', 'leave it out'],
  ])('refuses %s', (line, advice) => {
    expect(() => read(`table: retail.purchase\n${line}`, study)).toThrow(advice);
  });

  test('inherits the columns of its family, and may not repeat one', () => {
    const family = read('table: study\ncolumns: { site: [north, south] }', study);
    expect(columnOf(family, 'study.diagnosis', 'site')?.values).toEqual(['north', 'south']);
    expect(() => repaired('died: boolean', 'site: text', family)).toThrow('both have a column site');
  });
});

const FILLED = 'x: { values: [a, b], nullable: false }';

test.each([
  ['x: [a, b]', FILLED],
  ['y: [a, b]', FILLED],
  ['x: { type: text, nullable: false }', FILLED],
  ['x: { values: [a, b], otherwise: a, nullable: false }', FILLED],
  [FILLED, FILLED.replace('b]', 'c]')],
])('rows that were stored under %s may be NULL under %s', (before, after) => {
  expect(() => read(oneColumn(after), read(oneColumn(before)))).toThrow('x may be NULL in stored rows');
});

test.each([
  [FILLED.replace('b]', 'b, c]'), false],
  ['x: [a]', true],
])('a column that is never NULL can become %s', (after, nullable) => {
  expect(columnOf(read(oneColumn(after), read(oneColumn(FILLED))), 't', 'x')).toMatchObject({ nullable });
});
