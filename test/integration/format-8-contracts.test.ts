/** Today's plugin gets everybody's money out of the eighth release's contracts (K2, K6). */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ownContractFindings } from '@scs/cli/internal/doctor/contracts.ts';
import { checkContracts } from '@scs/cli/internal/joining/accept-checks.ts';
import type { Invocation } from '@scs/cli/internal/shell/command.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { stub } from '@scs/client/internal/testing/stubs.ts';
import { decodeGenesisFile } from '@scs/protocol/log';
import { actorKey, testKey, type TestKey } from '@scs/protocol/testing/keys.ts';
import type { TestDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { PACKAGES } from '../../contracts/packages.ts';
import { releasedCode, releasedFile, startReleasedDevnet } from '../../contracts/testing/released-devnet.ts';
import { jsonOf, refused } from './plugin/money-output.ts';

const WEEK_SECONDS = 7 * 86_400;

const folder = mkdtempSync(join(tmpdir(), 'scs-format-8-'));
let devnet: TestDevnet;
beforeAll(async () => {
  devnet = await startReleasedDevnet();
});
afterAll(async () => {
  await devnet.stop();
  rmSync(folder, { recursive: true });
});

const pluginOf = async ({ seed, publicKey, address }: TestKey) => {
  const keys = join(folder, address);
  await writeKeyFolder(keys, {
    public: { kind: 'enterprise', name: 'holder', publicKey, address },
    secrets: { 'actor.key': seed },
  });
  const environment = { SCS_GENESIS: releasedFile('genesis.bin'), SCS_KEYS: keys };
  return (...args: string[]) => symphony([...args, '--chain-url', `${devnet.url}/v1`, '-o', 'json'], { environment });
};
const claimOf = (name: string): string[] => ['account', 'claim', '--dividends', releasedFile(`dividends/${name}.json`)];

test('the chain runs the compiled packages, byte for byte', async () => {
  const { address } = testKey('publisher');
  const compiled = PACKAGES.flatMap(({ name }) => releasedCode(name, address).moduleBytecode);
  const published = await devnet.aptos.getAccountModules({ accountAddress: address });
  expect(published.map(({ bytecode }) => bytecode).toSorted()).toEqual(compiled.toSorted());
});

test('K2: a submitter completes its withdrawal after the delay', async () => {
  const roastery = await pluginOf(actorKey('roastery'));
  expect(await jsonOf(roastery('account'))).toMatchObject({ balance: '9900', escrow: '86.2', withdrawing: '30' });
  expect(await refused(roastery('account', 'withdraw'))).toContain('NotRipe');
  devnet.chain.advanceTime(WEEK_SECONDS);
  await jsonOf(roastery('account', 'withdraw'));
  expect(await jsonOf(roastery('account'))).toMatchObject({ balance: '9930', escrow: '56.2', withdrawing: '0' });
});

test.each([
  ['alder', 'enterprise', '40', '1002.918125'],
  ['birch', 'enterprise', undefined, '988.13375'],
  ['cedar', 'master', '60', '1002.918125'],
])('%s claims its rewards, and withdraws stake as %s', async (name, role, unbonded, balance) => {
  const plugin = await pluginOf(actorKey(name));
  await jsonOf(plugin('account', 'claim'));
  if (unbonded) await jsonOf(plugin('account', 'unstake', unbonded, '--role', role));
  devnet.chain.advanceTime(2 * WEEK_SECONDS);
  await jsonOf(plugin('account', 'unstake', '--role', role));
  expect(await jsonOf(plugin('account'))).toMatchObject({ balance, claimable: '0' });
});

test.each([
  ['ann-phone', '0.00008404'],
  ['cem', '0.00003904'],
  ['eli', '0.00003904'],
])("K6: %s claims a dividend with the Vault's proof", async (name, balance) => {
  const plugin = await pluginOf(testKey(name));
  await jsonOf(plugin(...claimOf(name)));
  expect(await jsonOf(plugin('account'))).toMatchObject({ balance });
});

test('K6: a claimed dividend is not paid again', async () => {
  const ben = await pluginOf(testKey('ben'));
  expect(await refused(ben(...claimOf('ben')))).toContain('(NothingToClaim)');
  expect(await jsonOf(ben('account'))).toMatchObject({ balance: '0.00007404', stakes: [{ role: 'producer' }] });
});

test('G7: the released contracts pass the check, and take a deposit', async () => {
  const stranger = await pluginOf(actorKey('stranger'));
  expect(await jsonOf(stranger('account', 'deposit', '1'))).toMatchObject({ account: { escrow: '101' } });
});

test('G7: doctor names what they lack, and join refuses them for another genesis', async () => {
  const genesis = decodeGenesisFile(readFileSync(releasedFile('genesis.bin')));
  const text = (name: string): string | undefined => (name === 'chain-url' ? `${devnet.url}/v1` : undefined);
  const user: Invocation = stub({ text, variable: () => undefined });
  expect(await ownContractFindings(user, genesis)).toMatchObject([
    { mood: 'good' },
    { mood: 'waiting', reason: 'ContractsOutdated' },
  ]);
  await checkContracts(user, genesis);
  await expect(checkContracts(user, { ...genesis, name: 'other' })).rejects.toMatchObject({ code: 'ContractsUnsafe' });
});
