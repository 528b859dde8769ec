/** P4: a transaction is called refused, expired or overtaken only if it can never run. */
import { Account, ChainId, EntryFunction, RawTransaction, SimpleTransaction } from '@aptos-labs/ts-sdk';
import { TransactionPayloadEntryFunction } from '@aptos-labs/ts-sdk';
import { expect, test } from 'vitest';
import { deliver, fateOf, sequenceNumberOf, ticketOf, type DeliveryOptions } from './delivery.ts';
import { RateLimited } from './retry-after.ts';
import { absent, committed, failure, inTurn, PENDING, ScriptedNode, START_SECONDS } from './testing/scripted-node.ts';
import type { Reply, Route } from './testing/scripted-node.ts';

const account = Account.generate();
const payload = new TransactionPayloadEntryFunction(EntryFunction.build('0xc::staking', 'stake', [], []));
const expiresAt = START_SECONDS + 30n;
const raw = new RawTransaction(account.accountAddress, 7n, payload, 5n, 100n, expiresAt, new ChainId(4));
const transaction = new SimpleTransaction(raw);
const signed = { transaction, senderAuthenticator: account.signTransactionWithAuthenticator(transaction) };
const ticket = ticketOf(signed, 900n);

const delivered = (node: ScriptedNode, options: Partial<DeliveryOptions> = {}, waitMs = 45_000) =>
  deliver(node.aptos, { signed, ticket, waitMs }, { isPatient: true, clock: node.clock, ...options });

test.each<[string, number, number, Reply | Route, string]>([
  ['unused just before the expiry', 7, 29_999, absent(), 'unknown'],
  ['unused at the expiry', 7, 30_000, absent(), 'expired'],
  ['not yet reached at the expiry', 6, 30_000, absent(), 'expired'],
  ['used by this transaction', 8, 30_000, committed(), 'committed'],
  ['used, and the node has every version since the signature', 8, 0, absent(901, 1_000), 'overtaken'],
  ['used, and the node has pruned one of them', 8, 30_000, absent(902, 1_000), 'unknown'],
  ['used, and the node lacks the last of them', 8, 30_000, absent(901, 999), 'unknown'],
  ['used, and the node names no versions', 8, 0, failure(404, 'transaction_not_found'), 'unknown'],
  ['used, and the look-up fails', 8, 0, { ...absent(), ...failure(500) }, 'unknown'],
  ['used, and the node shows another', 8, 0, { data: { type: 'user_transaction', hash: '0x1' } }, 'unknown'],
  [
    'used, and the node shows it pending',
    8,
    0,
    { data: { type: 'pending_transaction', hash: ticket.hash } },
    'unknown',
  ],
])('a sequence number that is %s', async (_, next, aheadMs, lookUp, kind) => {
  const node = new ScriptedNode({ account: { data: { sequence_number: `${next}` } }, lookUp });
  node.aheadMs = aheadMs;
  expect((await fateOf(node.aptos, ticket)).kind).toBe(kind);
  expect(node.asked('account')).toMatchObject([
    { path: `accounts/${account.accountAddress.toStringLong()}`, params: { ledger_version: 1_000n } },
  ]);
});

test('only an account that does not exist begins at 0', async () => {
  const numberBy = (reply: Reply) => sequenceNumberOf(new ScriptedNode({ account: reply }).aptos, '0xa');
  expect(await numberBy(failure(404, 'account_not_found'))).toBe(0n);
  await expect(numberBy(failure(404, 'version_not_found'))).rejects.toHaveProperty('status', 404);
  await expect(numberBy(new Error('reset'))).rejects.toThrow('reset');
  for (const data of [null, 'text', { sequence_number: '-1' }, { sequence_number: '1.5' }])
    await expect(numberBy({ data })).rejects.toHaveProperty('fault', { kind: 'malformed', missing: 'sequence_number' });
});

test.each([400, 401, 402, 403, 404, 405, 410, 413, 415])('the status %i refuses at once', async (status) => {
  const node = new ScriptedNode({ submit: failure(status), lookUp: absent() });
  expect(await delivered(node)).toMatchObject({ kind: 'refused', cause: { status } });
  expect(node.elapsedMs).toBe(0);
});

