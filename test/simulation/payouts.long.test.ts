/** Payout periods through the masters' rules, a Vault and the Move VM (rule K6). */
import { expect, test } from 'vitest';
import { fromHex, parseSym } from '@scs/protocol/core';
import { batchKey, decodeBatch, decodeDividendRoot, dividendKey, packClaims } from '@scs/protocol/economy';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { removeCommand } from '@scs/protocol/testing/statements.ts';
import { OURS } from '@scs/vault/testing/a-group.ts';
import { aPayingVault, CAP, EPOCH_POT, SHARE } from '@scs/vault/testing/a-paying-vault.ts';
import { freshContracts } from '../../contracts/testing/fresh-contracts.ts';

const votes = { generation: 0, height: 1, masters: [0, 1] };
const { address } = testKey('ann');

test('three periods, and a fourth that the Vault closes by leaving, take one claim', { timeout: 300_000 }, async () => {
  const { join, prove, keep, closeEpoch, world, dividends } = await aPayingVault({ payoutEpochs: 3 });
  await join('ann');
  await prove('ann', address);
  for (let epoch = 0; epoch < 11; epoch++) {
    await keep('ann');
    await closeEpoch();
  }
  world.block(removeCommand(world, OURS));
  await dividends.runOnce();
  const { claims } = await dividends.earnedBy(address);
  expect(claims.map(({ amount }) => amount)).toEqual([2n, 3n, 3n, 3n].map((epochs) => epochs * (SHARE + CAP)));
  expect(packClaims(claims)).toHaveLength(1);

  await using vm = await freshContracts(world.address('roastery'), parseSym('100'), address);
  const must = (operation: Parameters<typeof vm.step>[0]): void => expect(vm.step(operation)).toBeUndefined();
  must({ kind: 'deposit', who: 0, amount: parseSym('100') });
  for (let number = 1n; number < world.state.must('meta').nextBatch; number++)
    must({ kind: 'settle', votes, batch: decodeBatch(world.state.map.get(batchKey(number))!) });
  for (const { number } of claims)
    must({ kind: 'publish_root', votes, root: decodeDividendRoot(world.state.map.get(dividendKey(number))!) });
  // The two other Vaults each give 3,000 to an epoch's rewards.
  expect(vm.view('dividends', 'promised')).toEqual([11n * (EPOCH_POT + 6_000n)]);
  must({ kind: 'claim_dividends', who: 1, claims });
  expect(vm.view('sym', 'balance', fromHex(address.slice(2)))).toEqual([11n * (SHARE + CAP)]);

  must({ kind: 'wait', seconds: 366 * 86_400 });
  for (const { number } of claims) must({ kind: 'roll_over', who: 0, number });
  expect(vm.view('dividends', 'promised')).toEqual([0n]);
  expect(vm.view('treasury', 'totals')[1]).toBe(11n * (3n * EPOCH_POT - SHARE - CAP));
});
