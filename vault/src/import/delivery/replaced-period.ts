/**
 * Finds the days whose records a file replaces. `mapping.replaces` names all days, a range of days,
 * or a calendar unit. With `month`, a file with rows of March and May replaces those two months.
 *
 * The table `staged` holds the file's rows, and `incoming` those that add or delete a record.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Replaces } from '@scs/protocol/resources';
import { ImportError, RowError, type ImportField } from '@scs/ingest';
import { columnOf, deletedSql, FILTERED_ROWS } from '@scs/ingest/staging';
import { withinRangeSql } from '../../store/database/tables.ts';
import type { Days } from '../report.ts';
import type { RecordStep } from './incoming.ts';

export interface Period {
  /** An SQL condition on the records `r`. */
  readonly condition: string;
  /** The SQL expression that names a record's period. */
  readonly name: string;
  readonly days: Days | undefined;
}
const PERIOD_FORMATS = { day: '%Y-%m-%d', month: '%Y-%m', year: '%Y' } as const;
const ALL_DAYS: Days = { first: '0001-01-01', last: '9999-12-31' };

/** Returns the field with a record's day. Throws ImportError MappingInvalid. */
const dayFieldOf = ({ staged }: RecordStep, { attribute }: Replaces): ImportField => {
  const dates = staged.fields.filter(({ kind }) => kind === 'date' || kind === 'timestamp');
  const candidates = dates.filter(({ name, of }) => attribute === undefined || [name, of?.field].includes(attribute));
  if (candidates.length === 1) return candidates[0]!;
  if (dates.length === 0)
    throw new ImportError(
      'MappingInvalid',
      'a period is replaced by the days of its records, but the file has no date',
    );
  const choices = dates.map(({ name, of }) => of?.field ?? name).join(' or ');
  throw new ImportError('MappingInvalid', `say in mapping.replaces.attribute which date counts: ${choices}`);
};

const daySql = ({ name, kind }: ImportField): string => {
  const column = quoteIdentifier(name);
  return kind === 'date' ? column : `make_timestamp(${column})::DATE`;
};

/** Throws RowError for the first row to store that does not meet the SQL condition `fits`. */
const assertRowsFit = async (
  { sql, staged }: RecordStep,
  field: ImportField,
  fits: string,
  problem: string,
): Promise<void> => {
  const [stray] = await sql.rows(
    `SELECT number FROM incoming WHERE NOT deleted AND (${fits}) IS NOT TRUE ORDER BY number LIMIT 1`,
  );
  if (!stray) return;
  throw new RowError('ValueInvalid', { column: columnOf(staged, field.name), row: Number(stray['number']), problem });
};

const namedRange = async (step: RecordStep, field: ImportField, { from = '', to = '' }: Replaces): Promise<Period> => {
  const condition = `${daySql(field)} BETWEEN ${quoteLiteral(from)} AND ${quoteLiteral(to)}`;
  await assertRowsFit(
    step,
    field,
    condition,
    `expected a day from ${from} to ${to}, the period that the file replaces`,
  );
  return { condition, name: quoteLiteral(`${from} to ${to}`), days: { first: from, last: to } };
};

/**
 * Creates the table `periods`, of the days, months or years that the file has. Each has two rows,
 * whose `bound` is its first and its last day, so that one column spans all days.
 */
const periodsInFile = async (
  step: RecordStep,
  field: ImportField,
  period: keyof typeof PERIOD_FORMATS,
): Promise<Period> => {
  const { sql, mapping } = step;
  const column = quoteIdentifier(field.name);
  const day = daySql(field);
  await assertRowsFit(
    step,
    field,
    `${day} IS NOT NULL`,
    `expected a day, because the file replaces each ${period} that it has`,
  );
  // These are the periods of the whole file, including those of people and rows that are left out.
  const filtered = mapping.where
    ? `UNION ALL SELECT ${column} FROM ${FILTERED_ROWS} WHERE NOT ${deletedSql(mapping)}`
    : '';
  const rows = `(SELECT ${column} FROM staged ANTI JOIN (SELECT number FROM incoming WHERE deleted) USING (number) ${filtered})`;
  const start = `date_trunc('${period}', ${day})::DATE`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE periods AS SELECT start, unnest([start, (start + INTERVAL 1 ${period})::DATE - 1]) AS bound
       FROM (SELECT DISTINCT ${start} AS start FROM ${rows} WHERE ${day} IS NOT NULL)`,
  );
  const [span] = await sql.rows('SELECT min(bound)::VARCHAR AS first, max(bound)::VARCHAR AS last FROM periods');
  // The range changes no result. It lets the scan skip the row groups of other days.
  const withinRange = await withinRangeSql(sql, day, 'bound', 'periods');
  return {
    condition: `${withinRange} AND ${start} IN (SELECT start FROM periods)`,
    name: `strftime(${day}, '${PERIOD_FORMATS[period]}')`,
    days: span!['first'] === null ? undefined : (span as unknown as Days),
  };
};

/** Returns the days that the file replaces. Throws ImportError if a row lies in no period. */
export const periodOf = async (step: RecordStep, replaces: Replaces): Promise<Period> => {
  const { period } = replaces;
  if (period === 'all') return { condition: 'true', name: "'the table'", days: ALL_DAYS };
  const field = dayFieldOf(step, replaces);
  return period ? periodsInFile(step, field, period) : namedRange(step, field, replaces);
};
