/** Bundles the plugin or the library into one file of code. Only DuckDB stays outside. */
import { resolve } from 'node:path';
import { build, type BuildOptions, type Metafile, type OutputFile } from 'esbuild';
import { builtPage } from '@scs/console/page-files';
import { embeddedPostgres } from '../../packages/planner/postgres-files.ts';
import { FIRST_CHUNK, packChunks } from './chunks.ts';
import { foundDuckDb } from './duckdb-binding.ts';
import { embeddedEngine } from './engine-thread.ts';
import { latePackages, withBytesInComments } from './late-loading.ts';
import { leanBundle } from './lean-bundle.ts';
import { namedApiMethods } from './named-api-methods.ts';
import { OLDEST_NODE } from './oldest-node.ts';

/** CommonJS packages inside the bundle still call require for Node's own modules. */
const REQUIRE = `import { createRequire as scsRequire } from 'node:module';
const require = scsRequire(import.meta.url);`;
/** Defines `require` without `import.meta`, so it works in an ES module and in CommonJS. */
const REQUIRE_ANYWHERE = "const require = process.getBuiltinModule('node:module').createRequire(process.execPath);\n";

const options = {
  absWorkingDir: resolve(import.meta.dirname, '../..'),
  bundle: true,
  platform: 'node',
  target: `node${OLDEST_NODE}`,
  // pg loads this optional package only on Cloudflare, and a light build does not install it.
  external: ['pg-cloudflare'],
  logLevel: 'error',
  logOverride: { 'empty-import-meta': 'error' },
  legalComments: 'none',
  // Identifiers are not minified, so that stack traces stay readable. Comments are removed, because
  // one character beyond Latin-1 would make Node store the whole file with two bytes per character.
  minifyWhitespace: true,
  minifySyntax: true,
  plugins: [embeddedPostgres, leanBundle],
} satisfies BuildOptions;

export interface Bundle {
  /** The bundled code, without a shebang. */
  readonly code: string;
  readonly metafile: Metafile;
}

/** Runs esbuild. The metafile also lists the files of the lazily loaded packages. */
const compile = async (overrides: BuildOptions): Promise<{ files: OutputFile[]; metafile: Metafile }> => {
  const nestedOutputs: Metafile['outputs'] = {};
  const { outputFiles, metafile } = await build({
    ...options,
    ...overrides,
    format: 'esm',
    write: false,
    metafile: true,
    plugins: [
      latePackages(options, nestedOutputs),
      namedApiMethods,
      builtPage,
      embeddedEngine,
      foundDuckDb,
      ...options.plugins,
    ],
  });
  const outputs = Object.fromEntries(Object.entries(nestedOutputs).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  return { files: outputFiles, metafile: { ...metafile, outputs: { ...metafile.outputs, ...outputs } } };
};

/**
 * Bundles an ES module that other programs import. The code is not minified into long lines,
 * because Node prints the whole line that threw an uncaught error.
 */
export const bundleModule = async (entry: string): Promise<string> => {
  const { files } = await compile({ entryPoints: [entry], minifyWhitespace: false, minifySyntax: false });
  return withBytesInComments(REQUIRE + files[0]!.text);
};

/**
 * Bundles a program in chunks, so that the code behind an `import()` is compiled only when that
 * import runs. The result is valid as an ES module and as CommonJS, because the file's name and
 * folder decide how Node reads it.
 */
export const bundleProgram = async (entry: string): Promise<Bundle> => {
  const { files, metafile } = await compile({
    entryPoints: { [FIRST_CHUNK]: entry },
    outdir: 'chunks',
    splitting: true,
  });
  const code = `{${REQUIRE_ANYWHERE}${await packChunks(files, metafile)}}\n`;
  return { code, metafile };
};
