/** The tables of a catalogue and the Vaults behind them, for `tables` and `describe`. */
import { connectedTables, type Catalogue } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { overlapOf, type Policy } from '@scs/protocol/governance';
import { bandSubjects } from '@scs/protocol/rules';
import { isTime, tableOf, type Table, type TableColumn } from '@scs/protocol/sql';
import { formatNumber } from '@scs/statistics/numbers';
import type { Table as PlainTable } from '../../api/table.ts';
import type { PublishedSlot } from '../../kube/objects.ts';
import { tableLines } from './text.ts';

export interface ShownTable extends Pick<PlainTable, 'forbidden' | 'rules'> {
  /** It has only the columns that some Vault has, as far as the Vaults say. */
  readonly table: Table;
  /** The names of the other columns. */
  readonly absent?: readonly string[];
  /** The tables that one statement may read together with it. */
  readonly joins?: readonly string[];
  /** Undefined where no cluster shows the Vaults. */
  readonly vaults: readonly ShownVault[] | undefined;
}

interface ShownVault extends Pick<
  PublishedSlot,
  'vault' | 'state' | 'sizeBand' | 'period' | 'usages' | 'labels' | 'unsupplied'
> {
  readonly maxSubjects: number | undefined;
  readonly partners?: readonly string[];
}

const shownVault = (place: PublishedSlot, policy: Policy | undefined): ShownVault => {
  const { vault, state, sizeBand, period, usages, labels, matching, unsupplied } = place;
  const maxSubjects = policy && sizeBand !== undefined ? bandSubjects(policy, sizeBand) : undefined;
  return {
    vault,
    state,
    sizeBand,
    period,
    usages,
    labels,
    maxSubjects,
    ...(unsupplied && { unsupplied }),
    ...(matching && { partners: matching.partners }),
  };
};

/** A Vault may name a field by its short name. One that names no fields may have all. */
const hasField = ({ fields, matching }: PublishedSlot, field: string): boolean =>
  !fields ||
  fields.some((name) => name === field || field.endsWith(`.${name}`)) ||
  matching?.identifiers.includes(field) === true;

const withHeldColumns = (table: Table, places: readonly PublishedSlot[]): Pick<ShownTable, 'table' | 'absent'> => {
  const isHeld = (field: string): boolean => places.length === 0 || places.some((place) => hasField(place, field));
  const columns = table.columns.filter(({ attribute }) => attribute.crossDomain ?? isHeld(attribute.derivation.from));
  const identifiers = table.identifiers?.filter(({ column }) => isHeld(column));
  const held = new Set<object>([...columns, ...(identifiers ?? [])]);
  const absent = [...(table.identifiers ?? []), ...table.columns].flatMap((one) => (held.has(one) ? [] : [one.name]));
  return absent.length > 0 ? { table: { ...table, columns, ...(identifiers && { identifiers }) }, absent } : { table };
};

export const shownTable = (
  table: Table,
  places: readonly PublishedSlot[] | undefined,
  { catalogue, policy }: { readonly catalogue: Catalogue; readonly policy?: Policy },
): ShownTable => {
  const present = places?.filter(({ state }) => state !== 'Gone');
  const bounded = policy ? { ...table, overlapBound: overlapOf(policy, table.overlapBound) } : table;
  const joins = (connectedTables(catalogue).find((set) => set.includes(table.name)) ?? []).filter(
    (name) => name !== table.name && tableOf(catalogue, name)?.columns.length,
  );
  return {
    ...withHeldColumns(bounded, present ?? []),
    ...(joins.length > 0 && { joins }),
    vaults: present?.map((place) => shownVault(place, policy)),
  };
};

const rowLines = (rows: readonly (readonly string[])[]): string[] =>
  tableLines(rows[0]!.map((_, i) => ({ cells: rows.map((row) => row[i]!) })));
const periodText = ({ period }: ShownVault): string => (period ? `${period.first} to ${period.last}` : 'not stated');

export const tablesLines = (tables: readonly ShownTable[]): string[] => [
  ...rowLines([
    ['table', 'columns', 'Vaults', 'size bands', 'period', 'description'],
    ...tables.map(({ table, vaults }) => [
      table.name,
      String(table.columns.length + (table.identifiers?.length ?? 0) + (table.withoutPeople ? 0 : 1)),
      String(vaults?.length ?? '?'),
      vaults?.map(({ sizeBand }) => sizeBand).join(', ') ?? '?',
      vaults ? [...new Set(vaults.map(periodText))].join('; ') : '?',
      table.description,
    ]),
  ]),
  '',
  'kubectl symphony describe TABLE shows its columns and their values.',
];

export const sqlTypeOf = ({ type }: TableColumn): PlainTable['columns'][number]['type'] => {
  if (type === 'integer') return 'bigint';
  return type === 'decimal' ? 'numeric' : type;
};

const typeText = (column: TableColumn): string => {
  const { type, places, range, unit, values } = column;
  const details = [
    ...(places === undefined || values ? [] : [`${places} ${places === 1 ? 'place' : 'places'}`]),
    ...(range ? [`${range.low} to ${range.high}`] : []),
    ...(unit === undefined ? [] : [unit]),
    ...(values ? [`${values.length} values`] : []),
    ...(type === 'text' && !values ? ['not listed'] : []),
  ];
  return `${sqlTypeOf(column)}${details.length > 0 ? ` (${details.join(', ')})` : ''}`;
};

export const KEY_USE = 'only grouped by, joined on and counted';

export const granularityText = ({ type, minimumDays, minimumValues, groupable }: TableColumn): string => {
  if (type === 'key') return KEY_USE;
  if (isTime(type) && minimumDays === 0) return '';
  if (isTime(type)) return minimumDays > 1 ? `ranges and periods of at least ${minimumDays} days` : 'single days';
  return [
    ...(minimumValues > 1 ? [`conditions name at least ${minimumValues} values`] : []),
    ...(groupable ? [] : ['not in GROUP BY']),
  ].join('; ');
};

