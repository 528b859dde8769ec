/** P4: the price, the gas limit, the expiry and the number that the sender signs, and that it signs once. */
import { Account } from '@aptos-labs/ts-sdk';
import { describe, expect, test } from 'vitest';
import { ticketOf } from './delivery.ts';
import { SendError, type SendFault } from './send-error.ts';
import { isOutOfGas, MaxGasPrice, Sender, type SenderOptions } from './sender.ts';
import { absent, committed, failure, inTurn, NODE_URL, PENDING, ScriptedNode } from './testing/scripted-node.ts';
import { simulation, START_SECONDS, transactionIn, type Reply } from './testing/scripted-node.ts';

const account = Account.generate();
const address = account.accountAddress.toStringLong();
const call = {
  function: '0xc::staking::stake' as const,
  functionArguments: [],
  abi: { typeParameters: [], parameters: [] },
};
const OUT_OF_GAS = simulation('Out of gas');
const estimate = (gas_estimate: number): Reply => ({ data: { gas_estimate } });
const nextNumber = (sequence_number: number): Reply => ({ data: { sequence_number } });

const aSender = (routes: Partial<ScriptedNode['routes']> = {}, options: Partial<SenderOptions> = {}) => {
  const node = new ScriptedNode(routes);
  const sender = new Sender(node.aptos, { isPatient: true, clock: node.clock, ...options });
  const send = () => sender.send(account, call);
  return {
    node,
    sender,
    send,
    fault: () => send().catch((thrown: unknown) => (thrown instanceof SendError ? thrown.fault : thrown)),
    sent: () => node.asked('submit').map(transactionIn),
    simulatedPrices: () => node.asked('simulate').map((asked) => Number(transactionIn(asked).gas_unit_price)),
  };
};

describe('the price', () => {
  test.each([
    [100, undefined, 100n, 0],
    [1_000, undefined, 1_000n, 0],
    [1_001, undefined, 1_000n, 1],
    [1_001, 2_000n, 1_001n, 0],
  ])('at an estimate of %i and the ceiling %s is %s', async (octas, maxGasPrice, price, warnings) => {
    const said: string[] = [];
    const { send, sent } = aSender({ price: estimate(octas) }, { maxGasPrice, say: (line) => said.push(line) });
    await send();
    expect(sent()).toMatchObject([{ gas_unit_price: price, sequence_number: 7n, chain_id: { chainId: 4 } }]);
    expect(said).toHaveLength(warnings);
  });

  test('doubles until the call fits into the most gas units', async () => {
    const { send, sent } = aSender({ simulate: inTurn(OUT_OF_GAS, OUT_OF_GAS, OUT_OF_GAS, simulation()) });
    await send();
    expect(sent()).toMatchObject([{ gas_unit_price: 800n }]);
  });

  const BELOW_MINIMUM = 'GAS_UNIT_PRICE_BELOW_MIN_BOUND';
  test.each<[number, number, string, number[], SendFault]>([
    [100, 1e12, 'Out of gas', [100, 200, 400, 800], { kind: 'oversized', units: 2_000_000n, price: 800n }],
    [300, 1e12, 'Out of gas', [300, 600, 1_000], { kind: 'ceiling', wanted: 2_000n, ceiling: 1_000n }],
    [100, 200_000_099, 'Out of gas', [100], { kind: 'unaffordable', payer: address, needed: 200_000_100n }],
    [100, 200_000_100, 'Out of gas', [100, 200], { kind: 'unaffordable', payer: address, needed: 400_000_200n }],
    [1_500, 1e12, BELOW_MINIMUM, [1_000], { kind: 'ceiling', wanted: 1_500n, ceiling: 1_000n }],
    [1_000, 1e12, BELOW_MINIMUM, [1_000], { kind: 'simulation', vmStatus: BELOW_MINIMUM }],
    [1_500, 1e12, 'Move abort', [1_000], { kind: 'simulation', vmStatus: 'Move abort' }],
    [0, 1e12, 'Out of gas', [], { kind: 'malformed', missing: 'gas_estimate' }],
  ])('from %i on, with a balance of %i and the status %s, tries %j', async (octas, coins, status, prices, expected) => {
    const routes = { price: estimate(octas), balance: { data: coins }, simulate: simulation(status) };
    const { fault, simulatedPrices, sent } = aSender(routes);
    expect([await fault(), simulatedPrices(), sent()]).toEqual([expected, prices, []]);
  });

  test.each<readonly [string, bigint | undefined]>([
    ['100', 100n],
    [' 2000\n', 2_000n],
    ['99999999999', 99_999_999_999n],
    ...['99', '0100', '100000000000', '1e3', '-100', '100.5', 'abc'].map((text) => [text, undefined] as const),
  ])('has the ceiling %j as %s', (text, ceiling) => expect(MaxGasPrice.safeParse(text).data).toBe(ceiling));
});

