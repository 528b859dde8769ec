/** The wait before a payment, and the hash in each error after its signature. The test plays the sender. */
import { expect, test, vi } from 'vitest';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { ScsError } from '../errors.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import { aCluster } from '../testing/surroundings.ts';
import { withHash } from './chain-errors.ts';
import { Ledger } from './ledger.ts';

const NOW_MS = 1_000_000;
const { seed } = testKey('payer');
const DEPOSIT = { name: 'escrow::deposit', args: [1n] } as const;

/** The node is behind by each of these times in turn. */
const aLedger = async (behindMs: readonly number[]) => {
  const replies = behindMs.map((ms) => ({
    body: { chain_id: 4, ledger_version: '1', ledger_timestamp: String((NOW_MS - ms) * 1000) },
  }));
  const { url } = await aCluster({ '': replies });
  const [clock, said] = [skippingClock(NOW_MS), [] as string[]];
  const ledger = new Ledger(`${url}/v1`, { chain: { contract: '0xc' } }, { clock, err: (line) => said.push(line) });
  return { ledger, said, replies, waitedMs: () => clock.now() - NOW_MS };
};

test.each([
  [[0], 0, 0],
  [[1000, 0], 1100, 0],
  [[1001, 50, -1], 1251, 1],
  [[30_000, 1], 30_100, 1],
  [[30_001], 0, 0],
  [[20_000, 9901], 20_100, 1],
])('a node that is behind by %j ms is awaited for %i ms, with %i notes', async (behindMs, ms, notes) => {
  const { ledger, said, replies, waitedMs } = await aLedger(behindMs);
  await ledger.catchUp();
  expect([waitedMs(), said.length, replies]).toEqual([ms, notes, []]);
});

test.each([
  [undefined, 600],
  [{ version: 7n, seconds: 0n }, 0],
])('a call is sent after the wait, unless its reading has a version: %#', async (readAt, ms) => {
  const { ledger, waitedMs } = await aLedger([500, 0]);
  const send = vi.spyOn(ledger.sender, 'send').mockRejectedValue(new Error('refused'));
  expect(await failureOf(() => ledger.call(seed, stub(DEPOSIT), readAt))).not.toContain('by_hash');
  expect([waitedMs(), send.mock.calls[0]![2]?.asOf]).toEqual([ms, readAt?.version]);
});

test.each<[() => object, string]>([
  [() => Promise.reject(new Error('refused')), 'refused'],
  [() => ({ success: false, vm_status: 'Odd status' }), 'Odd status'],
  [() => ({ success: true }), 'TransactionPending: The node says that escrow::deposit took effect'],
])('an error after the signature has the hash: %#', async (outcome, words) => {
  const { ledger } = await aLedger([0]);
  vi.spyOn(ledger.sender, 'send').mockImplementation(async (_account, _call, options) => {
    options!.onSigned!('0xab');
    return stub(outcome());
  });
  expect(await failureOf(() => ledger.call(seed, stub(DEPOSIT)))).toMatch(
    new RegExp(`${words}.*\n.*Before you pay again.*\n  curl URL/transactions/by_hash/0xab\n"success":true`, 's'),
  );
});

test('an error gets the hash once', () => {
  const error = withHash(new ScsError('ChainRefused', 'No.'), '0xab');
  expect(withHash(withHash(error, '0xab'), '0xcd').message.match(/0x\w+/g)).toEqual(['0xab', '0xcd']);
});
