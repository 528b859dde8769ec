/**
 * Builds the plugin in a clone that may have no packages: `node release/light-build.mjs [FILE]`.
 * It then fetches only those that the build reads, and removes them afterwards. FILE is another
 * name for the plugin in cli/build. Node 20 runs this file.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fetchPackage } from '../scripts/host/npm-package.mjs';

const clone = join(import.meta.dirname, '..');
const modules = join(clone, 'node_modules');
const read = (...path) => JSON.parse(fs.readFileSync(join(clone, ...path), 'utf8'));

/** Only tests and the reader of pictures load these. */
const UNUSED = /^(onnxruntime-\w+|sharp|libheif-js|@hyzyla\/pdfium)$/;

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

/** The flags undo those that a global install hands down to its scripts. */
const npmInstall = (folder, ...more) => {
  const here = ['--global=false', '--location=project', `--prefix=${folder}`];
  const plain = ['--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  execFileSync('npm', ['install', ...here, ...plain, ...more], { stdio: ['ignore', 'ignore', 'inherit'] });
};

/** Returns the manifests of the workspaces that the plugin imports, without what the build skips. */
const neededWorkspaces = () => {
  const needed = new Map();
  const visit = (folder) => {
    if (needed.has(folder)) return;
    const { name, version, dependencies, devDependencies } = read(folder, 'package.json');
    const used = Object.entries({ ...dependencies, ...(folder === 'cli' && devDependencies) }).filter(
      ([one]) => !UNUSED.test(one),
    );
    needed.set(folder, { name, version, dependencies: Object.fromEntries(used) });
    for (const [one] of used) if (one.startsWith('@scs/')) visit(one.slice('@scs/'.length));
  };
  visit('cli');
  return needed;
};

/** npm installs a copy of the project with fewer dependencies, at the versions of the lock file. */
const fetchPackages = () => {
  fs.mkdirSync(join(clone, 'build'), { recursive: true });
  const copy = fs.mkdtempSync(join(clone, 'build/packages-'));
  try {
    const workspaces = neededWorkspaces();
    const bundler = { [`@esbuild/${process.platform}-${process.arch}`]: read('package.json').devDependencies.esbuild };
    const root = { workspaces: [...workspaces.keys()], dependencies: bundler };
    for (const [folder, manifest] of [['.', root], ...workspaces]) {
      fs.mkdirSync(join(copy, folder), { recursive: true });
      fs.writeFileSync(join(copy, folder, 'package.json'), JSON.stringify(manifest));
    }
    fs.copyFileSync(join(clone, 'package-lock.json'), join(copy, 'package-lock.json'));
    npmInstall(copy, '--omit=optional');
    fs.rmSync(modules, { recursive: true, force: true });
    fs.renameSync(join(copy, 'node_modules'), modules);
    // If the build is interrupted, make must not take these packages for a whole installation.
    fs.mkdirSync(join(modules, '.cache'), { recursive: true });
    fs.utimesSync(modules, 0, 0);
  } finally {
    fs.rmSync(copy, { recursive: true });
  }
};

/** The build runs TypeScript, so an older Node borrows the one that a release's executables have. */
const builder = () => {
  if (import.meta.main && process.features.typescript) return process.execPath;
  const pins = read('release/pins.json');
  const name = Object.keys(pins).find((one) => one.endsWith(`-${process.platform}-${process.arch}`));
  if (!name) throw new Error(`On this platform, the build needs Node 24.2 or later; this is ${process.version}.`);
  const folder = step('fetching Node 24 for the build', () => fetchPackage(name, pins[name], join(modules, '.cache')));
  return join(folder, 'bin/node');
};

const [file] = process.argv.slice(2);
const isBare = !fs.existsSync(join(modules, 'esbuild'));
try {
  if (isBare) step('fetching the packages that the build needs', fetchPackages);
  const node = builder();
  const args = [join(clone, 'cli/build.ts'), ...(file ? [file] : [])];
  step('building the plugin and the library', () => execFileSync(node, args, { stdio: 'inherit' }));
  // The plugin finds DuckDB in a whole checkout. A package from a git URL has to carry it, because
  // npm drops that package's dependencies in a global install.
  const duckdb = `@duckdb/node-bindings@${read('cli/package.json').devDependencies['@duckdb/node-api']}`;
  if (isBare || file) step('fetching DuckDB', () => npmInstall(join(clone, 'cli/build'), duckdb));
} finally {
  if (isBare) fs.rmSync(modules, { recursive: true, force: true });
}
