/** Decides whether an import can be taken back, and takes it back. */
import type { Source } from '@scs/protocol/resources';
import { hasOneRowPerSubject, ImportError, saySentence, sentence, type Sentence } from '@scs/ingest';
import type { Row, Sql } from '../../store/database/database.ts';
import { recordsTable, removedTable } from '../../store/database/schema.ts';
import { areStillKept, KEPT_DAYS } from '../../store/imports/removed-records.ts';
import { applyTakeBack, importsBehind, type TakeBack } from '../../store/imports/take-back.ts';
import { appendJournal } from '../../store/journaling/table.ts';
import { beginLinking, followLinks } from '../../store/links/follow-links.ts';
import { forgetOwnersFrom } from '../../store/links/revise-owners.ts';
import { allRecordVersions } from '../../store/records.ts';
import { journalTwins, NO_NEW_NAMES } from '../../store/subjects/twin-search.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { isTableReadName, sourceNameOf, type Progress } from './delivery.ts';
import { waiveTakenBack } from '../missing.ts';
import { listUncoveredSince } from '../source-people.ts';

const refused = (why: string): ImportError => new ImportError('UndoRefused', why);
const idList = (rows: readonly Row[]): string => rows.map((row) => String(row['id'])).join(', ');
const hasRemoved = (report: Row): boolean => Boolean(report['replaced']) || Boolean(report['deleted']);

/**
 * Selects the later imports that must be taken back before the imports `ids`, newest first:
 * - imports of the same file;
 * - `sameDays`: an import `l` that replaced days which overlap those of this import `n`, for the
 *   same source. It may have relied on this import's records. If `n` names no days, all overlap;
 * - `sameRecords`, if this import removed records: imports that removed its records in turn, or
 *   stored a newer version `r` of a removed record `x`. `x` must not return beside `r`.
 */
const dependentsSql = (report: Row, ids: string, hasOneRow: boolean): string => {
  const domain = String(report['domain']);
  const sameDays = `SELECT l.id FROM import_reports l, import_reports n WHERE n.id = $id::BIGINT AND l.source = coalesce(n.source, l.source)
    AND l.first_day <= coalesce(n.last_day, l.first_day) AND l.last_day >= coalesce(n.first_day, l.last_day)`;
  const sameKey = 'x."import/key" = r."import/key" AND x."import/line" IS NOT DISTINCT FROM r."import/line"';
  // In a table with one row for each subject, the subject alone identifies a record.
  const isSameRecord = hasOneRow ? 'true' : sameKey;
  const sameRecords = `UNION SELECT "import/remover" FROM ${removedTable(domain)} WHERE "import/id" IN (${ids})
    UNION SELECT r."import/id" FROM ${recordsTable(domain)} r JOIN ${removedTable(domain)} x ON x.subject = r.subject AND ${isSameRecord}
      WHERE x."import/remover" IN (${ids}) AND r."import/id" > $id::BIGINT`;
  return `SELECT id FROM import_reports WHERE id > $id::BIGINT AND id NOT IN (${ids}) AND domain = $domain AND taken_back IS NULL
    AND (digest = $digest OR id IN (${sameDays} ${hasRemoved(report) ? sameRecords : ''})) ORDER BY id DESC`;
};

interface UndoRequest {
  readonly id: bigint;
  /** A source's `takenBack` lists the file, which loads again once it leaves that list. */
  readonly listed: boolean;
  readonly now: number;
}

/** Returns the report of an import of records. Throws ImportError UndoRefused for any other ID. */
const reportOf = async (sql: Sql, id: bigint): Promise<Row> => {
  const [report] = await sql.rows('FROM import_reports WHERE id = $id::BIGINT', { id });
  if (!report) throw refused(`there is no import ${id}; "vault imports" lists them`);
  if (report['kind'] !== 'records')
    throw refused(
      `import ${id} has consents, whose history is never rewritten; to revoke them, import the file with defaultState: revoked and without time`,
    );
  return report;
};

/**
 * Builds the journal's entry. `reading` is the digest of the mapping with which sources must not
 * load the file again. If it is empty, they may.
 */
const journalEntryOf = async (sql: Sql, report: Row, { id, listed, now }: UndoRequest): Promise<TakeBack> => {
  const domain = String(report['domain']);
  const digest = (report['digest'] as string | null) ?? '';
  const reading = listed ? '' : ((report['reading'] as string | null) ?? '');
  const earlier = await sql.rows(
    'FROM import_reports WHERE id < $id::BIGINT AND domain = $domain AND digest = $digest AND taken_back IS NULL AND again IS NOT TRUE',
    { id, domain, digest },
  );
  return { id, domain, digest, reading, earlier: BigInt(earlier.length), time: BigInt(now) };
};

