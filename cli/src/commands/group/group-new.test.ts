import { cpSync, globSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { V1RoleBinding } from '@kubernetes/client-node';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { parseEpsilon } from '@scs/protocol/core';
import { loadGenesis } from '@scs/client/cluster';
import { productionPolicy, studyPolicy } from '@scs/trial';
import { symphony, type RunOptions } from '../../testing/cli.ts';

const EXAMPLE = join(import.meta.dirname, '../../../../examples/hospitals');
const DEVNET = { network: 'devnet' };
const STAKES = { enterprise: 500, master: 50 };
const MEMBERS = {
  chain: DEVNET,
  profile: 'simulation',
  policy: { privacy: 'production' },
  enterprises: [{ name: 'alder', contributesCompute: true }],
  submitters: [{ name: 'mill', kubernetesUsers: ['ann'], allocation: 5 }],
};
const RIVALS = { ...MEMBERS, submitters: [...MEMBERS.submitters, { name: 'dairy', kubernetesUsers: ['bob'] }] };

let home: string;
const at = (path: string): string => join(home, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'scs-group-'));
  cpSync(join(EXAMPLE, 'tables.yaml'), at('tables.yaml'));
});
afterEach(() => rmSync(home, { recursive: true }));

const plugin = (args: string[], options: RunOptions = {}) =>
  symphony(args, { environment: { HOME: home }, ...options });
const found = (change: object = {}, options: RunOptions = {}) => {
  const example = parse(readFileSync(join(EXAMPLE, 'group.yaml'), 'utf8')) as object;
  writeFileSync(at('group.yaml'), stringify({ ...example, ...change }));
  const flags = ['-f', at('group.yaml'), '--out', at('study'), '--registry=r.example', `--allow=${'ab'.repeat(48)}`];
  return plugin(['group', 'new', ...flags], options);
};
const written = (): Record<string, string> =>
  Object.fromEntries(
    globSync('study/**', { cwd: home }).map((path) => [path, statSync(at(path)).isFile() ? read(path) : '']),
  );
const namesIn = (path: string): unknown[] =>
  parseAllDocuments(read(path)).map((one) => one.getIn(['metadata', 'name']));

