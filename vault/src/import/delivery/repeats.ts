/** Finds the rows without a key that repeat stored records, by their values. */
import { overlapNotes, overlapSql, type ImportNote, type Overlap } from '@scs/ingest';
import { attributesOf } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable } from '../../store/database/schema.ts';
import { withinRangeSql } from '../../store/database/tables.ts';
import { equalSql, fittedSql, isKeyed, type Changes, type RecordStep } from './incoming.ts';

/** Builds a condition that holds for all records that a row of `table` could repeat. */
const candidatesSql = async ({ sql, staged }: RecordStep, table: string): Promise<string> => {
  const conditions = [`subject IN (SELECT subject FROM ${table})`];
  if (isKeyed(staged)) conditions.push('"import/key" IS NULL');
  // A night's rows are of the last few days, so the scan passes over all older records.
  for (const { name, kind } of staged.fields) {
    if (kind !== 'date') continue;
    const day = quoteIdentifier(name);
    const hasUndatedRows = await sql.hasRows(`${table} WHERE ${day} IS NULL`);
    if (!hasUndatedRows) conditions.push(await withinRangeSql(sql, day, day, table));
  }
  return conditions.join(' AND ');
};

/**
 * Selects the numbers of the rows in `table` that are already stored. Identical records are
 * counted, because one of two identical coffees may be new.
 */
const alreadyStoredSql = async (step: RecordStep, table: string): Promise<string> => {
  const compared = ['subject', ...attributesOf(step.staged)];
  const columns = compared.join(', ');
  const isCandidate = await candidatesSql(step, table);
  const candidates = `(FROM ${recordsTable(step.domain)} WHERE ${isCandidate})`;
  // A person's one row is replaced if it differs, which also corrects its letter case.
  const records = step.hasOneRow ? candidates : fittedSql(step.staged, candidates);
  const numberedRows = `SELECT *, row_number() OVER (PARTITION BY ${columns} ORDER BY number) AS nth FROM ${table}`;
  const recordCounts = `SELECT ${columns}, count(*) AS held FROM ${records} GROUP BY ALL`;
  return `(SELECT number FROM (${numberedRows}) i
    JOIN (${recordCounts}) r
      ON ${equalSql('i', 'r', compared)} WHERE nth <= held)`;
};

/** Drops the rows of a cumulative file that are already stored. */
export const dropStoredRows = async (step: RecordStep): Promise<Changes> => ({
  duplicates: await step.sql.deleteRows(`incoming WHERE number IN ${await alreadyStoredSql(step, 'incoming')}`),
});

/** Builds a condition that holds for the earlier records whose days and times lie among those of the rows `fresh`. */
const sameDaysSql = async ({ sql, staged }: RecordStep, fresh: string): Promise<string> => {
  const times = staged.fields.filter(({ of, kind }) => of && (kind === 'date' || kind === 'timestamp'));
  const conditions = ['true'];
  for (const { name } of times) {
    const time = quoteIdentifier(name);
    const within = await withinRangeSql(sql, time, time, fresh);
    conditions.push((await sql.hasRows(`${fresh} WHERE ${time} IS NULL`)) ? `(${within} OR ${time} IS NULL)` : within);
  }
  return conditions.join(' AND ');
};

/** Compares all rows that this import has stored with the earlier records. */
export const repeatNotes = async (step: RecordStep): Promise<ImportNote[]> => {
  const { sql, staged, domain, mapping, id } = step;
  const others = `${recordsTable(domain)} WHERE "import/id" IS DISTINCT FROM ${id}`;
  if (mapping.cumulative !== undefined || !(await sql.hasRows(others))) return [];
  const fresh = `(FROM ${recordsTable(domain)} WHERE "import/id" = ${id})`;
  const earlier = `(FROM ${others} AND ${await sameDaysSql(step, fresh)} AND subject IN (SELECT id FROM people))`;
  const held = await sql.countRows(earlier);
  if (held === 0n) return [];

  const digest = `hash(subject, ${attributesOf(staged).join(', ')}) AS digest`;
  const rows = `(SELECT ${digest}, 1 AS delivery FROM ${fresh} UNION ALL SELECT ${digest}, 0 FROM ${fittedSql(staged, earlier)})`;
  const [counts] = await sql.rows(overlapSql(rows));
  const sizes = [held, await sql.countRows(fresh)].map(Number);
  return overlapNotes({ ...(counts as Omit<Overlap, 'sizes'>), sizes }, 'stored records');
};
