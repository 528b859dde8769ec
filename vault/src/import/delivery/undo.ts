/** Decides whether an import can be taken back, and takes it back (ADR 0074). */
import type { Source } from '@scs/protocol/resources';
import { hasOneRowPerSubject, ImportError, saySentence, sentence, type Sentence } from '@scs/ingest';
import type { Row, Sql } from '../../store/database/database.ts';
import { recordsTable, removedTable } from '../../store/database/schema.ts';
import { areStillKept, KEPT_DAYS } from '../../store/imports/removed-records.ts';
import { applyTakeBack, importsBehind, type TakeBack } from '../../store/imports/take-back.ts';
import { appendJournal } from '../../store/journaling/table.ts';
import { beginLinking, followLinks } from '../../store/links/follow-links.ts';
import { forgetOwnersFrom } from '../../store/links/revise-owners.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { isTableReadName, sourceNameOf, type Progress } from './delivery.ts';
import { waiveTakenBack } from '../missing.ts';

const refused = (why: string): ImportError => new ImportError('UndoRefused', why);
const idList = (rows: readonly Row[]): string => rows.map((row) => String(row['id'])).join(', ');
const hasRemoved = (report: Row): boolean => Boolean(report['replaced']) || Boolean(report['deleted']);

/**
 * Selects the later imports that built on these. One that replaced the same days may have relied
 * on their records. If they removed records, those must not return beside a newer version.
 */
const dependentsSql = (report: Row, ids: string, hasOneRow: boolean): string => {
  const domain = String(report['domain']);
  const sameDays = `SELECT l.id FROM import_reports l, import_reports n WHERE n.id = $id::BIGINT AND l.source = coalesce(n.source, l.source)
    AND l.first_day <= coalesce(n.last_day, l.first_day) AND l.last_day >= coalesce(n.first_day, l.last_day)`;
  const sameKey = 'x."import/key" = r."import/key" AND x."import/line" IS NOT DISTINCT FROM r."import/line"';
  const sameRecords = `UNION SELECT "import/remover" FROM ${removedTable(domain)} WHERE "import/id" IN (${ids})
    UNION SELECT r."import/id" FROM ${recordsTable(domain)} r JOIN ${removedTable(domain)} x ON x.subject = r.subject AND ${hasOneRow || sameKey}
      WHERE x."import/remover" IN (${ids}) AND r."import/id" > $id::BIGINT`;
  return `SELECT id FROM import_reports WHERE id > $id::BIGINT AND id NOT IN (${ids}) AND domain = $domain AND taken_back IS NULL
    AND (digest = $digest OR id IN (${sameDays} ${hasRemoved(report) ? sameRecords : ''})) ORDER BY id DESC`;
};

/**
 * Takes an import back. Returns the lines to print. A `listed` file loads again once it leaves the
 * manifest's list.
 */
const undo = async (
  store: VaultStore,
  sql: Sql,
  id: bigint,
  listed: boolean,
  now: number,
): Promise<readonly Sentence[]> => {
  const [report] = await sql.rows('FROM import_reports WHERE id = $id::BIGINT', { id });
  if (!report) throw refused(`there is no import ${id}; "vault imports" lists them`);
  if (report['kind'] !== 'records')
    throw refused(
      `import ${id} has consents, whose history is never rewritten; to revoke them, import the file with defaultState: revoked and without time`,
    );
  if (report['taken_back'] !== null)
    return [sentence`done: import ${String(id)} was taken back before, nothing changed`];
  const domain = String(report['domain']);
  const digest = (report['digest'] as string | null) ?? '';
  const reading = listed ? '' : ((report['reading'] as string | null) ?? '');
  const earlier = await sql.rows(
    'FROM import_reports WHERE id < $id::BIGINT AND domain = $domain AND digest = $digest AND taken_back IS NULL AND again IS NOT TRUE',
    { id, domain, digest },
  );
  const entry: TakeBack = { id, domain, digest, reading, earlier: BigInt(earlier.length), time: BigInt(now) };
  const behind = await importsBehind(sql, { id, domain, digest });
  if (report['again'] === true)
    throw refused(`import ${id} completed import ${behind[0]} for subjects who had returned; take that one back`);
  if (hasRemoved(report) && !areStillKept(report['time'] as bigint, now))
    throw refused(
      `the records that import ${id} replaced or deleted were kept for ${KEPT_DAYS} days; deliver them again`,
    );
  const ids = [id, ...behind.filter((other) => behind[0] === id && other !== id)].join();
  const dependents = await sql.rows(dependentsSql(report, ids, hasOneRowPerSubject(store.catalogue, domain)), entry);
  if (dependents.length > 0)
    throw refused(`later imports build on import ${id}; take them back first, in this order: ${idList(dependents)}`);
  // Nothing forbids it, so remove the import's records and restore those that it removed.
  const linking = await beginLinking(sql, store.catalogue, store.keys.subjectKey);
  await forgetOwnersFrom(linking, entry);
  const { removed, restored } = await applyTakeBack(sql, entry);
  const waiting = await followLinks(linking, domain).catch((error: unknown) => {
    throw error instanceof ImportError && error.code === 'KeyNotUnique'
      ? refused(`a key that import ${id} removed is in use again; take the later import back first`)
      : error;
  });
  await appendJournal(sql, 'undo', entry);
  const repeating = await sql.rows(
    'SELECT id FROM import_reports WHERE id > $id::BIGINT AND domain = $domain AND taken_back IS NULL AND duplicates > 0 ORDER BY id LIMIT 20',
    entry,
  );
  return [
    ...waiting.map((note) => sentence`note: ${note}`),
    ...(repeating.length > 0 && removed > 0n
      ? [
          sentence`note: rows that later imports (${idList(repeating)}) left out as repeats of this one are gone with it`,
        ]
      : []),
    ...(reading === '' && !listed && digest !== ''
      ? [sentence`note: a source that still has the file loads it again, unless its takenBack lists the file`]
      : []),
    ...(isTableReadName(String(report['file']), String(report['source']))
      ? [
          sentence`note: the next read of ${String(report['source'])} brings all its rows again; fix the rows or the mapping before then, or remove the source`,
        ]
      : []),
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
  for (const line of await store.write('import undo', (sql) => undo(store, sql, id, false, now)))
    saySentence(progress, line);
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
  for (const { id } of listed)
    for (const line of await store.write('import undo', (sql) => undo(store, sql, id as bigint, true, Date.now())))
      saySentence(progress, line);
};
