/** Builds tables, files and profiled columns for tests that read no file. */
import { tablesOf, type Table } from '@scs/protocol/sql';
import { withTableFile } from '@scs/client/tables';
import { rowsOf, sqlNameOf, type MappingPreset } from '@scs/ingest';
import type { DatabaseTable } from '../files/declarations.ts';
import type { DataFile } from '../import/layout.ts';
import type { Evidence, InferredColumn } from '../infer/inferred-column.ts';
import type { CopiedTable } from '../links/candidates.ts';
import { withDeclarations } from '../links/declared.ts';
import { tableColumns } from '../names/headings.ts';
import { namedColumns } from '../names/link-names.ts';

export const catalogueOf = (...tables: readonly string[]) =>
  withTableFile(tables.join('\n---\n'), 'tables.yaml', 'CatalogueInvalid');
export const aTable = (columns: string, name = 't'): Table =>
  tablesOf(catalogueOf(`table: ${name}\ncolumns: { ${columns} }`))[0]!;

/** `layout` is written as `visit(id, patient_id)`. The file can't be read. */
export const aFile = (layout: string, more: Partial<DataFile> = {}): DataFile => {
  const [name = '', ...headings] = layout.slice(0, -1).split(/\(|, /);
  const columns = headings.map((heading, i) => ({ name: heading, type: 'VARCHAR', sql: `c${i}` }));
  const settings: MappingPreset = {};
  const table = { columns, notes: [], format: 'csv' };
  return {
    name,
    path: `${name}.csv`,
    vault: 'north/main',
    isAlone: false,
    isOnly: false,
    settings,
    table,
    ...more,
  } as DataFile;
};

export const declaring = (keys: Partial<DatabaseTable>) => ({
  database: { primaryKey: [], foreignKeys: [], referredKeys: [], origins: new Map(), ...keys } as DatabaseTable,
});

export const aCopiedTable = (layout: string, more: Partial<DataFile> = {}, count = 1): CopiedTable => {
  const files = [aFile(layout, more)];
  const columns = namedColumns(tableColumns(files)).map((column) => ({
    ...withDeclarations(files, column),
    filled: count,
    floated: 0,
    isInteger: true,
  }));
  return { name: files[0]!.name, files, columns, count, rows: '' };
};

/** The number of people with each cell. Each person has one row. */
export type Counts = Readonly<Record<string, number>>;
export const each = (cells: readonly (string | number)[], people = 10): Counts =>
  Object.fromEntries(cells.map((cell) => [cell, people]));
export const series = <T>(length: number, at: (i: number) => T): T[] => Array.from({ length }, (_, i) => at(i));

/** Each cell counts as a shape of its own, and reading hundreds of shapes is slow. */
const MAX_SHAPES = 10;

/** A value is common from ten people on. The files are called 0.csv, 1.csv and so on. */
export const evidenceOf = (heading: string, counts: Counts | Counts[], more: Partial<Evidence> = {}): Evidence => {
  const files = [counts].flat();
  const name = sqlNameOf(heading);
  const cells = files.flatMap((file) => Object.keys(file));
  const values = [...new Set(cells)].map((value, i) => {
    const rowsByFile = files.map((file) => file[value] ?? 0);
    const rows = rowsByFile.reduce((a, b) => a + b);
    return { value, rowsByFile, rows, people: rows, persons: [BigInt(i)] };
  });
  const habits = { hasDecimalComma: false, isDayFirst: false, markers: [] };
  return {
    name,
    heading,
    values,
    inFiles: [],
    written: files.map((file, i) => ({
      name,
      heading,
      type: 'VARCHAR',
      cells: Object.keys(file),
      habits,
      given: {},
      path: `${i}.csv`,
    })),
    shapes: files.flatMap((own, file) =>
      Object.entries(own)
        .slice(0, MAX_SHAPES)
        .map(([cell, rows]) => ({ file, rows, examples: [cell] })),
    ),
    rows: rowsOf(values),
    distinct: cells.length,
    variety: values.length,
    isShared: values.some(({ people }) => people > 1),
    longest: Math.max(0, ...cells.map(({ length }) => length)),
    minimumPeople: 10,
    isProposal: false,
    isWanted: false,
    ...more,
  };
};

/** The kind of the column's rule, followed by the codes of its notes. */
export const outcomeOf = (inferred: InferredColumn | undefined): string | undefined =>
  inferred && [inferred.rule?.kind ?? 'none', ...inferred.notes.map(({ code }) => code)].join(' ');
