/**
 * Finds the versions of an Iceberg table. Each is a numbered file in `metadata` (the Iceberg Table
 * Spec). Only the table's catalog knows which of them was committed. Without one, a Vault takes the
 * highest number, and refuses to choose where the numbers don't tell.
 */
import * as z from 'zod';
import { ImportError } from '@scs/ingest';
import { parseLog } from '@scs/ingest/staging';
import { quoteLiteral } from '@scs/protocol/core';
import { folderOf, type FileStore } from './file-store.ts';
import { currentMetadata } from './iceberg-catalog.ts';
import { folderWithAll, isSamePlace, soughtAt } from './iceberg-paths.ts';
import { FILE_COLUMN, type LakeTable, type TableVersion } from './lake.ts';
import type { Reading } from './reader.ts';

const Metadata = z.object({
  location: z.string(),
  'table-uuid': z.string().optional(),
  'last-updated-ms': z.number(),
  'current-schema-id': z.int().optional(),
  snapshots: z.array(z.unknown()).nullish(),
});
type Metadata = z.infer<typeof Metadata>;
/**
 * Matches `00003-UUID.metadata.json` of catalogs and `v3.metadata.json` of Hadoop, packed or not.
 */
const METADATA_FILE = /^v?(\d+)[^/]*\.metadata\.json(\.gz)?$/;
const numberOf = (name: string): number => Number(METADATA_FILE.exec(name)?.[1] ?? 0);

const inDoubt = (one: string, other: string): ImportError =>
  new ImportError(
    'TableUnreadable',
    `its folder does not tell the current version, for it has ${one} and ${other}; name its catalog in the source, or set path to the current file`,
  );
interface MetadataFiles {
  readonly names: readonly string[];
  readonly metadataOf: (name: string) => Promise<Metadata>;
  readonly sizeOf: (name: string) => Promise<number>;
}
/**
 * Throws ImportError if a metadata file with the number 0 may be the current one. Nessie gives
 * every version the number 0. But PyIceberg too leaves such a file whenever it is asked to create a
 * table that exists. Those are empty and of one size, so one of them is read.
 */
const assertNoRivalAtZero = async ({ names, metadataOf, sizeOf }: MetadataFiles, newest: string): Promise<void> => {
  const zeros = names.filter((name) => numberOf(name) === 0);
  if (names.length === 1) return;
  const bySize = new Map<number, string>();
  for (const name of zeros) bySize.set(await sizeOf(name), name);
  for (const name of bySize.values()) {
    const { snapshots, 'last-updated-ms': time } = await metadataOf(name);
    if (snapshots?.length && (numberOf(newest) === 0 || time > (await metadataOf(newest))['last-updated-ms']))
      throw inDoubt(name, name === newest ? zeros.find((other) => other !== name)! : newest);
  }
};
/** Returns the file of the current version. Throws ImportError if it is in doubt. */
const newestOf = async (files: MetadataFiles): Promise<string> => {
  const { names, metadataOf } = files;
  const groups = [...Map.groupBy(names, numberOf)].toSorted(([a], [b]) => b - a);
  const newest = groups[0]![1][0]!;
  const [, tied = []] = groups.find(([number, { length }]) => number > 0 && length > 1) ?? [];
  for (const rival of tied.filter((name) => name !== newest)) {
    // A lower number that was written later belongs to a table made in the folder of a dropped one.
    const [ours, theirs] = tied.includes(newest) ? [] : [await metadataOf(newest), await metadataOf(rival)];
    if (
      ours &&
      theirs &&
      (ours['table-uuid'] === theirs['table-uuid'] || ours['last-updated-ms'] > theirs['last-updated-ms'])
    )
      continue;
    throw inDoubt(newest, rival);
  }
  await assertNoRivalAtZero(files, newest);
  return newest;
};

/** Builds the arguments by which the extension's functions find a metadata file. */
const argumentsOf = (url: string, name: string, isMoved: boolean): string => {
  const codec = /\.gz(\.|$)/.test(name) ? 'gzip' : 'none';
  const [, version, ending] = /^(.*?)(?:\.gz)?(\.metadata\.json.*)$/.exec(name)!;
  const format = name.includes('.gz.') || codec === 'none' ? `%s%s${ending}` : `%s${ending}`;
  return `${quoteLiteral(url)}, version = ${quoteLiteral(version!)}, version_name_format = ${quoteLiteral(format)},
    metadata_compression_codec = '${codec}', allow_moved_paths = ${isMoved}`;
};

/**
 * Finds a table's current version. `path` names the table's folder, or one of its metadata files.
 */
