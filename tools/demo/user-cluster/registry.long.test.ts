/** The demo's use of a registry, with crane, Debian's registry and made-up logins in a home of the test's own. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { close, listen } from '@scs/runtime';
import { REGISTRY_LOGIN, startRegistry, type Registry } from '../../cluster/registry.ts';
import { ensureCrane } from '../../cluster/tools/tools.ts';
import { cacheFolder } from '../../scripts/host/paths.ts';
import { run } from '../../scripts/host/run.ts';
import { deleteUpload, loginFor, registryProblem } from './registry.ts';

let registry: Registry;
let home: string;
beforeAll(async () => {
  await ensureCrane();
  registry = await startRegistry();
});
afterAll(() => registry.stop());
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'scs-logins-'));
  vi.stubEnv('XDG_CACHE_HOME', dirname(cacheFolder()));
  for (const name of ['DOCKER_CONFIG', 'REGISTRY_AUTH_FILE', 'XDG_CONFIG_HOME']) vi.stubEnv(name, undefined);
  for (const name of ['HOME', 'XDG_RUNTIME_DIR']) vi.stubEnv(name, home);
  vi.stubEnv('PATH', `${home}:${process.env['PATH']}`);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

const DOCKER = '.docker/config.json';
const write = (file: string, text: string): void => {
  mkdirSync(dirname(join(home, file)), { recursive: true });
  writeFileSync(join(home, file), text, { mode: 0o755 });
};
const logIn = (file: string, password: string, host = registry.address): void =>
  write(file, JSON.stringify({ auths: { [host]: { auth: btoa(`${REGISTRY_LOGIN.user}:${password}`) } } }));
const useHelper = (script: string): void => {
  write('docker-credential-fake', `#!/bin/sh\n${script}\n`);
  write(DOCKER, JSON.stringify({ credsStore: 'fake' }));
};
const check = (host = registry.address): Promise<string | undefined> => registryProblem(`${host}/team`);

/** Starts a registry that gives these replies by a part of the path, and returns its address. */
const aRegistry = async (replies: Record<string, [status: number, body: object]>): Promise<string> => {
  const server = createServer(({ url = '' }, reply) => {
    const [status, body] = Object.entries(replies).find(([part]) => url.includes(part))?.[1] ?? [200, {}];
    reply.writeHead(status, { 'WWW-Authenticate': `Bearer realm="http://${host}/token"` }).end(JSON.stringify(body));
  });
  const host = `localhost:${await listen(server, { host: '127.0.0.1', port: 0 })}`;
  onTestFinished(() => close(server));
  return host;
};
const refusal = (status: number, code: string): [number, object] => [status, { errors: [{ code }] }];

test("Podman's login counts until Docker's file hides it, and then the advised command works", async () => {
  logIn('containers/auth.json', REGISTRY_LOGIN.password);
  expect(await check()).toBeUndefined();
  write(DOCKER, '{}');
  const problem = (await check())!;
  expect(problem).toContain('config.json hides any login of Podman');
  const command = problem.split('\n').at(-1)!.replace('USER', REGISTRY_LOGIN.user);
  await run('sh', ['-c', command], { input: REGISTRY_LOGIN.password });
  expect(await check()).toBeUndefined();
});

test('an expired login is refused, and a good one for a repository that does not exist yet is not', async () => {
  logIn(DOCKER, 'expired');
  expect(await check()).toContain('refuses your login');
  const host = await aRegistry({ '/token': [200, { token: 'made-up' }], '/v2/': refusal(401, 'UNAUTHORIZED') });
  logIn(DOCKER, 'good', host);
  expect(await check(host)).toBeUndefined();
});

test('a credential helper that fails or is missing is named', async () => {
  useHelper('echo sign in again; exit 1');
  expect(await check()).toMatch(/^Your credential helper .*sign in again/);
  write(DOCKER, JSON.stringify({ credsStore: 'absent' }));
  expect(await check()).toMatch(/^Your credential helper .*docker-credential-absent/);
});

test.each([
  ['_dcgcloud_token', 'made-up'],
  ['oauth2accesstoken', 'made-up'],
  ['ann', 'ya29.made-up'],
  ['ann', 'gho_made-up'],
])('the token of %s, %s, is for no Secret', async (Username, Secret) => {
  useHelper(`echo '${JSON.stringify({ Username, Secret })}'`);
  await expect(loginFor(`${registry.address}/team`)).rejects.toThrow('Give the nodes the right to pull');
  logIn(DOCKER, REGISTRY_LOGIN.password);
  expect(await loginFor(`${registry.address}/team`)).toContain(REGISTRY_LOGIN.password);
});

test('a registry that lists a tag and refuses its manifest gives a notice', async () => {
  const host = await aRegistry({
    '/tags/list': [200, { tags: ['scs-trial-1a2b3c4d'] }],
    '/manifests/': refusal(412, 'PROJECTPOLICYVIOLATION'),
  });
  const notice = await deleteUpload({ repository: `${host}/scs-demo`, id: '1a2b3c4d' });
  expect(notice).toMatch(/^Tags that end in -1a2b3c4d may be left .*PROJECTPOLICYVIOLATION/s);
});
