/** Bundles the plugin or the library into one file of code that needs no other package. */
import { resolve } from 'node:path';
import { build, type BuildOptions, type Metafile } from 'esbuild';
import { embeddedPostgres } from '../client/postgres-files.ts';
import { embeddedEngine } from './engine-thread.ts';
import { latePackages, namedApiMethods, withBytesInComments } from './late-loading.ts';
import { leanBundle } from './lean-bundle.ts';
import { OLDEST_NODE, olderNodePrelude } from './older-node-prelude.ts';
import { builtPage } from './page-files.ts';

/** CommonJS packages inside the bundle still call require for Node's own modules. */
const REQUIRE = `import { createRequire as scsRequire } from 'node:module';
const require = scsRequire(import.meta.url);`;

const options = {
  absWorkingDir: resolve(import.meta.dirname, '..'),
  bundle: true,
  platform: 'node',
  target: `node${OLDEST_NODE}`,
  logLevel: 'error',
  logOverride: { 'empty-import-meta': 'error' },
  legalComments: 'none',
  // Names stay, for the stack of a bug report. Comments go, because a single character beyond
  // Latin-1 would make Node hold the whole file in two bytes for each.
  minifyWhitespace: true,
  minifySyntax: true,
  plugins: [embeddedPostgres, leanBundle],
} satisfies BuildOptions;

/**
 * `prelude` runs before the code of an ES module. `keepsLines` is for code in another's program,
 * where Node prints the line that threw an uncaught error. The result has no shebang.
 */
export const bundle = async (
  entry: string,
  format: 'esm' | 'cjs',
  { prelude = '', keepsLines = false } = {},
): Promise<{ code: string; metafile: Metafile }> => {
  const olderNode = await olderNodePrelude();
  const late: Metafile['outputs'] = { 'older Node': olderNode.output };
  const { outputFiles, metafile } = await build({
    ...options,
    ...(keepsLines && { minifyWhitespace: false, minifySyntax: false }),
    entryPoints: [entry],
    format,
    write: false,
    metafile: true,
    plugins: [latePackages(options, late), namedApiMethods, builtPage, embeddedEngine, ...options.plugins],
    banner: { js: format === 'esm' ? REQUIRE + prelude + olderNode.code : '' },
  });
  return {
    code: withBytesInComments(outputFiles[0]!.text.replace(/^#!.*\n/, '')),
    metafile: {
      ...metafile,
      outputs: {
        ...metafile.outputs,
        ...Object.fromEntries(Object.entries(late).toSorted(([a], [b]) => (a < b ? -1 : 1))),
      },
    },
  };
};
