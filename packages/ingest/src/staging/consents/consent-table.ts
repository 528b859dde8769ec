/**
 * Reads an export of consents through its mapping: as a table with a row for each decision, and the
 * columns that `consent-columns.ts` checks.
 *
 * 1. Copy the mapped columns, as tidy text, into the table `exported`.
 * 2. Select each usage's decisions into the table `decisions`. One row of the file may decide
 *    several usages, or none.
 * 3. Stage that table as if it were the file. Messages name the file's own columns and rows.
 */
import { quoteLiteral } from '@scs/protocol/core';
import type { ConsentMapping } from '@scs/protocol/resources';
import {
  columnsNamed,
  consentFieldsOf,
  consentNotes,
  EARLIEST_TIME,
  EMPTY_CELLS,
  foldCell,
  NO_END,
  STATE_EXPECTED,
  statesOf,
  TIME_EXPECTED,
  unreadableTimeNotes,
  UNIX_TIMES,
  untimedGrant,
  usageReadings,
  ZONE_EXPECTED,
  type UsageReading,
} from '../../consent-mapping.ts';
import { INSTANT_TYPE, isTime, matchColumns } from '../../fields.ts';
import type { Sql } from '../database/sql.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { asText, inUtcSql, regexMatchSql } from '../columns.ts';
import type { UtcOffsetRange } from './local-time.ts';
import { stage, type StagedFile } from '../stage.ts';
import { withFormatErrors, type FileTable, type TableColumn } from '../table.ts';
import {
  consentColumns,
  earliestInAnyZoneSql,
  earliestSql,
  isUnreadableSql,
  latestInAnyZoneSql,
} from './consent-columns.ts';

export interface ConsentReading {
  readonly mapping: ConsentMapping;
  /** Unix time in milliseconds. */
  readonly now: number;
  readonly offsets: readonly UtcOffsetRange[] | undefined;
}
const among = (text: string, values: readonly string[]): string =>
  values.length === 0 ? 'false' : `${text} IN (${values.map(quoteLiteral).join(', ')})`;
const utcTextOf = (instant: string): string => `strftime(timezone('UTC', ${instant}), '%Y-%m-%dT%H:%M:%S.%gZ')`;
const textOf = ({ sql, type, isInt96 }: TableColumn): string => {
  if (type === INSTANT_TYPE || isInt96) return utcTextOf(isInt96 ? inUtcSql(sql) : sql);
  const text = normalizeNameSql(asText(sql, type));
  return `CASE WHEN NOT ${among(text, EMPTY_CELLS)} THEN ${text} END`;
};
/** Rewrites a time in ISO 8601. It gives NULL for a text that does not have the format. */
const isoTimeOf = (text: string, format: string): string => {
  const unitMs = UNIX_TIMES.get(format);
  if (unitMs !== undefined) {
    const instant = `make_timestamptz((try_cast(${text} AS DOUBLE) * ${unitMs * 1000})::BIGINT)`;
    return `try(${utcTextOf(instant)})`;
  }
  const parsed = `try_strptime(${text}, ${quoteLiteral(format)})`;
  if (format.includes('%z')) return utcTextOf(parsed);
  const hasHours = /%-?[HI]/.test(format);
  return hasHours ? `${parsed}::VARCHAR` : `${parsed}::DATE::VARCHAR`;
};

/** Maps the name of a column in the file to its name and type in the table `exported`. */
type Cells = ReadonlyMap<string | undefined, Cell>;
type Cell = Pick<TableColumn, 'name' | 'type' | 'isPartition'>;

/**
 * Gives the time in the first of these columns that a row has filled, as text. A cell that matches
 * the pattern `none`, such as "never", counts as empty.
 */
