/** The tables of a catalogue and the Vaults behind them, for `tables` and `describe`. */
import { overlapOf, type Policy } from '@scs/protocol/governance';
import { bandSubjects } from '@scs/protocol/rules';
import type { Table, TableColumn } from '@scs/protocol/sql';
import type { Table as PlainTable } from '../../api.ts';
import type { PublishedSlot } from '../../kube/objects.ts';
import { tableLines } from './text.ts';
import { formatNumber } from './values.ts';
import { quoteLiteral } from '../names.ts';

export interface ShownTable {
  readonly table: Table;
  /** Undefined where no cluster shows the Vaults. */
  readonly vaults: readonly ShownVault[] | undefined;
}

interface ShownVault extends Pick<PublishedSlot, 'vault' | 'state' | 'sizeBand' | 'period' | 'usages' | 'labels'> {
  readonly maxSubjects: number | undefined;
  readonly partners?: readonly string[];
}

export const shownTable = (
  table: Table,
  places: readonly PublishedSlot[] | undefined,
  policy: Policy | undefined,
): ShownTable => ({
  table: policy ? { ...table, overlapBound: overlapOf(policy, table.overlapBound) } : table,
  vaults: places
    ?.filter(({ state }) => state !== 'Gone')
    .map(({ vault, state, sizeBand, period, usages, labels, matching }) => {
      const maxSubjects = policy && sizeBand !== undefined ? bandSubjects(policy, sizeBand) : undefined;
      return {
        vault,
        state,
        sizeBand,
        period,
        usages,
        labels,
        maxSubjects,
        ...(matching && { partners: matching.partners }),
      };
    }),
});

const rowLines = (rows: readonly (readonly string[])[]): string[] =>
  tableLines(rows[0]!.map((_, i) => ({ cells: rows.map((row) => row[i]!) })));
const periodText = ({ period }: ShownVault): string => (period ? `${period.first} to ${period.last}` : 'not stated');

export const tablesLines = (tables: readonly ShownTable[]): string[] => [
  ...rowLines([
    ['table', 'columns', 'Vaults', 'size bands', 'period', 'description'],
    ...tables.map(({ table, vaults }) => [
      table.name,
      String(table.columns.length + (table.identifiers?.length ?? 0) + 1),
      String(vaults?.length ?? '?'),
      vaults?.map(({ sizeBand }) => sizeBand).join(', ') ?? '?',
      vaults ? [...new Set(vaults.map(periodText))].join('; ') : '?',
      table.description,
    ]),
  ]),
  '',
  'kubectl symphony describe TABLE shows its columns and their values.',
];

export const SQL_TYPES = {
  integer: 'bigint',
  decimal: 'numeric',
  key: 'key',
  date: 'date',
  text: 'text',
  boolean: 'boolean',
} as const;

export const KEY_USE = 'only grouped by, joined on and counted';

export const granularityText = ({ type, minimumDays, minimumValues, groupable }: TableColumn): string => {
  if (type === 'key') return KEY_USE;
  if (type === 'date') return minimumDays > 1 ? `ranges and periods of at least ${minimumDays} days` : 'single days';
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

const valueLines = ({ name, values, nullable }: TableColumn): string[] => {
  const all = [...(values ?? []).map(quoteLiteral), ...(nullable ? ['NULL'] : [])];
  return values
    ? ['', `Values of ${name}:`, ...wrapped(all.map((value, i) => (i < all.length - 1 ? `${value},` : value)))]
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
  const isShown = (_: string, column: number): boolean => column < 5 || rows.slice(1).some((row) => row[column]);
  return rowLines(rows.map((row) => row.filter(isShown)));
};

const SUBJECT = 'The person or household.';

export const describeLines = ({ table, vaults }: ShownTable): string[] => [
  `${table.name}: ${table.description}`,
  '',
  ...rowLines([
    ['column', 'type', 'granularity', 'description'],
    ['subject', 'key', KEY_USE, SUBJECT],
    ...(table.identifiers ?? []).map(({ name, kind, description }) => [
      name,
      `identifier (${kind})`,
      KEY_USE,
      description,
    ]),
    ...table.columns.map((column) => {
      const { name, type, unit, values, attribute } = column;
      const detail = unit ?? (values && `${values.length} values`);
      const deprecated =
        attribute.state === 'deprecated'
          ? `Deprecated${attribute.successor ? `; use ${attribute.successor}` : ''}. `
          : '';
      return [
        name,
        `${SQL_TYPES[type]}${detail ? ` (${detail})` : ''}`,
        granularityText(column),
        deprecated + attribute.description,
      ];
    }),
  ]),
  '',
  ...vaultLines(vaults),
  ...table.columns.flatMap(valueLines),
];

export const tableJson = ({
  table: { name, description, overlapBound, columns, identifiers },
  vaults,
}: ShownTable): PlainTable => ({
  name,
  description,
  overlapBound,
  columns: [
    { name: 'subject', type: 'key', nullable: false, groupable: false, description: SUBJECT },
    ...columns.map(({ attribute, type, ...column }) => ({
      ...column,
      type: SQL_TYPES[type],
      description: attribute.description,
    })),
  ],
  ...(identifiers && {
    identifiers: identifiers.map((one) => ({ name: one.name, kind: one.kind, description: one.description })),
  }),
  vaults: vaults ?? null,
});
