/** The ledger's reading of a node's answers. The SDK's binary requests are played. */
import { expect, test, vi } from 'vitest';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import { aCluster } from '../testing/surroundings.ts';
import { readBond } from './bond.ts';
import { Ledger, parseChainInteger } from './ledger.ts';

const { seed, address } = testKey('payer');
const CALL = { name: 'escrow::deposit', args: [5n] };
const DONE = {
  type: 'user_transaction',
  hash: '0xaa',
  version: '12',
  success: true,
  gas_used: '100',
  gas_unit_price: '7',
  max_gas_amount: '1000',
  events: [],
  vm_status: 'Out of gas',
};

const aLedger = async (chainId = 4, signal = new AbortController().signal) => {
  const { url } = await aCluster({
    '/0xaa': { body: DONE },
    '/0xbb': { body: { type: 'pending_transaction' } },
    '/0xcc': { status: 404, body: {} },
    '/0xdd': { status: 400, body: {} },
    '': { body: { chain_id: 4, ledger_version: '77', ledger_timestamp: '9999999' } },
  });
  const ledger = new Ledger(`${url}/v1`, { chain: { contract: '0xc', chainId } }, { signal });
  const { aptos } = ledger;
  vi.spyOn(aptos, 'getGasPriceEstimation').mockResolvedValue({ gas_estimate: 10 });
  return {
    ledger,
    view: vi.spyOn(aptos, 'view'),
    balance: vi.spyOn(aptos, 'getBalance'),
    build: vi.spyOn(aptos.transaction.build, 'simple').mockImplementation(async (given) => stub({ ...given })),
    simulate: vi.spyOn(aptos.transaction.simulate, 'simple').mockResolvedValue([stub(DONE)]),
    submit: vi.spyOn(aptos, 'signAndSubmitTransaction').mockResolvedValue(stub({ hash: '0xaa' })),
    wait: vi.spyOn(aptos, 'waitForTransaction').mockResolvedValue(stub({ ...DONE, gas_used: '110' })),
  };
};

test('a node must serve the chain of the genesis', async () => {
  expect(await (await aLedger()).ledger.check()).toEqual({ version: 77n, seconds: 9n });
  await expect((await aLedger(5)).ledger.check()).rejects.toMatchObject({ code: 'WrongChain' });
});

test.each([
  [0n, false],
  [1n, true],
  [2n, true],
  [3n, false],
])('after two batches, the chain has number %s: %s', async (number, exists) => {
  const { ledger, view } = await aLedger();
  const views: Record<string, string[]> = {
    '0xc::settlement::next_number()': ['3'],
    [`0xc::settlement::batch(${number})`]: ['0xab', '4', '9'],
    '0xc::committee::genesis()': ['0xef'],
  };
  view.mockImplementation(
    async ({ payload }) => views[`${payload.function}(${(payload.functionArguments as bigint[]).join()})`]!,
  );
  expect(await ledger.batch(number)).toEqual(exists ? { tasksRoot: 'ab', taskCount: 4n, epoch: 9n } : undefined);
  expect(await ledger.genesis()).toBe('ef');
});

test('a bond is read at the given version', async () => {
  const { ledger, view } = await aLedger();
  view.mockResolvedValue(['1', '2', '3', '4', '5', true]);
  expect(await readBond(ledger, 2, address, { version: 77n, seconds: 0n })).toEqual({
    bonded: 1n,
    since: 2n,
    unbonding: 3n,
    ripensAt: 4n,
    offences: 5n,
    expelled: true,
  });
  expect(view).toHaveBeenCalledWith({
    payload: { function: '0xc::staking::bond', functionArguments: [2, address] },
    options: { ledgerVersion: 77n },
  });
});

test('only an executed transaction is known', async () => {
  const { ledger } = await aLedger();
  expect(await Promise.all(['0xaa', '0xbb', '0xcc'].map((hash) => ledger.transaction(hash)))).toEqual([
    { success: true, version: '12' },
    undefined,
    undefined,
  ]);
  await expect(ledger.transaction('0xdd')).rejects.toThrow('transaction 0xdd');
});

test.each([
  ['151', 150],
  ['149', 149],
])('an account that can pay %s units of gas allows %i for a call of 100', async (most, maxGasAmount) => {
  const { ledger, simulate, submit, wait } = await aLedger();
  simulate.mockResolvedValue([stub({ ...DONE, max_gas_amount: most })]);
  expect(await ledger.call(seed, CALL)).toEqual({
    call: CALL.name,
    hash: '0xaa',
    gasUnits: 110n,
    gasPrice: 7n,
    happenings: [],
  });
  expect(simulate.mock.lastCall![0].options).toEqual({ estimateGasUnitPrice: true, estimateMaxGasAmount: true });
  expect(submit.mock.lastCall![0].transaction).toMatchObject({
    data: { function: '0xc::escrow::deposit', functionArguments: [5n], typeArguments: [] },
    options: { maxGasAmount, gasUnitPrice: 7 },
  });
  expect(wait).toHaveBeenCalledWith({ transactionHash: '0xaa', options: { checkSuccess: false } });
});

test('neither a simulation nor a call that would fail is submitted', async () => {
  const { ledger, simulate, submit } = await aLedger();
  expect(await ledger.simulate(seed, CALL)).toMatchObject({ hash: undefined, gasUnits: 100n });
  simulate.mockResolvedValueOnce([]).mockResolvedValueOnce([stub({ ...DONE, success: false })]);
  await expect(ledger.call(seed, CALL)).rejects.toMatchObject({ code: 'ChainMalformed' });
  await expect(ledger.call(seed, CALL)).rejects.toThrow(address);
  expect(submit).not.toHaveBeenCalled();
});

test.each([
  [{ type: 'block_metadata_transaction' }, 'ChainMalformed'],
  [{ success: false, vm_status: 'BROKEN' }, 'BROKEN'],
])('a call that lands as %j fails', async (change, failure) => {
  const { ledger, wait } = await aLedger();
  wait.mockResolvedValue(stub({ ...DONE, ...change }));
  expect(await failureOf(() => ledger.call(seed, CALL))).toContain(failure);
});

test.each([
  [5009, 500],
  [1e9, 1e6],
])('a sponsor with %i coins simulates with %i units of gas', async (coins, maxGasAmount) => {
  const { ledger, balance, simulate } = await aLedger();
  balance.mockResolvedValueOnce(coins).mockResolvedValueOnce(9);
  expect(await ledger.prepareSponsored('0x5', address, CALL)).toMatchObject({
    sender: '0x5',
    withFeePayer: true,
    options: { maxGasAmount: 150, expireTimestamp: 129 },
  });
  expect(simulate.mock.lastCall![0].transaction).toMatchObject({ options: { maxGasAmount, gasUnitPrice: 10 } });
  expect(balance.mock.lastCall![0].accountAddress).toBe(address);
  await expect(ledger.prepareSponsored('0x5', address, CALL)).rejects.toThrow(address);
});

test('an interruption ends a request under way, and each later one', async () => {
  const stop = new AbortController();
  const { ledger, view } = await aLedger(4, stop.signal);
  view.mockReturnValue(new Promise(() => {}));
  const underWay = ledger.genesis();
  stop.abort();
  await expect(underWay).rejects.toMatchObject({ code: 'Interrupted' });
  await expect(ledger.genesis()).rejects.toMatchObject({ code: 'Interrupted' });
});

test.each(['', '-1', '1.5', '1'.repeat(40)])('%j is no integer of the chain', async (text) =>
  expect(await failureOf(() => parseChainInteger(text))).toMatch(/^ChainMalformed/),
);
