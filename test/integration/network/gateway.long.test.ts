/** K2, K6, P4: publisher, plugin, sponsor and Vault move money once behind the gateway. */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { symphony, type CliRun } from '@scs/cli/testing/cli.ts';
import { Ledger, loadGenesis } from '@scs/client/cluster';
import { Quotas } from '@scs/operator/internal/sponsor/quotas.ts';
import { serveSponsor } from '@scs/operator/internal/sponsor/server.ts';
import { Sponsor } from '@scs/operator/internal/sponsor/sponsor.ts';
import { fromHex, sign } from '@scs/protocol/core';
import { dividendKey, PreparedTransaction, type WalletAction } from '@scs/protocol/economy';
import { chainOf, encodeGenesis, genesisDigest } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { sponsorClient } from '@scs/vault/internal/rights/sponsor-client.ts';
import { aPayingVault } from '@scs/vault/testing/a-paying-vault.ts';
import { Issuer, openRights, rightsManifest, send } from '@scs/vault/testing/a-rights.ts';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { CALM, Gateway, ROUGH, SUBMISSION_FAULTS } from '../../../contracts/devnet/testing/gateway.ts';
import { PACKAGES } from '../../../contracts/packages.ts';
import { compileForRelease, payloadOf } from '../../../contracts/publish.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { aChain, enterpriseTls, SPONSOR } from '../person/chain.ts';

const SEED = Number(process.env['SCS_SEED'] ?? 1);

const succeeded = ({ code }: CliRun): boolean => code === 0;
const aFolder = (): string => {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'scs-gateway-'));
  onTestFinished(() => folder.remove());
  return folder.path;
};

