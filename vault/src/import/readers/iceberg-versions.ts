/**
 * Finds the versions of an Iceberg table. Each is a numbered file in `metadata` (the Iceberg Table
 * Spec). Only the table's catalog knows which of them was committed. Without one, a Vault takes the
 * highest number, and refuses to choose where the numbers don't tell.
 */
import * as z from 'zod';
import { ImportError } from '@scs/ingest';
import { parseLog } from '@scs/ingest/staging';
import { folderOf, type FileStore } from './file-store.ts';
import { currentMetadata } from './iceberg-catalog.ts';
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
export const numberOf = (name: string): number => Number(METADATA_FILE.exec(name)?.[1] ?? 0);
/** Splits the path of a metadata file into the table's folder and the file's name. */
const METADATA_PATH = /^(|.*?\/)(?:_iceberg\/)?metadata\/([^/]+\.metadata\.json(?:\.gz)?)$/;
/** Unity keeps the metadata of its managed tables one folder deeper than their data. */
const UNITY_METADATA_PATH = /(^|\/)_iceberg\/metadata\/[^/]+$/;
const UNITY_FOLDER = /(^|\/)_iceberg\/$/;
const MAX_QUOTED_LOCATION = 400;

interface MetadataFiles {
  readonly names: readonly string[];
  readonly metadataOf: (name: string) => Promise<Metadata>;
  readonly sizeOf: (name: string) => Promise<number>;
  /** Returns the ID of a file's version, as `NAME/ETAG`. */
  readonly idOf: (name: string) => Promise<string>;
}
export interface IcebergVersions extends MetadataFiles {
  /** The table's folder. */
  readonly folder: string;
  /** The metadata is in `_iceberg/metadata/`. */
  readonly isUnity: boolean;
  /** The name of the current metadata file. */
  readonly current: string;
}

/** Lists the numbered metadata files in a folder, and the `chosen` one whatever its name. */
const listMetadata = async (files: FileStore, folder: string, chosen: string | undefined): Promise<MetadataFiles> => {
  const listed = await files.list(folder).catch((error: unknown) => {
    if (error instanceof ImportError && error.code === 'FileMissing') return [];
    throw error;
  });
  return {
    names: (listed ?? []).filter((name) => METADATA_FILE.test(name) || name === chosen),
    metadataOf: async (name) => parseLog(name, await files.readText(folder + name), Metadata),
    sizeOf: async (name) => (await files.stat(folder + name)).bytes,
    idOf: async (name) => `${name}/${(await files.stat(folder + name)).etag}`,
  };
};

const inDoubt = (one: string, other: string): ImportError =>
  new ImportError(
    'TableUnreadable',
    `its folder does not tell the current version, for it has ${one} and ${other}; name its catalog in the source, or set path to the current file`,
  );

/**
 * Throws ImportError if a metadata file with the number 0 may be the current one. The Nessie
 * catalog gives every version that number. PyIceberg leaves a harmless file 0 whenever it is asked
 * to create a table that exists. Such leftovers have no snapshots and equal sizes, so only one file
 * of each size is read.
 */
const assertNoRivalAtZero = async ({ names, metadataOf, sizeOf }: MetadataFiles, newest: string): Promise<void> => {
  const zeros = names.filter((name) => numberOf(name) === 0);
  if (names.length === 1) return;
  const bySize = new Map<number, string>();
  for (const name of zeros) bySize.set(await sizeOf(name), name);
  for (const name of bySize.values()) {
    const { snapshots, 'last-updated-ms': time } = await metadataOf(name);
    if (!snapshots?.length) continue;
    const mayBeCurrent = numberOf(newest) === 0 || time > (await metadataOf(newest))['last-updated-ms'];
    if (!mayBeCurrent) continue;
    const rival = name === newest ? zeros.find((other) => other !== name)! : newest;
    throw inDoubt(name, rival);
  }
};

/** Throws ImportError if one of the `tied` files, which share a number, may be the current one. */
const assertNoRivalAmong = async (
  tied: readonly string[],
  { metadataOf }: MetadataFiles,
  newest: string,
): Promise<void> => {
  for (const rival of tied) {
    if (rival === newest) continue;
    if (tied.includes(newest)) throw inDoubt(newest, rival);
    const ours = await metadataOf(newest);
    const theirs = await metadataOf(rival);
    // A lower number that was written later belongs to a table made in the folder of a dropped one.
    const isOtherTable = ours['table-uuid'] !== theirs['table-uuid'];
    if (isOtherTable && theirs['last-updated-ms'] >= ours['last-updated-ms']) throw inDoubt(newest, rival);
  }
};

/** Returns the file of the current version. Throws ImportError if it is in doubt. */
const newestOf = async (files: MetadataFiles): Promise<string> => {
  const byNumber = Map.groupBy(files.names, numberOf);
  const groups = Array.from(byNumber, ([number, names]) => ({ number, names }));
  const highestFirst = groups.toSorted((a, b) => b.number - a.number);
  const newest = highestFirst[0]!.names[0]!;
  const highestTie = highestFirst.find(({ number, names }) => number > 0 && names.length > 1);
  if (highestTie) await assertNoRivalAmong(highestTie.names, files, newest);
  await assertNoRivalAtZero(files, newest);
  return newest;
};

/** The source's `path` names the table's folder, or one of its metadata files. */
export const findVersions = async (files: FileStore, reading: Reading): Promise<IcebergVersions> => {
  const { path = '', catalog } = reading.source;
  const [, tableFolder, namedFile] = METADATA_PATH.exec(path) ?? [];
  const folder = tableFolder ?? folderOf({ path });
  // The catalog is asked first, so that the list has the file which it names.
  const location = catalog && (await currentMetadata(reading, catalog));
  const chosen = location?.split('/').at(-1) ?? namedFile;
  const isUnity = UNITY_METADATA_PATH.test(location ?? path) && !UNITY_FOLDER.test(folder);
  const metadataFolder = isUnity ? `${folder}_iceberg/metadata/` : `${folder}metadata/`;

  const listed = await listMetadata(files, metadataFolder, chosen);
  if (location !== undefined && !listed.names.includes(chosen!))
    throw new ImportError(
      'FileMissing',
      `the catalog names ${location.slice(0, MAX_QUOTED_LOCATION)}, which is not in ${metadataFolder}; set path to that table's folder`,
    );
  if (listed.names.length === 0)
    throw new ImportError('FileMissing', `there is no Iceberg table: ${metadataFolder} has no metadata.json`);
  return { ...listed, folder, isUnity, current: chosen ?? (await newestOf(listed)) };
};
