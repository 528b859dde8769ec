import { expect, test } from 'vitest';
import type { Table } from '@scs/protocol/sql';
import { aTable, series } from '../testing/tables.ts';
import { candidatesFor } from './candidates.ts';
import { dummyTables } from './tables.ts';

const made = (first: number, ...tables: Table[]) =>
  dummyTables(
    tables.map((table) => ({
      table,
      wishes: {
        conditions: [],
        candidates: new Map(table.columns.map((column) => [column, candidatesFor(column, [], '')])),
      },
    })),
    first,
  );
const cellsOf = (tables: ReturnType<typeof made>, table: Table, name: string) => {
  const { from } = table.columns.find((column) => column.name === name)!.attribute.derivation;
  return Array.from(tables.get(table)!.values(), (rows) => rows.map((row) => row.get(from)));
};
const product: Table = {
  ...aTable('code: { type: integer, range: [500, 509] }', 'product'),
  withoutPeople: true,
  key: ['code'],
};

test.each(['integer', 'text', 'key'])('people are numbered from the first on, and share no key of type %s', (type) => {
  const person: Table = { ...aTable(`id: ${type}`), onePerSubject: true, key: ['id'] };
  const tables = made(7, person);
  expect([...tables.get(person)!.keys()].join()).toBe(series(10_000, (i) => 7 + i).join());
  expect(new Set(cellsOf(tables, person, 'id').flat()).size).toBe(10_000);
});

test('a table without people has each key once, and is the same in every Vault', () => {
  const cells = cellsOf(made(0, product), product, 'code');
  expect(cells.map((own) => own.filter(Boolean).map(String).toSorted())).toEqual([series(10, (i) => `50${i}`)]);
  expect(cellsOf(made(2000, product), product, 'code')).toEqual(cells);
});

test("a link leads to a shared row, or to one of the person's own", () => {
  const sale: Table = { ...aTable('id: key', 'sale'), key: ['id'] };
  const links = [
    { table: 'sale', columns: ['sale'], key: ['id'] },
    { table: 'product', columns: ['item'], key: ['code'] },
  ];
  const line = { ...aTable('sale: integer, item: integer, box: key', 'line'), links } as Table;
  const tables = made(0, line, sale, product);
  const sales = cellsOf(tables, sale, 'id');
  expect(new Set(sales.map(({ length }) => length))).toEqual(new Set(series(12, (i) => i + 1)));
  expect(cellsOf(tables, line, 'sale').every((own, i) => own.every((id) => sales[i]!.includes(id)))).toBe(true);
  expect(new Set(cellsOf(tables, line, 'item').flat())).toEqual(new Set(cellsOf(tables, product, 'code').flat()));
  expect(Math.max(...cellsOf(tables, line, 'box').map((own) => new Set(own).size))).toBe(5);
});
