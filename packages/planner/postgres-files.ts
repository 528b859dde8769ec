/**
 * The binary files of PostgreSQL's parser and of PGlite. The bundled plugin has them in place of
 * this module.
 */
import { execFile } from 'node:child_process';
import { hash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompressSync } from 'node:zlib';
import type { Plugin } from 'esbuild';
import manifest from './package.json' with { type: 'json' };

export type PostgresFile = 'parser' | 'server' | 'shared' | 'dataFolder';

const packages = join(import.meta.dirname, '../../node_modules');
const INITDB = join(import.meta.dirname, 'postgres-data-folder.ts');
const versions = [
  manifest.dependencies['@electric-sql/pglite'],
  manifest.dependencies['libpg-query'],
  hash('sha256', readFileSync(INITDB)).slice(0, 8),
].join('-');

/** A ready data folder saves every start the five seconds of initdb. */
const dataFolder = async (): Promise<Uint8Array> => {
  // The machine's time zone and language would show in the folder.
  const options = { env: { TZ: 'UTC' }, encoding: 'buffer', maxBuffer: Infinity } as const;
  return (await promisify(execFile)(process.execPath, ['--liftoff-only', INITDB], options)).stdout;
};

const sources: Readonly<Record<PostgresFile, () => Uint8Array | Promise<Uint8Array>>> = {
  parser: () => readFileSync(join(packages, 'libpg-query/wasm/libpg-query.wasm')),
  server: () => readFileSync(join(packages, '@electric-sql/pglite/dist/pglite.wasm')),
  shared: () => readFileSync(join(packages, '@electric-sql/pglite/dist/pglite.data')),
  dataFolder,
};

/** The file, compressed with Zstandard. It is made once for each checkout. */
export const postgresFile = async (name: PostgresFile): Promise<Buffer> => {
  const path = join(packages, `.cache/scs-postgres-${versions}/${name}.zst`);
  if (!existsSync(path)) {
    const draft = `${path}.${randomUUID()}`;
    const params = { [constants.ZSTD_c_compressionLevel]: 12, [constants.ZSTD_c_windowLog]: 25 };
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(draft, zstdCompressSync(await sources[name](), { params }));
    renameSync(draft, path);
  }
  return readFileSync(path);
};

/** The source of the module that replaces this one in the bundle. */
const embedded = async (): Promise<string> => {
  const names = Object.keys(sources) as PostgresFile[];
  const cases = await Promise.all(
    names.map(
      async (name) =>
        `case '${name}': return Buffer.from('${(await postgresFile(name)).toString('base64')}', 'base64');`,
    ),
  );
  return `export const postgresFile = async (name) => { switch (name) { ${cases.join('\n')} } };`;
};

/**
 * Stops a package from instantiating itself as it loads. Also replaces its `import()`, which the
 * bundler would turn into a call of the very `require` that it defines.
 */
const withoutOwnLoading = (code: string): string =>
  code
    .replace(/^instantiate\(\);$/m, '')
    .replaceAll('import("node:module")', 'process.getBuiltinModule("node:module")');

export const embeddedPostgres: Plugin = {
  name: 'postgres',
  setup: (bundle) => {
    bundle.onLoad({ filter: /\/planner\/postgres-files\.ts$/ }, async () => ({ contents: await embedded() }));
    // The ES module builds use import.meta, which a single executable lacks.
    bundle.onResolve({ filter: /^@electric-sql\/pglite$/ }, () => ({
      path: join(packages, '@electric-sql/pglite/dist/index.cjs'),
    }));
    bundle.onResolve({ filter: /^libpg-query$/ }, () => ({ path: join(packages, 'libpg-query/wasm/index.cjs') }));
    // Both packages look for files beside their code as they load, although we hand them the bytes.
    bundle.onLoad({ filter: /\/(libpg-query\/wasm|@electric-sql\/pglite\/dist)\/[^/]+\.c?js$/ }, ({ path }) => ({
      contents: `var __filename = process.execPath, __dirname = '.';${withoutOwnLoading(readFileSync(path, 'utf8'))}`,
    }));
  },
};
