import { expect, test } from 'vitest';
import { failureOf } from '../testing/stubs.ts';
import { escrowTransactionOf, movementsOf } from './escrow-movements.ts';

const [CONTRACT, HER] = [`0x${'c'.padStart(64, '0')}`, `0x${'a'.padStart(64, '0')}`];
const event = (name: string, data: object, publisher = '0xc') => ({ type: `${publisher}::${name}`, data });
const charged = (account: string, taken: string, advanced = '0') =>
  event('escrow::Charged', { account, taken, advanced });
const settled = (number: string) => event('settlement::BatchSettled', { number, task_count: '1' });
const HASH = `0x${'1'.repeat(64)}`;
const transactionOf = (events?: object[], more = {}) =>
  escrowTransactionOf({ version: '9', hash: HASH, timestamp: '5000000', events, ...more }, CONTRACT, HER);

test('a script that settles several batches gives each its own charge', () => {
  const events = [charged('0xa', '3', '4'), charged('0xb', '9'), settled('1'), charged('0xb', '9'), settled('2')];
  expect(transactionOf(events).movements).toMatchObject([
    { batch: { number: 1n }, balance: -3n, debt: 4n, seconds: 5n },
    { batch: { number: 2n }, balance: 0n, debt: 0n },
  ]);
});

test("a deposit of another account, or into another publisher's escrow, moves nothing", () => {
  const deposit = (account: string, publisher?: string) =>
    event('escrow::Deposited', { account, amount: '5', repaid: '0' }, publisher);
  expect(transactionOf([deposit('0xb'), deposit('0xa', '0xd')]).movements).toEqual([]);
});

test('a deposit repays a debt first, and only her own withdrawal counts', () => {
  const events = [
    event('escrow::Deposited', { account: '0xa', amount: '50', repaid: '20' }),
    event('escrow::WithdrawalRequested', { account: '0xa', amount: '7' }),
    event('escrow::Withdrawn', { account: '0xb', amount: '6' }),
    event('escrow::Withdrawn', { account: '0xa', amount: '7' }),
  ];
  const place = { version: 9n, hash: HASH, seconds: 5n };
  expect(transactionOf(events).movements).toEqual([
    { ...place, kind: 'deposit', balance: 30n, debt: -20n },
    { ...place, kind: 'withdrawal', balance: -7n, debt: 0n },
  ]);
});

test.each([
  { events: [charged('0xa', '-1')] },
  { events: [charged('0xa', '1.5')] },
  { events: [{ data: {} }] },
  { hash: `${HASH}1` },
  { hash: ` ${HASH}` },
  { version: '1'.repeat(21) },
])('%j is an error, and not a missing entry', async (malformed) =>
  expect(await failureOf(() => transactionOf([], malformed))).toBe(
    "ChainMalformed: The chain's node answered with a malformed transaction.",
  ),
);

test.each([
  [{ balance: 0n, debt: 0n }, [{ kind: 'write-off', balance: 0n, debt: -7n }]],
  [{ balance: 2n, debt: 7n }, [{ kind: 'unexplained', balance: 2n, debt: 0n }]],
  [{ balance: 2n, debt: 0n }, [{ kind: 'unexplained', balance: 2n, debt: -7n }]],
  [{ balance: 0n, debt: 3n }, [{ kind: 'unexplained', balance: 0n, debt: -4n }]],
  [{ balance: 0n, debt: 7n }, []],
])('a debt of 7 that becomes %o without an event', (after, movements) => {
  expect(movementsOf(transactionOf(), { balance: 0n, debt: 7n }, after)).toMatchObject(movements);
});