// Pauses double from 50 ms up to 2 s. So rounds begin at 0, 50, 150, 350, 750, 1,550, 3,150, 5,150 ms and so on.
test.each<[string, boolean, Reply | Route, string, number, number]>([
  ['a full mempool', true, failure(507, 'mempool_is_full'), 'refused', 13, 15_150],
  ['a full mempool', false, failure(507, 'mempool_is_full'), 'refused', 1, 0],
  ['a pause that the node asked for', true, new RateLimited(), 'refused', 13, 15_150],
  ['429', true, failure(429), 'refused', 21, 31_150],
  ['429', false, failure(429), 'refused', 1, 0],
  ['500', false, failure(500), 'expired', 21, 31_150],
  ['a lost reply', false, new Error('reset'), 'expired', 21, 31_150],
  ['a lost reply, and then refusals', false, inTurn(new Error('reset'), failure(400)), 'expired', 21, 31_150],
  ['an old number', false, failure(400, 'vm_error', 'SEQUENCE_NUMBER_TOO_OLD'), 'expired', 21, 31_150],
  ['an expiry', false, failure(400, 'vm_error', 'transaction_expired'), 'expired', 21, 31_150],
  ['an acceptance that is forgotten', false, PENDING, 'expired', 21, 31_150],
])('after %s, a caller with the patience %s', async (_, isPatient, submit, kind, offers, elapsedMs) => {
  const node = new ScriptedNode({ submit, lookUp: absent() });
  const fate = await delivered(node, { isPatient });
  expect([fate.kind, node.asked('submit').length, node.elapsedMs]).toEqual([kind, offers, elapsedMs]);
  expect('cause' in fate && fate.cause instanceof Error).toBe(kind === 'refused');
});

test.each<[string, Route, number]>([
  ['committed', committed(), 1],
  ['pending', inTurn(PENDING, PENDING, committed()), 1],
  ['pending, and then dropped', inTurn(PENDING, absent(), absent(), committed()), 3],
  ['pending, and then hidden by a failure', inTurn(PENDING, new Error('reset'), committed()), 2],
])('a refusal does not count if the transaction is %s', async (_, lookUp, offers) => {
  const node = new ScriptedNode({ submit: failure(400), lookUp });
  expect(await delivered(node)).toMatchObject({ kind: 'committed', transaction: { hash: ticket.hash } });
  expect(node.asked('submit')).toHaveLength(offers);
});

test('a transaction that a gateway limited can still be overtaken', async () => {
  const node = new ScriptedNode({ submit: failure(429), lookUp: absent(), account: { data: { sequence_number: 8 } } });
  expect([await delivered(node), node.elapsedMs]).toEqual([{ kind: 'overtaken' }, 0]);
});

test('a pending transaction is judged only at the end, and the wait is reported every 15 seconds', async () => {
  const node = new ScriptedNode({ lookUp: PENDING });
  const said: [number, string][] = [];
  expect(await delivered(node, { say: (line) => said.push([node.elapsedMs, line]) })).toEqual({ kind: 'expired' });
  expect([node.elapsedMs, node.asked('ledger').length]).toEqual([45_150, 1]);
  expect(said).toEqual([3_150, 19_150, 35_150].map((ms) => [ms, `Waiting for transaction ${ticket.hash} ...`]));
});

test.each([
  [750, 750],
  [751, 1_550],
])('a wait of %i ms for a silent node ends in doubt after %i ms', async (waitMs, elapsedMs) => {
  const silence = new Error('timed out');
  const node = new ScriptedNode({ submit: silence, lookUp: silence, ledger: silence });
  expect([await delivered(node, {}, waitMs), node.elapsedMs]).toEqual([{ kind: 'unknown' }, elapsedMs]);
});

test.each([
  [PENDING, 'unknown'],
  [failure(507, 'mempool_is_full'), 'refused'],
])('an interruption after the reply %j leaves the fate %s', async (submit, kind) => {
  const node = new ScriptedNode({ submit, lookUp: absent() });
  expect((await delivered(node, { signal: AbortSignal.abort() })).kind).toBe(kind);
  expect(node.asked('submit')).toHaveLength(1);
});
