import { expect, test } from 'vitest';
import { escrowTransactionOf, movementsOf } from './escrow-movements.ts';

const [CONTRACT, HER] = [`0x${'c'.padStart(64, '0')}`, `0x${'a'.padStart(64, '0')}`];
const event = (name: string, data: object, publisher = '0xc') => ({ type: `${publisher}::${name}`, data });
const charged = (account: string, taken: string, advanced = '0') =>
  event('escrow::Charged', { account, taken, advanced });
const settled = (number: string) => event('settlement::BatchSettled', { number, task_count: '1' });
const transactionOf = (events?: object[]) =>
  escrowTransactionOf({ version: '9', hash: `0x${'1'.repeat(64)}`, timestamp: '5000000', events }, CONTRACT, HER);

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

test('a malformed event is an error, and not a missing entry', () => {
  expect(() => transactionOf([charged('0xa', '-1')])).toThrow('malformed transaction');
});

test.each([
  [{ balance: 0n, debt: 0n }, [{ kind: 'write-off', balance: 0n, debt: -7n }]],
  [{ balance: 2n, debt: 7n }, [{ kind: 'unexplained', balance: 2n, debt: 0n }]],
  [{ balance: 0n, debt: 7n }, []],
])('a debt of 7 that becomes %o without an event', (after, movements) => {
  expect(movementsOf(transactionOf(), { balance: 0n, debt: 7n }, after)).toMatchObject(movements);
});
