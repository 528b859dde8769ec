/** K5, K6: the sponsor's program, as its image has it, against the contracts in the Move VM. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pinnedHttps } from '@scs/proto';
import { fromHex, sign } from '@scs/protocol/core';
import { dividendProofsJson, encodeDividendRoot, type DividendClaim, type WalletAction } from '@scs/protocol/economy';
import { encodeGenesis } from '@scs/protocol/governance';
import { dividendTree } from '@scs/protocol/testing/economy/dividend-tree.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import { errorCode, httpRequest } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { sponsorClient } from '@scs/vault/internal/rights/sponsor-client.ts';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { expect, onTestFinished, test } from 'vitest';
import { advanceTime } from '../../../contracts/devnet/testing/devnet.ts';
import { bundleProgram } from '../../../tools/images/oci/build-image.ts';
import { imageSpec } from '../../../tools/images/specs.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { aChain, enterpriseTls, SPONSOR } from './chain.ts';

const ANN = testKey('ann');
const BEN = testKey('ben');

test('K5, K6: it pays for collecting, staking and sending, within quotas that outlast a kill', async () => {
  const genesis = aGenesis();
  const [chain, tls, { folder, remove }] = await Promise.all([aChain(genesis), enterpriseTls(), aFolder()]);
  onTestFinished(remove);
  const files = {
    'main.mjs': await bundleProgram(await imageSpec('scs-signer')),
    'genesis.bin': encodeGenesis(genesis),
    'actor.key': SPONSOR.seed,
    'tls.crt': tls.certificatePem,
    'tls.key': tls.keyPem,
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
  const logged: string[] = [];
  // The Vault runs throughout, and finds the sponsor's certificate here once that exists.
  const own = join(folder, 'own');
  const start = async (limits: object = {}) => {
    const env = {
      SCS_GENESIS: join(folder, 'genesis.bin'),
      SCS_KEYS: folder,
      SCS_TLS: folder,
      SCS_DATA: folder,
      SCS_CHAIN_URL: `${chain.url}/v1`,
      SCS_MINIMUM_SYM: '0.00001',
      SCS_APT_PER_DAY: '5',
      SCS_TRANSACTIONS_PER_YEAR: '5',
      SCS_PORT: '0',
      SCS_HEALTH_PORT: '0',
      ...limits,
    };
    const child = spawn(process.execPath, [join(folder, 'main.mjs'), 'sponsor'], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const exited = once(child, 'exit');
    const kill = async () => {
      child.kill('SIGKILL');
      await exited;
    };
    onTestFinished(kill);
    const lines = createInterface(child.stdout).on('line', (line) => logged.push(line));
    const [first] = (await Promise.race([once(lines, 'line'), exited])) as [string];
    expect(first).toContain('serving');
    const address = `127.0.0.1:${(JSON.parse(first) as { port: number }).port}`;
    return { address, kill, call: sponsorClient(address, tls, own, silent) };
  };
  let sponsor = await start();

  const person = digestOf('ann');
  const claims: DividendClaim[] = [];
  const owner = () => ({ person, proofs: dividendProofsJson({ account: ANN.address, claims }), requiredStake: '600' });
  const earn = async (amount: bigint, least = 0n) => {
    const number = BigInt(claims.length + 1);
    const tree = dividendTree(number, [{ account: ANN.address, amount }], { least, since: 1n, expiresAt: 2n ** 33n });
    claims.push(tree.claim(0));
    expect(await sponsor.call('wallet', owner())).toMatchObject({ unpublished: String(amount) });
    await chain.publish(number, encodeDividendRoot(tree.root));
  };
  const transact = async (asked: WalletAction, { seed, publicKey } = ANN) => {
    const { message } = await sponsor.call('prepare', { ...owner(), asked });
    const signed = { person, publicKey, signature: sign(seed, fromHex(message)) };
    await sponsor.call('submit', signed);
    return signed;
  };
  const refusalOf = (attempt: Promise<unknown>) => attempt.then(() => 'none', errorCode);
  const collect = { action: 'collect' } as const;
  const send = (amount: string) => transact({ action: 'send', to: BEN.address, amount });

  await earn(999n);
  expect(await refusalOf(transact(collect))).toBe('BelowSponsorMinimum');
  await earn(4000n, 600n);
  expect(await sponsor.call('wallet', owner())).toMatchObject({ collectable: '2999', withheld: '2000', balance: '0' });
  expect(await refusalOf(transact(collect))).toBe('SponsorExhausted');
  await chain.fund(SPONSOR.address, 10 ** 8);
  for (const wrong of [BEN, { ...ANN, seed: BEN.seed }])
    expect(await refusalOf(transact(collect, wrong))).toBe('TransactionRefused');
  expect(await refusalOf(sponsor.call('submit', await transact(collect)))).toBe('TransactionRefused');
  expect(await chain.symOf(ANN.address)).toBe(2999n);

  await transact({ action: 'stake' });
  expect(await refusalOf(transact({ action: 'stake' }))).toBe('TransactionRefused');
  expect(await sponsor.call('wallet', owner())).toMatchObject({
    collectable: '0',
    balance: '2399',
    staked: '600',
    transactionsLeft: 3,
  });
  await transact({ action: 'unstake' });
  expect(await refusalOf(transact({ action: 'withdraw' }))).toBe('TransactionRefused');
  expect((await sponsor.call('wallet', owner())).unstaking).toMatchObject({ amount: '600', isReady: false });
  await advanceTime(chain.url, Number((await chain.ledger.view('staking::unbond_seconds', []))[0]));
  await transact({ action: 'withdraw' });
  expect([await refusalOf(send('999')), await refusalOf(send('3000'))]).toEqual([
    'BelowSponsorMinimum',
    'TransactionRefused',
  ]);
  await send('1000');

  await sponsor.kill();
  sponsor = await start();
  expect(await refusalOf(send('1000'))).toBe('SponsorQuotaUsed');
  await sponsor.kill();
  const spent = 10 ** 8 - Number(await chain.ledger.gasBalance(SPONSOR.address));
  const warnings = (): number => logged.filter((line) => line.includes("has the enterprise's TLS key")).length;
  const warned = warnings();
  expect(warned).toBeGreaterThan(0);

  // The sponsor moves to a certificate of its own, made as the manual says.
  const manual = await readFile(join(repository, 'docs/operate/sponsor.md'), 'utf8');
  await mkdir(join(folder, 'keys/producer-sponsor'), { recursive: true });
  execFileSync('sh', ['-c', /^openssl req.*\\\n.*/m.exec(manual)![0]], { cwd: folder, stdio: 'ignore' });
  const made = join(folder, 'keys/producer-sponsor');
  sponsor = await start({
    SCS_TLS: made,
    SCS_VAULTS_TLS: folder,
    SCS_TRANSACTIONS_PER_YEAR: '6',
    SCS_APT_PER_DAY: (spent / 10 ** 8).toFixed(8),
  });
  expect(await refusalOf(send('1000'))).toBe('SponsorAway');
  await cp(join(made, 'tls.crt'), join(own, 'tls.crt'));
  expect(await refusalOf(send('1000'))).toBe('SponsorExhausted');
  expect(await Promise.all([ANN, BEN].map(({ address }) => chain.symOf(address)))).toEqual([1999n, 1000n]);
  expect(await chain.ledger.gasBalance(ANN.address)).toBe(0n);
  expect(logged.join()).not.toMatch(new RegExp(`${ANN.address}|${person}`));

  expect(warnings()).toBe(warned);

  // Each side accepts only the other's certificate.
  const other = pinnedHttps(await enterpriseTls(), [tls.certificatePem]).client;
  const url = `https://${sponsor.address}/wallet`;
  await expect(httpRequest(url, other)).rejects.toThrow('certificate');
  for (const identity of [other, {}])
    expect((await httpRequest(url, { ...identity, rejectUnauthorized: false })).resume().statusCode).toBe(403);
});
