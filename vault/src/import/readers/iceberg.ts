/**
 * Opens the current version of an Iceberg table in an engine, and finds the data files that were
 * added since an earlier version.
 */
import { ImportError } from '@scs/ingest';
import { quoteLiteral } from '@scs/protocol/core';
import type { Engine } from './engine.ts';
import type { FileStore } from './file-store.ts';
import { folderWithAll, isSamePlace, soughtAt } from './iceberg-paths.ts';
import { findVersions, numberOf, type IcebergVersions } from './iceberg-versions.ts';
import { FILE_COLUMN, type LakeTable, type OpenTable, type TableVersion } from './lake.ts';
import type { Reading } from './reader.ts';

/** Splits `v3.gz.metadata.json` into `v3` and `.metadata.json`. The ending may have the `.gz`. */
const VERSION_AND_ENDING = /^(.*?)(?:\.gz)?(\.metadata\.json.*)$/;

/** Builds the arguments by which the extension's functions find a metadata file. */
const argumentsOf = (url: string, name: string, isMoved: boolean): string => {
  const codec = /\.gz(\.|$)/.test(name) ? 'gzip' : 'none';
  const [, version, ending] = VERSION_AND_ENDING.exec(name)!;
  // The extension puts the version in for the first %s, and the codec's `.gz` for the second.
  const format = name.includes('.gz.') || codec === 'none' ? `%s%s${ending}` : `%s${ending}`;
  return `${quoteLiteral(url)}, version = ${quoteLiteral(version!)}, version_name_format = ${quoteLiteral(format)},
    metadata_compression_codec = '${codec}', allow_moved_paths = ${isMoved}`;
};

/** A table as an engine finds it. */
interface LocatedTable {
  readonly engine: Engine;
  readonly versions: IcebergVersions;
  /** The URL of the folder that has `metadata/`. */
  readonly home: string;
  /** The table was copied here, and names its files by other URLs. */
  readonly isMoved: boolean;
  readonly schemaId: number | undefined;
}
/** A file of a version, which has either data or deletes. */
interface LiveFile {
  readonly path: string;
  readonly rows: number;
  readonly isData: boolean;
  readonly deletesByValue: boolean;
}

/** Lists the files of the version whose metadata file is `name`. */
const filesOf = async ({ engine, home, isMoved }: LocatedTable, name: string): Promise<LiveFile[]> => {
  const entries = await engine.rows(
    `SELECT file_path AS path, manifest_content = 'DATA' AS is_data, record_count AS rows,
           content = 'EQUALITY_DELETES' AS by_value
         FROM iceberg_metadata(${argumentsOf(home, name, isMoved)}) WHERE status <> 'DELETED'`,
  );
  return entries.map((file) => ({
    path: String(file['path']),
    rows: Number(file['rows']),
    isData: file['is_data'] === true,
    deletesByValue: file['by_value'] === true,
  }));
};

/**
 * DuckDB 1.5.5 fails to choose rows by their file in a table with equality deletes. In one with
 * partitions it needs the virtual column, which a column of the same name hides.
 */
const canFilterByFile = async (engine: Engine, scan: string, liveFiles: readonly LiveFile[]): Promise<boolean> => {
  const columns = await engine.rows(`DESCRIBE FROM ${scan}`);
  const isHidden = columns.some((row) => /^filename$/i.test(String(row['column_name'])));
  return !isHidden && !liveFiles.some(({ deletesByValue }) => deletesByValue);
};

/** Returns the `liveFiles` that an earlier version lacked, or undefined if more has changed. */
const filesAddedSince = async (
  table: LocatedTable,
  liveFiles: readonly LiveFile[],
  { id }: TableVersion,
): Promise<LiveFile[] | undefined> => {
  const { names, idOf, metadataOf } = table.versions;
  const last = id.slice(0, id.indexOf('/'));
  if (!names.includes(last) || id !== (await idOf(last))) return undefined;
  if ((await metadataOf(last))['current-schema-id'] !== table.schemaId) return undefined;
  // The manifests of the last version are gone if its snapshot has expired.
  const before = await filesOf(table, last).catch(() => undefined);
  if (!before) return undefined;
  const known = new Set(before.map((file) => file.path));
  const added = liveFiles.filter((file) => !known.has(file.path));
  const areAllKept = liveFiles.length - added.length === before.length;
  return areAllKept && added.every(({ isData }) => isData) ? added : undefined;
};

const openTable = async (versions: IcebergVersions, engine: Engine, url: string): Promise<OpenTable> => {
  const { current, isUnity, metadataOf } = versions;
  const metadata = await metadataOf(current);
  const originalLocation = metadata.location.replace(/\/$/, '');
  const home = isUnity ? `${url}/_iceberg` : url;
  const isMoved = !isSamePlace(originalLocation, url) && !isSamePlace(originalLocation, home);
  if (isMoved && isUnity)
    throw new ImportError('TableUnreadable', "a copy of a table with _iceberg/ can't be read; follow the original");
  const table: LocatedTable = { engine, versions, home, isMoved, schemaId: metadata['current-schema-id'] };

  const liveFiles = await filesOf(table, current);
  const data = liveFiles.filter(({ isData }) => isData);
  const root = isMoved
    ? await folderWithAll(
        { location: originalLocation, url, paths: liveFiles.map((file) => file.path) },
        engine.scratch,
      )
    : home;
  const scan = `iceberg_scan(${argumentsOf(root, current, isMoved)})`;
  const isFilterable = await canFilterByFile(engine, scan, liveFiles);
  const urlOf = (path: string): string => (isMoved ? `${root}/${soughtAt(path)}` : path);
  return {
    scan: isFilterable ? `(SELECT *, filename AS "${FILE_COLUMN}" FROM ${scan})` : scan,
    totals: { files: data.length, rows: data.reduce((sum, file) => sum + file.rows, 0) },
    isCounted: data.length === liveFiles.length,
    addedSince: async (before) => {
      if (!isFilterable) return undefined;
      const added = await filesAddedSince(table, liveFiles, before);
      return added?.map(({ path, rows }) => ({ url: urlOf(path), rows }));
    },
  };
};

export const icebergTable = async (files: FileStore, reading: Reading): Promise<LakeTable> => {
  const versions = await findVersions(files, reading);
  const { folder, current, idOf } = versions;
  return {
    folder,
    version: { id: await idOf(current), number: numberOf(current) },
    extensions: ['avro', 'iceberg'],
    open: (engine, url) => openTable(versions, engine, url),
  };
};
