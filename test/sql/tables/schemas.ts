/**
 * Seeded table files with rows. Tables share names of columns that differ in type. Rows have few
 * different values, so they tie. Some people are missing from each table.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { parseTimestamp, TABLE_COLUMN } from '@scs/protocol/sql';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { seededRandom, type Random } from '../purchases.ts';

export interface ColumnKind {
  /** The column's line in the table file. */
  readonly line: string;
  readonly type: 'text' | 'bigint' | 'numeric' | 'boolean' | 'date' | 'timestamp';
  readonly values: readonly string[];
  /** The catalogue lists its values, so they can be cells. */
  readonly isListed?: boolean;
  /** A Vault stores the value times ten to this power. */
  readonly places?: number;
}

const listed = (type: ColumnKind['type'], values: readonly string[]): ColumnKind => ({
  line: `[${values.join(', ')}]`,
  type,
  values,
  isListed: true,
});
const DAYS = ['1969-12-31', '2020-01-31', '2020-02-28', '2020-02-29', '2020-03-01', '2020-03-31'];
const TIMES = ['1969-12-31 23:59:59.5', '2020-01-31 12:30', '2020-02-29 00:00', '2020-02-29 23:00', '2020-03-01 00:00'];
const KINDS: readonly ColumnKind[] = [
  listed('text', ['east', 'west', 'E11']),
  listed('text', ['west', 'I10', 'E11', 'north']),
  listed('bigint', ['10', '-2', '0', '3']),
  { ...listed('numeric', ['0.5', '3', '-1.25']), places: 6 },
  { line: 'text', type: 'text', values: ['E11', 'E11.9', 'e10', 'west', '', "o'c", '高血圧'] },
  { line: 'integer', type: 'bigint', values: ['-7', '0', '1', '3', '10', '500'] },
  { line: '{ type: integer, range: [0, 4] }', type: 'bigint', values: ['0', '1', '3', '4'], isListed: true },
  { line: '{ type: decimal, places: 3 }', type: 'numeric', values: ['-0.125', '0', '0.5', '3', '41.007'], places: 3 },
  { line: '{ type: decimal, places: 1, range: [1, 12] }', type: 'numeric', values: ['1', '1.5', '12'], places: 1 },
  { line: 'boolean', type: 'boolean', values: ['true', 'false'], isListed: true },
  { line: 'date', type: 'date', values: DAYS },
  { line: 'timestamp', type: 'timestamp', values: TIMES },
];

export interface GeneratedTable {
  readonly name: string;
  /** Its columns beside `subject` and the key `visit`, which only tables of many rows have. */
  readonly columns: ReadonlyMap<string, ColumnKind>;
  readonly isOnePerSubject: boolean;
  readonly rows: readonly Readonly<Record<string, string | null>>[];
}

const PEOPLE = 30;

const generatedTable = ({ int, pick, chance }: Random, name: string, isOnePerSubject: boolean): GeneratedTable => {
  const columns = new Map(Array.from('abcdefg', (letter) => [letter, pick(KINDS)]));
  columns.set('h', pick(KINDS.filter(({ type }) => type === 'bigint')));
  const maybe = (values: readonly string[]): string | null => (chance(0.15) ? null : pick(values));
  const rowOf = (person: number) => ({
    subject: `person ${person}`,
    ...(!isOnePerSubject && { visit: maybe([`${person}x`, `${person}y`]) }),
    ...Object.fromEntries(Array.from(columns, ([column, { values }]) => [column, maybe(values)])),
  });
  const rows = Array.from({ length: PEOPLE }, (_, person) => {
    if (chance(0.2)) return [];
    const own = Array.from({ length: isOnePerSubject ? 1 : int(1, 4) }, () => rowOf(person));
    return !isOnePerSubject && chance(0.2) ? [...own, pick(own)] : own;
  });
  return { name, columns, isOnePerSubject, rows: rows.flat() };
};

export const generatedTables = (seed: number): readonly GeneratedTable[] => {
  const random = seededRandom(seed);
  const single = [random.chance(0.3), true, false, random.chance(0.2)];
  return single.map((isOnePerSubject, i) => generatedTable(random, `schema${seed}.t${i}`, isOnePerSubject));
};

export const catalogueOf = (tables: readonly GeneratedTable[]): Catalogue => {
  const documents = tables.map(({ name, columns, isOnePerSubject }, i) =>
    [
      `table: ${name}`,
      i === tables.length - 1
        ? `joins: [${tables
            .slice(0, i)
            .map((other) => other.name)
            .join(', ')}]`
        : '',
      isOnePerSubject ? 'rows: one-per-subject\ncolumns:' : 'columns:\n  visit: key',
      ...Array.from(columns, ([column, { line }]) => `  ${column}: ${line}`),
    ].join('\n'),
  );
  return withTableFile(documents.join('\n---\n'), 'tables.yaml', 'CatalogueInvalid');
};

const stored = (value: string | null, kind: ColumnKind | undefined): string | number | bigint | null | undefined => {
  if (value === null || !kind) return value;
  if (kind.type === 'timestamp') return parseTimestamp(value.length > 16 ? value : `${value}:00`);
  if (kind.type === 'boolean') return Number(value === 'true');
  return kind.places ? Math.round(Number(value) * 10 ** kind.places) : value;
};

export const snapshotOfTables = (tables: readonly GeneratedTable[]): Promise<TestSnapshot> => {
  const records = tables.flatMap(({ name, columns, rows }) =>
    rows.map(({ subject, ...values }) => ({
      subject,
      [TABLE_COLUMN]: name,
      ...Object.fromEntries(
        Object.entries(values).map(([column, value]) => [`${name}.${column}`, stored(value, columns.get(column))]),
      ),
    })),
  );
  return snapshotOfRows(catalogueOf(tables), records);
};

export const creationOf = ({ name, columns, isOnePerSubject }: GeneratedTable): string => {
  const typed = Array.from(columns, ([column, { type }]) => `${column} ${type}`);
  return `CREATE SCHEMA IF NOT EXISTS ${name.split('.')[0]};
    CREATE TABLE ${name} (subject text, ${isOnePerSubject ? '' : 'visit text, '}${typed.join(', ')})`;
};
