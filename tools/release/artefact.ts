/**
 * One file of a release. Archives are reproducible: times, owners, modes and order do not come from
 * the disk.
 */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type { Component } from '../images/components.ts';
import manifest from '../../package.json' with { type: 'json' };
import { withParentFolders, tarOf, type TarEntry } from '../images/oci/tar.ts';

export const repository = join(import.meta.dirname, '../..');
export const { version } = manifest;

export interface Artefact {
  /** Within the release's folder. */
  readonly path: string;
  readonly sha256: string;
  readonly components: readonly Component[];
  readonly image?: { readonly name: string; readonly digest: string; readonly mediaType?: string };
}

export const sha256Of = async (file: string): Promise<string> => {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file), hash);
  return hash.digest('hex');
};

/**
 * Lists the files below a repository folder as entries below the archive path `at`, following
 * links. Skips hidden files, build output, logs, and TypeScript files other than the examples'.
 */
export const folderEntries = (folder: string, at: string): TarEntry[] =>
  readdirSync(join(repository, folder))
    .filter((name) => !/^\.|^build$|\.log$/.test(name))
    .filter((name) => !name.endsWith('.ts') || folder.startsWith('examples/'))
    .flatMap((name) => {
      const file = join(repository, folder, name);
      const path = `${at}/${name}`;
      return statSync(file).isDirectory() ? folderEntries(join(folder, name), path) : [{ path, mode: 0o644, file }];
    });

/**
 * Writes text as it is, and entries as a tar archive, which is compressed unless `path` ends in
 * .tar.
 */
export const writeArtefact = async (
  out: string,
  path: string,
  content: string | readonly TarEntry[],
  components: readonly Component[] = [],
): Promise<Artefact> => {
  const file = join(out, path);
  mkdirSync(dirname(file), { recursive: true });
  if (typeof content === 'string') writeFileSync(file, content);
  else if (path.endsWith('.tar')) await pipeline(tarOf(withParentFolders(content)), createWriteStream(file));
  else
    await pipeline(
      tarOf(withParentFolders(content).filter((entry) => !('folder' in entry))),
      createGzip(),
      createWriteStream(file),
    );
  return { path, sha256: await sha256Of(file), components };
};

export const json = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;
