/**
 * A delivery replaces the records that its source delivered for the same days. Only the difference
 * is written, so an export that repeats the last month costs what changed in it.
 *
 * A file comes from a source in the manifest, which is its `origin`, or from a command such as
 * `vault import`. A command has no `origin`, and the source name '' stands for commands.
 *
 * The table `incoming` has the file's rows, and `held` the period's records. Records that must stay
 * are taken out of `held`, and the rest is removed from the Vault.
 */
import { dirname } from 'node:path/posix';
import { quoteIdentifier } from '@scs/protocol/core';
import type { Replaces } from '@scs/protocol/resources';
import { ImportError, importNote, type ImportNote } from '@scs/ingest';
import { recordsTable, storedDomains } from '../../store/database/schema.ts';
import { removeRecords } from '../../store/imports/removed-records.ts';
import type { Days } from '../report.ts';
import type { Delivery, Origin } from './delivery.ts';
import { equalSql, KEY_COLUMNS, storedColumns, type Changes, type RecordStep } from './incoming.ts';
import { LEAST_GUARDED } from './losses.ts';
import { periodOf, type Period } from './replaced-period.ts';

export interface Replacement extends Replaces, Pick<Delivery, 'name' | 'alongside' | 'whole' | 'isConfirmed'> {
  readonly origin: Origin | undefined;
  /** The source whose records a command replaces. If undefined, the period must have only one. */
  readonly asSource: string | undefined;
}
const MAX_NAMED_PERIODS = 12;

/**
 * Builds the table and WHERE clause of the period's imported records. Uploaded receipts have a
 * negative import ID, and are never replaced.
 */
const periodRecordsSql = ({ domain }: RecordStep, period: Period): string =>
  `${recordsTable(domain)} r WHERE ${period.condition} AND coalesce("import/id", 0) >= 0`;

/**
 * Creates `held`: the imported records of the period, with their source. A named source gets only its own. A stored
 * import of an earlier release names no source. It counts for the source whose path it has, or else for commands.
 */
const findHeld = async (step: RecordStep, { origin }: Replacement, period: Period): Promise<void> => {
  const sourceSql = `coalesce(i.source, CASE WHEN i.file = $path OR starts_with(i.file, rtrim($path, '/') || '/') THEN $source END, '')`;
  const sourceFilter = origin?.name
    ? `AND "import/id" IN (SELECT id FROM import_reports i WHERE ${sourceSql} = $source)`
    : '';
  await step.sql.run(
    `CREATE OR REPLACE TEMP TABLE held AS
       SELECT r.*, ${sourceSql} AS source FROM (
         SELECT rowid AS place, *, ${period.name} AS period FROM ${periodRecordsSql(step, period)} ${sourceFilter}
       ) r LEFT JOIN import_reports i ON i.id = r."import/id"`,
    { path: origin?.path ?? null, source: origin?.name ?? null },
  );
};

const ambiguousSource = (why: string, names: readonly string[]): ImportError => {
  const listed = names.map((name) => (name === '' ? '"" (commands)' : name)).join(', ') || 'none';
  return new ImportError('SourceAmbiguous', `${why}; say by --as-source whose records the file replaces: ${listed}`);
};

/**
 * Returns the source whose records the file replaces. A command replaces the records of any source,
 * but not of two at once. Throws ImportError.
 */
const sourceToReplace = async ({ sql, domain }: RecordStep, { origin, asSource }: Replacement): Promise<string> => {
  if (origin) return origin.name;
  const from = asSource ? "import_reports WHERE domain = $domain AND source <> ''" : 'held';
  const names = await sql.texts(`SELECT DISTINCT source FROM ${from} ORDER BY 1`, { domain });
  if (asSource === undefined) {
    if (names.length > 1) throw ambiguousSource('the period has records of several sources', names);
    return names[0] ?? '';
  }
  if (asSource === '' || names.includes(asSource)) return asSource;
  throw ambiguousSource(`no source ${asSource} has delivered`, names);
};
/**
 * Takes the records of the folder's other files out of `held`, because those files are parts of the same delivery. For
 * each file, its latest full import counts, with any later stored reads that are marked `again` (release 9 and
 * earlier).
 */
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
      `the file would replace ${String(row['period'])} by less than a tenth of its records. If these are late rows, deliver them without mapping.replaces. If it is meant, name the period: vault import --replace 2026-03, or --replace all`,
    );
};

