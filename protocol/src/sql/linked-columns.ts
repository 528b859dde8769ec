/**
 * A scan of a table of people can name a column of a table without people, by the links that lead
 * there. The Vault joins it in, so a slice sees one more column of the person's rows (ADR 0133).
 *
 *   supplier>nation>name   the name of the nation of the row's supplier
 *   supplier>nation>       whether there is such a nation
 */
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { scannedColumns, type Scanning } from './plan-tables.ts';
import { MAX_LINK_STEPS, type LinkPath, type Table, type TableColumn, type TableLink } from './tables.ts';

const STEP = '>';

export const linkedName = (path: readonly Pick<TableLink, 'columns'>[], column = ''): string =>
  [...path.map(({ columns }) => columns.join()), column].join(STEP);

export const isLinkedName = (name: string): boolean => name.includes(STEP);

/** The snapshot's column for a path. Its name has the form of a field's. */
export const linkedField = (path: LinkPath): string => `linked.p${digest('link', encodeCanonical(path)).slice(0, 32)}`;

type LinkedColumn = TableColumn & Required<Pick<TableColumn, 'linked' | 'reads'>>;

const HAS_MATCH: TableColumn = {
  name: '',
  type: 'boolean',
  nullable: false,
  groupable: true,
  minimumDays: 1,
  minimumValues: 1,
  attribute: {
    name: '',
    domain: '',
    state: 'active',
    derivation: { kind: 'nullableBoolean', from: '' },
    granularity: {},
    groupable: true,
    description: '',
  },
};

const fieldsIn = ({ columns }: Table, names: readonly string[]): string[] =>
  names.flatMap((name) => columns.find((column) => column.name === name)?.attribute.derivation.from ?? []);

/** Undefined unless each step of the name is a declared link to a table without people. */
export const linkedColumn = (tables: readonly Table[], home: string, name: string): LinkedColumn | undefined => {
  const path = name.split(STEP);
  const last = path.pop();
  let at = tables.find((table) => table.name === home);
  if (!at || path.length === 0 || path.length > MAX_LINK_STEPS) return undefined;
  const steps: LinkPath['steps'] = [];
  const reads: LinkedColumn['reads'][number][] = [];
  const read = (table: Table, names: readonly string[]): string[] => {
    reads.push(...names.map((column) => ({ table: table.name, column })));
    return fieldsIn(table, names);
  };
  for (const step of path) {
    const link: TableLink | undefined = at.links?.find(({ columns }) => columns.join() === step);
    const next: Table | undefined = tables.find((table) => table.name === link?.table);
    if (!link || !next?.withoutPeople) return undefined;
    steps.push({ table: next.name, fields: read(at, link.columns), key: read(next, link.key) });
    at = next;
  }
  const column = last ? at.columns.find((one) => one.name === last && !one.attribute.crossDomain) : HAS_MATCH;
  if (!column) return undefined;
  const [field] = last ? read(at, [last]) : [];
  const linked = { steps, ...(field && { field }) };
  const derivation = { ...column.attribute.derivation, from: linkedField(linked) };
  const attribute = { ...column.attribute, name, domain: home, qualified: true, derivation } as const;
  // A link may find no row.
  return { ...column, nullable: column.nullable || attribute.nullable === false, name, attribute, linked, reads };
};

/** Returns the tables, each with the linked columns that the parts scan in it. */
export const withLinkedColumns = (tables: readonly Table[], parts: readonly Scanning[]): Table[] =>
  tables.map((table) => {
    const names = new Set(parts.flatMap((part) => scannedColumns(part, table.name)));
    const linked = [...names].flatMap((name) => linkedColumn(tables, table.name, name) ?? []);
    return linked.length > 0 ? { ...table, columns: [...table.columns, ...linked] } : table;
  });
