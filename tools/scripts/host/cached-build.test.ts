import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { cachedBuild } from './cached-build.ts';

let checkout: string;
let builds: number;

const at = (file: string): string => join(checkout, file);
const write = (file: string, text: string): void => {
  mkdirSync(dirname(at(file)), { recursive: true });
  writeFileSync(at(file), text);
};
/** The result is the number of the build that made it. */
const build = (name = 'plugin', folder = checkout): Promise<number> =>
  cachedBuild(name, () => Promise.resolve(++builds), folder);

beforeEach(() => {
  builds = 0;
  checkout = mkdtempSync(join(tmpdir(), 'scs-cached-build-'));
  write('.gitignore', 'build/\nnode_modules/\n*.log\n');
  write('main.ts', 'one');
  execFileSync('git', ['init', '--quiet'], { cwd: checkout, stdio: 'ignore' });
  execFileSync('git', ['add', '.'], { cwd: checkout });
});
afterEach(() => rmSync(checkout, { recursive: true }));

test.each<[string, () => void, number]>([
  ['nothing changes', () => undefined, 1],
  ['an ignored file appears', () => write('run.log', 'text'), 1],
  ['a file is edited', () => write('main.ts', 'two'), 2],
  ['a file appears', () => write('src/new.ts', ''), 2],
  ['a file is deleted', () => rmSync(at('main.ts')), 2],
  ['a file is renamed', () => renameSync(at('main.ts'), at('other.ts')), 2],
  ['packages are installed', () => write('node_modules/.package-lock.json', '{}'), 2],
])('the result after %s', async (_, change, expected) => {
  await build();
  change();
  expect([await build(), await build()]).toEqual([expected, expected]);
});

test('each name has its own result', async () => {
  expect([await build('plugin'), await build('vault'), await build('plugin')]).toEqual([1, 2, 1]);
});

test('bytes come back as bytes', async () => {
  await cachedBuild('vault', () => Promise.resolve([{ program: Buffer.from('code') }]), checkout);
  expect(await build('vault')).toEqual([{ program: Buffer.from('code') }]);
});

test('a build during which a file was edited is not kept', async () => {
  await cachedBuild('plugin', () => Promise.resolve(write('main.ts', 'two')), checkout);
  write('main.ts', 'one');
  expect(await build()).toBe(1);
});

test('a copy without a repository of its own builds every time', async () => {
  write('node_modules/copy/main.ts', 'one');
  const copy = at('node_modules/copy');
  expect([await build('plugin', copy), await build('plugin', copy)]).toEqual([1, 2]);
});
