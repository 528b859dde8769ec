import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { keysOf, type Settings } from '../settings.ts';
import { kubeConfig, ownKubeConfig } from '../kubeconfig/kubeconfig.ts';
import { besideVault, pinned } from './pinned.ts';

const home = mkdtempSync(join(tmpdir(), 'scs-pinned-'));
afterAll(() => rmSync(home, { recursive: true }));

const put = (path: string, text: string): string => {
  const file = join(home, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
};
const aKubeconfig = (name: string): string => {
  const contexts = [{ name, context: { cluster: name } }];
  const clusters = [{ name, cluster: { server: `https://${name}.example` } }];
  return put(`${name}/kubeconfig`, JSON.stringify({ 'current-context': name, contexts, clusters }));
};
const remember = (name: string): void => {
  aKubeconfig(name);
  put(`${name}/settings.yaml`, '{ genesis: genesis.bin, keys: keys, kubeconfig: kubeconfig }');
  put('.config/symphony-scs/group', join(home, name));
};
const settings = (texts: Readonly<Record<string, string>> = {}) =>
  ({ text: (name) => texts[name], variable: (name) => (name === 'HOME' ? home : undefined) }) as Settings;

test('a session stays with the group that was remembered at its start', () => {
  remember('first');
  const session = pinned(settings());
  remember('second');
  expect(kubeConfig(session).getCurrentContext()).toBe('first');
  expect(keysOf(session)).toBe(join(home, 'first/keys'));
  expect(kubeConfig(settings()).getCurrentContext()).toBe('second');
});

test("a flag names the masters' cluster, except beside a Vault", () => {
  remember('masters');
  const named = settings({ kubeconfig: aKubeconfig('own') });
  expect(kubeConfig(pinned(named)).getCurrentContext()).toBe('own');
  expect(kubeConfig(pinned(besideVault(named))).getCurrentContext()).toBe('masters');
  expect(ownKubeConfig(besideVault(named)).getCurrentContext()).toBe('own');
});
