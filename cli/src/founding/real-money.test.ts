/** G7: mainnet takes only a group that can hold money. Each refusal's advice is followed. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { loadGenesis } from '@scs/client/cluster';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { parseSym } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { symphony } from '../testing/cli.ts';

const SEATS = [0, 1, 2];
const CHAIN = {
  network: 'mainnet',
  urls: SEATS.map((seat) => `https://node-${seat}.example/v1`),
  holders: [{ address: `0x${'aa'.repeat(32)}`, allocation: 100_000 }],
};
const GROUP = {
  name: 'partners',
  profile: 'hardware',
  enclave: { roots: ['ark.pem'] },
  catalogue: join(import.meta.dirname, '../../../examples/hospitals/tables.yaml'),
  policy: { privacy: 'production' },
  chain: CHAIN,
  time: '2026-01-01T00:00:00Z',
  homes: SEATS.map((seat) => ({ masters: [seat], namespaces: [`home-${seat}`] })),
  addresses: SEATS.map((seat) => `master-${seat}.example:443`),
};
const ONE_OPERATOR = { homes: undefined, addresses: undefined };
const SIMULATED = { profile: 'simulation', enclave: undefined };
const withStakes = (stakes: object) => ({ policy: { privacy: 'production', economy: { stakes } } });
const ROOT = testChip('c1'.repeat(64), 0n).root;

let root: string;
const at = (path: string): string => join(root, path);
const group = (...args: string[]) => symphony(['group', ...args], { environment: { HOME: root } });
const found = (change: object = {}, operator = '0') => {
  writeFileSync(at('group.yaml'), stringify({ ...GROUP, ...change }));
  return group('new', '-f', at('group.yaml'), '--out', at(operator), `--allow=${'ab'.repeat(48)}`);
};
const refusal = (problem: string) => ({ code: 1, err: expect.stringMatching(`${problem}[^]*UnfitForMoney`) });

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'scs-money-'));
  writeFileSync(at('ark.pem'), ROOT);
  for (const seat of SEATS) await group('keygen', at(`${seat}`), `--seat=${seat}`, `--public=${at('public')}`);
});
afterEach(() => rmSync(root, { recursive: true }));

test.each([
  ['production', '500', '50'],
  ['consumer', '3000', '150'],
])('three operators with enclaves found a group, and the preset %s has its stakes', async (privacy, ...stakes) => {
  const { code, out } = await found({ policy: { privacy } });
  expect([code, out]).toEqual([0, expect.not.stringContaining('rehearsal')]);
  const [enterprise, master] = stakes.map((amount) => parseSym(amount));
  const { policy } = await loadGenesis(at('0/genesis.bin'));
  expect(policy.economy?.stakes).toEqual({ enterprise, master, producer: 0n });
});

test.each([
  ['One administrator would hold two masters', ONE_OPERATOR, 'alone'],
  ['would hold two masters', { homes: [{ masters: [0, 1], namespaces: ['north'] }, GROUP.homes[2]] }, '2'],
  ['Simulated enclaves', SIMULATED, '0'],
  ['economy.stakes.enterprise', withStakes({ enterprise: 0 }), '0'],
  ['economy.stakes.master', withStakes({ master: 0 }), '0'],
  ['chain.escrowDelay above 220 minutes', { chain: { ...CHAIN, escrowDelay: '220m' } }, '0'],
])('"%s" stops a founding on mainnet, and a rehearsal on testnet says so', async (problem, change, operator) => {
  expect(await found(change, operator)).toMatchObject(refusal(problem));
  expect(existsSync(at(`${operator}/genesis.bin`))).toBe(false);
  const chain = { ...('chain' in change ? change.chain : CHAIN), network: 'testnet' };
  const rehearsal = expect.stringMatching(`^[^]*rehearsal +on Aptos' testnet[^]*Mainnet would refuse[^]*${problem}`);
  expect(await found({ ...change, chain }, operator)).toMatchObject({ code: 0, out: rehearsal });
});

test('a folder with two recovery keys founds nothing until one has left it', async () => {
  cpSync(at('2/keys/recovery-2'), at('0/keys/recovery-2'), { recursive: true });
  expect(await found()).toMatchObject(refusal('2 recovery keys are on this machine'));
  rmSync(at('0/keys/recovery-2/recovery.key'));
  expect((await found()).code).toBe(0);
});

test('the long form refuses the same, and takes public files', async () => {
  const example = readFileSync(join(import.meta.dirname, '../../../examples/production/genesis.yaml'), 'utf8')
    .replaceAll(/^(enterprises|submitters):\n( {2}.*\n)+/gm, '')
    .replace('catalogue.yaml', GROUP.catalogue)
    .replace('keys/publisher', '0/keys/publisher');
  const build = (keys: string) => {
    writeFileSync(at('genesis.yaml'), example.replaceAll(/keys\/(master|recovery)-(\d)/g, keys));
    return group('genesis', 'build', '-f', at('genesis.yaml'), '--out', at('bin'), '--measurement', 'ab'.repeat(48));
  };
  expect(await build('$2/keys/$1-$2')).toMatchObject(refusal("3 masters' keys are on this machine"));
  expect((await build('public/seat-$2.json')).code).toBe(0);
});

test('an unfit genesis from elsewhere is not published on mainnet', async () => {
  await found({ ...SIMULATED, chain: { ...CHAIN, network: 'testnet' } });
  const genesis = await loadGenesis(at('0/genesis.bin'));
  writeFileSync(at('0/genesis.bin'), encodeGenesis({ ...genesis, chain: { ...genesis.chain!, chainId: 1 } }));
  await using node = await testApiServer((path) =>
    path.includes('/accounts/')
      ? { status: 404, body: { error_code: 'module_not_found', message: '' } }
      : { body: { chain_id: 1, ledger_version: '1', ledger_timestamp: '1' } },
  );
  expect(await group('publish', '--chain-url', `${node.url}/v1`)).toMatchObject(refusal('Simulated enclaves'));
});

test('a pilot has no money, so one operator may order it on mainnet', async () => {
  const pilot = { profile: 'pilot', enclave: undefined, policy: { privacy: 'study' } };
  const chain = { ...CHAIN, holders: undefined };
  expect(await found({ ...pilot, ...ONE_OPERATOR, chain }, 'alone')).toMatchObject({ code: 0, err: '' });
});
