/** The tables of a catalogue and the Vaults behind them, for `tables` and `describe`. */
import { connectedTables, type Catalogue } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { overlapOf, type Policy } from '@scs/protocol/governance';
import { bandSubjects } from '@scs/protocol/rules';
import { isTime, tableOf, type Table, type TableColumn } from '@scs/protocol/sql';
import { formatNumber } from '@scs/statistics/numbers';
import type { Table as PlainTable } from '../../api/table.ts';
import type { PublishedSlot } from '../../kube/objects.ts';
import { tableLines, type TextColumn } from './text.ts';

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

const shownVault = (slot: PublishedSlot, policy: Policy | undefined): ShownVault => {
  const { vault, state, sizeBand, period, usages, labels, matching, unsupplied } = slot;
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

/**
 * Whether the Vault's published offer (its slot) includes the field, by its full or its short name.
 * A Vault that lists no fields may have them all.
 */
const hasField = ({ fields, matching }: PublishedSlot, field: string): boolean =>
  !fields ||
  fields.some((name) => name === field || field.endsWith(`.${name}`)) ||
  matching?.identifiers.includes(field) === true;

/** Keeps the columns that some Vault has, and names the others in `absent`. */
const withHeldColumns = (table: Table, slots: readonly PublishedSlot[]): Pick<ShownTable, 'table' | 'absent'> => {
  const isHeld = (field: string): boolean => slots.length === 0 || slots.some((slot) => hasField(slot, field));
  const columns = table.columns.filter(({ attribute }) => attribute.crossDomain ?? isHeld(attribute.derivation.from));
  const identifiers = table.identifiers?.filter(({ column }) => isHeld(column));
  const held = new Set<object>([...columns, ...(identifiers ?? [])]);
  const absent = [...(table.identifiers ?? []), ...table.columns].flatMap((one) => (held.has(one) ? [] : [one.name]));
  return absent.length > 0 ? { table: { ...table, columns, ...(identifiers && { identifiers }) }, absent } : { table };
};

export const shownTable = (
  table: Table,
  slots: readonly PublishedSlot[] | undefined,
  { catalogue, policy }: { readonly catalogue: Catalogue; readonly policy?: Policy },
): ShownTable => {
  const present = slots?.filter(({ state }) => state !== 'Gone');
  const bounded = policy ? { ...table, overlapBound: overlapOf(policy, table.overlapBound) } : table;
  const joins = (connectedTables(catalogue).find((set) => set.includes(table.name)) ?? []).filter(
    (name) => name !== table.name && tableOf(catalogue, name)?.columns.length,
  );
  return {
    ...withHeldColumns(bounded, present ?? []),
    ...(joins.length > 0 && { joins }),
    vaults: present?.map((slot) => shownVault(slot, policy)),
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
  const details: string[] = [];
  if (places !== undefined && !values) details.push(places === 1 ? '1 place' : `${places} places`);
  if (range) details.push(`${range.low} to ${range.high}`);
  if (unit !== undefined) details.push(unit);
  if (values) details.push(`${values.length} values`);
  else if (type === 'text') details.push('not listed');
  return details.length > 0 ? `${sqlTypeOf(column)} (${details.join(', ')})` : sqlTypeOf(column);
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

const wrapped = (words: readonly string[]): string[] => {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length >= LINE_WIDTH) lines.push(`  ${word}`);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
};

const valueLines = ({ name, type, values, nullable }: TableColumn): string[] => {
  if (!values) return [];
  const literals = values.map((value) => (type === 'text' ? quoteLiteral(value) : value));
  if (nullable) literals.push('NULL');
  const withCommas = literals.map((literal, i) => (i < literals.length - 1 ? `${literal},` : literal));
  return ['', `Values of ${name}:`, ...wrapped(withCommas)];
};

const sizeText = ({ sizeBand, maxSubjects }: ShownVault): string => {
  const band = String(sizeBand ?? '?');
  return maxSubjects === undefined ? band : `${band} (up to ${formatNumber(maxSubjects)} people)`;
};

const vaultLines = (vaults: readonly ShownVault[] | undefined): string[] => {
  if (!vaults) return ['No cluster shows the Vaults of this table.'];
  if (vaults.length === 0) return ['No Vault serves this table.'];
  const column = (heading: string, cellOf: (vault: ShownVault) => string): TextColumn => ({
    cells: [heading, ...vaults.map(cellOf)],
  });
  const hasAnyValue = ({ cells }: TextColumn): boolean => cells.slice(1).some((cell) => cell !== '');
  const optionalColumns = [
    column('labels', ({ labels }) => labels?.join(', ') ?? ''),
    column('partners in joins', ({ partners }) => partners?.join(', ') ?? ''),
  ];
  return tableLines([
    column('Vault', ({ vault }) => vault),
    column('state', ({ state }) => state),
    column('size band', sizeText),
    column('period that it says it covers', periodText),
    column('usages', ({ usages }) => usages?.join(', ') ?? ''),
    ...optionalColumns.filter(hasAnyValue),
  ]);
};

const unsuppliedLines = ({ vault, unsupplied = [] }: ShownVault, hidden: readonly string[] = []): string[] => {
  const shown = unsupplied.filter((column) => !hidden.includes(column));
  return shown.length > 0 ? [`${vault} does not supply ${shown.join(', ')}.`] : [];
};

const SUBJECT = 'The person or household.';

const linkLines = ({ withoutPeople, subject, key, links = [] }: Table): string[] => {
  const lines: string[] = [];
  if (withoutPeople) lines.push('It has no people. Join it to a table that links to it.');
  if (subject) lines.push(`Its column subject is also called ${subject}.`);
  if (key) lines.push(`Its key is ${key.join(', ')}.`);
  for (const link of links) {
    const verb = link.owner ? 'finds its person in' : 'links to';
    lines.push(`It ${verb} ${link.table} (${link.key.join(', ')}) by ${link.columns.join(', ')}.`);
  }
  for (const { columns, maxMatches } of links)
    if (maxMatches) lines.push(`It can be joined on ${columns.join(', ')}, with at most ${maxMatches} matches.`);
  return lines;
};

const introductionLines = ({ table, joins }: ShownTable): string[] => {
  const lines = [table.description ? `${table.name}: ${table.description}` : table.name];
  if (table.onePerSubject) lines.push('It has one row for each subject.');
  if (table.maxRows) lines.push(`Answers count at most ${formatNumber(table.maxRows)} rows of each subject.`);
  lines.push(...linkLines(table));
  if (joins) lines.push(`Within a Vault it goes together with ${joins.join(', ')}.`);
  return lines;
};

const descriptionText = ({ attribute }: TableColumn): string => {
  if (attribute.state !== 'deprecated') return attribute.description;
  const advice = attribute.successor ? `; use ${attribute.successor}` : '';
  return `Deprecated${advice}. ${attribute.description}`;
};

const columnLines = ({ table, absent }: ShownTable): string[] => {
  const rows = [['column', 'type', 'granularity', 'description']];
  if (!table.withoutPeople) rows.push(['subject', 'key', KEY_USE, SUBJECT]);
  for (const { name, kind, description } of table.identifiers ?? [])
    rows.push([name, `identifier (${kind})`, KEY_USE, description]);
  for (const column of table.columns)
    rows.push([column.name, typeText(column), granularityText(column), descriptionText(column)]);
  const lines = rowLines(rows);
  return absent ? [...lines, '', `No Vault says that it has ${absent.join(', ')}.`] : lines;
};

const FURTHER =
  "SQL can name these too, in double quotes. A name with slashes is one Vault's own attribute, and asks only that Vault.";

const furtherLines = ({ further }: Table): string[] => {
  if (!further) return [];
  const rows = further.map((one) => [`"${one.name}"`, typeText(one), granularityText(one), descriptionText(one)]);
  return ['', FURTHER, ...rowLines([['column', 'type', 'granularity', 'description'], ...rows])];
};

export const describeLines = (shown: ShownTable): string[] => {
  const { table, vaults, absent, rules = [] } = shown;
  const absentEverywhere = absent?.map((name) => `${table.name}.${name}`);
  return [
    ...introductionLines(shown),
    '',
    ...columnLines(shown),
    ...furtherLines(table),
    '',
    ...vaultLines(vaults),
    ...(vaults ?? []).flatMap((vault) => unsuppliedLines(vault, absentEverywhere)),
    ...rules.flatMap(({ vault, lines }) => ['', `Your rule in ${vault}:`, ...lines.map((line) => `  ${line}`)]),
    ...[...table.columns, ...(table.further ?? [])].flatMap(valueLines),
  ];
};

const columnJson = (column: TableColumn): PlainTable['columns'][number] => {
  const { attribute, ...plain } = column;
  return { ...plain, type: sqlTypeOf(column), description: attribute.description };
};

export const tableJson = ({
  table: { columns, further, identifiers, ...table },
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
    ...columns.map(columnJson),
  ],
  ...(further && { further: further.map(columnJson) }),
  ...(identifiers && {
    identifiers: identifiers.map((one) => ({ name: one.name, kind: one.kind, description: one.description })),
  }),
  vaults: vaults ?? null,
});