const firstTimeSql = (
  { timeFormat }: ConsentMapping,
  cells: Cells,
  columns: readonly string[] = [],
  none?: string,
): string => {
  const times = columns
    .flatMap((column) => cells.get(column) ?? [])
    .map(({ name, type }) => {
      const time =
        timeFormat === undefined || isTime(type) ? name : `coalesce(${isoTimeOf(name, timeFormat)}, ${name})`;
      if (none === undefined) return time;
      const isEmpty = regexMatchSql(`lower(${name})`, none);
      return `CASE WHEN NOT ${isEmpty} THEN ${time} END`;
    });
  return `coalesce(${[...times, 'NULL::VARCHAR'].join(', ')})`;
};

/** Holds if a row's time is a cell of its own, and neither a folder's date nor `exportedAt`. */
const hasOwnTimeSql = (cells: Cells, columns: readonly string[]): string => {
  const candidates = columns.flatMap((column) => cells.get(column) ?? []);
  const ofFirstFilled = candidates.map(({ name, isPartition }) => `if(${name} IS NULL, NULL, ${!isPartition})`);
  return `coalesce(${[...ofFirstFilled, 'false'].join(', ')})`;
};

/**
 * Gives a row's state: `granted`, `revoked`, `unknown` for a word that the mapping lacks, or NULL
 * if the row states nothing or its word is ignored.
 */
const statedSql = (mapping: ConsentMapping, cells: Cells, column: string | undefined): string => {
  if (mapping.grantedAt)
    return `if(${firstTimeSql(mapping, cells, mapping.grantedAt, NO_END)} IS NULL, NULL, 'granted')`;
  if (column === undefined) return `nullif('${mapping.defaultState ?? ''}', '')`;
  const { granted, revoked, ignored } = statesOf(mapping);
  const word = `coalesce(lower(${cells.get(column)?.name}), '')`;
  return `CASE
    WHEN ${among(word, granted)} THEN 'granted'
    WHEN ${among(word, revoked)} THEN 'revoked'
    WHEN ${word} <> '' AND NOT ${among(word, ignored)} THEN 'unknown' END`;
};

/** Holds if one of a row's further columns has an objection. */
const objectsSql = ({ objections = [] }: ConsentMapping, cells: Cells): string => {
  const conditions = objections.map(({ column, is, isNot = [] }) => {
    const word = `lower(${cells.get(column)!.name})`;
    const isListed = is ? among(word, is.map(foldCell)) : `${word} IS NOT NULL`;
    return `coalesce(${isListed} AND NOT ${among(word, isNot.map(foldCell))}, false)`;
  });
  return `(${['false', ...conditions].join(' OR ')})`;
};

/**
 * Selects one usage's decisions. A row may have a state, a start (`mapping.time`), a beginning of
 * its validity (`validFrom`) and an end (`revokedAt`). If it is June now, rows become these:
 *
 *   stated   start  from   end       state    time
 *   granted  March                   granted  March
 *   granted  March  April            granted  March   so a revocation in between still counts
 *   granted         April            granted  April
 *   granted  March  July             granted          with `is_early`: counted, and not stored
 *   granted  March         May       revoked  May     the end has passed
 *   granted  March         December  granted  March   with its `ends`
 *                          December  revoked  June    with its `ends` and `is_only_end`: no revocation yet
 *   granted  May           March     revoked  May     an end before the start counts from the start
 *   revoked                          revoked  June    without a time or `exportedAt`: from now
 *            March                                    no decision
 *
 * An objection that overrides the row's state has no time, because the row's may be that of the
 * earlier grant. That time is kept in `odd_time`, so an objection to a later grant is no repeat.
 */
