/** P4: the sender's reports are true. It pays APT through the gateway, and skips all waits. */
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { accountOf, Ledger } from '@scs/client/cluster';
import { ticketOf } from '@scs/proto/aptos';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { errorCode } from '@scs/runtime';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { readGas } from '../../../contracts/devnet/accounts.ts';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import {
  CALM,
  Gateway,
  LIES,
  ROUGH,
  SUBMISSION_FAULTS,
  type Fault,
} from '../../../contracts/devnet/testing/gateway.ts';

const PAYER = testKey('payer');
const POOR = testKey('poor');
const clock = skippingClock();
const gas = new Map([
  [PAYER.address, 10n ** 12n],
  [POOR.address, 50_000n],
]);
const devnet = await startDevnet({ clock: () => clock.now(), gas });
afterAll(devnet.stop);

let payees = 0;
const behindGateway = async (seed = 1) => {
  await clock.sleep(10_000);
  const gateway = await new Gateway(devnet, seed).listen();
  onTestFinished(() => gateway[Symbol.dispose]());
  const payee = testKey(`payee ${payees++}`).address;
  const call = { address: '0x1', name: 'aptos_account::transfer', args: [payee, 1n] };
  const stop = new AbortController();
  const said: string[] = [];
  const open = (environment: Record<string, string> = {}, chainId = 4): Ledger =>
    new Ledger(
      gateway.url,
      { chain: { contract: '0x1', chainId } },
      { clock, signal: stop.signal, err: (line) => void said.push(line), variable: (name) => environment[name] },
    );
  const pay = (ledger = open()): Promise<string> => ledger.call(PAYER.seed, call).then(() => 'done', errorCode);
  const received = (): number =>
    Number(readGas((key) => devnet.chain.store.read(key), Buffer.from(payee.slice(2), 'hex')));
  return { gateway, payee, call, open, pay, received, stop, said };
};

test.each(SUBMISSION_FAULTS)('after one fault "%s", the payment is made once', async (fault) => {
  const { gateway, pay, received } = await behindGateway();
  gateway.failSubmissions([fault]);
  expect([await pay(), received()]).toEqual(['done', 1]);
});

test.each<[Fault, string, number]>([
  ['rate limit', 'ChainBusy', 0],
  ['full mempool', 'ChainBusy', 0],
  ['internal error', 'ChainBusy', 0],
  ['dropped', 'ChainBusy', 0],
  ['timeout', 'done', 1],
])('if every submission meets "%s", the outcome is %s', async (fault, outcome, amount) => {
  const { gateway, pay, received } = await behindGateway();
  gateway.script = (path) => (path === '/v1/transactions' ? fault : undefined);
  expect([await pay(), received()]).toEqual([outcome, amount]);
});

test.each<[Fault, Fault, object]>([
  ['timeout', 'rate limit', { success: true }],
  ['lost reply', 'internal error', { success: true }],
  ['lost request', 'lost request', { error_code: 'transaction_not_found' }],
])('after "%s" and then only "%s", the message leads to the outcome', async (fault, afterwards, outcome) => {
  const { gateway, open, call, said } = await behindGateway();
  gateway.failSubmissions([fault], afterwards);
  const error = await open()
    .call(PAYER.seed, call)
    .catch((thrown: unknown) => thrown);
  expect(errorCode(error)).toBe('TransactionPending');
  expect(said.join()).toContain('Waiting for transaction 0x');
  gateway.failSubmissions([]);
  expect(await (await fetch(/curl (\S+)/.exec(String(error))![1]!)).json()).toMatchObject(outcome);
});

test.each(LIES)(
  'a node that passes a payment on and reports "%s" gets it once, and the error has its hash',
  async (lie) => {
    const { gateway, open, call, received } = await behindGateway();
    gateway.conditions = { ...CALM, lying: 1, lies: [lie] };
    const error = await open()
      .call(PAYER.seed, call)
      .catch((thrown: unknown) => thrown);
    expect(received()).toBe(1);
    const advice = /curl URL(\S+)/.exec(String(error))![1]!;
    expect(await (await fetch(`${devnet.url}/v1${advice}`)).json()).toMatchObject({ success: true });
  },
);

test.each([500, 4_000, 25_000])(
  'two payments in a row succeed, if the second meets a node %i ms behind',
  async (lagMs) => {
    const { gateway, open, pay, received } = await behindGateway();
    const lasting = open();
    for (const [first, second] of [
      [lasting, open()],
      [open(), lasting],
    ]) {
      gateway.conditions = CALM;
      expect(await pay(first)).toBe('done');
      gateway.conditions = { ...CALM, lagsMs: [lagMs] };
      expect(await pay(second)).toBe('done');
    }
    expect(received()).toBe(4);
  },
);

test('an interruption names the transaction that is under way', async () => {
  const { gateway, open, call, stop } = await behindGateway();
  gateway.script = (path) => void (path.includes('by_hash') && stop.abort());
  const message = expect.stringContaining('by_hash/0x') as unknown;
  await expect(open().call(PAYER.seed, call)).rejects.toMatchObject({ code: 'Interrupted', message });
});