/** Takes the rows and records that are equal out of `incoming` and `held`, and counts the rows. */
const dropUnchanged = async ({ sql, domain, staged }: RecordStep): Promise<bigint> => {
  const attributes = (await storedDomains(sql)).get(domain)!.map(({ name }) => quoteIdentifier(name));
  const compared = storedColumns(staged).filter((name) => name !== '"import/id"');
  const absent = [...KEY_COLUMNS, ...attributes].filter((name) => !compared.includes(name));
  // A record with a value in a column that the file lacks equals no row.
  const hasNoOtherValue = ['true', ...absent.map((name) => `${name} IS NULL`)].join(' AND ');
  // Equal rows are numbered, so that each pairs with one record at most.
  const numbered = (from: string): string =>
    `(SELECT *, row_number() OVER (PARTITION BY ${compared.join(', ')}) AS nth FROM ${from})`;
  const rows = numbered('incoming WHERE NOT deleted');
  const records = numbered(`held WHERE ${hasNoOtherValue}`);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE unchanged AS SELECT number, place FROM ${rows} i
       JOIN ${records} r ON ${equalSql('i', 'r', [...compared, 'nth'])}`,
  );
  await sql.run('DELETE FROM held WHERE place IN (SELECT place FROM unchanged)');
  return sql.deleteRows('incoming WHERE number IN (SELECT number FROM unchanged)');
};

/** Notes the period's records that stay because they are not the source's. */
const otherSourceNotes = async (
  step: RecordStep,
  { whole }: Replacement,
  period: Period,
  source: string,
): Promise<ImportNote[]> => {
  const { sql } = step;
  // With `whole`, the file is all that its source holds, as when a database's table is read.
  // Only the source's first import then gets the note, so later ones skip the count.
  if (whole && (await sql.hasRows('import_reports WHERE source = $source', { source }))) return [];
  const allRecords = await sql.countRows(periodRecordsSql(step, period));
  const otherRecords = allRecords - (await sql.countRows('held'));
  if (otherRecords <= 0n) return [];
  const note = importNote('other-records-stay');
  if (!whole) return [note`${otherRecords} records of the same days came from other sources or by command, and stay`];
  return [
    note`${otherRecords} records came from other sources or by command, and stay; if this table delivered them under another name, take those imports back`,
  ];
};

/** Lists the periods of the records in `held`, as in "2026-02, 2026-03". */
const heldPeriodsText = async ({ sql }: RecordStep): Promise<string> => {
  const names = await sql.texts(`SELECT DISTINCT period FROM held ORDER BY 1 LIMIT ${MAX_NAMED_PERIODS}`);
  const count = await sql.countRows('(SELECT DISTINCT period FROM held)');
  return names.join(', ') + (count > names.length ? ' and more' : '');
};

/** Removes the period's records that the delivery no longer has. Throws ImportError. */
export const replacePeriod = async (
  step: RecordStep,
  replacement: Replacement,
): Promise<Changes & { readonly source: string; readonly days: Days | undefined }> => {
  const { sql, domain, id } = step;
  const period = await periodOf(step, replacement);
  await findHeld(step, replacement, period);
  const source = await sourceToReplace(step, replacement);
  await sql.run('DELETE FROM held WHERE source <> $source', { source });
  const otherNotes = await otherSourceNotes(step, replacement, period, source);

  let duplicates = 0n;
  if (replacement.delivery === 'folder') {
    // Unchanged rows are stored again. A part must own all its rows, or the next part would take
    // the unchanged ones for outdated.
    await spareOtherParts(step, replacement, source);
  } else {
    const hasFromAndTo = !replacement.period;
    const mayShrink = hasFromAndTo || replacement.whole || replacement.isConfirmed;
    if (!mayShrink) await assertNoCollapse(step, period);
    duplicates = await dropUnchanged(step);
  }

  const periodsText = await heldPeriodsText(step);
  const replaced = await removeRecords(sql, domain, { places: 'held', near: period.condition }, id);
  await sql.dropTables('periods', 'held', 'unchanged');
  const notes: ImportNote[] = [];
  if (replaced > 0n && replacement.period !== 'all')
    notes.push(importNote('periods-replaced')`records were replaced in ${periodsText}`);
  notes.push(...otherNotes);
  return { duplicates, replaced, notes, source, days: period.days };
};
