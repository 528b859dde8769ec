/**
 * Seeded table files with rows. Tables share names of columns that differ in type. Rows have few
 * different values, so they tie. Some people are missing from each table. Every other schema has
 * keys, links, own names for the person, and a table without people.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { linkedColumn, parseTimestamp, TABLE_COLUMN, tablesOf } from '@scs/protocol/sql';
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
  /** It links to the table without people. */
  readonly isLink?: boolean;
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
  /** The name of the person's column. A table without people has none. */
  readonly subject: string | undefined;
  /** Further lines of its table file. */
  readonly declarations: readonly string[];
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
  return { name, columns, isOnePerSubject, subject: 'subject', declarations: [], rows: rows.flat() };
};

const ITEM: ColumnKind = { line: 'integer', type: 'bigint', values: ['0', '1', '2', '3', '4', '5', '6'] };

/**
 * The third table holds the visits. Each row names an item, and so does each item. The last item
 * is missing, so some links lead nowhere.
 */
const withLinks = (random: Random, tables: readonly GeneratedTable[], name: string): GeneratedTable[] => {
  const visits = tables[2]!;
  const people = tables.map((table, i) => {
    const toVisits = table === visits || table.isOnePerSubject ? '' : `, visit: ${visits.name}`;
    const links = `links: { item: ${name}${toVisits} }`;
    const isFirst = ({ visit }: GeneratedTable['rows'][number], at: number): boolean =>
      visit === null || table.rows.findIndex((other) => other['visit'] === visit) === at;
    return {
      ...table,
      subject: `person${i}`,
      declarations: [`subject: person${i}`, links, ...(table === visits ? ['key: visit'] : [])],
      rows: table === visits ? table.rows.filter(isFirst) : table.rows,
    };
  });
  const { columns, rows } = generatedTable(random, name, true);
  const items: GeneratedTable = {
    name,
    columns: new Map(columns).set('id', ITEM),
    isOnePerSubject: false,
    subject: undefined,
    declarations: ['rows: without-people', 'key: id', `links: { item: ${name} }`],
    rows: ITEM.values.slice(0, -1).map((id, i) => ({ ...rows[i], id })),
  };
  return [...people, items].map((table) => ({
    ...table,
    columns: new Map(table.columns).set('item', { ...ITEM, isLink: true }),
    rows: table.rows.map((row) => ({ ...row, item: random.pick([...ITEM.values, null]) })),
  }));
};

export const generatedTables = (seed: number, index: number): readonly GeneratedTable[] => {
  const random = seededRandom(seed);
  const single = [random.chance(0.3), true, false, random.chance(0.2)];
  const tables = single.map((isOnePerSubject, i) => generatedTable(random, `schema${seed}.t${i}`, isOnePerSubject));
  return index % 2 === 0 ? tables : withLinks(random, tables, `schema${seed}.items`);
};

export const catalogueOf = (tables: readonly GeneratedTable[]): Catalogue => {
  const documents = tables.map(({ name, columns, isOnePerSubject, subject, declarations }, i) =>
    [
      `table: ${name}`,
      ...declarations,
      i === tables.findLastIndex((table) => table.subject)
        ? `joins: [${tables
            .slice(0, i)
            .map((other) => other.name)
            .join(', ')}]`
        : '',
      isOnePerSubject ? 'rows: one-per-subject\ncolumns:' : `columns:${subject ? '\n  visit: key' : ''}`,
      ...Array.from(columns, ([column, { line }]) => `  ${column}: ${line}`),
    ].join('\n'),
  );
  return withTableFile(documents.join('\n---\n'), 'tables.yaml', 'CatalogueInvalid');
};

export const stored = (
  value: string | null,
  kind: ColumnKind | undefined,
): string | number | bigint | null | undefined => {
  if (value === null || !kind) return value;
  if (kind.type === 'timestamp') return parseTimestamp(value.length > 16 ? value : `${value}:00`);
  if (kind.type === 'boolean') return Number(value === 'true');
  return kind.places ? Math.round(Number(value) * 10 ** kind.places) : value;
};

/**
 * The snapshot's columns for a row's item and for the items behind it, as a Vault would add them.
 */
const linkedFields = (catalogue: Catalogue, home: string, items: GeneratedTable) => {
  const known = tablesOf(catalogue);
  const itemOf = (row: GeneratedTable['rows'][number] | undefined, steps: number): typeof row =>
    steps === 0
      ? row
      : itemOf(
          items.rows.find(({ id }) => id === row?.['item']),
          steps - 1,
        );
  return [1, 2, 3].flatMap((steps) =>
    ['', ...items.columns.keys()].map((column) => ({
      ...catalogue.canonicalAttributes.find(({ name }) => name === `${items.name}.${column || 'id'}`)!,
      name: linkedColumn(known, home, 'item>'.repeat(steps) + column)!.attribute.derivation.from,
      valueIn: (row: GeneratedTable['rows'][number]) => {
        const item = itemOf(row, steps);
        return column ? stored(item?.[column] ?? null, items.columns.get(column)) : Number(item !== undefined);
      },
    })),
  );
};

export const snapshotOfTables = (tables: readonly GeneratedTable[]): Promise<TestSnapshot> => {
  const catalogue = catalogueOf(tables);
  const items = tables.find(({ subject }) => !subject);
  const people = tables
    .filter((table) => table !== items)
    .map((table) => ({ ...table, linked: items ? linkedFields(catalogue, table.name, items) : [] }));
  const records = people.flatMap(({ name, columns, rows, linked }) =>
    rows.map(({ subject, ...values }) => ({
      subject,
      [TABLE_COLUMN]: name,
      ...Object.fromEntries(
        Object.entries(values).map(([column, value]) => [`${name}.${column}`, stored(value, columns.get(column))]),
      ),
      ...Object.fromEntries(linked.map((field) => [field.name, field.valueIn(values)])),
    })),
  );
  const canonicalAttributes = [...catalogue.canonicalAttributes, ...people.flatMap(({ linked }) => linked)];
  return snapshotOfRows({ ...catalogue, canonicalAttributes }, records);
};

export const creationOf = ({ name, columns, isOnePerSubject }: GeneratedTable): string => {
  const typed = Array.from(columns, ([column, { type }]) => `${column} ${type}`);
  return `CREATE SCHEMA IF NOT EXISTS ${name.split('.')[0]};
    CREATE TABLE ${name} (subject text, ${isOnePerSubject ? '' : 'visit text, '}${typed.join(', ')})`;
};