describe('the gas limit', () => {
  test('is 150 % of the simulated use, and doubles up to 1,200 % while transactions run out of gas', async () => {
    const ranOut = committed('Out of gas');
    const { send, sent } = aSender({ lookUp: inTurn(ranOut, ranOut, ranOut, ranOut, committed('Move abort')) });
    for (let i = 0; i < 6; i++) await send();
    // The simulation uses 100,000 units, and the salt adds 1 to 999.
    expect(sent().map(({ max_gas_amount }) => Number(max_gas_amount / 1_000n))).toEqual([
      150, 300, 600, 1_200, 1_200, 150,
    ]);
    expect(sent().filter(({ max_gas_amount }) => max_gas_amount % 1_000n === 0n)).toEqual([]);
    expect(new Set(sent().map(({ max_gas_amount }) => max_gas_amount % 1_000n)).size).toBeGreaterThan(1);
  });

  test('stays within the units that the node allows', async () => {
    const { node, send, sent } = aSender({ simulate: simulation(undefined, '120000') });
    await send();
    expect(sent()).toMatchObject([{ max_gas_amount: 120_000n }]);
    expect(node.asked('simulate')).toMatchObject([{ params: { estimate_max_gas_amount: true } }]);
    expect(Buffer.from(node.asked('simulate')[0]!.body as Uint8Array).toString('hex')).toContain(
      account.publicKey.toString().slice(2),
    );
  });

  test.each([
    ['Out of gas', true],
    ['OUT_OF_GAS', true],
    ['Move abort', false],
  ])('is exceeded with the status %s: %s', (status, expected) => expect(isOutOfGas(status)).toBe(expected));
});

describe('a sponsored transaction', () => {
  const SPONSOR = `0x${'5'.repeat(64)}`;

  test.each([
    [1e12, 1_000_000n],
    [50_099, 500n],
    [100, 1n],
  ])('is simulated, if the sponsor has %i octas, with %s units', async (coins, units) => {
    const { node, sender, sent } = aSender({ balance: { data: coins } });
    const { rawTransaction, feePayerAddress } = await sender.prepareSponsored(address, SPONSOR, call);
    expect(node.asked('balance')[0]!.path).toContain(SPONSOR);
    expect(node.asked('simulate').map(transactionIn)).toMatchObject([{ max_gas_amount: units }]);
    expect(node.asked('simulate')).toMatchObject([{ params: { estimate_max_gas_amount: false } }]);
    expect([rawTransaction.sender, feePayerAddress].map(String)).toEqual([address, SPONSOR]);
    expect([rawTransaction.expiration_timestamp_secs - START_SECONDS, sent()]).toEqual([120n, []]);
  });

  test.each([
    [99, 100n],
    [200_000_000, 200_000_100n],
  ])('names the sponsor, if its %i octas are too few', async (coins, needed) => {
    const { sender } = aSender({ balance: { data: coins }, simulate: OUT_OF_GAS });
    const fault = { kind: 'unaffordable', payer: SPONSOR, needed };
    await expect(sender.prepareSponsored(address, SPONSOR, call)).rejects.toHaveProperty('fault', fault);
  });

  test('is followed for three minutes, and can be looked up later', async () => {
    const { node, sender } = aSender({ lookUp: PENDING });
    const transaction = await sender.prepareSponsored(address, SPONSOR, call);
    const signature = account.signTransactionWithAuthenticator(transaction);
    const signed = { transaction, senderAuthenticator: signature, feePayerAuthenticator: signature };
    const ticket = ticketOf(signed, 1_000n);
    expect(await sender.fateOf(ticket)).toEqual({ kind: 'unknown' });
    expect([await sender.deliver(signed, ticket), node.elapsedMs]).toEqual([{ kind: 'expired' }, 181_150]);
  });
});

describe('the facts of the chain', () => {
  test.each([
    [0, [30, 50]],
    [1, [31, 51]],
    [60_000, [90, 110]],
    [-60_000, [30, 50]],
  ])('with a chain %i ms ahead, give two transactions 20 s apart the expiries %j', async (aheadMs, seconds) => {
    const { node, send, sent } = aSender();
    node.aheadMs = aheadMs;
    await send();
    await node.clock.sleep(20_000);
    await send();
    expect(sent().map((one) => Number(one.expiration_timestamp_secs - START_SECONDS))).toEqual(seconds);
  });

  test.each([
    [29_999, 300, 1, [100, 100], 100n],
    [30_000, 100, 2, [100, 100], 100n],
    [30_000, 300, 2, [100, 100, 300], 300n],
  ])('after %i ms, with the new estimate %i, are read %i times', async (ms, octas, readings, prices, paid) => {
    const { node, send, sent, simulatedPrices } = aSender({ price: inTurn(estimate(100), estimate(octas)) });
    await send();
    await node.clock.sleep(ms);
    await send();
    expect([node.asked('price').length, simulatedPrices().toSorted((a, b) => a - b)]).toEqual([readings, prices]);
    expect(sent()[1]).toMatchObject({ gas_unit_price: paid, sequence_number: 8n });
  });

  test.each([
    ['Move abort in 0xc::staking', 1, 8n],
    ['INSUFFICIENT_BALANCE_FOR_TRANSACTION_FEE', 2, 7n],
  ])('after the refusal %s, are read %i times', async (vmStatus, readings, number) => {
    const { node, send, fault, sent } = aSender({ simulate: inTurn(simulation(), simulation(vmStatus), simulation()) });
    await send();
    expect(await fault()).toEqual({ kind: 'simulation', vmStatus });
    await send();
    expect([node.asked('price').length, sent()[1]!.sequence_number]).toEqual([readings, number]);
  });

  test.each(['SEQUENCE_NUMBER_TOO_OLD', 'SEQUENCE_NUMBER_TOO_NEW', 'TRANSACTION_EXPIRED'])(
    'are read again after %s, ten times in all',
    async (vmStatus) => {
      const { node, fault } = aSender({ simulate: simulation(vmStatus) });
      expect([await fault(), node.asked('account').length]).toEqual([{ kind: 'simulation', vmStatus }, 10]);
    },
  );

  test('must be those of the expected chain', async () => {
    const other = aSender({}, { chainId: 1 });
    expect([await other.fault(), other.simulatedPrices()]).toEqual([{ kind: 'chain', expected: 1, got: 4 }, []]);
    const { sender, sent } = aSender({}, { chainId: 4 });
    expect([(await sender.simulate(account, call)).gas_used, sent()]).toEqual(['100000', []]);
  });

  test.each([[[]], [[{ success: true }]]])('include no simulation like %j', async (data) =>
    expect(await aSender({ simulate: { data } }).fault()).toEqual({ kind: 'malformed', missing: 'simulation' }),
  );
});

