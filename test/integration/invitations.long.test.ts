/** N3, N4: members join by invitation, with the chart's roles on a real API server. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import { writeKeyFolder } from '@scs/client/core';
import { addressOf } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { run } from '../../scripts/host/run.ts';
import { ensureHelm, ensureKubectl } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import { InProcessGroup, until } from './masters/group.ts';

let group: InProcessGroup;
let kubectl: Kubectl;
const folder = mkdtempSync(join(tmpdir(), 'scs-invitations-'));
const at = (path: string): string => join(folder, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');

/** Each party has a home of its own. */
const plugin = async (party: string, ...args: string[]): Promise<string> => {
  const environment = { HOME: at(party), PATH: dirname(await ensureKubectl()) };
  const { code, out, err } = await symphony(args, { environment, now: new Date() });
  if (code !== 0) throw new Error(err);
  return out;
};
const operator = (command: string, ...args: string[]) =>
  plugin(
    'operator',
    command,
    `--genesis=${at('genesis.bin')}`,
    `--kubeconfig=${group.plane.kubeconfig}`,
    '--system-namespace=scs-system',
    ...args,
  );

const invite = (name: string, ...args: string[]) =>
  operator('invite', name, `--out=${at(`${name}.invitation`)}`, `--masters=${group.addresses.join(',')}`, ...args);
const accept = (name: string, home = name) =>
  plugin(home, 'join', `--invitation=${at(`${name}.invitation`)}`, `--out=${at(`${home}/group`)}`);
const may = async (name: string, ...what: string[]): Promise<boolean> =>
  (await kubectl.attempt('auth', 'can-i', ...what, `--kubeconfig=${at(`${name}/group/kubeconfig`)}`)).code === 0;

beforeAll(async () => {
  group = await InProcessGroup.start('invitations');
  kubectl = await kubectlOf(group.plane.kubeconfig);
  writeFileSync(at('genesis.bin'), encodeGenesis(group.genesis));
  mkdirSync(at('keys'));
  await plugin('operator', 'keygen', 'simulated-root', `--out=${at('keys')}`);
  for (const seat of [0, 1, 2]) {
    const { seed, publicKey } = masterKey(seat);
    const identity = { kind: 'master', name: `master-${seat}`, publicKey, address: addressOf(publicKey) } as const;
    await writeKeyFolder(at(`keys/master-${seat}`), { public: identity, secrets: { 'durable.key': seed } });
  }
  const chart = await run(await ensureHelm(), [
    'template',
    join(import.meta.dirname, '../../charts/scs'),
    '--namespace=scs-system',
    '--kube-version=1.34.0',
    `--set-file=genesis=${at('genesis.bin')}`,
    '--set=simulation=true,devnet.enabled=true,submitterNamespaces={roastery}',
    '--show-only=templates/rbac.yaml',
    '--show-only=templates/genesis.yaml',
  ]);
  await kubectl('config', 'set-context', '--current', '--namespace=scs-system');
  await kubectl.applyText(chart);
  await Promise.all([0, 1, 2].map((seat) => group.startMaster(seat)));
  await until('the actors are shown', async () => (await kubectl('get', 'actors')).includes('roastery'));
});
afterAll(async () => {
  await group.stop();
  rmSync(folder, { recursive: true });
});

test('a submitter joins by one command, and then needs no option', async () => {
  await invite('mill', '--submitter');
  expect(await accept('mill')).toContain('Its tasks may come from system:serviceaccount:scs-members:mill');
  expect(await plugin('mill', 'register')).toContain('mill is registered');
  expect([await may('mill', 'create', 'tasks'), await may('mill', 'list', 'secrets', '-n', 'scs-members')]).toEqual([
    true,
    false,
  ]);
});

test("a member's token lasts a year, and can't make another", async () => {
  const claims = /token: "?[\w-]+\.([\w-]+)/.exec(read('mill/group/kubeconfig'))![1]!;
  const { exp, iat } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as { exp: number; iat: number };
  expect(exp - iat).toBe(365 * 86_400);
  expect(await may('mill', 'create', 'serviceaccounts/mill', '--subresource=token', '-n', 'scs-members')).toBe(false);
});

test('an invitation works once, and a renewed one keeps the keys', async () => {
  await expect(accept('mill', 'finder')).rejects.toThrow('was used or withdrawn');
  const key = read('mill/group/keys/submitter-mill/actor.key');
  const access = read('mill/group/kubeconfig');
  await invite('mill', '--submitter', '--renew');
  await expect(accept('mill', 'finder')).rejects.toThrow('The name mill belongs to');
  expect(existsSync(at('finder'))).toBe(false);
  await accept('mill');
  expect(read('mill/group/keys/submitter-mill/actor.key')).toBe(key);
  expect(read('mill/group/kubeconfig')).not.toBe(access);
});

test('a refused invitation makes no account', async () => {
  writeFileSync(at('other.bin'), encodeGenesis({ ...group.genesis, name: 'other' }));
  await expect(invite('roastery')).rejects.toThrow('The name roastery belongs to submitter');
  await expect(invite('oak', '-n', 'roastery')).rejects.toThrow('The group itself uses namespace roastery');
  await expect(invite('oak', '--submitter', '-n', 'oak')).rejects.toThrow('Give -n with one of roastery');
  await expect(invite('oak', '--days=0')).rejects.toThrow('--days takes');
  await expect(invite('oak', '--server=api.example')).rejects.toThrow('cluster.server');
  await expect(invite('oak', `--genesis=${at('other.bin')}`)).rejects.toThrow('has another group');
  expect((await kubectl('get', 'serviceaccounts', '-n', 'scs-members', '-o', 'name')).trim()).toBe(
    'serviceaccount/mill',
  );
});

test('an enterprise that reaches only two masters makes nothing, and can try again', async () => {
  await invite('elm', `--server=${group.plane.server.replace('127.0.0.1', 'localhost')}`);
  await group.stopMaster(2);
  await expect(accept('elm')).rejects.toThrow(`No master answers at ${group.addresses[2]}.`);
  expect(existsSync(at('elm'))).toBe(false);
  await group.startMaster(2);
  expect(await accept('elm')).toContain('elm has applied');
  expect(parse(read('elm/group/values.yaml'))).toEqual({ masters: group.addresses, genesis: read('genesis.bin') });
  expect(await may('elm', 'create', 'tasks', '-n', 'roastery')).toBe(false);
});

test("a member can't join into another's folder", async () => {
  const access = read('mill/group/kubeconfig');
  await expect(accept('elm', 'mill')).rejects.toThrow("is another party's folder");
  expect(read('mill/group/kubeconfig')).toBe(access);
});

test('joining and admitting can be repeated', async () => {
  const secrets = read('elm/group/secrets.yaml');
  rmSync(at('elm/group/secrets.yaml'));
  await accept('elm');
  expect(read('elm/group/secrets.yaml')).toBe(secrets);
  await expect(operator('admit', 'elm', 'oak')).rejects.toThrow('oak has no open application');
  await expect(operator('admit', 'elm=0x1')).rejects.toThrow(/belongs to 0x.*nobody was admitted/);
  expect(await operator('admit', 'elm')).toMatch(/enterprise elm \(0x.*elm is a member/s);
  expect(await operator('admit', 'elm')).toBe('elm is a member.');
  expect(await accept('elm')).toContain('elm is a member');
});
