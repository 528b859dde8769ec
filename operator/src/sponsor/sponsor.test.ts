/** K5, K6: what the sponsor shows, which calls it pays for, and how each counts. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AccountAuthenticatorEd25519, TransactionAuthenticatorFeePayer } from '@aptos-labs/ts-sdk';
import { describe, expect, onTestFinished, test } from 'vitest';
import { dividendCalls } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { stakeRoles, type WalletAction } from '@scs/protocol/economy';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import { createAuthority } from '@scs/proto';
import { errorCode } from '@scs/runtime';
import { metricsOf } from './metrics.ts';
import { ANN, aSponsor, PAYER, signatureOn } from './testing/a-sponsor.ts';

const BEN = testKey('ben');
const { producer } = stakeRoles;
const outcomeOf = (attempt: Promise<unknown>): Promise<string> => attempt.then(() => 'done', errorCode);
const send = (amount: string): WalletAction => ({ action: 'send', to: BEN.address, amount });

describe('the wallet', () => {
  test('counts each dividend in one place', async () => {
    const { ledger, wallet } = aSponsor();
    ledger.bond.bonded = 5n;
    ledger.earn(1n);
    ledger.earn(20n, { stake: 600n });
    ledger.earn(300n, { isPublished: false });
    ledger.earn(4_000n, { paid: 1n, expiresAt: 1n });
    ledger.earn(50_000n, { paid: 1n });
    ledger.earn(600_000n, { fits: false });
    ledger.earn(7_000_000n, { isClaimed: true });
    expect(await wallet()).toStrictEqual({
      balance: '77',
      collectable: '11',
      withheld: '10',
      unpublished: '300',
      lost: '654000',
      minimum: '100',
      transactionsLeft: 3,
      requiredStake: '600',
      staked: '5',
    });
  });

  test.each([
    [1000n, '1970-01-01T00:16:40.000Z', true],
    [1001n, '1970-01-01T00:16:41.000Z', false],
  ])('shows a stake that is free at second %s of the chain', async (ripensAt, readyAt, isReady) => {
    const { ledger, wallet } = aSponsor();
    Object.assign(ledger.bond, { unbonding: 40n, ripensAt });
    expect((await wallet()).unstaking).toEqual({ amount: '40', readyAt, isReady });
  });
});

describe('preparing', () => {
  const transfer = {
    address: '0x1',
    name: 'primary_fungible_store::transfer',
    typeArguments: ['0x1::fungible_asset::Metadata'],
    args: ['0xa55e7', BEN.address, 100n],
  };

  test.each<[WalletAction, object]>([
    [{ action: 'stake' }, { name: 'staking::stake', args: [producer, 350n] }],
    [{ action: 'unstake' }, { name: 'staking::request_unbond', args: [producer, 250n] }],
    [{ action: 'withdraw' }, { name: 'staking::withdraw', args: [producer] }],
    [send('100'), transfer],
  ])('%j builds its call, and costs nothing', async (asked, call) => {
    const { ledger, prepare, wallet } = aSponsor();
    ledger.bond.bonded = 250n;
    await prepare(asked);
    expect([ledger.simulated, ledger.submitted, (await wallet()).transactionsLeft]).toEqual([[call], [], 3]);
  });

  test('prepares no second stake if the first lands meanwhile', async () => {
    const { ledger, prepare } = aSponsor();
    const build = ledger.prepareSponsored.bind(ledger);
    ledger.prepareSponsored = (...args) => {
      ledger.bond.bonded = 600n;
      return build(...args);
    };
    expect(await outcomeOf(prepare({ action: 'stake' }))).toBe('TransactionRefused');
  });

  test('collects the oldest open dividends that fit into one transaction', async () => {
    const { ledger, prepare } = aSponsor();
    ledger.earn(2n, { isClaimed: true });
    const open = Array.from({ length: 65 }, () => ledger.earn(2n));
    ledger.claims.reverse();
    await prepare({ action: 'collect' });
    expect(ledger.simulated).toEqual(dividendCalls(open.slice(0, 64)));
  });

  test.each<[WalletAction, bigint, string]>([
    [send('99'), 100n, 'BelowSponsorMinimum'],
    [send('0'), 0n, 'BelowSponsorMinimum'],
    [{ action: 'collect' }, 100n, 'BelowSponsorMinimum'],
    [{ action: 'collect' }, 99n, 'done'],
    [{ action: 'stake' }, 100n, 'TransactionRefused'],
  ])('%j at a minimum of %s, with a payout of 99 and the required stake: %s', async (asked, minimum, outcome) => {
    const { ledger, prepare } = aSponsor({ minimum });
    ledger.bond.bonded = 600n;
    ledger.earn(198n, { stake: 601n });
    expect(await outcomeOf(prepare(asked))).toBe(outcome);
  });

  test.each([
    ['ChainUnreachable', 'ChainUnreachable', 'words'],
    ['ChainBusy', 'ChainBusy', 'words'],
    ['ChainMalformed', 'ChainMalformed', 'words'],
    ['GasInsufficient', 'SponsorExhausted', `send APT to ${PAYER.address}`],
    ['Refused', 'TransactionRefused', 'the simulation failed: Refused'],
  ] as const)('a simulation that fails with %s gives %s', async (cause, code, message) => {
    const { ledger, prepare } = aSponsor();
    ledger.simulationError = new ScsError(cause, 'words');
    await expect(prepare()).rejects.toMatchObject({ code, message });
  });
});

describe('submitting', () => {
  test('sends the prepared transaction once, with both signatures', async () => {
    const { sponsor, ledger, prepare } = aSponsor();
    const prepared = await prepare();
    const both = await Promise.allSettled([1, 2].map(() => sponsor.submit(signatureOn(prepared))));
    expect(both).toMatchObject([{ value: { hash: expect.any(String) } }, { reason: { code: 'TransactionRefused' } }]);
    expect(ledger.submitted).toHaveLength(1);
    const { sender, fee_payer } = ledger.submitted[0]!.authenticator as TransactionAuthenticatorFeePayer;
    const signatures = [sender, fee_payer.authenticator] as AccountAuthenticatorEd25519[];
    expect(signatures.map(({ signature }) => signature.toString())).toEqual(
      [ANN, PAYER].map((key) => `0x${signatureOn(prepared, key).signature}`),
    );
  });

  type Prepared = { message: string };
  test.each<[string, (last: Prepared, earlier: Prepared) => ReturnType<typeof signatureOn>]>([
    ["another account's key", (last) => signatureOn(last, BEN)],
    ['a false signature', (last) => signatureOn(last, { ...ANN, seed: BEN.seed })],
    ['another person', (last) => ({ ...signatureOn(last), person: digestOf('ben') })],
    ['an earlier transaction', (_, earlier) => signatureOn(earlier)],
  ])('refuses %s at no cost, and still takes the right signature', async (_, wrong) => {
    const { sponsor, ledger, prepare, wallet } = aSponsor();
    const earlier = await prepare();
    const last = await prepare();
    expect(await outcomeOf(sponsor.submit(wrong(last, earlier)))).toBe('TransactionRefused');
    expect([ledger.submitted, (await wallet()).transactionsLeft]).toEqual([[], 3]);
    expect(await outcomeOf(sponsor.submit(signatureOn(last)))).toBe('done');
  });

  test.each([
    ['succeeds', {}, 'done', 2_000n],
    ['fails on the chain', { outcome: { success: false, gas_used: '7' } }, 'TransactionRefused', 700n],
    ['seems to exceed its gas limit', { outcome: { success: true, gas_used: '31' } }, 'done', 3_000n],
    ['loses its reply', { onSubmit: () => Promise.reject(new Error('reset')) }, 'done', 2_000n],
    ['a gateway may have passed on', { status: 429, seconds: 1119 }, 'TransactionUnconfirmed', 3_000n],
    ['may still run', { status: 504, seconds: 1119 }, 'TransactionUnconfirmed', 3_000n],
  ])('counts a transaction that %s', async (_, chain, outcome, octas) => {
    const { sponsor, ledger, quotas, prepare, wallet } = aSponsor();
    Object.assign(ledger, chain);
    expect(await outcomeOf(sponsor.submit(signatureOn(await prepare())))).toBe(outcome);
    expect((await wallet()).transactionsLeft).toBe(2);
    expect(quotas.spent()).toBe(octas);
  });

  test.each([
    [{ status: 429, seconds: 1120 }, 'SponsorAway'],
    [{ status: 400 }, 'TransactionRefused'],
    [{ status: 504, seconds: 1120 }, 'TransactionRefused'],
  ])('a transaction that never ran costs nothing: %j', async (chain, outcome) => {
    const { sponsor, ledger, quotas, prepare, wallet } = aSponsor();
    Object.assign(ledger, chain);
    expect(await outcomeOf(sponsor.submit(signatureOn(await prepare())))).toBe(outcome);
    expect([(await wallet()).transactionsLeft, quotas.spent()]).toEqual([3, 0n]);
  });

  test.each([
    [{ status: 429, seconds: 1120 }],
    [{ status: 400 }],
    [{ status: 504, seconds: 1120 }],
    [{ outcome: { success: false, gas_used: '7' } }],
  ])('a failure that is only the word of a node has the hash: %j', async (chain) => {
    const { sponsor, ledger, prepare } = aSponsor();
    Object.assign(ledger, chain);
    await expect(sponsor.submit(signatureOn(await prepare()))).rejects.toHaveProperty(
      'hash',
      expect.stringMatching(/^0x\w{64}$/),
    );
  });

  test('a transaction that ran during an outage is booked afterwards, and the metrics follow', async () => {
    const { sponsor, ledger, prepare } = aSponsor();
    const tls = await createAuthority(BEN.seed, 'sponsor', new Date(0), 1);
    expect(await metricsOf(sponsor, tls)).toMatch(/^scs_tls_certificate_remaining_seconds -/m);
    const figures = async () => (await metricsOf(sponsor, tls)).match(/(?<=^scs_sponsor_).*/gm);
    await sponsor.reconcile();
    ledger.onSubmit = () => (ledger.isDown = true);
    await expect(sponsor.submit(signatureOn(await prepare()))).rejects.toHaveProperty('hash');
    await expect(sponsor.reconcile()).rejects.toThrow('down');
    expect(await figures()).toEqual(['spent_apt 0.00003', 'daily_limit_apt 0.0001']);
    ledger.isDown = false;
    await sponsor.reconcile();
    expect(await figures()).toEqual(['balance_apt 10', 'spent_apt 0.00002', 'daily_limit_apt 0.0001']);
  });

  test.each([
    [10_000n, ['done', 'done', 'done', 'SponsorQuotaUsed']],
    [5_000n, ['done', 'done', 'SponsorExhausted']],
    [4_999n, ['done', 'SponsorExhausted']],
  ])('with %s octas a day ends in %j', async (octasPerDay, outcomes) => {
    const { sponsor, ledger, prepare } = aSponsor({ octasPerDay });
    for (const outcome of outcomes) expect(await outcomeOf(sponsor.submit(signatureOn(await prepare())))).toBe(outcome);
    expect(ledger.submitted).toHaveLength(outcomes.length - 1);
  });

  test.each([
    ['prepared', 0n],
    ['sent', 3_000n],
    ['settled', 2_000n],
  ])('after a crash with a %s transaction, %s octas count and it is not sent again', async (moment, octas) => {
    const folder = mkdtempSync(join(tmpdir(), 'scs-sponsor-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'quotas');
    const snapshot = (name: string): void => cpSync(file, join(folder, name));
    const { sponsor, ledger, prepare } = aSponsor({ file });
    const signature = signatureOn(await prepare());
    snapshot('prepared');
    ledger.onSubmit = () => snapshot('sent');
    await sponsor.submit(signature);
    snapshot('settled');

    const restarted = aSponsor({ file: join(folder, moment) });
    expect(await outcomeOf(restarted.sponsor.submit(signature))).toBe('TransactionRefused');
    expect(restarted.ledger.submitted).toEqual([]);
    expect(restarted.quotas.spent()).toBe(octas);
    // On this chain the transaction has expired without running.
    restarted.ledger.seconds = 1120;
    await restarted.sponsor.reconcile();
    expect((await restarted.wallet()).transactionsLeft).toBe(moment === 'settled' ? 2 : 3);
  });
});
