/**
 * The built plugin runs `try` outside the checkout, with an empty environment
 * (docs/design/tooling.md, "The plugin's bundle").
 */
import { execFile } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { linkDuckDb } from '../../../cli/build.ts';
import { cachedPluginCode } from '../../../tools/demo/bundles.ts';
import { buildExecutable } from '../../../tools/release/executables.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-packed-'));
const at = (name: string): string => join(folder, name);
afterAll(() => rmSync(folder, { recursive: true }));

const DATA = ['north.csv', 'south.csv', 'pharmacy'].flatMap((name) => ['--data', at(`files/${name}`)]);
const SQL = 'SELECT count(DISTINCT email) FROM patient JOIN purchase USING (email)';

let code: string;
beforeAll(async () => {
  for (const name of ['alone', 'installed']) mkdirSync(at(name));
  cpSync(join(import.meta.dirname, '../../../examples/try'), at('files'), { recursive: true });
  code = await cachedPluginCode();
  writeFileSync(at('alone/plugin.mjs'), code);
  copyFileSync(at('alone/plugin.mjs'), at('installed/plugin.mjs'));
  linkDuckDb(at('installed'));
});

const expectAnswer = async (program: string, ...args: string[]): Promise<void> => {
  const home = mkdtempSync(at('run-'));
  const command = [...args, 'try', ...DATA, '--identifier', 'email', '-o', 'json', SQL];
  const { stdout } = await promisify(execFile)(program, command, { cwd: home, env: { HOME: home, TMPDIR: home } });
  expect(JSON.parse(stdout)).toMatchObject({
    statements: [{ rows: [{ count: { truth: 2000, value: expect.closeTo(2000, -3) } }] }],
  });
  expect(readdirSync(home).filter((name) => name.startsWith('scs-try-'))).toEqual([]);
};

test('with DuckDB beside it, the file imports, joins and adds noise', async () => {
  await expectAnswer(process.execPath, at('installed/plugin.mjs'));
});

test('the file alone says how to get DuckDB', async () => {
  await expect(expectAnswer(process.execPath, at('alone/plugin.mjs'))).rejects.toThrow(
    /needs DuckDB, which is not installed with the plugin\. Run: npm install --prefix .+ @duckdb\/node-bindings@\d/,
  );
});

test('an executable needs no other file', async () => {
  writeFileSync(at('alone/executable'), await buildExecutable(code, 'linux-amd64'), { mode: 0o755 });
  await expectAnswer(at('alone/executable'));
});
