/**
 * Finds the versions of a Delta Lake table. Each is a file in `_delta_log` that appears whole, with
 * one action in each line (the Delta Transaction Log Protocol).
 */
import { unescape } from 'node:querystring';
import * as z from 'zod';
import { ImportError } from '@scs/ingest';
import { MAX_LOG_BYTES, parseLog } from '@scs/ingest/staging';
import { quoteLiteral } from '@scs/protocol/core';
import { deltaSchema, withMappedPartitions } from './delta-partitions.ts';
import type { Engine } from './engine.ts';
import { folderOf, type FileStore } from './file-store.ts';
import { FILE_COLUMN, type AddedFile, type LakeTable, type OpenTable, type TableVersion } from './lake.ts';
import type { Reading } from './reader.ts';

const Action = z.looseObject({
  add: z
    .object({
      path: z.string(),
      dataChange: z.boolean().nullish(),
      stats: z.string().nullish(),
      deletionVector: z.unknown().optional(),
    })
    .nullish(),
});
const Statistics = z.object({ numRecords: z.number().nullish() });
/** These actions change rows that were there before, or the columns. */
const CHANGES = ['remove', 'metaData'];
/** Beyond this many commits, the whole table is read in place of their logs. */
const MAX_COMMITS = 5000;

/**
 * Sums up the result of `delta_list_files`. Its column `cardinality` is a file's number of rows, or
 * at least 2^63 if the file has no statistics. The function of the same name gives a map's size.
 */
const TOTALS = `count(*) AS files, coalesce(sum(cardinality - delete_count) FILTER (cardinality < 2 ** 63), 0) AS rows,
  count(*) FILTER (cardinality >= 2 ** 63) AS uncounted, count(*) FILTER (cardinality(partitions) > 0) AS partitioned`;

const COMMIT_FILE = /^\d{20}\.json$/;
/** In JSON, void is the column's own type, or follows a nested key such as "elementType". */
const VOID_TYPE = /(\[|ype":)"void"/;

/** Names the column that a failed read stumbled over, if it is one without a type. */
const blameVoidColumn = async (
  error: unknown,
  engine: Engine,
  url: string,
  names: readonly string[],
): Promise<never> => {
  if (!(error instanceof ImportError) || error.code !== 'TableUnreadable') throw error;
  const schema = await deltaSchema(engine, url, names).catch(() => undefined);
  const column = schema?.fields.find(({ type }) => VOID_TYPE.test(JSON.stringify([type])));
  if (!column) throw error;
  throw new ImportError(
    'TableUnreadable',
    `the table can't be read: column ${column.name} has the type void, which DuckDB 1.5.5 can't read; drop it or give it a type`,
  );
};

interface DeltaLog {
  readonly files: FileStore;
  /** The folder `_delta_log/`, and the names in it. */
  readonly folder: string;
  readonly names: readonly string[];
  /** The versions whose commits are there, and the highest of them. */
  readonly versions: ReadonlySet<number>;
  readonly current: number;
}

/** Throws ImportError FileMissing if the folder has no commit. */
const listLog = async (files: FileStore, folder: string): Promise<DeltaLog> => {
  const listed = await files.list(folder).catch((error: unknown) => {
    if (error instanceof ImportError && error.code === 'FileMissing') return [];
    throw error;
  });
  const names = listed ?? [];
  const versions = new Set(names.filter((name) => COMMIT_FILE.test(name)).map((name) => parseInt(name, 10)));
  if (versions.size === 0) throw new ImportError('FileMissing', `there is no Delta table: ${folder} has no commit`);
  const current = versions.values().reduce((a, b) => Math.max(a, b));
  return { files, folder, names, versions, current };
};

const commitFile = ({ folder }: DeltaLog, number: number): string =>
  `${folder}${String(number).padStart(20, '0')}.json`;

/** The commit's ETag tells a version from that of a table made again in the same place. */
const versionId = async (log: DeltaLog, number: number): Promise<string> => {
  const { etag } = await log.files.stat(commitFile(log, number));
  return `${number} ${etag}`;
};

/** Returns the files that a commit added, or undefined if it did more or can't be counted. */
const addedBy = async (log: DeltaLog, number: number, url: string): Promise<readonly AddedFile[] | undefined> => {
  const { files, versions } = log;
  const name = commitFile(log, number);
  if (!versions.has(number) || (await files.stat(name)).bytes > MAX_LOG_BYTES) return undefined;
  const added: AddedFile[] = [];
  for (const line of (await files.readText(name)).split('\n').filter((text) => text.trim() !== '')) {
    const { add, ...others } = parseLog(name, line, Action);
    if (CHANGES.some((action) => others[action]) || add?.deletionVector) return undefined;
    // Such an action only restates a file, with new statistics or row IDs.
    if (!add || add.dataChange === false) continue;
    const rows = parseLog(name, add.stats || '{}', Statistics).numRecords;
    if (typeof rows !== 'number') return undefined;
    added.push({ url: `${url}/${unescape(add.path)}`, rows });
  }
  return added;
};

/** Returns the files added after `last`, or undefined if the table must be read whole. */
const addedSince = async (
  log: DeltaLog,
  last: TableVersion,
  url: string,
): Promise<readonly AddedFile[] | undefined> => {
  if (!log.versions.has(last.number) || log.current - last.number > MAX_COMMITS) return undefined;
  if (last.id !== (await versionId(log, last.number))) return undefined;
  const byCommit: (readonly AddedFile[])[] = [];
  for (let number = last.number + 1; number <= log.current; number++) {
    const added = await addedBy(log, number, url);
    if (!added) return undefined;
    byCommit.push(added);
  }
  return byCommit.flat();
};

const openTable = async (log: DeltaLog, engine: Engine, url: string): Promise<OpenTable> => {
  const { names, current } = log;
  const table = `${quoteLiteral(url)}, version = ${current}`;
  await engine
    .rows(`CREATE TEMP TABLE files AS FROM delta_list_files(${table}, delete_count = true)`)
    .catch((error: unknown) => blameVoidColumn(error, engine, url, names));
  const [found] = await engine.rows(`SELECT ${TOTALS} FROM files`);
  const count = (name: string): number => Number(found![name]);
  const scan = `delta_scan(${table}, filename = '${FILE_COLUMN}')`;
  return {
    scan: count('partitioned') > 0 ? await withMappedPartitions(engine, { url, names, scan, files: 'files' }) : scan,
    totals: { files: count('files'), rows: count('rows') },
    isCounted: count('uncounted') === 0,
    addedSince: (before) => addedSince(log, before, url),
  };
};

export const deltaTable = async (files: FileStore, { source }: Reading): Promise<LakeTable> => {
  const folder = folderOf(source);
  const log = await listLog(files, `${folder}_delta_log/`);
  return {
    folder,
    version: { id: await versionId(log, log.current), number: log.current },
    extensions: ['delta'],
    open: (engine, url) => openTable(log, engine, url),
  };
};
