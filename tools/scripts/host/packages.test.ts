import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { DEMO_WORKSPACES, manifestsOf, withPackagesLock } from './packages.mjs';

interface Locked {
  readonly os?: string | readonly string[];
  readonly cpu?: string | readonly string[];
  readonly optional?: true;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const root = join(import.meta.dirname, '../../..');
const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
  packages: Readonly<Record<string, Locked>>;
};

/** Returns the packages and workspaces that these programs import at their start. */
const importsOf = async (entryPoints: string[]): Promise<string[]> => {
  const names = new Set<string>();
  await build({
    entryPoints,
    absWorkingDir: root,
    outdir: 'build',
    write: false,
    bundle: true,
    platform: 'node',
    format: 'esm',
    plugins: [
      {
        // Only `make tour` loads the stories, and it installs all packages.
        name: 'tour',
        setup: (bundler) =>
          bundler.onResolve({ filter: /\/stories\.ts$/ }, ({ kind }) =>
            kind === 'dynamic-import' ? { external: true } : undefined,
          ),
      },
      {
        name: 'imports',
        setup: (bundler) =>
          bundler.onResolve({ filter: /^[^./]/ }, ({ path, kind }) => {
            if (kind === 'import-statement' && !isBuiltin(path)) names.add(/^(@[^/]+\/)?[^/]+/.exec(path)![0]);
            return { external: !path.startsWith('@scs/') };
          }),
      },
    ],
  });
  return [...names];
};

test('the demo gets every package that it imports, and no runtime for receipts or tool for tests', async () => {
  const manifests = [...manifestsOf(DEMO_WORKSPACES).values()];
  const installed = manifests.flatMap(({ name, dependencies }) => [name, ...Object.keys(dependencies)]);
  const imported = await importsOf([
    './tools/demo/main.ts',
    './tools/demo/clean.ts',
    './tools/demo/clean-user-cluster.ts',
    './tools/cluster/cluster.ts',
  ]);
  expect(imported).toContain('@duckdb/node-api');
  // It also bundles the programs of its images.
  expect(installed).toEqual(
    expect.arrayContaining(['@scs/operator', '@scs/vault', '@scs/enclave-sidecar', '@scs/executor']),
  );
  expect(imported.filter((name) => !installed.includes(name))).toEqual([]);
  expect(installed.filter((name) => /onnx|sharp|pdfium|heif|vitest|oxlint|playwright|\/buf$/.test(name))).toEqual([]);
});

test('an installation waits for the holder of the lock, and takes over if that is killed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-packages-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const lock = join(folder, 'packages.lock');
  const holder = spawn('cat');
  symlinkSync(String(holder.pid), lock);
  const waiting = withPackagesLock(() => holder.signalCode, lock);
  holder.kill();
  await once(holder, 'close');
  expect([await waiting, readdirSync(folder)]).toEqual(['SIGTERM', []]);
});

test('no package lies within a workspace, where the installation of a part would lose it', () => {
  expect(Object.keys(packages).filter((folder) => /^(?!node_modules\/).*\/node_modules\//.test(folder))).toEqual([]);
});

test.each(['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64'])('the lock file fits %s', (platform) => {
  const fitsOn = (target: string, { os, cpu }: Locked): boolean =>
    [os, cpu].every((allowed, i) => allowed === undefined || [allowed].flat().includes(target.split('-')[i]!));
  const hasProgramFor = (target: string, { optionalDependencies = {} }: Locked): boolean =>
    Object.keys(optionalDependencies)
      .map((name) => packages[`node_modules/${name}`])
      .some((entry) => entry?.cpu !== undefined && fitsOn(target, entry));
  const entries = Object.entries(packages).filter(([, entry]) => !entry.optional);
  expect(entries.filter(([, entry]) => !fitsOn(platform, entry))).toEqual([]);
  const native = entries.filter(([, entry]) => hasProgramFor('linux-x64', entry));
  expect(native.map(([folder]) => folder)).toContain('tools/scripts/node');
  expect(native.filter(([, entry]) => !hasProgramFor(platform, entry)).map(([folder]) => folder)).toEqual([]);
});