test('a price above the ceiling is never paid, until the operator raises the ceiling', async () => {
  const { gateway, open, call, pay, received } = await behindGateway();
  gateway.conditions = { ...CALM, spikes: 1 };
  expect((await open().call(PAYER.seed, call)).gasPrice).toBe(1_000n);
  gateway.conditions = { ...CALM, marketPrice: 3_000 };
  expect([await pay(), received()]).toEqual(['GasPriceAboveCeiling', 1]);
  expect((await open({ SCS_MAX_GAS_PRICE: '5000\n' }).call(PAYER.seed, call)).gasPrice).toBe(3_000n);
  expect(received()).toBe(2);
  for (const wrong of ['99', '2,000', '1e3', '-100'])
    expect(() => open({ SCS_MAX_GAS_PRICE: wrong })).toThrow('whole number');
});

test("a later transaction needs only the node's time and its simulation, and notices a new price and another sender", async () => {
  const { gateway, open, call, pay, received } = await behindGateway();
  const ledger = open();
  await pay(ledger);
  gateway.asked.length = 0;
  await pay(ledger);
  expect(gateway.asked.slice(0, 3)).toEqual(['/v1', '/v1/transactions/simulate', '/v1/transactions']);
  gateway.conditions = { ...CALM, marketPrice: 150 };
  await clock.sleep(60_000);
  expect((await ledger.call(PAYER.seed, call)).gasPrice).toBe(150n);
  expect([await pay(), await pay(ledger), received()]).toEqual(['done', 'done', 5]);
});

test('nothing is sent that would fail, or to another chain', async () => {
  const { gateway, open, call, pay } = await behindGateway();
  await expect(open().call(POOR.seed, call)).rejects.toThrow(`${POOR.address} cannot pay`);
  for (const { address } of [POOR, testKey('empty')])
    await expect(open().prepareSponsored(PAYER.address, address, call)).rejects.toThrow(`${address} cannot pay`);
  expect(await pay(open({}, 1))).toBe('WrongChain');
  expect(await open().simulate(PAYER.seed, call)).toMatchObject({ hash: undefined, gasPrice: 100n });
  expect(gateway.asked).not.toContain('/v1/transactions');
});

test('a transaction that a node has pruned does not pass for one that never ran', async () => {
  const { gateway, open, call, pay } = await behindGateway();
  const ledger = open();
  const transaction = await ledger.prepareSponsored(POOR.address, PAYER.address, call);
  const by = ({ seed }: typeof PAYER) => accountOf(seed).signTransactionWithAuthenticator(transaction);
  const signed = { transaction, senderAuthenticator: by(POOR), feePayerAuthenticator: by(PAYER) };
  const ticket = ticketOf(signed, (await ledger.check()).version);
  expect((await ledger.sender.deliver(signed, ticket)).kind).toBe('committed');
  await pay();
  await clock.sleep(600_000);
  gateway.conditions = { ...CALM, keptMs: 1_000 };
  expect(await ledger.sender.fateOf(ticket)).toEqual({ kind: 'unknown' });
});

test('a node that stays behind gives an error, and never its older state', async () => {
  const { gateway, open, pay, payee } = await behindGateway();
  const ledger = open();
  await pay(ledger);
  await clock.sleep(600_000);
  gateway.conditions = { ...CALM, lagsMs: [3_600_000] };
  await expect(ledger.gasBalance(payee)).rejects.toMatchObject({ code: 'ChainUnreachable' });
});

test('a new command can wait for the payment of an earlier one', async () => {
  const { gateway, open, pay, payee } = await behindGateway();
  await pay();
  gateway.conditions = { ...CALM, lagsMs: [4_000] };
  const ledger = open();
  expect(await ledger.gasBalance(payee)).toBe(0n);
  await ledger.catchUp();
  expect(await ledger.gasBalance(payee)).toBe(1n);
});

test.each(Array.from({ length: soak({ short: 2, long: 40 }) }, (_, seed) => seed))(
  'seed %i: each payment that is reported moves once, and its sender reads it at once',
  async (seed) => {
    const { gateway, open, pay, payee, received } = await behindGateway(seed);
    gateway.conditions = ROUGH;
    const lasting = open();
    for (let count = 1; count <= 10; count++) {
      const ledger = count % 3 === 0 ? lasting : open();
      expect([await pay(ledger), await ledger.gasBalance(payee)]).toEqual(['done', BigInt(count)]);
    }
    await clock.sleep(5_000);
    await lasting.check();
    expect(received()).toBe(10);
  },
);

test.each(Array.from({ length: soak({ short: 1, long: 20 }) }, (_, seed) => seed))(
  'seed %i: among lies, lags and faults, no call pays twice',
  async (seed) => {
    const { gateway, pay, received } = await behindGateway(seed);
    gateway.conditions = { ...ROUGH, lying: 0.5 };
    for (let count = 0; count < 8; count++) {
      const before = received();
      const outcome = await pay();
      await clock.sleep(60_000);
      expect(received() - before, outcome).toBeOneOf(outcome === 'done' ? [1] : [0, 1]);
    }
  },
);