describe('a transaction that did not commit', () => {
  const hashes = (node: ScriptedNode): number => new Set(node.asked('lookUp').map(({ path }) => path)).size;

  test('is not signed again if the node says that another took its number', async () => {
    const routes = { account: inTurn(nextNumber(7), nextNumber(8)), lookUp: inTurn(absent(), absent(), committed()) };
    const { fault, send, sent } = aSender(routes);
    expect([await fault(), sent().length]).toEqual([{ kind: 'overtaken' }, 1]);
    await send();
    expect(sent().map(({ sequence_number }) => sequence_number)).toEqual([7n, 8n]);
  });

  test('is not signed again if the node may have pruned it', async () => {
    const { node, fault } = aSender({ account: inTurn(nextNumber(7), nextNumber(8)), lookUp: absent(1_002) });
    const outcome = await fault();
    const hash = node.asked('lookUp')[0]!.path.split('/').at(-1);
    expect(outcome).toEqual({ kind: 'unknown', hash, expiresAt: START_SECONDS + 30n, url: NODE_URL });
    expect([hashes(node), node.elapsedMs]).toEqual([1, 45_150]);
  });

  test.each<[number, number, object]>([
    [1_000, 0, { kind: 'expired' }],
    [1_001, 0, { kind: 'ceiling', wanted: 1_001n, ceiling: 1_000n }],
    [1_001, -60_000, { kind: 'unknown' }],
  ])('at an estimate of %i, on a chain %i ms ahead, has the fault %o', async (octas, aheadMs, expected) => {
    const { node, fault } = aSender({ price: estimate(octas), lookUp: PENDING });
    node.aheadMs = aheadMs;
    expect(await fault()).toMatchObject(expected);
    expect(hashes(node)).toBe(1);
  });

  test('is overtaken, and not outbid, if its number is used under a high estimate', async () => {
    let number = 0;
    const { fault } = aSender({ price: estimate(1_001), account: () => nextNumber(number++), lookUp: absent() });
    expect(await fault()).toEqual({ kind: 'overtaken' });
  });

  test("has the node's own error if the node refused it", async () => {
    const { fault, sent } = aSender({ submit: failure(413), lookUp: absent() });
    expect(await fault()).toHaveProperty('status', 413);
    expect(sent()).toHaveLength(1);
  });
});

test.each<[SendFault, RegExp]>([
  [{ kind: 'simulation', vmStatus: 'E_LATE' }, /would refuse the transaction: E_LATE/],
  [{ kind: 'unaffordable', payer: '0xa', needed: 5n }, /0xa needs at least 5 octas/],
  [{ kind: 'oversized', units: 5n, price: 7n }, /5 gas units at 7 octas/],
  [{ kind: 'ceiling', wanted: 7n, ceiling: 5n }, /price of 7 octas, and the ceiling is 5/],
  [{ kind: 'chain', expected: 1, got: 2 }, /serves chain 2; the genesis names chain 1/],
  [{ kind: 'malformed', missing: 'balance' }, /no valid balance/],
  [{ kind: 'expired' }, /expired before .* Nothing was changed/],
  [{ kind: 'overtaken' }, /came first\. Nothing was changed/],
  [
    { kind: 'unknown', hash: '0xab', expiresAt: 90n, url: 'URL' },
    /unknown.*\n {2}curl URL\/transactions\/by_hash\/0xab\n.*1970-01-01T00:01:30/,
  ],
])('the fault %o is explained', (fault, text) =>
  expect(new SendError(fault)).toMatchObject({ name: 'SendError', message: expect.stringMatching(text) }),
);
