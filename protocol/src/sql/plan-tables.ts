/**
 * The tables of a report, or of a join's side. All of them lie in the same Vault
 * (docs/design/plans.md, "Several tables").
 */
import type { SqlPlan } from './plan.ts';
import { malformed, type PlanPath } from './problem.ts';
import type { Table } from './tables.ts';

/** A snapshot of several tables has all their rows. This column names each row's table. */
export const TABLE_COLUMN = 'record/table';

/** The snapshot's column with the digests of a text key. No attribute has such a name. */
export const digestField = (key: string): string => `${key}/digest`;

export type Scanning = Pick<SqlPlan, 'domain' | 'tables' | 'relations'>;
export type Columns = Pick<Table, 'name' | 'columns'>;
/** A list has each table that the plan names, and may have others. */
export type KnownTables = Columns | readonly Columns[];

export const tablesIn = ({ domain, tables = [] }: Pick<SqlPlan, 'domain' | 'tables'>): readonly string[] => [
  domain,
  ...tables,
];

export const tableNamed = (known: KnownTables, name: string): Columns => {
  const table = 'columns' in known ? known : known.find((candidate) => candidate.name === name);
  if (!table) throw malformed(`it reads the table ${name}`);
  return table;
};

/** The names of the columns that any scan of the table reads, in order. */
export const scannedColumns = ({ domain, relations }: Scanning, table = domain): readonly string[] => {
  const names = relations.flatMap((relation) =>
    relation.op === 'scan' && (relation.table ?? domain) === table ? relation.columns : [],
  );
  return [...new Set(names)].toSorted();
};

/**
 * Refuses a plan that reads one stored field both in the field's own table and, through a
 * cross-domain attribute, in another table. A snapshot has only one column for each field. It holds
 * either a record's own value or the value fetched from the other table.
 */
const checkFetchedColumns = (part: Scanning, known: KnownTables, path: PlanPath): void => {
  const read = tablesIn(part).flatMap((table) => {
    const names = scannedColumns(part, table);
    const columns = tableNamed(known, table).columns.filter(({ name }) => names.includes(name));
    return columns.map(({ name, attribute }) => ({ table, name, attribute }));
  });
  for (const fetched of read.filter(({ attribute }) => attribute.crossDomain)) {
    const { from } = fetched.attribute.derivation;
    const own = read.find(({ attribute }) => attribute.derivation.from === from && !attribute.crossDomain);
    if (!own || own.table === fetched.table) continue;
    const problem = `${fetched.name} of ${fetched.table} derives from ${own.name} of ${own.table}; use only one of them`;
    throw malformed(problem, path);
  }
};

export const checkTables = (part: Scanning, known: KnownTables, path: PlanPath): void => {
  const { domain, tables = [], relations } = part;
  if (tables.some((table, i) => table === domain || table <= (tables[i - 1] ?? '')))
    throw malformed('the further tables ascend by name, and the domain is none of them', [...path, 'tables']);
  const stray = relations.findIndex((one) => one.op === 'scan' && one.table && !tables.includes(one.table));
  if (stray >= 0) throw malformed('a scan names one of the further tables, or none', [...path, 'relations', stray]);
  if (tables.length > 0) checkFetchedColumns(part, known, path);
};