const LINE_WIDTH = 110;

const wrapped = (words: readonly string[]): string[] =>
  words.reduce<string[]>((lines, word) => {
    const last = lines.at(-1);
    return last === undefined || last.length + word.length >= LINE_WIDTH
      ? [...lines, `  ${word}`]
      : [...lines.slice(0, -1), `${last} ${word}`];
  }, []);

const valueLines = ({ name, type, values, nullable }: TableColumn): string[] => {
  const literals = [
    ...(values ?? []).map((value) => (type === 'text' ? quoteLiteral(value) : value)),
    ...(nullable ? ['NULL'] : []),
  ];
  return values
    ? [
        '',
        `Values of ${name}:`,
        ...wrapped(literals.map((value, i) => (i < literals.length - 1 ? `${value},` : value))),
      ]
    : [];
};

const vaultLines = (vaults: readonly ShownVault[] | undefined): string[] => {
  if (!vaults?.length) return [vaults ? 'No Vault serves this table.' : 'No cluster shows the Vaults of this table.'];
  const sizeText = ({ sizeBand, maxSubjects }: ShownVault): string =>
    `${sizeBand ?? '?'}${maxSubjects === undefined ? '' : ` (up to ${formatNumber(maxSubjects)} people)`}`;
  const rows = [
    ['Vault', 'state', 'size band', 'period that it says it covers', 'usages', 'labels', 'partners in joins'],
    ...vaults.map((one) => [
      one.vault,
      one.state,
      sizeText(one),
      periodText(one),
      ...[one.usages, one.labels, one.partners].map((list) => list?.join(', ') ?? ''),
    ]),
  ];
  // The columns after the first five are shown only if a Vault has a value there.
  const isShown = (_: string, column: number): boolean => column < 5 || rows.slice(1).some((row) => row[column]);
  return rowLines(rows.map((row) => row.filter(isShown)));
};

const unsuppliedLines = ({ vault, unsupplied = [] }: ShownVault, hidden: readonly string[] = []): string[] => {
  const shown = unsupplied.filter((column) => !hidden.includes(column));
  return shown.length > 0 ? [`${vault} does not supply ${shown.join(', ')}.`] : [];
};

const SUBJECT = 'The person or household.';

const linkLines = ({ withoutPeople, subject, key, links = [] }: Table): string[] => [
  ...(withoutPeople ? ['It has no people. Join it to a table that links to it.'] : []),
  ...(subject ? [`Its column subject is also called ${subject}.`] : []),
  ...(key ? [`Its key is ${key.join(', ')}.`] : []),
  ...links.map(
    (link) =>
      `It ${link.owner ? 'finds its person in' : 'links to'} ${link.table} (${link.key.join(', ')}) by ${link.columns.join(', ')}.`,
  ),
  ...links.flatMap(({ columns, maxMatches }) =>
    maxMatches ? `It can be joined on ${columns.join(', ')}, with at most ${maxMatches} matches.` : [],
  ),
];

export const describeLines = ({ table, vaults, absent, joins, rules = [] }: ShownTable): string[] => [
  table.description ? `${table.name}: ${table.description}` : table.name,
  ...(table.onePerSubject ? ['It has one row for each subject.'] : []),
  ...(table.maxRows ? [`Answers count at most ${formatNumber(table.maxRows)} rows of each subject.`] : []),
  ...linkLines(table),
  ...(joins ? [`Within a Vault it goes together with ${joins.join(', ')}.`] : []),
  '',
  ...rowLines([
    ['column', 'type', 'granularity', 'description'],
    ...(table.withoutPeople ? [] : [['subject', 'key', KEY_USE, SUBJECT]]),
    ...(table.identifiers ?? []).map(({ name, kind, description }) => [
      name,
      `identifier (${kind})`,
      KEY_USE,
      description,
    ]),
    ...table.columns.map((column) => {
      const { name, attribute } = column;
      const deprecated =
        attribute.state === 'deprecated'
          ? `Deprecated${attribute.successor ? `; use ${attribute.successor}` : ''}. `
          : '';
      return [name, typeText(column), granularityText(column), deprecated + attribute.description];
    }),
  ]),
  ...(absent ? ['', `No Vault says that it has ${absent.join(', ')}.`] : []),
  '',
  ...vaultLines(vaults),
  ...(vaults ?? []).flatMap((vault) =>
    unsuppliedLines(
      vault,
      absent?.map((name) => `${table.name}.${name}`),
    ),
  ),
  ...rules.flatMap(({ vault, lines }) => ['', `Your rule in ${vault}:`, ...lines.map((line) => `  ${line}`)]),
  ...table.columns.flatMap(valueLines),
];

export const tableJson = ({
  table: { columns, identifiers, ...table },
  vaults,
  absent,
  joins,
  forbidden,
  rules,
}: ShownTable): PlainTable => ({
  ...table,
  ...(joins && { joins }),
  ...(absent && { absent }),
  ...(forbidden && { forbidden }),
  ...(rules && { rules }),
  columns: [
    ...(table.withoutPeople
      ? []
      : [{ name: 'subject', type: 'key', nullable: false, groupable: false, description: SUBJECT } as const]),
    ...columns.map((column) => {
      const { attribute, ...plain } = column;
      return { ...plain, type: sqlTypeOf(column), description: attribute.description };
    }),
  ],
  ...(identifiers && {
    identifiers: identifiers.map((one) => ({ name: one.name, kind: one.kind, description: one.description })),
  }),
  vaults: vaults ?? null,
});
