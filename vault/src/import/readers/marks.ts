/**
 * Marks say how far sources were read: a file's ETag, a table's version, a database's cursor. They
 * lie beside the records, so a restore takes both back together.
 */
import { kindOfSource, type Source } from '@scs/protocol/resources';
import type { Sql } from '../../store/database/database.ts';
import type { VaultStore } from '../../store/vault-store.ts';

/** Returns the marks of the places that begin with `prefix`. */
export const marksUnder = async (store: VaultStore, prefix: string): Promise<ReadonlyMap<string, string>> => {
  const select = 'SELECT place, etag FROM source_objects WHERE starts_with(place, $prefix) ORDER BY rowid';
  const rows = await store.database.read((sql) => sql.rows(select, { prefix }));
  return new Map(rows.map(({ place, etag }) => [String(place), String(etag)]));
};
export const setMark = async (sql: Sql, place: string, mark: string | undefined): Promise<void> => {
  await sql.run('DELETE FROM source_objects WHERE place = $place', { place });
  if (mark !== undefined) await sql.run('INSERT INTO source_objects VALUES ($place, $mark)', { place, mark });
};

/** Has a file of consents read again, under whichever mapping comes next. */
export const forgetConsentFile = (sql: Sql, file: string): Promise<bigint> =>
  sql.deleteRows("source_objects WHERE starts_with(place, 'consents ') AND ends_with(place, $file)", { file });

/** Changes marks without importing. It queues like an import, because imports may delete marks. */
export const writeMarks = (store: VaultStore, step: (sql: Sql) => Promise<void>): Promise<void> =>
  store.write('import records', step);

/** A change of a mark, to be run in a write transaction. */
type MarkStep = (sql: Sql) => Promise<void>;

/**
 * Whether a table of consents is read whole each day. A row can name a future start or end, which
 * takes effect only if the row is read after that time. A read of new rows would never see it
 * again.
 */
export const isRereadDaily = (source: Source): boolean =>
  (source.consents?.revokedAt ?? source.consents?.validFrom) !== undefined && kindOfSource(source)?.isTable === true;

interface MarkedPosition<Position> {
  /** Undefined if the source must be read from its start. */
  readonly position: Position | undefined;
  readonly moveTo: (next: Position) => MarkStep;
}
/** Reads a mark that is JSON, and returns it with a function that builds the step to move it. */
export const positionAt = async <Position>(
  store: VaultStore,
  place: string,
  source: Partial<Source>,
  now = Date.now(),
): Promise<MarkedPosition<Position>> => {
  // The mark of a source that is read whole each day begins with its day, and counts only then.
  const day = isRereadDaily(source) ? new Date(now).toISOString().slice(0, 10) : '';
  const mark = (await marksUnder(store, place)).get(place);
  return {
    position: mark?.startsWith(day) ? (JSON.parse(mark.slice(day.length)) as Position) : undefined,
    moveTo: (next: Position) => (sql) => setMark(sql, place, day + JSON.stringify(next)),
  };
};
