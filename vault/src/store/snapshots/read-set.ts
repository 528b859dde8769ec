/**
 * A read set describes the data that a task reads. It is encoded as one string in the reservation's
 * `domain` column:
 * - `retail.purchase` for a single domain;
 * - `retail.purchase+bank.account:account.income` when an approved derivation fetches a column from
 *   another domain (rule S4), or a join its identifier, which then replaces the tables' own;
 * - `study.diagnosis+study.patient:*` for several tables, whose rows then lie in one snapshot;
 * - `+:` and the paths of the linked columns in base64url, if there are any (ADR 0133);
 * - `+>` and the links that are stored as row numbers, likewise. Without this part, the linked
 *   columns are joined into the segments;
 * - `+@task:place:name` appended for each kept feature.
 * Names never contain these separators.
 */
import type * as z from 'zod';
import { decodeCanonical, encodeCanonical, quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { keptColumn, linkedSources, tablesRead, type Plan } from '@scs/protocol/plan';
import { LinkPath, LinkStep, TABLE_COLUMN } from '@scs/protocol/sql';
import { withLinkedSql, withRowNumbersSql } from '@scs/ingest/staging';
import { recordsTable } from '../database/schema.ts';
import { numberedRecords } from '../links/numberings.ts';

/** A kept feature: the task that computed it, and its index in that task's rows. */
export interface KeptColumn {
  readonly task: string;
  readonly place: number;
  readonly name: string;
}
export const KEPT_SEPARATOR = '+@';
export const withoutKept = (name: string): string => name.split(KEPT_SEPARATOR)[0]!;
export const keptColumnsOfReadSet = (reading: string): readonly KeptColumn[] =>
  reading
    .split(KEPT_SEPARATOR)
    .slice(1)
    .map((text) => {
      const [task = '', place, name = ''] = text.split(':');
      return { task, place: Number(place), name };
    });

export interface ReadSet {
  /** The domains whose records are counted and whose subjects are charged, the plan's own first. */
  readonly tables: readonly [string, ...string[]];
  readonly crossed: NonNullable<Plan['crossed']>;
}

const ALL_COLUMNS = '*';
const PATHS = /\+:([\w-]*)/;
const STEPS = /\+>([\w-]*)/;

const encodePart = (separator: string, items: readonly object[]): string =>
  items.length > 0 ? separator + Buffer.from(encodeCanonical(items)).toString('base64url') : '';
const decodePart = <Item>(name: string, part: RegExp, schema: z.ZodType<Item[]>): Item[] => {
  const text = part.exec(name)?.[1];
  return text ? schema.parse(decodeCanonical(Buffer.from(text, 'base64url'))) : [];
};
const Paths = LinkPath.array();
const Steps = LinkStep.array();

export const withoutSteps = (name: string): string => name.replace(STEPS, '');
/**
 * Returns the name under which a snapshot is stored. Read sets with the same row numbers share a
 * snapshot, whichever linked columns they name.
 */
export const sharedReadSet = (name: string): string => (STEPS.test(name) ? name.replace(PATHS, '') : name);

/** The part of a read set that names people's records. */
export const recordsOfReadSet = (name: string): string => withoutSteps(withoutKept(name)).replace(PATHS, '');
const pathsOfReadSet = (name: string): readonly LinkPath[] => decodePart(name, PATHS, Paths);
export const stepsOfReadSet = (name: string): readonly LinkStep[] => decodePart(name, STEPS, Steps);
/** The paths that a slice follows by row numbers. */
export const numberedPaths = (name: string): readonly LinkPath[] => (STEPS.test(name) ? pathsOfReadSet(name) : []);

export const encodeReadSet = (
  plan: Pick<Plan, 'domain' | 'crossed' | 'sql'>,
  kept: readonly KeptColumn[] = [],
  steps: readonly LinkStep[] = [],
): string => {
  const [home, ...tables] = tablesRead(plan);
  const others = [...tables.map((domain) => ({ domain, column: ALL_COLUMNS })), ...(plan.crossed ?? [])];
  return (
    [home, ...others.map((other) => `${other.domain}:${other.column}`)].join('+') +
    encodePart('+:', linkedSources(plan)) +
    encodePart('+>', steps) +
    kept.map(({ task, place, name }) => `${KEPT_SEPARATOR}${task}:${place}:${name}`).join('')
  );
};
export const decodeReadSet = (name: string): ReadSet => {
  const [home = '', ...parts] = recordsOfReadSet(name).split('+');
  const others = parts.map((other) => ({
    domain: other.slice(0, other.indexOf(':')),
    column: other.slice(other.indexOf(':') + 1),
  }));
  const tables = others.filter(({ column }) => column === ALL_COLUMNS).map(({ domain }) => domain);
  return { tables: [home, ...tables], crossed: others.filter(({ column }) => column !== ALL_COLUMNS) };
};
/** Returns the distinct domains of a read set, with its tables first. */
export const domainsOfReadSet = (name: string): readonly string[] => {
  const { tables, crossed } = decodeReadSet(name);
  return [...new Set([...tables, ...crossed.map(({ domain }) => domain)])];
};
/**
 * Returns the domains whose changes outdate a snapshot: `domainsOfReadSet`, then the linked ones.
 */
export const sourcesOfReadSet = (name: string): readonly string[] => [
  ...domainsOfReadSet(name),
  ...new Set(pathsOfReadSet(name).flatMap(({ steps }) => steps.map(({ table }) => table))),
];
/** Returns the columns of a read set's tables. With several tables, each is `table:column`. */
export const columnsOfReadSet = (name: string, columnsOf: (table: string) => readonly string[]): readonly string[] => {
  const { tables } = decodeReadSet(name);
  return tables.flatMap((table) =>
    columnsOf(table).map((column) => (tables.length > 1 ? `${table}:${column}` : column)),
  );
};
/**
 * Builds an SQL condition that holds if the read set in `column` includes the domain `parameter`.
 */
export const readsDomainSql = (column: string, parameter: string): string =>
  `(${column} = ${parameter} OR starts_with(${column}, ${parameter} || '+') OR contains(${column}, '+' || ${parameter} || ':'))`;

/**
 * Builds a query of the kept features in rows like those of `feature_values`. It filters no row, so
 * a statement that selects no feature does the same work whoever took part (B4).
 */
export const keptValuesSql = (kept: readonly KeptColumn[], from: string): string => {
  const values = kept.map(
    ({ place, name }) =>
      `if(took_part, numbers[${4 * place + 1}:${4 * place + 4}]::BIT::INTEGER::BIGINT, NULL) AS ${quoteIdentifier(keptColumn(name))}`,
  );
  return `SELECT id, ${values.join(', ')} FROM ${from}`;
};

/** Builds the rows of all tables. A row is NULL in the columns that only other tables have. */
const allTablesSql = (tables: readonly string[], columns: readonly string[], recordsOf: (table: string) => string) => {
  const ofTable = (table: string): string[] =>
    columns.filter((column) => column.startsWith(`${table}:`)).map((column) => column.slice(table.length + 1));
  const selects = tables.map((table) => {
    const selected = [
      'subject',
      `${quoteLiteral(table)} AS ${quoteIdentifier(TABLE_COLUMN)}`,
      ...ofTable(table).map(quoteIdentifier),
    ];
    return `SELECT ${selected.join(', ')} FROM ${recordsOf(table)}`;
  });
  return {
    records: `(${selects.join(' UNION ALL BY NAME ')})`,
    columns: [TABLE_COLUMN, ...new Set(tables.flatMap(ofTable))],
  };
};

/**
 * Builds the query for a read set's rows in a range of subjects. They have the columns of its
 * tables' records and, from each other domain, the value on which all of the subject's records
 * agree. The value is NULL if those records differ or one lacks it. The result therefore does not
 * depend on row order, and a subject contributes to no more cells than allowed (S8).
 */
export const readSetRowsSql = (
  name: string,
  tableColumns: readonly string[],
  { from, below }: { readonly from: number; readonly below: number },
  recordsOf = recordsTable,
): string => {
  const { tables, crossed } = decodeReadSet(name);
  const { records, columns } =
    tables.length > 1
      ? allTablesSql(tables, tableColumns, recordsOf)
      : { records: recordsOf(tables[0]), columns: tableColumns };
  const within = (id: string): string => `${id} >= ${from} AND ${id} < ${below}`;
  const unfetched = columns.filter((own) => !crossed.some(({ column }) => column === own));
  const own = ['r.subject', ...unfetched.map((column) => `r.${quoteIdentifier(column)}`)];
  const fetched = crossed.map(({ column }, i) => `c${i}.value AS ${quoteIdentifier(column)}`);
  const joined = crossed.map(({ domain, column }, i) => {
    const value = quoteIdentifier(column);
    const agreed = `CASE WHEN count(DISTINCT ${value}) = 1 AND count(${value}) = count(*) THEN min(${value}) END`;
    return `LEFT JOIN (SELECT subject, ${agreed} AS value FROM ${recordsTable(domain)} WHERE ${within('subject')} GROUP BY subject) c${i} ON c${i}.subject = r.subject`;
  });
  const kept = keptColumnsOfReadSet(name);
  if (kept[0]) {
    const stored = `feature_values WHERE task = ${quoteLiteral(kept[0].task)} AND ${within('id')}`;
    fetched.push('k.* EXCLUDE (id)');
    joined.push(`LEFT JOIN (${keptValuesSql(kept, stored)}) k ON k.id = r.subject`);
  }
  const paths = pathsOfReadSet(name);
  const rows = `SELECT ${[...own, ...fetched].join(', ')} FROM ${records} r ${joined.join(' ')} WHERE ${within('r.subject')}`;
  const steps = stepsOfReadSet(name);
  if (steps.length > 0) return withRowNumbersSql(`(${rows})`, steps, numberedRecords);
  return paths.length > 0 ? withLinkedSql(`(${rows})`, paths, recordsTable) : rows;
};