test('the example gives a pilot under the policy for a study, and all that its masters install', async () => {
  const { code, out, err } = await found({ chain: DEVNET });
  expect([code, err]).toEqual([0, '']);
  expect(out).toMatch(/^No vote can change these choices:/);
  expect(out).toMatch(/^max epsilon .* a person's loss can be larger$/m);
  const genesis = await loadGenesis(at('study/genesis.bin'));
  expect([genesis.profile, genesis.policy.privacy]).toEqual(['pilot', studyPolicy().privacy]);
  expect(parse(read('study/values.yaml'))).toMatchObject({
    genesis: read('study/genesis.bin'),
    image: { registry: 'r.example' },
    devnet: { enabled: true },
  });
  expect(namesIn('study/secrets.yaml')).toEqual(['scs', 'analysts', ...[0, 1, 2].map((i) => `scs-master-${i}-keys`)]);
  expect(statSync(at('study/secrets.yaml')).mode & 0o077).toBe(0);
});

test.each([
  [{}, /bucket into site.yaml.*values.yaml -f site.yaml\n/s],
  [{ chain: DEVNET, loadBalancers: true }, /sourceRanges into site.yaml.*values.yaml -f site.yaml\n/s],
  [{ chain: DEVNET }, /values.yaml\n/],
])('the Helm command for %j reads site.yaml if the chart demands values of the site', async (change, steps) =>
  expect((await found(change)).out).toMatch(steps),
);

test.each([
  [{ stakes: STAKES }, 91 * 86_400_000],
  [{ stakes: STAKES, dividends: { payout: '7d' } }, 7 * 86_400_000],
  [{ stakes: { ...STAKES, producer: 1 } }, undefined],
])('a group with the economy %j has the payout period %s', async (economy, payoutMs) => {
  expect(await found({ ...MEMBERS, policy: { privacy: 'production', economy } })).toMatchObject({ code: 0, err: '' });
  expect((await loadGenesis(at('study/genesis.bin'))).policy.economy?.dividends.payoutMs).toBe(payoutMs);
});

test("the demo's policy pays each epoch out, which the tutorials wait for", async () => {
  const { policy } = parse(readFileSync(join(EXAMPLE, '../demo/group.yaml'), 'utf8')) as { policy: object };
  expect(await found({ ...MEMBERS, policy })).toMatchObject({ code: 0, err: expect.not.stringContaining('stake') });
  expect((await loadGenesis(at('study/genesis.bin'))).policy.economy?.dividends).not.toHaveProperty('payoutMs');
});

test.each([
  [{ economy: { stakes: STAKES } }, /costs it 150 SYM of that[^]*gets 30 SYM.*loses 100 %[^]*must bond 50 SYM/],
  [{ economy: { stakes: { enterprise: 3000 } } }, /costs it 900 SYM[^]*gets 180 SYM[^]*costs it no SYM/],
  [{}, /only its fee[^]*gets nothing/],
])('G3: with %j, founders see what a proven lie costs', async (terms, cost) => {
  const { code, out, err } = await found({ ...MEMBERS, policy: { privacy: 'production', ...terms } });
  expect([code, out, err]).toEqual([0, expect.stringMatching(cost), '']);
});

test('the preset consumer pays quarterly, and one brand can afford the three examples in a quarter', async () => {
  const warned = await found({ ...MEMBERS, policy: { privacy: 'consumer', economy: { stakes: { producer: 1 } } } });
  expect(warned.err).toMatch(/policy.parse.digestKey[^]*paid out alone/);
  rmSync(at('study'), { recursive: true });
  const policy = {
    privacy: 'consumer',
    parse: { digestKey: 'ab'.repeat(32) },
    economy: { stakes: STAKES, quality: { cap: 2 } },
  };
  expect(await found({ ...MEMBERS, policy })).toMatchObject({ code: 0, err: '' });
  const { privacy, economy } = (await loadGenesis(at('study/genesis.bin'))).policy;
  expect(privacy.yearlyLimit?.epsilon).toBe(parseEpsilon('5'));
  expect(economy).toMatchObject({
    stakes: { producer: 0n },
    dividends: { payoutMs: 91 * 86_400_000 },
    quality: { pot: 1_000_000_000n, cap: 200_000_000n, receiptsPerWeek: 10 },
  });

  const spent = { marketing: 0, training: 0 };
  for (const file of ['retail/luckin-coupon', 'recommendations/train']) {
    const { spec } = parse(readFileSync(join(EXAMPLE, `../${file}.yaml`), 'utf8')) as {
      spec: { usage: keyof typeof spent; privacy: { epsilon: string } };
    };
    expect(parseEpsilon(spec.privacy.epsilon)).toBeLessThanOrEqual(privacy.maxEpsilonPerTask);
    spent[spec.usage] += (1e6 * Number(spec.privacy.epsilon) ** 2) / 2;
    // A Vault has a third of a person's budget, and a brand half of that.
    expect(spent[spec.usage]).toBeLessThan(Number(privacy.subjectLimitMicroRho[spec.usage]) / 6);
  }
});

test('founders see what the overlap costs, and can give each site the whole budget', async () => {
  const rowsOf = (out: string) => out.match(/^ {2}\d.*/gm)?.map((row) => row.trim().split(/ {2,}/));
  // By the call in opendp-losses.ts, epsilon 5 is rho 0.463065. Its multiples give the others.
  expect(rowsOf((await found()).out)).toEqual([
    ['1', 'x 0.58', '20', '5', '7.43', '9.42'],
    ['2', 'x 0.82', '40', '3.4', '5', '6.3'],
    ['3 (yours)', 'x 1.00', '60', '2.72', '3.99', '5'],
  ]);
  rmSync(at('study'), { recursive: true });
  const { out, err } = await found({ policy: { privacy: 'study', vaultsPerPerson: 1 } });
  expect([rowsOf(out)?.[0]?.[0], err]).toEqual(['1 (yours)', '']);
  const { privacy } = (await loadGenesis(at('study/genesis.bin'))).policy;
  expect(privacy).toEqual({ ...studyPolicy().privacy, vaultsPerPerson: 1, maxEpsilonPerTask: parseEpsilon('0.952') });
  expect((await found({ policy: { privacy: { vaultsPerPerson: 2 }, vaultsPerPerson: 1 } })).err).toContain(
    'Give vaultsPerPerson once',
  );
});

test("the defaults are the policy for production, and a founding enterprise's own key is in no Secret", async () => {
  await found(MEMBERS);
  const { policy } = await loadGenesis(at('study/genesis.bin'));
  expect(policy).toEqual({ ...productionPolicy(), enclave: policy.enclave, economy: policy.economy });
  expect(namesIn('study/enterprises/alder/secrets.yaml')).toEqual(['alder', 'scs-agent-keys', 'scs-tls', 'scs-chip']);
  expect(read('study/enterprises/alder/secrets.yaml')).not.toContain('actor.key');
});

test('a later run writes what an interruption left out, and changes nothing else', async () => {
  await found(MEMBERS);
  const whole = written();
  for (const lost of ['values.yaml', 'secrets.yaml', 'settings.yaml', 'enterprises'])
    rmSync(at(`study/${lost}`), { recursive: true });
  expect((await found(MEMBERS, { now: new Date('2026-02-01') })).code).toBe(0);
  expect(written()).toEqual(whole);

  const withoutRegistry = ['-f', at('group.yaml'), '--out', at('study'), `--allow=${'ab'.repeat(48)}`];
  expect((await plugin(['group', 'new', ...withoutRegistry])).code).toBe(0);
  expect(written()).toEqual(whole);

  for (const lost of ['genesis.bin', 'keys/master-2']) rmSync(at(`study/${lost}`), { recursive: true });
  expect((await found(MEMBERS)).code).toBe(0);
  expect(read('study/keys/master-1/durable.key')).toBe(whole['study/keys/master-1/durable.key']);
});

test("a node's URL with a key goes into a Secret, and into no file that Git takes", async () => {
  const urls = ['https://a.example:8443/TOKEN/v1', 'https://b.example/v1', 'http://c.example/v1'];
  await found({ chain: { network: 'mainnet', urls } });
  expect(parse(read('study/values.yaml'))).toHaveProperty('chain', {
    urlsSecret: namesIn('study/secrets.yaml').at(-1),
    urlsSecretPorts: [8443, 443, 80],
  });
  expect(parseAllDocuments(read('study/secrets.yaml')).at(-1)?.getIn(['data', 'url-0'])).toBe(btoa(urls[0]!));
  expect(Object.entries(written()).flatMap(([path, text]) => (text.includes('TOKEN') ? [path] : []))).toEqual([
    'study/settings.yaml',
  ]);
  expect(read('study/.gitignore')).toContain('settings.yaml');
});

test("nodes' URLs without a key stay in the values", async () => {
  const urls = ['https://a.example/v1', 'https://b.example:8443/v1', 'https://c.example/v1'];
  expect((await found({ chain: { network: 'mainnet', urls } })).err).toBe('');
  expect(parse(read('study/values.yaml'))).toHaveProperty('chain', { urls });
});

test.each([
  [undefined, { mill: 'ann', dairy: 'bob' }],
  [['north', 'mill', 'spare'], { mill: 'ann', north: 'bob' }],
])('with the namespaces %j, each founding submitter has a role only in its own', async (submitterNamespaces, users) => {
  await found({ ...RIVALS, submitterNamespaces });
  const bindings = parseAllDocuments(read('study/secrets.yaml'))
    .map((one) => one.toJS() as V1RoleBinding)
    .filter(({ kind }) => kind === 'RoleBinding')
    .map(({ metadata, subjects }) => [metadata?.namespace, subjects?.map(({ name }) => name).join()]);
  expect(bindings).toEqual(Object.entries(users));
  expect(parse(read('study/values.yaml'))).toMatchObject({
    submitterNamespaces: submitterNamespaces ?? ['mill', 'dairy'],
  });
});

test('other choices do not replace a genesis', async () => {
  await found();
  const before = written();
  expect((await found(MEMBERS)).err).toMatch(/was made from other choices.*by a proposal/);
  expect(written()).toEqual(before);
});

test.each([
  [{ name: 'My Study' }, /lowercase letters.*line 1/s],
  [{ policy: { privacy: 'studies' } }, /Give study, production/],
  [{ policy: { privacy: 'study', windows: { answer: 5 } } }, /policy.windows.answer, line 7/],
  [{ policy: { privacy: 'consumer' } }, /consumer needs the profile/],
  [{ catalogue: 'none.yaml' }, /There is no .*none.yaml/],
  [{ chain: { network: 'testnet', urls: ['https://a.example/v1'] } }, /three nodes/],
  [{ enterprises: MEMBERS.enterprises }, /makes its own keys/],
  [{ profile: 'simulation', chain: DEVNET }, /Nobody could ever pay/],
  [{ profile: 'hardware', chain: DEVNET }, /enclave.roots/],
  [{ ...MEMBERS, submitters: [{ name: 'alder' }] }, /Two members are called alder/],
  [{ ...RIVALS, submitterNamespaces: ['analysts'] }, /Submitter dairy has no namespace/],
  [{ submitterNamespaces: ['scs'] }, /Namespace scs would have two owners/],
])('%j is refused, and leaves nothing', async (change, message) => {
  const { code, err } = await found(change);
  expect(err).toMatch(message);
  expect([code, written()]).toEqual([1, {}]);
});

test('a founder who says no is left with nothing', async () => {
  expect((await found({}, { ask: () => Promise.resolve('') })).err).toContain('Nothing was made');
  expect(written()).toEqual({});
});

test('the group is remembered until another genesis is named, and is found again after a move', async () => {
  await found();
  expect((await plugin(['group', 'genesis', 'show'])).out).toContain('study (protocol');
  const environment = { HOME: home, SCS_GENESIS: join(import.meta.dirname, '../../testing/format-3/genesis.bin') };
  expect((await plugin(['group', 'genesis', 'show'], { environment })).out).toContain('protocol version 3');
  renameSync(at('study'), at('moved'));
  expect((await plugin(['group', 'genesis', 'show'])).err).toContain('Run kubectl symphony group use FOLDER');
  expect((await plugin(['group', 'use', home])).err).toContain('has no settings.yaml');
  await plugin(['group', 'use', at('moved')]);
  expect((await plugin(['group', 'genesis', 'show'])).out).toContain('study (protocol');
});

test('A4: a pilot without a chain has no publisher, no devnet and nothing to publish', async () => {
  const { code, out, err } = await found({ chain: 'none' });
  expect([code, err]).toEqual([0, '']);
  expect(out).not.toMatch(/SYM|APT|publish/);
  expect((await loadGenesis(at('study/genesis.bin'))).chain).toBeUndefined();
  expect(Object.keys(written()).join()).not.toContain('publisher');
  expect(read('study/values.yaml')).not.toMatch(/^(devnet|simulation|chain):/m);
  for (const command of [
    ['group', 'publish'],
    ['group', 'supply'],
    ['masters', 'recover', 'status'],
  ])
    expect((await plugin(command)).err).toContain('(NoChain)');
});

test.each([
  [{ ...MEMBERS, chain: 'none' }, 'Only profile: pilot can do without a chain'],
  [{ chain: 'no' }, 'or none for a pilot'],
  [{ chain: null }, 'or none for a pilot'],
  [{ chain: 'none', submitters: MEMBERS.submitters }, 'leave out every allocation'],
])('%j founds no group', async (change, problem) => {
  expect((await found(change)).err).toContain(problem);
});

test('B1: a policy of its own needs a yearly limit, unless it is a demo', async () => {
  const demo = parse(readFileSync('examples/demo/group.yaml', 'utf8')) as { policy: { privacy: object } };
  const under = (privacy: object) => found({ ...MEMBERS, profile: 'simulation', chain: DEVNET, policy: { privacy } });
  const refused = await under({ ...demo.policy.privacy, demo: undefined });
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('The policy states no yearly limit') });
  expect(Object.keys(written())).not.toContain('study/genesis.bin');
  expect(await under(demo.policy.privacy)).toMatchObject({ code: 0 });
});
