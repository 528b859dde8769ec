/** Tests the plugin as users get it: one executable file, outside the repository. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { buildPlugin, shebangFor } from './build.ts';

let folder: string;
let plugin: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-plugin-'));
  plugin = await buildPlugin(join(folder, 'bin', 'kubectl-symphony'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const bare = `${dirname(process.execPath)}:/usr/bin:/bin`;
/** Runs the plugin with only this process's Node on the PATH. */
const execute = (...args: string[]) => promisify(execFile)(plugin, args, { cwd: folder, env: { PATH: bare } });

test('is one executable file', () => {
  expect(statSync(plugin).mode & 0o777 & 0o111).toBeGreaterThan(0);
  expect(readFileSync(plugin, 'utf8')).toMatch(/^#!\/usr\/bin\/env node\n/);
});
test('runs anywhere, with exit codes', async () => {
  expect((await execute('help')).stdout).toMatch(/verify +check the chain of proof/);
  mkdirSync(join(folder, 'keys'));
  expect((await execute('keygen', 'submitter', 'x', '--out', 'keys')).stdout).toContain(
    'keys/submitter-x: submitter x, address 0x',
  );
  await expect(execute('result')).rejects.toMatchObject({ code: 2, stderr: 'Which task? Give task/NAME. (Usage)\n' });
});
test('every command loads without DuckDB, as completion needs them all', async () => {
  const env = { PATH: bare, XDG_DATA_HOME: folder };
  await promisify(execFile)(plugin, ['completion', 'bash'], { cwd: folder, env });
  expect(readFileSync(join(folder, 'symphony-scs/kubectl_complete-symphony'), 'utf8')).toContain('--explain');
});
test('compiled code is kept, replaced if damaged, and left alone in a folder that others can write', async () => {
  const home = mkdtempSync(join(folder, 'home-'));
  const cache = join(home, '.cache/symphony-scs-plugin');
  const help = async () =>
    (await promisify(execFile)(plugin, ['sql', '--help'], { env: { PATH: bare, HOME: home } })).stdout;
  const first = await help();
  const files = readdirSync(cache).map((name) => join(cache, name));
  const inodes = () => files.map((file) => statSync(file).ino);
  const before = inodes();
  writeFileSync(files[0]!, readFileSync(files[0]!).fill(7, 1000));

  chmodSync(cache, 0o777);
  expect(await help()).toBe(first);
  expect(inodes()).toEqual(before);

  chmodSync(cache, 0o700);
  expect(await help()).toBe(first);
  expect(inodes().map((inode, i) => inode === before[i])).toEqual([false, true, ...before.slice(2).map(() => true)]);
});
test('the Aptos SDK loads when a command asks the chain', async () => {
  const paths: unknown[] = [];
  await using node = createServer((request, response) => {
    paths.push(request.url);
    response.writeHead(400, { 'content-type': 'application/json' }).end('{"message":"not today"}');
  }).listen(0, '127.0.0.1');
  await once(node, 'listening');
  const fixture = join(import.meta.dirname, 'src/testing/format-4');
  const group = ['--genesis', join(fixture, 'genesis.bin'), '--keys', join(fixture, 'keys')];
  const url = `http://127.0.0.1:${(node.address() as AddressInfo).port}/v1`;
  await expect(execute('account', 'deposit', '1', ...group, '--chain-url', url)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('not today'),
  });
  expect(paths[0]).toMatch(/^\/v1/);
});
test('-f - reads a pipe', async () => {
  const child = execFile(plugin, ['resolve', '-f', '-', '--genesis', 'none'], { cwd: folder, env: { PATH: bare } });
  child.stdin!.end('a: [');
  const [code] = (await once(child, 'exit')) as [number];
  expect(code).toBe(1);
});
test('also through a link, as package managers install it', async () => {
  symlinkSync(plugin, join(folder, 'linked'));
  const { stdout } = await promisify(execFile)(join(folder, 'linked'), ['help'], {
    env: { PATH: bare },
  });
  expect(stdout).toContain('kubectl symphony');
});
test('it signs, verifies, plans SQL, and asks a cluster after a sign-in that prompts', async () => {
  const at = (name: string): string => join(import.meta.dirname, 'src/testing/format-3', name);
  const env = {
    PATH: bare,
    SCS_GENESIS: at('genesis.bin'),
    SCS_KEYS: at('keys'),
    HOME: folder,
  };
  const bundled = (...args: string[]) => promisify(execFile)(process.execPath, [plugin, ...args], { cwd: folder, env });
  expect((await bundled('verify', '-f', at('result.saved'))).stdout).toContain('numbers');
  expect((await bundled('sign', '-f', join(import.meta.dirname, 'src/testing/query-task.yaml'))).stderr).toBe(
    'Warning: no cluster shows the Vaults, so "quorum: all" is 3, by the enterprises of the genesis.\n',
  );
  const sql = 'SELECT count(DISTINCT subject) FROM retail.purchase';
  expect((await bundled('sql', sql, '--explain', '--genesis', at('genesis.bin'))).stdout).toMatch(/^price +at most/m);

  // Only a result of release 4 unpacks that release's planner.
  const released = (name: string): string => join(import.meta.dirname, 'src/testing/format-4', name);
  const group = ['--genesis', released('genesis.bin'), '--keys', released('keys')];
  expect((await bundled('verify', '-f', released('join-lift.saved'), ...group)).stdout).toMatch(/^ok +sql /m);

  await using server = await testApiServer(() => undefined);
  const exec = { command: 'sh', args: ['-c', `echo Enter the code ABCD >&2; echo '{"status":{"token":"t"}}'`] };
  writeFileSync(
    join(folder, 'kubeconfig'),
    server.kubeconfig.replace('"user":{}', `"user":${JSON.stringify({ exec })}`),
  );
  await expect(bundled('status', 'task/x', '--kubeconfig', 'kubeconfig')).rejects.toMatchObject({
    stderr: expect.stringMatching(/^Enter the code ABCD\n[^\n]+\(NotInstalled\)\n$/),
  });
});
test.each([
  [undefined, '#!/usr/bin/env node'],
  ['/opt/node/bin/node', '#!/opt/node/bin/node'],
  ['/opt/my node/bin/node', '#!/usr/bin/env node'],
  [`/${'long/'.repeat(30)}node`, '#!/usr/bin/env node'],
])('the first line for %s', (interpreter, line) => expect(shebangFor(interpreter)).toBe(line));
