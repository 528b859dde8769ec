/**
 * Builds the plugin as one executable file: `node cli/build.ts [FILE]` (make plugin). The file
 * needs only Node 26 or later, and DuckDB for a trial. kubectl finds it on the PATH as
 * `kubectl symphony`. The library goes into cli/build/library.
 */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { buildLibrary } from './bundler/build-library.ts';
import { bundleProgram, type Bundle } from './bundler/bundle.ts';
import { OLDEST_NODE } from './bundler/oldest-node.ts';

const VERSION_CHECK = `if (parseInt(process.versions.node) < ${OLDEST_NODE}) {
  process.stderr.write('kubectl symphony needs Node ${OLDEST_NODE} or later; this is ' + process.version + '.\\n');
  process.exit(69);
}
`;

/** Returns the plugin's code without its shebang. */
export const bundlePlugin = async (): Promise<Bundle> => {
  const { code, metafile } = await bundleProgram('cli/src/main.ts');
  return { code: VERSION_CHECK + code, metafile };
};

/**
 * Writes the plugin's code to `file` and returns that path. `interpreter` is the absolute path of a Node
 * for the shebang, in case the one on the PATH is too old. It is ignored if it has spaces or is too
 * long for the kernel.
 */
export const writePlugin = (code: string, file: string, interpreter?: string): string => {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${shebangFor(interpreter)}\n${code}`, { mode: 0o755 });
  return file;
};

export const buildPlugin = async (file: string, interpreter?: string): Promise<string> =>
  writePlugin((await bundlePlugin()).code, file, interpreter);

/** Lets a plugin in `folder`, outside the checkout, find the checkout's DuckDB. */
export const linkDuckDb = (folder: string): void => {
  const path = 'node_modules/@duckdb/node-bindings';
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  rmSync(join(folder, path), { force: true });
  symlinkSync(join(import.meta.dirname, '..', path), join(folder, path));
};

const MAX_SHEBANG_LENGTH = 127;
/**
 * Returns a shebang that names `interpreter`, or the PATH's Node if no shebang can hold that path.
 */
export const shebangFor = (interpreter: string | undefined): string => {
  const shebang = `#!${interpreter ?? ''}`;
  return interpreter && !/\s/.test(shebang) && shebang.length <= MAX_SHEBANG_LENGTH ? shebang : '#!/usr/bin/env node';
};

if (import.meta.main) {
  const built = await Promise.all([
    buildPlugin(resolve(process.argv[2] ?? join(import.meta.dirname, 'build/kubectl-symphony'))),
    buildLibrary(join(import.meta.dirname, 'build/library')),
  ]);
  process.stdout.write(`${built.join('\n')}\n`);
}
