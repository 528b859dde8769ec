/**
 * A delivery replaces the records that its source delivered for the same days. Only the difference
 * is written, so an export that repeats the last month costs what changed in it.
 */
import { dirname } from 'node:path/posix';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Replaces } from '@scs/protocol/resources';
import { ImportError, importNote, RowError, type ImportField, type ImportNote } from '@scs/ingest';
import { columnOf, deletedSql, FILTERED_ROWS } from '@scs/ingest/staging';
import { recordsTable, storedDomains } from '../../store/database/schema.ts';
import { withinRangeSql } from '../../store/database/tables.ts';
import { removeRecords } from '../../store/imports/removed-records.ts';
import type { Days } from '../report.ts';
import type { Delivery, Origin } from './delivery.ts';
import { equalSql, KEY_COLUMNS, storedColumns, type Changes, type RecordStep } from './incoming.ts';
import { LEAST_GUARDED } from './losses.ts';

export interface Replacement extends Replaces, Pick<Delivery, 'name' | 'alongside' | 'whole' | 'isConfirmed'> {
  readonly origin: Origin | undefined;
  /** The source whose records a command replaces. */
  readonly asSource: string | undefined;
}
const ALL_DAYS: Days = { first: '0001-01-01', last: '9999-12-31' };

/** Returns the field with a record's day. Throws ImportError MappingInvalid. */
const dayFieldOf = ({ staged }: RecordStep, { attribute }: Replaces): ImportField => {
  const dates = staged.fields.filter(({ kind }) => kind === 'date' || kind === 'timestamp');
  const [day, second] = dates.filter(
    ({ name, of }) => attribute === undefined || [name, of?.field].includes(attribute),
  );
  if (day !== undefined && second === undefined) return day;
  throw new ImportError(
    'MappingInvalid',
    dates.length === 0
      ? 'a period is replaced by the days of its records, but the file has no date'
      : `say in mapping.replaces.attribute which date counts: ${dates.map(({ name, of }) => of?.field ?? name).join(' or ')}`,
  );
};

