/**
 * Downloads DuckDB's extensions from PyPI into the tool cache, and prints their folder. DuckDB
 * verifies their signatures when it loads them. Images copy them next to the program.
 */
import { execFile } from 'node:child_process';
import { access, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { python3 } from '../../tools/scripts/host/interpreter.ts';

const run = promisify(execFile);
export const DUCKDB_VERSION = '1.5.5';
/**
 * The digests of the extensions for Linux on x64. A release build rejects any other. DuckDB needs
 * httpfs to write encrypted files, and the others read sources. Iceberg's manifests are Avro.
 */
export const EXTENSIONS = {
  httpfs: '887c392b1e49128d11667c81e3698d8b00dfdeb456771acf66d05a0f74f7b7d8',
  postgres_scanner: 'b1ced4cfc6311313e117c2afb3eac76508718778dde0716421503c7dbfb5605c',
  delta: '24b10f221b799a82f2aec588102702540fb79b34ba4be7f47328333a02fd4e1e',
  iceberg: 'ebc4993903de0d71d42fe3027b6691b8d5e5936ed366e98bdb9eab5aeedeb422',
  avro: 'f9c59d9735863896fb10c78f2d6e23132cc9ede4a4fb8c10a6f523b6d0793c77',
} as const;
export type ExtensionName = keyof typeof EXTENSIONS;
export const extensionNames = Object.keys(EXTENSIONS) as readonly ExtensionName[];
export const packageOf = (name: ExtensionName): string => `duckdb-extension-${name.replace('_', '-')}`;
export const pathInWheel = (name: ExtensionName): string =>
  `duckdb_extension_${name}/extensions/v${DUCKDB_VERSION}/${name}.duckdb_extension`;

const cacheFolder = (): string =>
  join(
    process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
    'symphony-scs',
    'duckdb',
    `v${DUCKDB_VERSION}-${process.arch}`,
  );

/** Returns the extension's path. The first call downloads it, which needs python3 with pip. */
export const duckdbExtension = async (name: ExtensionName): Promise<string> => {
  const folder = cacheFolder();
  const file = join(folder, `${name}.duckdb_extension`);
  try {
    await access(file);
    return file;
  } catch {
    await mkdir(folder, { recursive: true });
  }
  const work = await mkdtemp(join(folder, 'fetch-'));
  try {
    const download = '-m pip download --quiet --disable-pip-version-check --no-deps --only-binary=:all:'.split(' ');
    await run(python3(), [...download, '-d', work, `${packageOf(name)}==${DUCKDB_VERSION}`]);
    const unpack =
      "import glob,sys,zipfile; zipfile.ZipFile(glob.glob(sys.argv[1]+'/*.whl')[0]).extractall(sys.argv[1])";
    await run(python3(), ['-c', unpack, work]);
    await rename(join(work, pathInWheel(name)), file);
    return file;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
};
export const httpfsExtension = (): Promise<string> => duckdbExtension('httpfs');
/** Returns the folder that has all extensions. */
export const extensionsFolder = async (): Promise<string> => {
  await Promise.all(extensionNames.map(duckdbExtension));
  return cacheFolder();
};

if (import.meta.main) console.log(await extensionsFolder());