/** Throws ImportError UndoRefused if the import is too old, or others must be taken back first. */
const assertUndoable = async (store: VaultStore, sql: Sql, report: Row, entry: TakeBack): Promise<void> => {
  const { id, domain, digest } = entry;
  // The file's latest full import, and those that completed it for returned subjects.
  const [fullImport, ...completions] = await importsBehind(sql, { id, domain, digest });
  if (report['again'] === true)
    throw refused(`import ${id} completed import ${fullImport} for subjects who had returned; take that one back`);
  if (hasRemoved(report) && !areStillKept(report['time'] as bigint, Number(entry.time)))
    throw refused(
      `the records that import ${id} replaced or deleted were kept for ${KEPT_DAYS} days; deliver them again`,
    );
  const ids = fullImport === id ? [id, ...completions] : [id];
  const hasOneRow = hasOneRowPerSubject(store.catalogue, domain);
  const dependents = await sql.rows(dependentsSql(report, ids.join(), hasOneRow), entry);
  if (dependents.length > 0)
    throw refused(`later imports build on import ${id}; take them back first, in this order: ${idList(dependents)}`);
};

/** Warns that later imports may have skipped rows because the `removed` records were there. */
const lostRepeatLines = async (sql: Sql, entry: TakeBack, removed: bigint): Promise<Sentence[]> => {
  const repeating = await sql.rows(
    'SELECT id FROM import_reports WHERE id > $id::BIGINT AND domain = $domain AND taken_back IS NULL AND duplicates > 0 ORDER BY id LIMIT 20',
    entry,
  );
  if (repeating.length === 0 || removed === 0n) return [];
  return [
    sentence`note: rows that later imports (${idList(repeating)}) left out as repeats of this one are gone with it`,
  ];
};

/** Warns if a source may bring the records back. */
const reloadLines = (report: Row, { digest, reading }: TakeBack, listed: boolean): Sentence[] => {
  const source = String(report['source']);
  const lines: Sentence[] = [];
  if (reading === '' && !listed && digest !== '')
    lines.push(sentence`note: a source that still has the file loads it again, unless its takenBack lists the file`);
  if (isTableReadName(String(report['file']), source))
    lines.push(
      sentence`note: the next read of ${source} brings all its rows again; fix the rows or the mapping before then, or remove the source`,
    );
  return lines;
};

/** Removes an import's records, and restores those that it removed. Returns the lines to print. */
const undo = async (store: VaultStore, sql: Sql, request: UndoRequest): Promise<readonly Sentence[]> => {
  const { id, listed } = request;
  const report = await reportOf(sql, id);
  if (report['taken_back'] !== null)
    return [sentence`done: import ${String(id)} was taken back before, nothing changed`];
  const entry = await journalEntryOf(sql, report, request);
  await assertUndoable(store, sql, report, entry);

  const versions = await allRecordVersions(sql);
  const linking = await beginLinking(sql, store.catalogue, store.keys.subjectKey);
  await forgetOwnersFrom(linking, entry);
  const { removed, restored } = await applyTakeBack(sql, entry);
  const linkNotes = await followLinks(linking, entry.domain).catch((error: unknown) => {
    throw error instanceof ImportError && error.code === 'KeyNotUnique'
      ? refused(`a key that import ${id} removed is in use again; take the later import back first`)
      : error;
  });
  await appendJournal(sql, 'undo', entry);
  await journalTwins(sql, store.keys.subjectKey, NO_NEW_NAMES);
  await listUncoveredSince(sql, versions);

  const lostRepeats = await lostRepeatLines(sql, entry, removed);
  return [
    ...linkNotes.map((note) => sentence`note: ${note}`),
    ...lostRepeats,
    ...reloadLines(report, entry, listed),
    sentence`done: import ${String(id)} is taken back: ${removed} records are removed, ${restored} records are restored`,
  ];
};

/** Throws ImportError UndoRefused. */
export const undoImport = async (
  store: VaultStore,
  id: bigint,
  progress: Progress,
  now = Date.now(),
): Promise<void> => {
  const lines = await store.write('import undo', (sql) => undo(store, sql, { id, listed: false, now }));
  for (const line of lines) saySentence(progress, line);
};

/** Takes back the imports of the files in the source's `takenBack`. Throws ImportError. */
export const takeBackListed = async (
  store: VaultStore,
  source: Pick<Source, 'name' | 'path' | 'domain' | 'takenBack'>,
  progress: Progress,
): Promise<void> => {
  const { domain = '', takenBack = [] } = source;
  if (takenBack.length === 0) return;
  await waiveTakenBack(store, sourceNameOf(source), takenBack, progress);
  const listed = await store.database.read((sql) =>
    sql.rows(
      `SELECT id FROM import_reports WHERE domain = $domain AND coalesce(source, $source) = $source AND taken_back IS NULL AND again IS NOT TRUE
         AND id IS NOT NULL AND list_contains(from_json($files, '["VARCHAR"]'), file) ORDER BY id DESC`,
      { domain, source: sourceNameOf(source), files: JSON.stringify(takenBack) },
    ),
  );
  for (const row of listed) {
    const id = row['id'] as bigint;
    const lines = await store.write('import undo', (sql) => undo(store, sql, { id, listed: true, now: Date.now() }));
    for (const line of lines) saySentence(progress, line);
  }
};
