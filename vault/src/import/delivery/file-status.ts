/** Decides from earlier imports whether a file still has anything to store (rules C4, K4). */
import type { Sql } from '../../store/database/database.ts';
import type { SeenFile } from '../../store/subjects/erasures.ts';
import { wasImported } from '../content.ts';
import type { ImportRequest } from './import-request.ts';

/**
 * - `new`: all of the file is to be stored.
 * - `done`: the file was imported before.
 * - `taken back`: its import with this mapping was undone, so a source must not load it.
 */
type FileStatus = 'new' | 'done' | 'taken back';

/**
 * The domain's imports that are in effect, without the stored reads `again` for returned subjects (release 9 and
 * earlier).
 */
const IN_EFFECT = 'import_reports WHERE domain = $domain AND taken_back IS NULL AND again IS NOT TRUE';
const TAKEN_BACK = 'taken_back WHERE domain = $domain AND digest = $digest AND reading = $reading';

/**
 * Whether a correcting file that was imported before must be applied again, because it may restore
 * an earlier state. `reading` is the digest of the mapping. The file counts as new if:
 * - a command brings it, and the table's last import had other content, another mapping, or another
 *   source than `asSource`;
 * - a source brings it, and the last import under its name had other content;
 * - a source brings it under a new name, and still has an equal file (`alongside`). If the equal
 *   file is gone, the file was only moved.
 */
const isOvertaken = async (sql: Sql, request: ImportRequest, seen: SeenFile): Promise<boolean> => {
  const { origin, name, asSource, reading = '', alongside = [] } = request;
  const values = { ...seen, source: origin?.name ?? '', name, reading };
  const underSameName = origin ? 'AND source = $source AND file = $name' : '';
  const [last] = await sql.rows(
    `SELECT digest, reading, source FROM ${IN_EFFECT} ${underSameName} ORDER BY id DESC LIMIT 1`,
    values,
  );
  const isForOtherSource = asSource !== undefined && (last?.['source'] ?? asSource) !== asSource;
  if (isForOtherSource) return true;
  // A file without an origin comes from a command.
  if (!origin) return last !== undefined && (last['digest'] !== seen.digest || last['reading'] !== reading);
  if (last) return last['digest'] !== seen.digest;
  // Find the source's files whose latest import had this content and mapping.
  const equalFiles = await sql.rows(
    `SELECT file FROM ${IN_EFFECT} AND source = $source
       QUALIFY id = max(id) OVER (PARTITION BY file) AND digest = $digest AND reading = $reading`,
    values,
  );
  return equalFiles.some(({ file }) => alongside.includes(String(file)));
};

export const fileStatusOf = async (sql: Sql, request: ImportRequest, seen: SeenFile): Promise<FileStatus> => {
  const { kind, origin, reading = '', corrects } = request;
  const isKnown = await wasImported(sql, kind, seen);
  const isNew = !isKnown || (corrects === true && (await isOvertaken(sql, request, seen)));
  if (!isNew) return 'done';
  const isTakenBack = origin !== undefined && (await sql.hasRows(TAKEN_BACK, { ...seen, reading }));
  return isTakenBack ? 'taken back' : 'new';
};