export const icebergTable = async (files: FileStore, reading: Reading): Promise<LakeTable> => {
  const { path = '', catalog } = reading.source;
  const [, tableFolder, namedFile] =
    /^(|.*?\/)(?:_iceberg\/)?metadata\/([^/]+\.metadata\.json(?:\.gz)?)$/.exec(path) ?? [];
  const folder = tableFolder ?? folderOf({ path });
  // The catalog is asked first, so that the list has the file which it names.
  const location = catalog && (await currentMetadata(reading, catalog));
  const chosen = location?.split('/').at(-1) ?? namedFile;
  // Unity keeps the metadata of its managed tables one folder deeper than their data.
  const isUnity = /(^|\/)_iceberg\/metadata\/[^/]+$/.test(location ?? path) && !/(^|\/)_iceberg\/$/.test(folder);
  const metadata = isUnity ? `${folder}_iceberg/metadata/` : `${folder}metadata/`;
  const listed = await files.list(metadata).catch((error: unknown) => {
    if (error instanceof ImportError) return [];
    throw error;
  });
  const names = (listed ?? []).filter((name) => METADATA_FILE.test(name) || name === chosen);
  if (location !== undefined && !names.includes(chosen!))
    throw new ImportError(
      'FileMissing',
      `the catalog names ${location.slice(0, 400)}, which is not in ${metadata}; set path to that table's folder`,
    );
  if (names.length === 0)
    throw new ImportError('FileMissing', `there is no Iceberg table: ${metadata} has no metadata.json`);
  const fileOf = (name: string): string => `${metadata}${name}`;
  const idOf = async (name: string): Promise<string> => `${name}/${(await files.stat(fileOf(name))).etag}`;
  const metadataOf = async (name: string) => parseLog(name, await files.readText(fileOf(name)), Metadata);
  const sizeOf = async (name: string) => (await files.stat(fileOf(name))).bytes;
  const current = chosen ?? (await newestOf({ names, metadataOf, sizeOf }));

  const open: LakeTable['open'] = async ({ rows, scratch }, url) => {
    const currentTable = await metadataOf(current);
    const originalLocation = currentTable.location.replace(/\/$/, '');
    const home = isUnity ? `${url}/_iceberg` : url;
    // A table that was copied here names its files by other URLs.
    const isMoved = !isSamePlace(originalLocation, url) && !isSamePlace(originalLocation, home);
    if (isMoved && isUnity)
      throw new ImportError('TableUnreadable', "a copy of a table with _iceberg/ can't be read; follow the original");
    const filesOf = async (name: string) =>
      (
        await rows(
          `SELECT file_path AS path, manifest_content = 'DATA' AS is_data, record_count AS rows,
           content = 'EQUALITY_DELETES' AS by_value
         FROM iceberg_metadata(${argumentsOf(home, name, isMoved)}) WHERE status <> 'DELETED'`,
        )
      ).map((file) => ({
        path: String(file['path']),
        rows: Number(file['rows']),
        isData: file['is_data'] === true,
        deletesByValue: file['by_value'] === true,
      }));
    const liveFiles = await filesOf(current);
    const data = liveFiles.filter(({ isData }) => isData);
    const root = isMoved
      ? await folderWithAll({ location: originalLocation, url, paths: liveFiles.map((file) => file.path) }, scratch)
      : home;
    const scan = `iceberg_scan(${argumentsOf(root, current, isMoved)})`;
    // DuckDB 1.5.5 fails to choose rows by their file in a table with equality deletes. In one with
    // partitions it needs the virtual column, which a column of the same name hides.
    const isHidden = (await rows(`DESCRIBE FROM ${scan}`)).some((row) =>
      /^filename$/i.test(String(row['column_name'])),
    );
    const canFilterByFile = !isHidden && !liveFiles.some(({ deletesByValue }) => deletesByValue);

    const addedSince = async ({ id }: TableVersion) => {
      const last = id.slice(0, id.indexOf('/'));
      if (!canFilterByFile || !names.includes(last) || id !== (await idOf(last))) return undefined;
      if ((await metadataOf(last))['current-schema-id'] !== currentTable['current-schema-id']) return undefined;
      // The manifests of the last version are gone if its snapshot has expired.
      const before = await filesOf(last).catch(() => undefined);
      if (!before) return undefined;
      const known = new Set(before.map((file) => file.path));
      const added = liveFiles.filter((file) => !known.has(file.path));
      if (liveFiles.length - added.length !== before.length || added.some(({ isData }) => !isData)) return undefined;
      return added.map((file) => ({ url: isMoved ? `${root}/${soughtAt(file.path)}` : file.path, rows: file.rows }));
    };
    return {
      scan: canFilterByFile ? `(SELECT *, filename AS "${FILE_COLUMN}" FROM ${scan})` : scan,
      totals: { files: data.length, rows: data.reduce((sum, file) => sum + file.rows, 0) },
      isCounted: data.length === liveFiles.length,
      addedSince,
    };
  };
  return {
    folder,
    version: { id: await idOf(current), number: numberOf(current) },
    extensions: ['avro', 'iceberg'],
    open,
  };
};
