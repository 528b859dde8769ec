/**
 * Builds the kubectl plugin: `node tools/release/light-build.mjs [FILE]`. If the clone has no npm
 * packages yet, this script fetches only the packages that the build needs, and removes them
 * afterwards. FILE is another name for the plugin in cli/build.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { unmet } from '../scripts/host/needs.mjs';
import { installPart, npmInstall, withPackagesLock } from '../scripts/host/packages.mjs';

const clone = join(import.meta.dirname, '../..');
const modules = join(clone, 'node_modules');
const read = (...path) => JSON.parse(fs.readFileSync(join(clone, ...path), 'utf8'));

/** npm hides the output of a package's script, but the script can still open the user's terminal. */
const progressOutput = () => {
  const { npm_lifecycle_event: script, npm_config_loglevel: level } = process.env;
  try {
    return script && level !== 'silent' ? fs.openSync('/dev/tty', 'w') : process.stderr.fd;
  } catch {
    return process.stderr.fd;
  }
};
const progress = progressOutput();

const step = (title, work) => {
  // The carriage return moves back over npm's spinner.
  fs.writeSync(progress, `\rkubectl symphony: ${title} ...\n`);
  return work();
};

/** esbuild's program is the only optional package that the build runs. */
const fetchPackages = () => {
  const bundler = { [`@esbuild/${process.platform}-${process.arch}`]: read('package.json').devDependencies.esbuild };
  return installPart(['cli'], { dependencies: bundler, flags: ['--omit=optional'] });
};

// An install from a git URL comes here without make's check.
const obstacle = unmet('node');
if (obstacle) throw new Error(obstacle);

const [file] = process.argv.slice(2);
await withPackagesLock(async () => {
  const isBare = !fs.existsSync(join(modules, 'esbuild'));
  try {
    if (isBare) await step('fetching the packages that the build needs', fetchPackages);
    const args = [join(clone, 'cli/build.ts'), ...(file ? [file] : [])];
    step('building the plugin and the library', () => execFileSync(process.execPath, args, { stdio: 'inherit' }));
    // The plugin finds DuckDB in a whole checkout. A package from a git URL has to carry it, because
    // npm drops that package's dependencies in a global install.
    const duckdb = `@duckdb/node-bindings@${read('cli/package.json').devDependencies['@duckdb/node-api']}`;
    if (isBare || file) await step('fetching DuckDB', () => npmInstall(join(clone, 'cli/build'), duckdb));
  } finally {
    if (isBare) fs.rmSync(modules, { recursive: true, force: true });
  }
});
