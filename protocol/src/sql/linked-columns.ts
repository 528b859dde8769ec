/**
 * A scan of a table of people can name a column of a table without people, by the links that lead
 * there. It is looked up, so the kernel sees one more column of the person's rows (ADR 0133).
 *
 *   supplier>nation>name        the name of the nation of the row's supplier
 *   supplier>nation>            whether there is such a nation
 *   film=film_tag(film)#2>tag   the second tag of the row's film, from a bridge table
 */
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { scannedColumns, type Scanning } from './plan-tables.ts';
import { MAX_LINK_STEPS, type LinkPath, type Table, type TableColumn, type TableLink } from './tables.ts';

const STEP = '>';

/** A step finds one row at most. Among several matches, it takes the one at `place`. */
export type Step = Pick<TableLink, 'columns' | 'table' | 'key'> & { readonly place?: number };

const stepName = ({ columns, table, key, place }: Step): string =>
  place ? `${columns.join()}=${table}(${key.join()})#${place}` : columns.join();

export const linkedName = (path: readonly Step[], column = ''): string => [...path.map(stepName), column].join(STEP);

/**
 * The ways to join other tables to this one, each with one step for every possible match. Its own
 * links come first. Then come the bridge tables that link to it, or to a table that it links to.
 */
export const waysFrom = ({ name, key, links = [] }: Table, tables: readonly Table[]): (readonly Step[])[] => {
  const ends = [...(key ? [{ columns: key, table: name }] : []), ...links];
  const waysInto = (bridge: string, { columns: bridgeColumns, table, maxMatches = 0 }: TableLink): Step[][] =>
    ends
      .filter((end) => end.table === table && maxMatches > 0)
      .map(({ columns }) =>
        Array.from({ length: maxMatches }, (_, i) => ({ columns, table: bridge, key: bridgeColumns, place: i + 1 })),
      );
  const bridges = tables.flatMap((bridge) => (bridge.links ?? []).flatMap((link) => waysInto(bridge.name, link)));
  return [...links.map((link) => [link]), ...bridges];
};

const stepNamed = (name: string, from: Table, tables: readonly Table[]): Step | undefined => {
  // A bridge table's name stands between "=" and "(".
  const namedBridge = tables.filter((table) => table.name === /=([^(]*)/.exec(name)?.[1]);
  return waysFrom(from, namedBridge)
    .flat()
    .find((step) => stepName(step) === name);
};

export const isLinkedName = (name: string): boolean => name.includes(STEP);

/** The snapshot's column for a path. Its name has the form of a field's. */
export const linkedField = (path: LinkPath): string => `linked.p${digest('link', encodeCanonical(path)).slice(0, 32)}`;

type LinkedColumn = TableColumn & Required<Pick<TableColumn, 'linked' | 'reads'>>;

/** The column of a name that ends with ">". It tells whether the links find a row. */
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

/**
 * Resolves a linked name, starting at the table `home`. Undefined unless each step of the name is a
 * declared link to a table without people.
 */
export const linkedColumn = (tables: readonly Table[], home: string, name: string): LinkedColumn | undefined => {
  const path = name.split(STEP);
  const columnName = path.pop();
  let current = tables.find((table) => table.name === home);
  if (!current || path.length === 0 || path.length > MAX_LINK_STEPS) return undefined;
  const steps: LinkPath['steps'] = [];
  const reads: LinkedColumn['reads'][number][] = [];
  const recordRead = (table: Table, names: readonly string[]): string[] => {
    reads.push(...names.map((column) => ({ table: table.name, column })));
    return fieldsIn(table, names);
  };
  for (const step of path) {
    const link: Step | undefined = stepNamed(step, current, tables);
    const next: Table | undefined = tables.find((table) => table.name === link?.table);
    if (!link || !next?.withoutPeople) return undefined;
    const nth = link.place && { place: link.place, order: recordRead(next, next.key ?? []) };
    steps.push({
      table: next.name,
      fields: recordRead(current, link.columns),
      key: recordRead(next, link.key),
      ...(nth && { nth }),
    });
    current = next;
  }
  const column = columnName
    ? current.columns.find((one) => one.name === columnName && !one.attribute.crossDomain)
    : HAS_MATCH;
  if (!column) return undefined;
  const [field] = columnName ? recordRead(current, [columnName]) : [];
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
