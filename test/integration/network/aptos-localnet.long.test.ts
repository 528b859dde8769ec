/**
 * Publishes the contracts, anchors the blocks of one Task, and settles it, by the plugin's and the
 * masters' own clients. With SCS_TEST_APTOS_LOCALNET it takes the Aptos CLI and its running local
 * network. Otherwise it takes our compiler and devnet, which keeps the test itself working.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { APTOS, buildForAptos } from '@scs/cli/internal/founding/contracts.ts';
import { accountOf } from '@scs/client/cluster';
import { AptosChain } from '@scs/operator/internal/master/settlement/aptos-chain.ts';
import { AptosNode } from '@scs/operator/internal/master/settlement/aptos-node.ts';
import { AptosRegister } from '@scs/operator/internal/master/settlement/aptos-register.ts';
import { AptosSender } from '@scs/operator/internal/master/settlement/aptos-sender.ts';
import { parseSym, sign } from '@scs/protocol/core';
import { batchKey } from '@scs/protocol/economy';
import { chainOf } from '@scs/protocol/governance';
import { anchorMessage, blockDigest } from '@scs/protocol/log';
import { actorKey, masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { call, sdkFor, startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { contractGenesisOf, initializeScs, publishCode, startOrder } from '../../../contracts/initialize.ts';
import { PACKAGES } from '../../../contracts/packages.ts';
import { publishScs } from '../../../contracts/publish.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { repository } from '../../../tools/demo/folders.ts';

const IS_LOCALNET = Boolean(process.env['SCS_TEST_APTOS_LOCALNET']);
const DEPOSIT = parseSym('100');
/** The CLI clones and compiles Aptos' framework. */
const TIME_LIMIT_MS = 20 * 60_000;

const openNetwork = async (): Promise<{ url: string; faucet: string }> => {
  if (IS_LOCALNET) return { url: 'http://127.0.0.1:8080', faucet: 'http://127.0.0.1:8081' };
  const { url, stop } = await startDevnet();
  onTestFinished(stop);
  return { url, faucet: url };
};

const publishWithCli = async (input: Parameters<typeof publishScs>[0]): Promise<void> => {
  const { aptos, publisher } = input;
  const contract = publisher.accountAddress.toStringLong();
  for (const { name } of PACKAGES) {
    const code = await buildForAptos((args) => run('aptos', args), join(repository, 'contracts'), name, contract);
    await publishCode(aptos, publisher, code);
  }
  await initializeScs(input);
  await startOrder(aptos, publisher, { contract, register: contract });
};

const anchorAll = async (register: AptosRegister, { blocks, genesisDigest: genesis }: World): Promise<void> => {
  for (const block of blocks) {
    const { generation, height, parent } = block;
    const expires = (await register.read()).seconds + 60n;
    const statement = {
      register: register.address,
      genesis,
      generation,
      height,
      parent,
      block: blockDigest(block),
      expires,
    };
    const message = anchorMessage('anchor', statement);
    const signatures = [0, 2].map((master) => ({ master, signature: sign(masterKey(master).seed, message) }));
    await register.anchor({ ...statement, signatures });
  }
};

test(
  "G7, N2, P3: a Task's blocks are anchored, and its fee leaves the escrow",
  { timeout: TIME_LIMIT_MS },
  async () => {
    const world = World.ready();
    const { charge = 0n } = world.runTo(world.submit(aTask().asking()), 'completed');
    const { contract, chainId } = chainOf(world.genesis);
    const keys = { publisher: testKey('publisher'), master: testKey('reward 0'), analyst: actorKey('roastery') };
    const { url, faucet } = await openNetwork();
    const aptos = sdkFor(url);
    Object.assign(aptos.config, { faucet });
    for (const { address } of Object.values(keys))
      await aptos.fundAccount({ accountAddress: address, amount: 100e8, options: { waitForIndexer: false } });
    const publish = IS_LOCALNET ? publishWithCli : publishScs;
    await publish({ aptos, publisher: accountOf(keys.publisher.seed), genesis: contractGenesisOf(world.genesis) });
    await call(aptos, accountOf(keys.analyst.seed), {
      function: `${contract}::escrow::deposit`,
      functionArguments: [DEPOSIT],
    });

    const node = new AptosNode({ url: `${url}/v1`, chainId });
    const sender = new AptosSender(node, { gasKey: keys.master.seed });
    const register = new AptosRegister({ node, sender, address: contract, genesis: world.genesisDigest });
    await anchorAll(register, world);
    expect((await register.read()).head?.height).toBe(world.height);

    const chain = new AptosChain(node, sender, { contract, genesis: world.genesisDigest });
    await chain.settle({ leaf: certifiedLeaf(world, batchKey(1n)) });
    const [balance] = await aptos.view({
      payload: { function: `${contract}::escrow::account`, functionArguments: [keys.analyst.address] },
    });
    expect(charge).toBeGreaterThan(0n);
    expect(balance).toBe(String(DEPOSIT - charge));
  },
);

test.each([
  ['.github/workflows/ci.yml', `APTOS_CLI: ${APTOS.cli}`],
  ['docs/operate/install-full.md', `CLI ${APTOS.cli}`],
  ['docs/reference/group.md', `CLI ${APTOS.cli}`],
  ['docs/reference/contracts.md', APTOS.framework],
])('%s names %s, as the plugin does', (file, pin) => {
  expect(readFileSync(join(repository, file), 'utf8')).toContain(pin);
});
