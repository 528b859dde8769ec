/**
 * A read set describes the data that a task reads. It is encoded as one string in the reservation's
 * `domain` column:
 * - `retail.purchase` for a single domain;
 * - `retail.purchase+bank.account:account.income` when an approved derivation fetches a column from
 *   another domain (rule S4), or a join its identifier, which then replaces the tables' own;
 * - `study.diagnosis+study.patient:*` for several tables, whose rows then lie in one snapshot;
 * - `+:` and the paths of the linked columns in base64url, if there are any;
 * - `+>` and the links that are stored as row numbers, likewise. Without this part, the linked
 *   columns are joined into the segments;
 * - `+@task:place:name` appended for each kept feature.
 * Names never contain these separators.
 */
import type * as z from 'zod';
import { decodeCanonical, encodeCanonical, quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { keptColumn, linkedSources, tablesRead, type Plan } from '@scs/protocol/plan';
import { digestField, LinkPath, LinkStep, TABLE_COLUMN } from '@scs/protocol/sql';
import { withLinkedSql, withRowNumbersSql } from '@scs/ingest/staging';
import { recordsTable } from '../database/schema.ts';
import { numberedRecords } from '../links/numberings.ts';
import { withDigestsSql } from './key-digests.ts';

/** A kept feature: the task that computed it, and its index in that task's rows. */
export interface KeptColumn {
  readonly task: string;
  readonly place: number;
  readonly name: string;
}
export const KEPT_SEPARATOR = '+@';
export const withoutKept = (readSet: string): string => readSet.split(KEPT_SEPARATOR)[0]!;
export const keptColumnsOfReadSet = (readSet: string): readonly KeptColumn[] =>
  readSet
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

/** A kept feature is stored as an int32. */
const FEATURE_BYTES = 4;
const ALL_COLUMNS = '*';
/** These match the parts `+:` and `+>`, and capture their base64url. */
const PATHS = /\+:([\w-]*)/;
const STEPS = /\+>([\w-]*)/;

const encodePart = (separator: string, items: readonly object[]): string =>
  items.length > 0 ? separator + Buffer.from(encodeCanonical(items)).toString('base64url') : '';
const decodePart = <Item>(readSet: string, part: RegExp, schema: z.ZodType<Item[]>): Item[] => {
  const text = part.exec(readSet)?.[1];
  return text ? schema.parse(decodeCanonical(Buffer.from(text, 'base64url'))) : [];
};
const Paths = LinkPath.array();
const Steps = LinkStep.array();

export const withoutSteps = (readSet: string): string => readSet.replace(STEPS, '');
/**
 * Returns the name under which a snapshot is stored. Read sets with the same row numbers share a
 * snapshot, whichever linked columns they name.
 */
export const sharedReadSet = (readSet: string): string => (STEPS.test(readSet) ? readSet.replace(PATHS, '') : readSet);

/** The part of a read set that names people's records. */
export const recordsOfReadSet = (readSet: string): string => withoutSteps(withoutKept(readSet)).replace(PATHS, '');
const pathsOfReadSet = (readSet: string): readonly LinkPath[] => decodePart(readSet, PATHS, Paths);
export const stepsOfReadSet = (readSet: string): readonly LinkStep[] => decodePart(readSet, STEPS, Steps);
/** The paths that a slice follows by row numbers. */
export const numberedPaths = (readSet: string): readonly LinkPath[] =>
  STEPS.test(readSet) ? pathsOfReadSet(readSet) : [];

export const encodeReadSet = (
  plan: Plan,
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
export const decodeReadSet = (readSet: string): ReadSet => {
  const [home = '', ...parts] = recordsOfReadSet(readSet).split('+');
  const others = parts.map((other) => ({
    domain: other.slice(0, other.indexOf(':')),
    column: other.slice(other.indexOf(':') + 1),
  }));
  const tables = others.filter(({ column }) => column === ALL_COLUMNS).map(({ domain }) => domain);
  return { tables: [home, ...tables], crossed: others.filter(({ column }) => column !== ALL_COLUMNS) };
};
/** Returns the distinct domains of a read set, with its tables first. */
export const domainsOfReadSet = (readSet: string): readonly string[] => {
  const { tables, crossed } = decodeReadSet(readSet);
  return [...new Set([...tables, ...crossed.map(({ domain }) => domain)])];
};
/**
 * Returns the domains whose changes outdate a snapshot: `domainsOfReadSet`, then the linked ones.
 */
export const sourcesOfReadSet = (readSet: string): readonly string[] => [
  ...domainsOfReadSet(readSet),
  ...new Set(pathsOfReadSet(readSet).flatMap(({ steps }) => steps.map(({ table }) => table))),
];
/** Returns the columns of a read set's tables. With several tables, each is `table:column`. */
export const columnsOfReadSet = (
  readSet: string,
  columnsOf: (table: string) => readonly string[],
): readonly string[] => {
  const { tables } = decodeReadSet(readSet);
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
  const values = kept.map(({ place, name }) => {
    // A slice in SQL counts from 1, and includes its end.
    const bytes = `numbers[${FEATURE_BYTES * place + 1}:${FEATURE_BYTES * (place + 1)}]`;
    return `if(took_part, ${bytes}::BIT::INTEGER::BIGINT, NULL) AS ${quoteIdentifier(keptColumn(name))}`;
  });
  return `SELECT id, ${values.join(', ')} FROM ${from}`;
};

/** The subjects whose IDs are at least `from` and less than `below`. */
interface SubjectRange {
  readonly from: number;
  readonly below: number;
}
const inRangeSql = (id: string, { from, below }: SubjectRange): string => `${id} >= ${from} AND ${id} < ${below}`;

/** A join that adds columns to the records `r`, and the SELECT item for those columns. */
interface Lookup {
  readonly select: string;
  readonly join: string;
}

/** Fetches from another domain the value on which all of a subject's records agree. */
const crossedLookup = ({ domain, column }: ReadSet['crossed'][number], alias: string, range: SubjectRange): Lookup => {
  const value = quoteIdentifier(column);
  const agreed = `CASE WHEN count(DISTINCT ${value}) = 1 AND count(${value}) = count(*) THEN min(${value}) END`;
  const bySubject = `SELECT subject, ${agreed} AS value FROM ${recordsTable(domain)} WHERE ${inRangeSql('subject', range)} GROUP BY subject`;
  return {
    select: `${alias}.value AS ${value}`,
    join: `LEFT JOIN (${bySubject}) ${alias} ON ${alias}.subject = r.subject`,
  };
};

/** Fetches one or more kept features, which all come from one task. */
const keptLookup = (kept: readonly KeptColumn[], range: SubjectRange): Lookup => {
  const stored = `feature_values WHERE task = ${quoteLiteral(kept[0]!.task)} AND ${inRangeSql('id', range)}`;
  return { select: 'k.* EXCLUDE (id)', join: `LEFT JOIN (${keptValuesSql(kept, stored)}) k ON k.id = r.subject` };
};

/** Builds the rows of all tables. A row is NULL in the columns that only other tables have. */
const allTablesSql = (
  tables: readonly string[],
  columns: readonly string[],
  recordsOf: (table: string) => string,
): { readonly records: string; readonly columns: readonly string[] } => {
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

/** Splits `columnsOfReadSet` into those that the tables have, and the keys that get a digest. */
const splitDigests = (columns: readonly string[]): { tableColumns: string[]; keys: string[] } => {
  const keys = columns.filter((column) => columns.includes(digestField(column)));
  const digests = new Set(keys.map(digestField));
  return {
    tableColumns: columns.filter((column) => !digests.has(column)),
    keys: [...new Set(keys.map((key) => key.slice(key.indexOf(':') + 1)))],
  };
};

/**
 * Builds the query for a read set's rows in a range of subjects. They have the columns of its
 * tables' records and, from each other domain, the value on which all of the subject's records
 * agree. The value is NULL if those records differ or one lacks it. The result therefore does not
 * depend on row order, and a subject contributes to no more cells than allowed (S8).
 */
export const readSetRowsSql = (
  readSet: string,
  snapshotColumns: readonly string[],
  range: SubjectRange,
  recordsOf = recordsTable,
): string => {
  const { tables, crossed } = decodeReadSet(readSet);
  const { tableColumns, keys } = splitDigests(snapshotColumns);
  const { records, columns } =
    tables.length > 1
      ? allTablesSql(tables, tableColumns, recordsOf)
      : { records: recordsOf(tables[0]), columns: tableColumns };
  const unfetched = columns.filter((own) => !crossed.some(({ column }) => column === own));
  const own = ['r.subject', ...unfetched.map((column) => `r.${quoteIdentifier(column)}`)];

  const lookups = crossed.map((source, i) => crossedLookup(source, `c${i}`, range));
  const kept = keptColumnsOfReadSet(readSet);
  if (kept.length > 0) lookups.push(keptLookup(kept, range));
  const selected = [...own, ...lookups.map(({ select }) => select)].join(', ');
  const joins = lookups.map(({ join }) => join).join(' ');
  const inRange = `SELECT ${selected} FROM ${records} r ${joins} WHERE ${inRangeSql('r.subject', range)}`;
  const rows = withDigestsSql(inRange, keys);

  const paths = pathsOfReadSet(readSet);
  const steps = stepsOfReadSet(readSet);
  if (steps.length > 0) return withRowNumbersSql(`(${rows})`, steps, numberedRecords);
  return paths.length > 0 ? withLinkedSql(`(${rows})`, paths, recordsTable) : rows;
};
