import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findIn, pathFolders } from './programs.ts';

interface Machine {
  readonly platform?: string;
  readonly arch?: string;
  readonly hasReadOnlyCgroups?: boolean;
  readonly node?: string;
  /** The text of /proc/mounts. */
  readonly mounts?: string;
  /** Shell scripts by the name of their program. A program without a script is missing. */
  readonly programs?: Readonly<Record<string, string | undefined>>;
}

const CLONE = [
  'Makefile',
  'tools/demo/introduction.mjs',
  'package*.json',
  '{*,packages/*,tools/scripts/node}/package.json',
  'tools/scripts/host/*.mjs',
];
const PROGRAMS = {
  python3: 'echo 3.14 True',
  git: 'true',
  unshare: 'true',
  'apt-get': 'true',
  npm: 'echo npm was called >&2; exit 1',
};
const DOCKER_DESKTOP = String.raw`C:\134Program\040Files /Docker/host 9p rw,path=C:\Program Files\Docker 0 0`;
const UNPRIVILEGED = { programs: { unshare: 'exit 1' } };
const MAC = { platform: 'darwin', arch: 'arm64' };

/** Runs make in a bare clone on a feigned machine, and returns its errors. Its npm always fails. */
const make = (command: string, machine: Machine): string => {
  const { platform = 'linux', arch = 'x64', node, mounts = '/dev/sda / ext4 rw 0 0', programs } = machine;
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-needs-'));
  const root = join(import.meta.dirname, '../../..');
  const bin = join(folder.path, 'bin');
  for (const path of globSync(CLONE, { cwd: root }))
    cpSync(join(root, path), join(folder.path, path), { recursive: true });
  mkdirSync(bin);
  symlinkSync(process.execPath, join(bin, 'node'));
  for (const [name, script] of Object.entries({ ...PROGRAMS, ...programs }))
    if (script !== undefined) writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const feigned = { platform, arch, versions: { ...process.versions, ...(node && { node }) } };
  writeFileSync(
    join(folder.path, 'feign.cjs'),
    `for (const [name, value] of Object.entries(${JSON.stringify(feigned)})) Object.defineProperty(process, name, { value });
     const fs = require('node:fs');
     fs.accessSync = () => { if (${machine.hasReadOnlyCgroups}) throw new Error('EROFS'); };
     const { existsSync, readFileSync } = fs;
     fs.existsSync = (path) => path === '/proc/mounts' || (!String(path).includes('sbin/') && existsSync(path));
     fs.readFileSync = (path, how) => (path === '/proc/mounts' ? ${JSON.stringify(mounts)} : readFileSync(path, how));`,
  );
  const { status, stderr } = spawnSync(findIn(pathFolders(), 'make')!, command.split(' '), {
    cwd: folder.path,
    env: { PATH: bin, HOME: folder.path, NODE_OPTIONS: '--require ./feign.cjs' },
    encoding: 'utf8',
  });
  expect(status).toBe(2);
  expect(existsSync(join(folder.path, 'node_modules'))).toBe(false);
  return stderr;
};

const kindWith = (clusters: string): Machine => ({ programs: { unshare: 'exit 1', kind: `printf '${clusters}'` } });

test.each<[command: string, reason: string, machine: Machine]>([
  ['plugin', 'Node is at version 24.21.0', { node: '24.21.0' }],
  ['demo', 'this is darwin on arm64', MAC],
  ['release', 'this is linux on arm64', { arch: 'arm64' }],
  ['tour SCS_PODS=containers', 'Unset SCS_PODS', UNPRIVILEGED],
  ['demo SCS_PODS=containers', "can't read the line of /Docker/host", { mounts: DOCKER_DESKTOP }],
  ['demo SCS_PODS=containers', '/sys/fs/cgroup is read-only', { hasReadOnlyCgroups: true }],
  ['demo SCS_PODS=containers', 'lacks containerd, runc', { programs: { 'apt-get': undefined } }],
  ['demo SCS_PODS=docker', 'Set it to containers or processes', {}],
  ['release-test', "can't set up network and mount namespaces", UNPRIVILEGED],
  ['demo', 'no working python3', { programs: { python3: undefined } }],
  ['demo', 'python3 has no pip', { programs: { python3: 'echo 3.14 False' } }],
  ['quick', 'python3 is at version 3.13', { programs: { python3: 'echo 3.13 True' } }],
  ['test', 'no working git', { programs: { git: undefined } }],
  ['demo CONTEXT=minikube', 'as in REGISTRY=', kindWith('x')],
  ['demo CONTEXT=kind-x', 'no kind on the PATH', {}],
  ['demo CONTEXT=kind-x', 'kind create cluster --name x', kindWith('xy')],
  ['demo CONTEXT=kind-x', 'Start Docker', { programs: { kind: '[ "$1" = version ]' } }],
])('make %s says "%s" before it installs anything', (command, reason, machine) => {
  const errors = make(command, machine);
  expect(errors).toContain(reason);
  expect(errors).not.toContain('npm packages');
});

test.each<[command: string, where: string, machine: Machine]>([
  ['test', 'a Mac, without root', MAC],
  ['quick', 'a Mac, without root', MAC],
  ['tour SCS_PODS=containers', 'Linux, as root', {}],
  ['tour', 'Linux, without root', UNPRIVILEGED],
  ['e2e', 'Linux, without root', UNPRIVILEGED],
  ['tour', 'WSL2, with Docker Desktop', { mounts: DOCKER_DESKTOP }],
  ['tour CONTEXT=kind-x', 'kind, with Docker Desktop', { ...kindWith('x'), mounts: DOCKER_DESKTOP }],
  ['tour CONTEXT=eks REGISTRY=r.example/team', 'another cluster, without kind or root', UNPRIVILEGED],
  ['tour CONTEXT=kind-x', 'kind, without root', kindWith('other\\nx')],
])('make %s goes on to npm on %s', (command, _, machine) => {
  expect(make(command, machine)).toContain('npm was called');
});

test.each([
  ['kind-x', false],
  ['cloud', true],
])("the demo on %s takes the environment's REGISTRY: %s", (context, isTaken) => {
  const env = { PATH: process.env['PATH'], REGISTRY: 'registry.example' };
  const { stdout } = spawnSync('make', ['--dry-run', 'demo', `CONTEXT=${context}`], { env, encoding: 'utf8' });
  expect([stdout.includes('--context'), stdout.includes('--registry')]).toEqual([true, isTaken]);
});