interface Period {
  /** An SQL condition on the records `r`. */
  readonly condition: string;
  /** The SQL expression that names a record's period. */
  readonly name: string;
  readonly days: Days | undefined;
}
const PERIOD_FORMATS = { day: '%Y-%m-%d', month: '%Y-%m', year: '%Y' } as const;
/** Returns the days that the file replaces. Throws ImportError if a row lies in no period. */
const periodOf = async (step: RecordStep, replaces: Replaces): Promise<Period> => {
  const { sql, staged, mapping } = step;
  const { period, from = '', to = '' } = replaces;
  if (period === 'all') return { condition: 'true', name: "'the table'", days: ALL_DAYS };
  const { name: attribute, kind } = dayFieldOf(step, replaces);
  const column = quoteIdentifier(attribute);
  const day = kind === 'date' ? column : `make_timestamp(${column})::DATE`;
  const fits = period ? `${day} IS NOT NULL` : `${day} BETWEEN ${quoteLiteral(from)} AND ${quoteLiteral(to)}`;
  const [stray] = await sql.rows(
    `SELECT number FROM incoming WHERE NOT deleted AND (${fits}) IS NOT TRUE ORDER BY number LIMIT 1`,
  );
  if (stray)
    throw new RowError('ValueInvalid', {
      column: columnOf(staged, attribute),
      row: Number(stray['number']),
      problem: `expected ${period ? `a day, because the file replaces each ${period} that it has` : `a day from ${from} to ${to}, the period that the file replaces`}`,
    });
  if (!period) return { condition: fits, name: quoteLiteral(`${from} to ${to}`), days: { first: from, last: to } };
  // These are the periods of the whole file, including those of people and rows that are left out.
  const filtered = mapping.where
    ? `UNION ALL SELECT ${column} FROM ${FILTERED_ROWS} AND NOT ${deletedSql(mapping)}`
    : '';
  const rows = `(SELECT ${column} FROM staged ANTI JOIN (SELECT number FROM incoming WHERE deleted) USING (number) ${filtered})`;
  const start = `date_trunc('${period}', ${day})::DATE`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE periods AS SELECT start, unnest([start, (start + INTERVAL 1 ${period})::DATE - 1]) AS bound
       FROM (SELECT DISTINCT ${start} AS start FROM ${rows} WHERE ${day} IS NOT NULL)`,
  );
  const [span] = await sql.rows('SELECT min(bound)::VARCHAR AS first, max(bound)::VARCHAR AS last FROM periods');
  return {
    condition: `${await withinRangeSql(sql, day, 'bound', 'periods')} AND ${start} IN (SELECT start FROM periods)`,
    name: `strftime(${day}, '${PERIOD_FORMATS[period]}')`,
    days: span!['first'] === null ? undefined : (span as unknown as Days),
  };
};

const periodRecordsSql = ({ domain, again }: RecordStep, period: Period): string =>
  `${recordsTable(domain)} r WHERE ${period.condition} AND coalesce("import/id", 0) >= 0 ${again ? 'AND subject IN (SELECT id FROM people)' : ''}`;
/**
 * Creates `held`: the imported records of the period, with their source. A named source gets only
 * its own. An earlier release did not note the source, so its imports count for the source whose
 * path they have, or else for commands.
 */
const findHeld = async (step: RecordStep, { origin }: Replacement, period: Period): Promise<void> => {
  const source = `coalesce(i.source, CASE WHEN i.file = $path OR starts_with(i.file, rtrim($path, '/') || '/') THEN $source END, '')`;
  const sourceFilter = origin?.name
    ? `AND "import/id" IN (SELECT id FROM import_reports i WHERE ${source} = $source)`
    : '';
  await step.sql.run(
    `CREATE OR REPLACE TEMP TABLE held AS
       SELECT r.*, ${source} AS source FROM (
         SELECT rowid AS place, *, ${period.name} AS period FROM ${periodRecordsSql(step, period)} ${sourceFilter}
       ) r LEFT JOIN import_reports i ON i.id = r."import/id"`,
    { path: origin?.path ?? null, source: origin?.name ?? null },
  );
};
/**
 * Returns the source whose records the file replaces. A command replaces the records of any source,
 * but not of two at once. Throws ImportError.
 */
const sourceToReplace = async ({ sql, domain }: RecordStep, { origin, asSource }: Replacement): Promise<string> => {
  if (origin) return origin.name;
  const from = asSource ? "import_reports WHERE domain = $domain AND source <> ''" : 'held';
  const names = await sql.texts(`SELECT DISTINCT source FROM ${from} ORDER BY 1`, { domain });
  if (asSource === undefined ? names.length <= 1 : asSource === '' || names.includes(asSource))
    return asSource ?? names[0] ?? '';
  const listed = names.map((name) => (name === '' ? '"" (commands)' : name)).join(', ') || 'none';
  throw new ImportError(
    'SourceAmbiguous',
    `${asSource === undefined ? 'the period has records of several sources' : `no source ${asSource} has delivered`}; say by --as-source whose records the file replaces: ${listed}`,
  );
};
/** The latest imports of the folder's other files are parts of this delivery, and stay. */
const spareOtherParts = (
  { sql, domain }: RecordStep,
  { name = '', alongside = [] }: Replacement,
  source: string,
): Promise<void> =>
  sql.run(
    `DELETE FROM held WHERE "import/id" IN (
       SELECT id FROM import_reports WHERE domain = $domain AND coalesce(source, $source) = $source AND taken_back IS NULL
         AND file IN (SELECT unnest(from_json($parts, '["VARCHAR"]')))
       QUALIFY id >= max(id) FILTER (again IS NOT TRUE) OVER (PARTITION BY file))`,
    {
      domain,
      source,
      parts: JSON.stringify(alongside.filter((other) => other !== name && dirname(other) === dirname(name))),
    },
  );

/**
 * Throws ImportError if a period would shrink to less than a tenth. One late sale of February in
 * the file of March would otherwise replace all of February.
 */
const assertNoCollapse = async ({ sql }: RecordStep, period: Period): Promise<void> => {
  const [row] = await sql.rows(
    `SELECT period FROM (SELECT period, count(*) AS before FROM held GROUP BY ALL)
       LEFT JOIN (SELECT ${period.name} AS period, count(*) AS after FROM incoming GROUP BY ALL) USING (period)
       WHERE before >= ${LEAST_GUARDED} AND 10 * coalesce(after, 0) < before ORDER BY 1 LIMIT 1`,
  );
  if (row)
    throw new ImportError(
      'PeriodShrinks',
      `the file would replace ${String(row['period'])} by less than a tenth of its records. If these are late rows, deliver them without mapping.replaces. If it is meant, name the period: import --replace 2026-03, or --replace all`,
    );
};

/** Takes the rows and records that are equal out of `incoming` and `held`, and counts the rows. */
const dropUnchanged = async ({ sql, domain, staged }: RecordStep): Promise<bigint> => {
  const attributes = (await storedDomains(sql)).get(domain)!.map(({ name }) => quoteIdentifier(name));
  const compared = storedColumns(staged).filter((name) => name !== '"import/id"');
  const absent = [...KEY_COLUMNS, ...attributes].filter((name) => !compared.includes(name));
  const numbered = (rows: string): string =>
    `(SELECT *, row_number() OVER (PARTITION BY ${compared.join(', ')}) AS nth FROM ${rows})`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE unchanged AS SELECT number, place FROM ${numbered('incoming WHERE NOT deleted')} i
       JOIN ${numbered(`held WHERE ${['true', ...absent.map((name) => `${name} IS NULL`)].join(' AND ')}`)} r ON ${equalSql('i', 'r', [...compared, 'nth'])}`,
  );
  await sql.run('DELETE FROM held WHERE place IN (SELECT place FROM unchanged)');
  return sql.deleteRows('incoming WHERE number IN (SELECT number FROM unchanged)');
};