test('group publish sends each of its four transactions once', async () => {
  const devnet = await startDevnet();
  onTestFinished(devnet.stop);
  using gateway = await new Gateway(devnet, SEED).listen();
  gateway.conditions = ROUGH;
  gateway.failSubmissions(['timeout']);
  const home = aFolder();
  const group = (...args: string[]) => symphony(['group', ...args], { environment: { HOME: home } });
  cpSync(join(repository, 'examples/hospitals'), home, { recursive: true });
  const file = join(home, 'group.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace('chain: none', 'chain: { network: devnet }'));
  expect(await group('new', '-f', file, '--out', join(home, 'study'), '--allow', 'ab'.repeat(48))).toSatisfy(succeeded);
  mkdirSync(join(home, 'kit/contracts'), { recursive: true });
  for (const { name } of PACKAGES)
    writeFileSync(join(home, `kit/contracts/${name}.devnet.json`), payloadOf(await compileForRelease(name)));

  for (const run of ['first', 'second'])
    expect(await group('publish', '--release', home, '--chain-url', gateway.url), run).toSatisfy(succeeded);
  const genesis = await loadGenesis(join(home, 'study/genesis.bin'));
  expect(await new Ledger(`${devnet.url}/v1`, genesis).genesis()).toBe(genesisDigest(genesis));
  expect((await devnet.aptos.getAccountInfo({ accountAddress: chainOf(genesis).contract })).sequence_number).toBe('4');
});

test('the plugin deposits once, and says so', async () => {
  const genesis = aGenesis();
  const { devnet, ledger } = await aChain(genesis);
  using gateway = await new Gateway(devnet, SEED).listen();
  const { seed, address } = actorKey('roastery');
  const home = aFolder();
  writeFileSync(join(home, 'genesis.bin'), encodeGenesis(genesis));
  const account = (...args: string[]) =>
    symphony(['account', ...args, '--genesis', join(home, 'genesis.bin'), '--chain-url', gateway.url], {
      environment: { HOME: home, SCS_WALLET_KEY: seed },
    });
  const escrow = async (): Promise<number> => Number((await ledger.view('escrow::account', [address]))[0]) / 1e8;
  const expectDeposit = async (situation: string): Promise<void> => {
    const [before, gasBefore] = [await escrow(), await ledger.gasBalance(address)];
    const { code, err } = await account('deposit', '1');
    expect.soft({ code, moved: (await escrow()) - before }, `${situation}: ${err}`).toEqual({ code: 0, moved: 1 });
    expect.soft(gasBefore - (await ledger.gasBalance(address)), `${situation}: octas`).toBeLessThan(5_000_000n);
  };

  for (const fault of SUBMISSION_FAULTS) {
    gateway.failSubmissions([fault]);
    await expectDeposit(fault);
  }
  gateway.script = (path) =>
    path === '/v1/view' && gateway.asked.includes('/v1/transactions') ? 'timeout' : undefined;
  gateway.asked.length = 0;
  await expectDeposit('the node fails after the deposit');
  gateway.failSubmissions([]);
  gateway.conditions = { ...CALM, lagsMs: [0, 2_000] };
  for (let i = 0; i < 5; i++) {
    await ledger.call(seed, { name: 'escrow::deposit', args: [10n ** 8n] });
    expect.soft(await account(), 'a reading behind a balancer').toSatisfy(succeeded);
  }
  gateway.conditions = ROUGH;
  for (let i = 0; i < 10; i++) await expectDeposit('all faults together');
});

test('a person collects and sends through her Vault, and only what ran counts against her', async () => {
  const [ann, ben] = [testKey('ann'), testKey('ben')];
  const vault = await aPayingVault();
  const { world, folder, store, dividends } = vault;
  const [chain, tls, issuer] = await Promise.all([aChain(world.genesis), enterpriseTls(), Issuer.make()]);
  await vault.join('ann');
  await vault.prove('ann', ann.address);
  await vault.keep('ann');
  await vault.closeEpoch();
  await chain.publish(1n, world.state.map.get(dividendKey(1n))!);
  await chain.fund(SPONSOR.address, 10 ** 9);

  using gateway = await new Gateway(chain.devnet, SEED).listen();
  using quotas = new Quotas(':memory:', { transactionsPerYear: 12, octasPerDay: 10n ** 9n }, Date.now);
  const paying = new Sponsor({
    ledger: new Ledger(gateway.url, world.genesis),
    seed: SPONSOR.seed,
    quotas,
    minimum: 1n,
  });
  const server = await serveSponsor(
    paying,
    { ...tls, vaultsPem: tls.certificatePem },
    { host: '127.0.0.1', port: 0 },
    silent,
  );
  onTestFinished(server.close);
  const sponsor = sponsorClient(`127.0.0.1:${server.port}`, tls, '/no-certificate', silent);
  const rights = await openRights(folder, store, rightsManifest(issuer.jwks), { dividends, sponsor });
  onTestFinished(() => rights.close());
  const headers = { authorization: `Bearer ${await issuer.token({ sub: 'ann' })}` };
  const wallet = async (route = '', body?: object): Promise<unknown> => {
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    return (await send(rights.port, { path: `/v1/wallet${route}`, headers, ...post })).json;
  };
  const tap = async (action: WalletAction): Promise<unknown> => {
    const { message } = PreparedTransaction.parse(await wallet('/prepare', action));
    return wallet('/submit', { publicKey: ann.publicKey, signature: sign(ann.seed, fromHex(message)) });
  };
  const gift = { action: 'send', to: ben.address, amount: '10' } as const;

  gateway.script = (path) => (path === '/v1/transactions' ? 'full mempool' : undefined);
  expect.soft(await tap({ action: 'collect' })).toMatchObject({
    code: 'SponsorAway',
    detail: expect.stringMatching(/Check your balance.*0x\w{64}/),
  });
  expect.soft(await wallet()).toMatchObject({ transactionsLeft: 12 });

  gateway.conditions = ROUGH;
  gateway.failSubmissions(['timeout']);
  expect(await tap({ action: 'collect' })).toHaveProperty('hash');
  for (let i = 0; i < 5; i++) expect(await tap(gift)).toHaveProperty('hash');

  gateway.conditions = CALM;
  gateway.failSubmissions(['lost reply'], 'internal error');
  expect(await tap(gift)).toMatchObject({ code: 'TransactionUnconfirmed', detail: expect.stringMatching(/0x\w{64}/) });
  gateway.failSubmissions([]);
  await expect.poll(() => quotas.unconfirmed(), { timeout: 60_000 }).toEqual([]);

  const [earned = 0n] = await vault.amountsOf(ann.address);
  expect(await chain.symOf(ben.address)).toBe(60n);
  expect(await wallet()).toMatchObject({ balance: String(earned - 60n), collectable: '0', transactionsLeft: 5 });
  expect(quotas.spent()).toBe(10n ** 9n - (await chain.ledger.gasBalance(SPONSOR.address)));
});
