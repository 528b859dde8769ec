/**
 * `node tools/scripts/host/packages.mjs all` installs the npm packages, unless they are up to date. With
 * `demo`, a fresh clone gets only those of the demo. Node 20 runs this file.
 */
import { spawn, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';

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
const usedOf = (dependencies = {}) =>
  Object.fromEntries(Object.entries(dependencies).filter(([name]) => !UNUSED.some((pattern) => pattern.test(name))));

/** The flags undo those that a global install hands down to its scripts. */
export const npmInstall = async (folder, ...more) => {
  const here = ['--global=false', '--location=project', `--prefix=${folder}`];
  const plain = ['--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  const start = Date.now();
  const ticks = setInterval(() => console.error(`    ... ${Math.round((Date.now() - start) / 1000)} s`), 10_000);
  try {
    const npm = spawn('npm', ['install', ...here, ...plain, ...more], { stdio: ['ignore', 2, 2] });
    const [code] = await once(npm, 'close').catch(() => {
      throw new Error('There is no npm on the PATH. Install Node with npm.');
    });
    if (code !== 0) throw new Error('npm could not install the packages. Its messages above say why.');
  } finally {
    clearInterval(ticks);
  }
};

const folderOf = (workspace) =>
  readJson('package.json').workspaces.find((folder) => basename(folder) === basename(workspace));

/**
 * Returns the manifests of these workspaces and of those that they import, by folder. Only the
 * named ones keep their development packages.
 */
export const manifestsOf = (workspaces) => {
  const manifests = new Map();
  const visit = (folder) => {
    if (manifests.has(folder)) return;
    const { name, dependencies, devDependencies, optionalDependencies } = readJson(folder, 'package.json');
    const used = usedOf({ ...dependencies, ...(workspaces.includes(folder) && devDependencies) });
    manifests.set(folder, { name, dependencies: used, optionalDependencies });
    for (const one of Object.keys(used)) if (one.startsWith('@scs/')) visit(folderOf(one));
  };
  workspaces.forEach(visit);
  return manifests;
};

/**
 * The lock file names no registry, so npm would read every package's list of versions to find its
 * archive. This copy has the archives' addresses at the user's registry. Checksums still apply.
 */
const lockWithAddresses = () => {
  const lock = readJson('package-lock.json');
  // npm prints no address that holds a password.
  const registry = spawnSync('npm', ['config', 'get', 'registry'], { cwd: clone, encoding: 'utf8' }).stdout?.trim();
  for (const [folder, entry] of Object.entries(lock.packages)) {
    if (!entry.integrity) continue;
    const name = entry.name ?? folder.split('node_modules/').at(-1);
    if (registry) entry.resolved ??= `${registry.replace(/\/$/, '')}/${name}/-/${basename(name)}-${entry.version}.tgz`;
    entry.dependencies = usedOf(entry.dependencies);
  }
  return lock;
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
    for (const [folder, manifest] of [['.', { workspaces: [...manifests.keys()], dependencies }], ...manifests]) {
      fs.mkdirSync(join(copy, folder), { recursive: true });
      fs.writeFileSync(join(copy, folder, 'package.json'), JSON.stringify(manifest));
    }
    fs.writeFileSync(join(copy, 'package-lock.json'), JSON.stringify(lockWithAddresses()));
    await npmInstall(copy, ...flags);
    fs.rmSync(modules, { recursive: true, force: true });
    fs.renameSync(join(copy, 'node_modules'), modules);
  } finally {
    fs.rmSync(copy, { recursive: true, force: true });
  }
};

/**
 * All platforms' packages of Node claim one link, which npm 10 removes along with the packages that
 * don't fit. npm is also silent if it can't fetch an optional package.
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

const install = async (wanted) => {
  const stamp = join(modules, '.installed');
  const digest = hash(
    'sha256',
    read('package.json') + read('package-lock.json') + read('tools/scripts/host/packages.mjs'),
  );
  const has = (part) => fs.existsSync(stamp) && fs.readFileSync(stamp, 'utf8') === `${part} ${digest}`;
  const step = async (part, title, work) => {
    console.error(`==> ${title}, into node_modules`);
    await work();
    linkNode();
    fs.writeFileSync(stamp, `${part} ${digest}`);
  };
  // This part brings Node 24. On an older Node, npm silently leaves out the linters' programs.
  if (!fs.existsSync(modules))
    await step('demo', "Node 24 and the programs' npm packages", () => installPart(DEMO_WORKSPACES));
  // With NODE_ENV=production, npm would leave out every tool.
  if (!has('all') && !has(wanted))
    await step('all', 'the other npm packages', () => npmInstall(clone, '--include=dev'));
};

if (process.argv[1] === import.meta.filename)
  await install(process.argv[2]).catch((error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