/** Removes the period's records that the delivery no longer has. Throws ImportError. */
export const replacePeriod = async (
  step: RecordStep,
  replacement: Replacement,
): Promise<Changes & { readonly source: string; readonly days: Days | undefined }> => {
  const { sql, domain, id, again } = step;
  const period = await periodOf(step, replacement);
  await findHeld(step, replacement, period);
  const source = await sourceToReplace(step, replacement);
  await sql.run('DELETE FROM held WHERE source <> $source', { source });
  // A table mentions other sources' records only at its first read, so later reads skip the count.
  const isQuiet = replacement.whole && (await sql.hasRows('import_reports WHERE source = $source', { source }));
  const otherRecords = isQuiet
    ? 0n
    : (await sql.countRows(periodRecordsSql(step, period))) - (await sql.countRows('held'));
  const inParts = replacement.delivery === 'folder';
  if (inParts) await spareOtherParts(step, replacement, source);
  else if (replacement.period && !replacement.whole && !replacement.isConfirmed && !again)
    await assertNoCollapse(step, period);
  // A part must own all its rows, or the next part would take the unchanged ones for outdated.
  const duplicates = inParts ? 0n : await dropUnchanged(step);
  const names = await sql.texts('SELECT DISTINCT period FROM held ORDER BY 1 LIMIT 12');
  const more = (await sql.countRows('(SELECT DISTINCT period FROM held)')) > names.length ? ' and more' : '';
  const replaced = await removeRecords(sql, domain, { places: 'held', near: period.condition }, id);
  await sql.dropTables('periods', 'held', 'unchanged');
  const notes: ImportNote[] = [];
  if (replaced > 0n && replacement.period !== 'all')
    notes.push(importNote('periods-replaced')`records were replaced in ${names.join(', ')}${more}`);
  if (otherRecords > 0n)
    notes.push(
      replacement.whole
        ? importNote(
            'other-records-stay',
          )`${otherRecords} records came from other sources or by command, and stay; if this table delivered them under another name, take those imports back`
        : importNote(
            'other-records-stay',
          )`${otherRecords} records of the same days came from other sources or by command, and stay`,
    );
  return { duplicates, replaced, notes, source, days: period.days };
};
