/** A node behind a provider's gateway: keys and rate limits (rule P4). */
import { expect, onTestFinished, test } from 'vitest';
import { AptosFullnode, rateLimitedReply } from '@scs/proto/testing/aptos-fullnode.ts';
import { aptosChain } from './testing/aptos-chain.ts';
import { apiKeyOf, AptosNode } from './aptos-node.ts';
import { batchOf, certifiedBatch, contractGenesis } from './testing/chain-contract.ts';

test('P4: a master sends its key with each request, and none at all until Retry-After has passed', async () => {
  const contracts = { contract: `0x${'0c'.repeat(32)}`, genesis: contractGenesis };
  const node = new AptosFullnode(contracts);
  const batch = batchOf(1n, [[`0x${'1'.repeat(64)}`, 5n]]);
  onTestFinished(() => node.stop());
  node.roots = [batch.tasksRoot];
  node.refusals = [rateLimitedReply('20')];
  let now = 0;
  const clock = { now: () => now, sleep: () => Promise.reject(new Error('a master comes again by itself')) };
  const chain = aptosChain({
    ...contracts,
    url: await node.start(),
    chainId: 4,
    gasKey: '1'.repeat(64),
    apiKey: 'a-key',
    clock,
  });
  const settle = () => chain.settle({ leaf: certifiedBatch(batch) });

  await expect(settle()).rejects.toMatchObject({ transient: true });
  const asked = node.asked.length;
  now = 19_999;
  await expect(settle()).rejects.toMatchObject({
    transient: true,
    message: expect.stringContaining('a pause of 1 s') as unknown,
  });
  expect(node.asked).toHaveLength(asked);
  now = 20_000;
  await settle();
  expect([node.committed.length, [...node.authorizations]]).toEqual([1, ['Bearer a-key']]);
});

test.each([
  [undefined, 'https://b.example/v1', [undefined, undefined]],
  ['a\n', 'https://a.example/second/v1', ['a', 'a']],
  ['a\n', 'https://b.example/v1', ['a', undefined]],
  ['a', 'http://a.example/v1', ['a', undefined]],
  ['a,b', 'https://b.example/v1', ['a', 'b']],
  ['a,', 'https://a.example/second/v1', ['a', undefined]],
  [',b', 'https://b.example/v1', [undefined, 'b']],
])('the keys %j go to a.example and %s as %j', (keys, second, expected) =>
  expect([0, 1].map((node) => apiKeyOf(keys, ['https://a.example/v1', second], node).apiKey)).toEqual(expected),
);

test('a key that no header can hold is not repeated in the error, which is logged', async () => {
  const node = new AptosFullnode({ contract: `0x${'0c'.repeat(32)}`, genesis: contractGenesis });
  onTestFinished(() => node.stop());
  const asking = new AptosNode({ url: await node.start(), chainId: 4, apiKey: 'secret-one\nsecret-two' });
  const said = await asking.ledger().catch(String);
  expect(said).not.toContain('secret');
  expect(said).toContain('a line break');
});
