/**
 * Finds DuckDB's native library for the bundled plugin, which can't hold it
 * (docs/design/tooling.md, "The plugin's bundle"). The bundler puts `loadDuckDb` in the place of
 * `@duckdb/node-bindings`. Sources need none of this.
 */
import { existsSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { getAssetKeys, getRawAsset, isSea } from 'node:sea';
import { zstdDecompressSync } from 'node:zlib';
import { ScsError } from '@scs/client/errors';
import { shellWord } from '@scs/runtime/escapes';
import manifest from '../../package.json' with { type: 'json' };

const PACKAGE = '@duckdb/node-bindings';
/** The bindings have the version of the API above them. */
const VERSION = manifest.devDependencies['@duckdb/node-api'];

const dataFolder = (): string =>
  resolve(process.env['XDG_DATA_HOME'] || join(homedir(), '.local/share'), 'symphony-scs');
const unavailable = (message: string): ScsError => new ScsError('DuckDbUnavailable', message);
const firstLineOf = (cause: unknown): string => (cause instanceof Error ? cause.message : '').replace(/\n.*/s, '');

/**
 * Unpacks the executable's assets. Several commands may start at once, so the folder appears
 * atomically.
 */
const unpackAssets = (folder: string): void => {
  mkdirSync(dirname(folder), { recursive: true });
  const draft = mkdtempSync(`${folder}-`);
  try {
    for (const name of getAssetKeys()) writeFileSync(join(draft, name), zstdDecompressSync(getRawAsset(name)));
    renameSync(draft, folder);
  } catch (cause) {
    rmSync(draft, { recursive: true, force: true });
    if (!existsSync(folder)) throw cause;
  }
};

/** Loads the library that a single executable carries. The system needs it unpacked into a file. */
const fromExecutable = (): unknown => {
  const folder = join(dataFolder(), `duckdb-${VERSION}-${process.platform}-${process.arch}`);
  try {
    if (!existsSync(folder)) unpackAssets(folder);
    return createRequire(process.execPath)(join(folder, 'duckdb.node'));
  } catch (cause) {
    throw unavailable(
      `DuckDB can't be run from ${folder}: ${firstLineOf(cause)}. Remove that folder, or set XDG_DATA_HOME to another.`,
    );
  }
};

const versionFrom = (require: NodeJS.Require): string | undefined => {
  try {
    return (require(`${PACKAGE}/package.json`) as { version: string }).version;
  } catch {
    return undefined;
  }
};

/** Loads the npm package from beside the plugin, or else from the data folder. */
const fromPackage = (): unknown => {
  const places = [realpathSync(process.argv[1] ?? '.'), `${dataFolder()}/`].map((at) => createRequire(at));
  let problem = 'which is not installed with the plugin';
  for (const require of places.filter((one) => versionFrom(one) === VERSION))
    try {
      return require(PACKAGE);
    } catch (cause) {
      problem = `which can't be loaded (${firstLineOf(cause)})`;
    }
  throw unavailable(
    `This command needs DuckDB, ${problem}. Run: npm install --prefix ${shellWord(dataFolder())} ${PACKAGE}@${VERSION}`,
  );
};

/** Throws ScsError `DuckDbUnavailable`. */
export const loadDuckDb = (): unknown => (isSea() ? fromExecutable() : fromPackage());
