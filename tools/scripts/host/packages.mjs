/**
 * `node tools/scripts/host/packages.mjs all` installs the npm packages, unless they are up to date. With
 * `demo`, a fresh clone gets only those of the demo.
 */
import { spawn, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const clone = join(import.meta.dirname, '../../..');
const modules = join(clone, 'node_modules');
const read = (...path) => fs.readFileSync(join(clone, ...path), 'utf8');
const readJson = (...path) => JSON.parse(read(...path));

const NODE_WORKSPACE = 'tools/scripts/node';
export const DEMO_WORKSPACES = ['cli', 'contracts', 'operator', 'vault', NODE_WORKSPACE];

/** Neither the plugin's build nor the demo loads these. */
const UNUSED = [
  // They read receipts, and test models.
  /^(onnxruntime-\w+|sharp|libheif-js|@hyzyla\/pdfium)$/,
  // The devnet takes the Move VM's libraries from @initia/builder.js, and none of its JavaScript.
  /^(@eleccookie\/.+|ref-struct-di|typescript-eslint)$/,
  /^@types\//,
];
const isUsed = (name) => !UNUSED.some((pattern) => pattern.test(name));
const withoutUnused = (dependencies = {}) =>
  Object.fromEntries(Object.entries(dependencies).filter(([name]) => isUsed(name)));

const STDERR = 2;

const LOCK_POLL_MS = 200;

const isRunning = (pid) => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

/** The lock is a link to its holder's process id. Returns that id, or 0 once this process holds it. */
const tryLock = (lock) => {
  try {
    fs.symlinkSync(String(process.pid), lock);
    return 0;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  try {
    const holder = Number(fs.readlinkSync(lock));
    if (holder !== process.pid && isRunning(holder)) return holder;
    fs.unlinkSync(lock);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
  return tryLock(lock);
};

/**
 * Runs `work` while no other process changes node_modules. Otherwise `make plugin` would replace
 * the packages that `make demo` installs in another terminal. lock.ts needs Python.
 */
export const withPackagesLock = async (work, lock = join(clone, 'build/packages.lock')) => {
  fs.mkdirSync(dirname(lock), { recursive: true });
  const holder = tryLock(lock);
  if (holder) {
    console.error(`==> waiting for process ${holder}, which holds ${lock}`);
    while (tryLock(lock)) await sleep(LOCK_POLL_MS);
  }
  try {
    return await work();
  } finally {
    fs.unlinkSync(lock);
  }
};

/** Returns one of npm's settings as it is in the clone, or nothing if npm doesn't tell. */
const npmSetting = (name) => spawnSync('npm', ['config', 'get', name], { cwd: clone, encoding: 'utf8' }).stdout?.trim();

/**
 * npm looks for a project's settings only in the folder that it installs into. Links the clone's
 * there, and returns the function that removes the link.
 */
const lendProjectSettings = (folder) => {
  const link = join(folder, '.npmrc');
  if (fs.realpathSync(folder) === clone) return () => {};
  const remove = () => fs.rmSync(link, { force: true });
  remove();
  fs.symlinkSync(join(clone, '.npmrc'), link);
  return remove;
};

export const npmInstall = async (folder, ...extraArgs) => {
  // These flags undo those that a global install hands down to its scripts.
  const locationFlags = ['--global=false', '--location=project', `--prefix=${folder}`];
  // --prefix also moves npm's global settings, which may have a company's proxy, authority or token.
  const globalSettings = npmSetting('globalconfig');
  if (globalSettings) locationFlags.push(`--globalconfig=${globalSettings}`);
  const quietFlags = ['--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  const args = ['install', ...locationFlags, ...quietFlags, ...extraArgs];
  const returnSettings = lendProjectSettings(folder);
  const start = Date.now();
  const ticks = setInterval(() => console.error(`    ... ${Math.round((Date.now() - start) / 1000)} s`), 10_000);
  try {
    const npm = spawn('npm', args, { stdio: ['ignore', STDERR, STDERR] });
    const [code] = await once(npm, 'close').catch(() => {
      throw new Error('There is no npm on the PATH. Install Node with npm.');
    });
    if (code !== 0) throw new Error('npm could not install the packages. Its messages above say why.');
  } finally {
    clearInterval(ticks);
    returnSettings();
  }
};

/** Finds the folder of one of our packages, such as `packages/client` for `@scs/client`. */
const workspaceOf = (packageName) =>
  readJson('package.json').workspaces.find((folder) => basename(folder) === basename(packageName));

/**
 * Returns the manifests of these workspaces and of those that they import, by folder. Only the
 * named ones keep their development packages.
 */
export const manifestsOf = (workspaces) => {
  const manifests = new Map();
  const visit = (folder) => {
    if (manifests.has(folder)) return;
    const { name, dependencies, devDependencies, optionalDependencies } = readJson(folder, 'package.json');
    const declared = workspaces.includes(folder) ? { ...dependencies, ...devDependencies } : dependencies;
    const used = withoutUnused(declared);
    manifests.set(folder, { name, dependencies: used, optionalDependencies });
    for (const dependency of Object.keys(used)) if (dependency.startsWith('@scs/')) visit(workspaceOf(dependency));
  };
  workspaces.forEach(visit);
  return manifests;
};

const archiveUrl = (registry, name, version) => {
  const baseUrl = registry.replace(/\/$/, '');
  return `${baseUrl}/${name}/-/${basename(name)}-${version}.tgz`;
};

/**
 * The lock file names no registry, so npm would read every package's list of versions to find its
 * archive. This copy has the archives' addresses at the user's registry. Checksums still apply.
 */
const lockWithAddresses = () => {
  const lock = readJson('package-lock.json');
  // npm prints no address that holds a password.
  const registry = npmSetting('registry');
  for (const [folder, entry] of Object.entries(lock.packages)) {
    if (!entry.integrity) continue;
    const name = entry.name ?? folder.split('node_modules/').at(-1);
    if (registry) entry.resolved ??= archiveUrl(registry, name, entry.version);
    entry.dependencies = withoutUnused(entry.dependencies);
  }
  return lock;
};

const writeManifest = (folder, manifest) => {
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
};

/**
 * Replaces node_modules by the packages of some workspaces, and `dependencies`. npm installs a copy
 * of the project that names only those, at the versions of the lock file.
 */
export const installPart = async (workspaces, { dependencies = {}, flags = [] } = {}) => {
  const copy = join(clone, 'build/packages');
  fs.rmSync(copy, { recursive: true, force: true });
  try {
    const manifests = manifestsOf(workspaces);
    writeManifest(copy, { workspaces: [...manifests.keys()], dependencies });
    for (const [folder, manifest] of manifests) writeManifest(join(copy, folder), manifest);
    fs.writeFileSync(join(copy, 'package-lock.json'), JSON.stringify(lockWithAddresses()));
    await npmInstall(copy, ...flags);
    fs.rmSync(modules, { recursive: true, force: true });
    fs.renameSync(join(copy, 'node_modules'), modules);
  } finally {
    fs.rmSync(copy, { recursive: true, force: true });
  }
};

/**
 * Links .bin/node to this platform's Node. All platforms' packages of Node claim that link, which
 * npm 10 removes along with the packages that don't fit. npm is also silent if it can't fetch an
 * optional package.
 */
const linkNode = () => {
  const platform = `${process.platform}-${process.arch}`;
  const names = Object.keys(readJson(NODE_WORKSPACE, 'package.json').optionalDependencies);
  const name = names.find((one) => one.endsWith(platform));
  if (name === undefined) throw new Error(`SCS builds on Linux and macOS, on x86-64 and arm64. This is ${platform}.`);
  if (!fs.existsSync(join(modules, name, 'bin/node')))
    throw new Error(`npm left out ${name}. Check that it installs optional packages, and run make again.`);
  fs.rmSync(join(modules, '.bin/node'), { force: true });
  fs.symlinkSync(`../${name}/bin/node`, join(modules, '.bin/node'));
};

/** The stamp names the installed part, `demo` or `all`, and the digest of `INSTALL_INPUTS`. */
const STAMP_FILE = join(modules, '.installed');
const INSTALL_INPUTS = ['package.json', 'package-lock.json', 'tools/scripts/host/packages.mjs'];

const isInstalled = (part, digest) =>
  fs.existsSync(STAMP_FILE) && fs.readFileSync(STAMP_FILE, 'utf8') === `${part} ${digest}`;

const finishInstall = (part, digest) => {
  linkNode();
  fs.writeFileSync(STAMP_FILE, `${part} ${digest}`);
};

const installMissing = async (wantedPart, digest) => {
  if (isInstalled('all', digest) || isInstalled(wantedPart, digest)) return;
  if (wantedPart === 'demo' && !fs.existsSync(modules)) {
    console.error("==> the programs' npm packages, into node_modules");
    await installPart(DEMO_WORKSPACES);
    finishInstall('demo', digest);
    return;
  }

  console.error('==> all npm packages, into node_modules');
  // With NODE_ENV=production, npm would leave out every tool.
  await npmInstall(clone, '--include=dev');
  finishInstall('all', digest);
};

const install = async (wantedPart) => {
  const digest = hash('sha256', INSTALL_INPUTS.map((file) => read(file)).join(''));
  if (isInstalled('all', digest) || isInstalled(wantedPart, digest)) return;
  await withPackagesLock(() => installMissing(wantedPart, digest));
};

if (process.argv[1] === import.meta.filename)
  await install(process.argv[2]).catch((error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
