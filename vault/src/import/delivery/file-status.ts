/** Decides from earlier imports whether a file still has anything to store (rules C4, K4). */
import type { Sql } from '../../store/database/database.ts';
import { hasReturned, type SeenFile } from '../../store/subjects/erasures.ts';
import { wasImported } from '../content.ts';
import type { ImportRequest } from './import-request.ts';

/**
 * - `new`: all of the file is to be stored.
 * - `again`: only the rows of erased subjects who have consented again remain to be stored.
 * - `done`: the file was imported before.
 * - `taken back`: its import with this mapping was undone, so a source must not load it.
 */
type FileStatus = 'new' | 'again' | 'done' | 'taken back';

/** The domain's imports that are in effect, without those for returned subjects. */
const IN_EFFECT = 'import_reports WHERE domain = $domain AND taken_back IS NULL AND again IS NOT TRUE';
const TAKEN_BACK = 'taken_back WHERE domain = $domain AND digest = $digest AND reading = $reading';

/**
 * Whether a file that was imported before counts as new again. A correction may restore an earlier
 * content. A command's file counts again if anything came after it. A source's file counts again if
 * other content came under its name, or if it is a new file beside an equal one. A file that was
 * only moved does not.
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
  if (isNew) {
    const isTakenBack = origin !== undefined && (await sql.hasRows(TAKEN_BACK, { ...seen, reading }));
    return isTakenBack ? 'taken back' : 'new';
  }
  const hasReturnedSubjects = kind === 'records' && (await hasReturned(sql, seen));
  return hasReturnedSubjects ? 'again' : 'done';
};
