/**
 * G7: `group publish` on a chain with testnet's id. The Aptos CLI is a fake that hands over our own
 * compiler's code. The demo publishes on the devnet.
 */
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { APTOS } from '@scs/cli/internal/founding/contracts.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { Ledger, loadGenesis } from '@scs/client/cluster';
import { chainOf, genesisDigest } from '@scs/protocol/governance';
import { startDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { CALM, Gateway } from '../../contracts/devnet/testing/gateway.ts';
import { PACKAGES } from '../../contracts/packages.ts';
import { compileForRelease, payloadOf } from '../../contracts/publish.ts';
import { repository } from '../../tools/demo/folders.ts';
import { FAKE_CLI } from './network/fake-aptos-cli.ts';

test('both packages are built before one account pays for all, and an interrupted run goes on', async () => {
  const chain = await startDevnet({ chainId: 2 });
  onTestFinished(() => chain.stop());
  using home = mkdtempDisposableSync(join(tmpdir(), 'scs-publishing-'));
  const at = (path: string): string => join(home.path, path);
  const environment = { HOME: home.path, PATH: `${home.path}:/usr/bin:/bin` };
  const url = `${chain.url}/v1`;
  const publish = (node = url) =>
    symphony(['group', 'publish', '--release', home.path, '--chain-url', node], { environment });

  cpSync(join(repository, 'examples/hospitals'), home.path, { recursive: true });
  const example = readFileSync(at('group.yaml'), 'utf8');
  writeFileSync(
    at('group.yaml'),
    example.replace('chain: none', `chain: ${JSON.stringify({ network: 'testnet', urls: [url, url, url] })}`),
  );
  await symphony(['group', 'new', '-f', at('group.yaml'), '--out', at('study'), '--allow', 'ab'.repeat(48)], {
    environment,
  });
  const genesis = await loadGenesis(at('study/genesis.bin'));
  writeFileSync(at('aptos'), FAKE_CLI, { mode: 0o755 });
  for (const { name } of PACKAGES)
    cpSync(join(repository, 'contracts', name), at(`kit/contracts/${name}`), { recursive: true });
  for (const { name } of PACKAGES) {
    expect((await publish()).err).toContain("Unpack the release's kit");
    writeFileSync(at(`kit/contracts/${name}.devnet.json`), payloadOf(await compileForRelease(name)));
  }
  expect((await publish()).err).toContain(`Send 16 APT to the publisher, ${chainOf(genesis).contract}`);

  await chain.aptos.fundAccount({
    accountAddress: chainOf(genesis).contract,
    amount: 16e8,
    options: { waitForIndexer: false },
  });
  // The chain refuses the second package, which leaves the run half done.
  const order = at('kit/contracts/order.devnet.json');
  const whole = readFileSync(order, 'utf8');
  writeFileSync(order, whole.replace('0xa11ceb0b', '0x00000000'));
  expect(await publish()).toMatchObject({ code: 1 });
  writeFileSync(order, whole);

  // A node passes the first master's APT on, and reports a failure.
  using gateway = await new Gateway(chain).listen();
  gateway.script = () => {
    // One transaction publishes, and two initialise.
    const isFunding = gateway.asked.filter((path) => path === '/v1/transactions').length > 3;
    gateway.conditions = { ...CALM, lying: isFunding ? 1 : 0, lies: ['invalid'] };
    return undefined;
  };
  const lied = await publish(gateway.url);
  expect(lied.err).toContain(
    `Building the package order with aptos ${APTOS.cli} ...\nPublishing the package order ...`,
  );
  expect(lied).toMatchObject({ code: 1, err: expect.stringMatching(/curl URL\/transactions\/by_hash\/0x\w{64}/) });
  expect(await publish()).toMatchObject({ code: 0, err: '' });
  expect(await publish()).toMatchObject({ code: 0, err: '' });

  const ledger = new Ledger(url, genesis);
  expect(await ledger.genesis()).toBe(genesisDigest(genesis));
  for (const { rewardAddress } of genesis.masters) expect(await ledger.gasBalance(rewardAddress)).toBe(500_000_000n);
});
