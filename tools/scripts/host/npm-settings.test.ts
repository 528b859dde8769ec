/** The real npm installs from a company's registry, which only a settings file names. */
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from './run.ts';

const SCRIPT = 'tools/scripts/host/packages.mjs';
const TOKEN = 'the-company-token';

const write = (path: string, text: string): void => {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
};

test.each([
  ['global', 'node/etc/npmrc', 'clone'],
  ['global', 'node/etc/npmrc', 'clone/build/packages'],
  ["project's", 'clone/.npmrc', 'clone'],
  ["project's", 'clone/.npmrc', 'clone/build/packages'],
])('the %s settings in %s apply to an installation in %s', async (_, settings, target) => {
  using root = fs.mkdtempDisposableSync(join(tmpdir(), 'scs-npm-'));
  const at = (...path: string[]): string => join(root.path, ...path);
  write(at('package/package.json'), JSON.stringify({ name: 'one', version: '1.0.0' }));
  await run('tar', ['-czf', 'one.tgz', 'package'], { cwd: root.path });
  await using registry = createServer(({ headers }, response) => {
    if (headers.authorization === `Bearer ${TOKEN}`) response.end(fs.readFileSync(at('one.tgz')));
    else response.writeHead(401).end();
  });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(registry.address() as AddressInfo).port}`;

  write(at('clone', SCRIPT), fs.readFileSync(join(import.meta.dirname, 'packages.mjs'), 'utf8'));
  write(at('clone/.npmrc'), '');
  write(at('clone/package.json'), '{}');
  write(at(target, 'package.json'), JSON.stringify({ dependencies: { one: `http://${host}/one.tgz` } }));
  write(at(settings), `//${host}/:_authToken=${TOKEN}\n`);
  write(at('home/.npmrc'), `registry=http://${host}/\nupdate-notifier=false\n`);
  // npm takes PREFIX for the place of its own installation, which has the global settings.
  const env = { PATH: process.env['PATH']!, HOME: at('home'), PREFIX: at('node') };
  const install = `await (await import('./${SCRIPT}')).npmInstall(${JSON.stringify(at(target))})`;
  await run(process.execPath, ['--input-type=module', '--eval', install], { cwd: at('clone'), env });

  expect(fs.existsSync(at(target, 'node_modules/one/package.json'))).toBe(true);
  expect(fs.existsSync(at(target, '.npmrc'))).toBe(target === 'clone');
});
