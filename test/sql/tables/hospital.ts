/** For tests: a hospital's four tables and a shop's one, with NULLs, ties and missing people. */
import { join } from 'node:path';
import type { Catalogue } from '@scs/protocol/catalogue';
import { Chance } from '@scs/protocol/testing/sql/sql-generator.ts';
import { withTableFile } from '@scs/client/tables';
import { writeParquet, type Row } from '@scs/executor/testing/parquet.ts';

const TABLE_FILE = `
table: global
fields:
  person.email: { identifier: email }
---
table: study
joins: [study]
---
table: study.patient
rows: one-per-subject
columns:
  sex: [F, M]
  age: integer
  enrolled: date
---
table: study.diagnosis
columns:
  code: [E11, I10, J45]
  seen: date
  visit: key
---
table: study.prescription
columns:
  drug: [metformin, insulin, aspirin]
  started: date
  dose: integer
  visit: key
---
table: study.visit
columns:
  id: key
  ward: [east, west]
  dose: integer
---
table: shop.purchase
columns:
  spend: integer
  email: { identifier: email, joins: [study.patient, study.diagnosis, study.prescription] }
`;

export const aHospitalCatalogue = (base?: Catalogue): Catalogue =>
  withTableFile(TABLE_FILE, 'hospital.yaml', 'GenesisInvalid', base);

/** Each table's columns with their types in PostgreSQL. */
export const COLUMNS = {
  'study.patient': { sex: 'text', age: 'bigint', enrolled: 'date' },
  'study.diagnosis': { code: 'text', seen: 'date', visit: 'text' },
  'study.prescription': { drug: 'text', started: 'date', dose: 'bigint', visit: 'text' },
  'study.visit': { id: 'text', ward: 'text', dose: 'bigint' },
  'shop.purchase': { spend: 'bigint' },
};
export type TableName = keyof typeof COLUMNS;
export type Rows = Readonly<Record<TableName, readonly Row[]>>;

const DAYS = ['2024-01-01', '2024-01-02', '2024-01-20', '2024-02-01', '2024-03-15', '2024-07-01'];

export const someRows = (people: number): Rows => {
  const chance = new Chance(47);
  const maybe = (values: readonly string[]): string | undefined =>
    chance.below(7) === 0 ? undefined : chance.pick(values);
  const rowsOf = (most: number, rowOf: (visit: () => string | undefined) => Row): Row[] =>
    Array.from({ length: people }, (_, person) => person).flatMap((person) =>
      Array.from({ length: chance.below(5) === 0 ? 0 : 1 + chance.below(most) }, () => ({
        subject: `p${person}`,
        email: `p${person}@example.org`,
        ...rowOf(() => maybe(['a', 'b', 'c'].map((visit) => `${person}${visit}`))),
      })),
    );
  const numbers = ['1', '2', '5', '40', '70'];
  return {
    'study.patient': rowsOf(1, () => ({ sex: maybe(['F', 'M']), age: maybe(numbers), enrolled: maybe(DAYS) })),
    'study.diagnosis': rowsOf(4, (visit) => ({
      code: maybe(['E11', 'I10', 'J45']),
      seen: maybe(DAYS),
      visit: visit(),
    })),
    'study.prescription': rowsOf(5, (visit) => ({
      drug: maybe(['metformin', 'insulin', 'aspirin']),
      started: maybe(DAYS),
      dose: maybe(numbers),
      visit: visit(),
    })),
    'study.visit': rowsOf(3, (visit) => ({ id: visit(), ward: maybe(['east', 'west']), dose: maybe(numbers) })),
    'shop.purchase': rowsOf(3, () => ({ spend: maybe(numbers) })),
  };
};

/** Writes the table's rows under the names of its canonical attributes. */
export const writeTable = (folder: string, table: TableName, rows: Rows): Promise<string> => {
  const canonical = (name: string): string => ({ subject: name, email: 'person.email' })[name] ?? `${table}.${name}`;
  const ofType = (wanted: string): string[] =>
    Object.entries(COLUMNS[table]).flatMap(([name, type]) => (type === wanted ? [canonical(name)] : []));
  return writeParquet(join(folder, `${table}.parquet`), {
    columns: ['subject', 'email', ...Object.keys(COLUMNS[table])].map(canonical),
    dates: ofType('date'),
    integers: ofType('bigint'),
    identifiers: ['person.email'],
    rows: rows[table].map((row) =>
      Object.fromEntries(Object.entries(row).map(([name, value]) => [canonical(name), value])),
    ),
  });
};
