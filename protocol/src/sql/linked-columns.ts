/**
 * A scan of a table of people can name a column of a table without people, by the links that lead there. It is looked
 * up, so the kernel sees one more column of the person's rows (docs/design/imports.md, "Linked tables").
 *
 *   supplier>nation>name        the name of the nation of the row's supplier
 *   supplier>nation>            whether there is such a nation
 *   film=film_tag(film)#2>tag   the second tag of the row's film, from a bridge table
 *
 * A link is a declared foreign key. A bridge table, such as `film_tag`, can have several matching
 * rows, up to its link's `maxMatches`. Each of these matches is a separate step.
 */
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { scannedColumns, type Scanning } from './plan-tables.ts';
import {
  MAX_LINK_STEPS,
  type LinkPath,
  type LinkStep,
  type Table,
  type TableColumn,
  type TableLink,
} from './tables.ts';

const STEP = '>';

/** A step finds one row at most. Among several matches, it takes the one at `place`. */
export type Step = Pick<TableLink, 'columns' | 'table' | 'key'> & { readonly place?: number };

const stepName = ({ columns, table, key, place }: Step): string =>
  place ? `${columns.join()}=${table}(${key.join()})#${place}` : columns.join();

export const linkedName = (path: readonly Step[], column = ''): string => [...path.map(stepName), column].join(STEP);

/** Returns one step for each row of the bridge table that can match these columns. */
const stepsIntoBridge = (columns: readonly string[], bridge: Table, link: TableLink): Step[] =>
  Array.from({ length: link.maxMatches ?? 0 }, (_, i) => ({
    columns,
    table: bridge.name,
    key: link.columns,
    place: i + 1,
  }));

/**
 * The ways to join other tables to this one, each with one step for every possible match. Its own
 * links come first. Then come the bridge tables that link to it, or to a table that it links to.
 */
export const waysFrom = ({ name, key, links = [] }: Table, tables: readonly Table[]): (readonly Step[])[] => {
  const ways: (readonly Step[])[] = links.map((link) => [link]);
  // A row names itself by its key, and rows of other tables by its links.
  const references: Pick<TableLink, 'columns' | 'table'>[] = [...links];
  if (key) references.unshift({ columns: key, table: name });
  for (const bridge of tables) {
    for (const link of bridge.links ?? []) {
      if (!link.maxMatches) continue;
      for (const { columns, table } of references)
        if (table === link.table) ways.push(stepsIntoBridge(columns, bridge, link));
    }
  }
  return ways;
};

const stepNamed = (name: string, from: Table, tables: readonly Table[]): Step | undefined => {
  // A bridge table's name stands between "=" and "(".
  const bridgeName = /=([^(]*)/.exec(name)?.[1];
  const namedBridge = tables.filter((table) => table.name === bridgeName);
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

/** A step with the tables at its two ends. */
interface Hop {
  readonly from: Table;
  readonly step: Step;
  readonly to: Table;
}

const followSteps = (tables: readonly Table[], start: Table, stepNames: readonly string[]): Hop[] | undefined => {
  const hops: Hop[] = [];
  for (const name of stepNames) {
    const from = hops.at(-1)?.to ?? start;
    const step = stepNamed(name, from, tables);
    const to = tables.find((table) => table.name === step?.table);
    if (!step || !to?.withoutPeople) return undefined;
    hops.push({ from, step, to });
  }
  return hops;
};

/** Names the hop's columns by the snapshot's fields. Matches are ordered by the bridge's key. */
const linkStepOf = ({ from, step, to }: Hop): LinkStep => {
  const linkStep: LinkStep = { table: to.name, fields: fieldsIn(from, step.columns), key: fieldsIn(to, step.key) };
  if (step.place) linkStep.nth = { place: step.place, order: fieldsIn(to, to.key ?? []) };
  return linkStep;
};

const readsOf = ({ from, step, to }: Hop): LinkedColumn['reads'] => {
  const order = step.place ? (to.key ?? []) : [];
  return [
    ...order.map((column) => ({ table: to.name, column })),
    ...step.columns.map((column) => ({ table: from.name, column })),
    ...step.key.map((column) => ({ table: to.name, column })),
  ];
};

/**
 * Resolves a linked name, starting at the table `home`. Undefined unless each step of the name is a
 * declared link to a table without people.
 */
export const linkedColumn = (tables: readonly Table[], home: string, name: string): LinkedColumn | undefined => {
  const stepNames = name.split(STEP);
  const columnName = stepNames.pop();
  const start = tables.find((table) => table.name === home);
  if (!start || stepNames.length === 0 || stepNames.length > MAX_LINK_STEPS) return undefined;
  const hops = followSteps(tables, start, stepNames);
  if (!hops) return undefined;
  const end = hops.at(-1)!.to;
  const column = columnName
    ? end.columns.find((one) => one.name === columnName && !one.attribute.crossDomain)
    : HAS_MATCH;
  if (!column) return undefined;

  const linked: LinkPath = { steps: hops.map(linkStepOf) };
  const reads = hops.flatMap(readsOf);
  if (columnName) {
    reads.push({ table: end.name, column: columnName });
    const [field] = fieldsIn(end, [columnName]);
    if (field) linked.field = field;
  }
  const derivation = { ...column.attribute.derivation, from: linkedField(linked) };
  const attribute = { ...column.attribute, name, domain: home, qualified: true, derivation } as const;
  // A link may find no row.
  return { ...column, nullable: column.nullable || attribute.nullable === false, name, attribute, linked, reads };
};

/** Returns the tables, each with the linked and the further columns that the parts scan in it. */
export const withLinkedColumns = (tables: readonly Table[], parts: readonly Scanning[]): Table[] =>
  tables.map((table) => {
    const names = new Set(parts.flatMap((part) => scannedColumns(part, table.name)));
    const linked = [...names].flatMap((name) => linkedColumn(tables, table.name, name) ?? []);
    const isMissing = ({ name }: TableColumn): boolean =>
      names.has(name) && !table.columns.some((one) => one.name === name);
    const added = [...linked, ...(table.further ?? []).filter(isMissing)];
    return added.length > 0 ? { ...table, columns: [...table.columns, ...added] } : table;
  });
