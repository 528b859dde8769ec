/**
 * A table that was copied names its files by their former place. DuckDB 1.5.5 then looks for each
 * below the last `metadata/` or `data/` of its path, and misses those in other folders.
 */
import { mkdir, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ImportError } from '@scs/ingest';

/** Hadoop's schemes name the same objects. */
export const isSamePlace = (location: string, url: string): boolean => location.replace(/^s3[an]:/, 's3:') === url;

/** Returns where DuckDB looks for a moved file, relative to the table's folder. */
export const soughtAt = (path: string): string => {
  const folder = ['/metadata/', '/data/'].find((name) => path.toLowerCase().includes(name));
  return folder === undefined ? path : path.slice(path.toLowerCase().lastIndexOf(folder) + 1);
};

interface MovedTable {
  /** The table's former folder, and its present one. */
  readonly location: string;
  readonly url: string;
  readonly paths: readonly string[];
}
/**
 * Returns a folder in which DuckDB finds all files: the table's own, or `scratch`, filled with
 * links. Throws ImportError if that would take links in a bucket.
 */
export const folderWithAll = async ({ location, url, paths }: MovedTable, scratch: string): Promise<string> => {
  const placeOf = (path: string): string =>
    path.startsWith(`${location}/`) ? path.slice(location.length + 1) : soughtAt(path);
  if (paths.every((path) => placeOf(path) === soughtAt(path))) return url;
  const unreadable = (why: string) => new ImportError('TableUnreadable', `the table can't be read: ${why}`);
  if (url.startsWith('s3:'))
    throw unreadable(
      'it was copied from another place, and has files outside of data/; follow it where it was written, rewrite its paths (rewrite_table_path), or copy it to the import volume',
    );
  if (paths.some((path) => path.split('/').includes('..') || soughtAt(path).startsWith('metadata/')))
    throw unreadable('it was copied from another place, and names a file by .. or in a folder metadata/');
  await mkdir(scratch, { mode: 0o700 });
  await symlink(join(url, 'metadata'), join(scratch, 'metadata'));
  for (const path of new Set(paths)) {
    const link = join(scratch, soughtAt(path));
    await mkdir(dirname(link), { recursive: true });
    await symlink(join(url, placeOf(path)), link).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'EEXIST'
        ? unreadable('it was copied, and two of its files have one path below data/')
        : error;
    });
  }
  return scratch;
};