const decisionsSql = ({ mapping, now, offsets }: ConsentReading, reading: UsageReading, cells: Cells): string => {
  const { usage, purposes } = reading;
  const isOfUsage = purposes ? among(`lower(${cells.get(mapping.purpose)!.name})`, purposes) : 'true';
  const texts = `SELECT number, subject,
      ${statedSql(mapping, cells, reading.state)} AS own_state,
      if(${objectsSql(mapping, cells)}, 'revoked', own_state) AS stated,
      ${firstTimeSql(mapping, cells, reading.time, mapping.grantedAt && NO_END)} AS row_time,
      if(stated <> own_state, NULL, row_time) AS start_text,
      if(stated = 'granted', ${firstTimeSql(mapping, cells, mapping.validFrom)}, NULL) AS from_text,
      ${firstTimeSql(mapping, cells, mapping.revokedAt, NO_END)} AS end_text,
      ${hasOwnTimeSql(cells, [...(reading.time ?? []), ...(mapping.validFrom ?? [])])} AS has_own_time
    FROM exported WHERE ${isOfUsage}`;

  // The bounds are `validFrom` and `revokedAt`. Times are parsed here only to judge a bound that
  // the mapping has. Staging later parses and checks the text that is chosen as the row's time.
  const instantOf = (text: string, bound: unknown): string => (bound ? earliestSql(text, offsets) : 'NULL::BIGINT');
  const instants = `SELECT *,
      ${instantOf('start_text', mapping.revokedAt)} AS start_ms,
      ${instantOf('from_text', mapping.validFrom)} AS from_ms,
      ${instantOf('end_text', mapping.revokedAt)} AS end_ms
    FROM (${texts})`;

  // A bound that is no real time becomes the row's time, so that the row is refused.
  const judged = `SELECT *,
      end_text IS NOT NULL AND coalesce(end_ms <= ${now}, true) AS has_ended,
      coalesce(end_ms >= ${EARLIEST_TIME} AND end_ms < start_ms, false) AS ends_before_start,
      end_text IS NOT NULL AND NOT has_ended AND stated IS NULL AS is_only_end
    FROM (${instants})`;

  const { exportedAt } = mapping;
  const untimed =
    exportedAt === undefined
      ? `if(stated = 'revoked', '${new Date(now).toISOString()}', NULL)`
      : quoteLiteral(exportedAt);
  const time = `CASE
    WHEN is_only_end THEN '${new Date(now).toISOString()}'
    WHEN has_ended AND NOT ends_before_start THEN end_text
    WHEN NOT has_ended AND from_text IS NOT NULL AND from_ms IS NULL THEN from_text
    ELSE coalesce(start_text, from_text, ${untimed}) END`;
  return `SELECT number, subject, '${usage}' AS usage,
      if(has_ended OR is_only_end, 'revoked', stated) AS state,
      ${time} AS time, stated, if(start_text IS NULL, row_time, NULL) AS odd_time, has_own_time,
      ${exportedAt === undefined} AND NOT has_ended AND stated = 'revoked' AND start_text IS NULL AS is_undated,
      NOT has_ended AND coalesce(from_ms > ${now}, false) AS is_early,
      CASE WHEN NOT has_ended THEN ${mapping.revokedAt ? earliestInAnyZoneSql('end_text', offsets) : 'NULL::BIGINT'} END AS ends, is_only_end,
      if(has_ended AND stated = 'granted', coalesce(start_ms, from_ms), NULL) AS ended_since
    FROM (${judged}) WHERE end_text IS NOT NULL OR stated IS NOT NULL`;
};

interface ExportedColumns {
  readonly subject: TableColumn;
  readonly cells: Cells;
  /** The mapping's columns that the file lacks. */
  readonly absent: readonly string[];
}

const createExported = async (sql: Sql, table: FileTable, mapping: ConsentMapping): Promise<ExportedColumns> => {
  const fields = consentFieldsOf(mapping);
  const [subject, ...otherColumns] = matchColumns(fields, table.columns, table.shape);
  const selected = [`${table.number} AS number`, `${subject!.sql} AS subject`];
  const cells = new Map<string, Cell>();
  const absent: string[] = [];
  for (const [i, { from }] of fields.slice(1).entries()) {
    const column = otherColumns[i];
    if (column) {
      selected.push(`${textOf(column)} AS cell${i}`);
      cells.set(from, { name: `cell${i}`, type: column.type, isPartition: column.isPartition === true });
    } else absent.push(from);
  }
  await sql.run(`CREATE OR REPLACE TEMP TABLE exported AS SELECT ${selected.join(', ')} FROM ${table.source}`);
  return { subject: subject!, cells, absent };
};

/** Counts the rows that decide nothing, and the grants that begin or end in the future. */
const createDecisions = async (
  sql: Sql,
  reading: ConsentReading,
  cells: Cells,
): Promise<Record<'silent' | 'early' | 'ending', number>> => {
  const decisions = usageReadings(reading.mapping).map((usage) => decisionsSql(reading, usage, cells));
  await sql.run(`CREATE OR REPLACE TEMP TABLE decisions AS ${decisions.join(' UNION ALL ')}`);
  const silent = await sql.countRows('exported WHERE number NOT IN (SELECT number FROM decisions)');
  const early = await sql.deleteRows('decisions WHERE is_early');
  const ending = await sql.countRows("decisions WHERE ends IS NOT NULL AND (state = 'granted' OR is_only_end)");
  return { silent: Number(silent), early: Number(early), ending: Number(ending) };
};

/**
 * Dates the revocations whose time can't be read, and counts them. One that only lacks its zone
 * gets its latest meaning, if that has passed. Any other counts as one without a time.
 */
const dateOddRevocations = (sql: Sql, { mapping: { exportedAt }, now, offsets }: ConsentReading): Promise<bigint> => {
  const latest = latestInAnyZoneSql('time', offsets);
  const hasPassed = `coalesce(${latest} BETWEEN ${EARLIEST_TIME} AND ${now}, false)`;
  const untimed = quoteLiteral(exportedAt ?? new Date(now).toISOString());
  return sql.bigint(
    `UPDATE decisions SET odd_time = time, is_undated = ${exportedAt === undefined} AND NOT ${hasPassed},
         time = if(${hasPassed}, ${utcTextOf(`make_timestamptz(1000 * ${latest})`)}, ${untimed})
       WHERE CASE WHEN stated = 'revoked' THEN ${isUnreadableSql('time', now, offsets)} OR ${latest} IS NOT NULL END`,
  );
};

const stageDecisions = async (
  sql: Sql,
  table: FileTable,
  { mapping, now, offsets }: ConsentReading,
  subject: TableColumn,
): Promise<StagedFile> => {
  const names = {
    subject: mapping.subject,
    usage: '(usage)',
    state: columnsNamed(mapping, 'state'),
    time: columnsNamed(mapping, 'time'),
  };
  const expected = consentColumns(now, offsets, {
    names,
    state: STATE_EXPECTED,
    time: TIME_EXPECTED,
    zone: ZONE_EXPECTED,
  });
  const columns = expected.map(({ name, from }): TableColumn =>
    name === 'subject' ? { ...subject, name: from, sql: name } : { type: 'VARCHAR', name: from, sql: name },
  );
  // The file's count of rows does not apply to the decisions.
  const { rows: _stated, ...file } = table;
  const decisions = { ...file, source: 'decisions', number: 'number', columns };
  const staged = await stage(sql, decisions, { expected, others: 'ignore', unmatched: mapping.unmatched });
  const losses = staged.losses.map((loss) =>
    loss.reason === 'Missing' && loss.column === names.time ? { ...loss, ...untimedGrant(mapping) } : loss,
  );
  return {
    ...staged,
    losses,
    datedByFile: '(FROM decisions WHERE NOT has_own_time)',
    hasTimesOfActs: mapping.timeIsOwnAct === true,
  };
};

/** Like `stage`, for an export of consents. Throws ImportError. */
export const stageConsents = (sql: Sql, table: FileTable, reading: ConsentReading): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const { subject, cells, absent } = await createExported(sql, table, reading.mapping);
    const counts = await createDecisions(sql, reading, cells);
    await sql.dropTables('exported');
    const odd = await dateOddRevocations(sql, reading);
    const notes = [...table.notes, ...consentNotes(absent, counts), ...unreadableTimeNotes(odd)];
    const staged = await stageDecisions(sql, { ...table, notes }, reading, subject);
    const hasEnds = reading.mapping.revokedAt?.some((column) => cells.has(column));
    return hasEnds
      ? { ...staged, ends: '(SELECT number, usage, ends, is_only_end, ended_since FROM decisions)' }
      : staged;
  });
