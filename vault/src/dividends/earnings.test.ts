/** A person's earnings, from their receipts to their proofs (K4, K6, C4). */
import { expect, onTestFinished, test, vi } from 'vitest';
import { economyIn } from '@scs/protocol/rules';
import { GENESIS_TIME } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { showDebts } from '../admin/payouts.ts';
import type { JournalKind } from '../journal/chain.ts';
import { Export } from '../rights-api/api.ts';
import { PersonEarnings } from '../rights-api/earnings-api.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import type { SponsorClient } from '../rights/sponsor-client.ts';
import { promiseLeaves } from '../store/dividends/leaves.ts';
import { saveRootNumber } from '../store/dividends/tables.ts';
import { savePayoutAccount } from '../store/dividends/payout-accounts.ts';
import { payoutOf } from '../store/dividends/payout.ts';
import { appendJournal } from '../store/journaling/table.ts';
import { NO_ACCOUNTS } from '../store/subjects/accounts.ts';
import { OURS } from '../testing/a-group.ts';
import { aPayingVault, CAP, SHARE, type PayingVault } from '../testing/a-paying-vault.ts';
import { Issuer, openRights, rightsManifest, send, signed, type Sent } from '../testing/a-rights.ts';
import { payoutsReport } from './payouts-report.ts';
import { DividendTrees } from './trees.ts';

const ANN = testKey('ann');
const BEN = testKey('ben');
const OTHER = testKey('other');
const DAY_MS = 86_400_000;
const NOTHING = { pending: '0', held: '0', deferred: '0', lapsed: '0', wallets: [] };

const apiOf = async ({ folder, store, dividends, receipts }: PayingVault, sponsor?: SponsorClient) => {
  const issuer = await Issuer.make();
  let now = Date.now() - 60_000;
  const server = await openRights(folder, store, rightsManifest(issuer.jwks), {
    dividends,
    receipts,
    sponsor,
    now: () => now,
  });
  onTestFinished(() => server.close());
  now += 120_000;
  const signing = (seed: string) => ({ seed, vaultKey: store.keys.publicKey, nonce: `nonce-${++now}`, now });
  return {
    as: async (sub: string, sent: Sent, newSeed?: string, oldSeed?: string) => {
      const authorization = `Bearer ${await issuer.token({ sub })}`;
      const headers: Record<string, string> = {
        authorization,
        ...(newSeed && signed(sent, signing(newSeed), 'new-key')),
      };
      const old = oldSeed && signed(sent, signing(oldSeed), 'old-key');
      if (old) for (const name of ['signature-input', 'signature'] as const) headers[name] += `, ${old[name]}`;
      return (await send(server.port, { ...sent, headers })).json;
    },
    byKey: async (seed: string, path: string) =>
      (await send(server.port, { path, headers: signed({ path }, signing(seed)) })).json,
  };
};

test('K4, K6: a person with many accounts has one share and one cap', async () => {
  const vault = await aPayingVault({});
  await vault.join('ann', 'ben');
  const accounts = [0, 1, 2].map((i) => testKey(`ann ${i}`).address);
  for (const account of accounts) {
    await vault.prove('ann', account, ...accounts);
    await vault.keep('ann', account);
  }
  await vault.keep('ben', BEN.address);
  await vault.closeEpoch();
  expect(await Promise.all([...accounts, BEN.address].map(vault.amountsOf))).toEqual([
    [],
    [],
    [SHARE + CAP],
    [SHARE + 2_250n],
  ]);
});

test('K6: the enterprise earns by its folders, and never by a receipt without an account', async () => {
  const vault = await aPayingVault();
  const { enterprise } = vault.manifest;
  await vault.join('ann', 'ben');
  await vault.keep('ann');
  await vault.add('ben', enterprise);
  await vault.closeEpoch();
  expect(await vault.amountsOf(enterprise)).toEqual([SHARE + 4_500n]);
  expect(await vault.dividends.ofPerson('ann')).toMatchObject({ pending: 0n, deferred: SHARE + 4_500n });
  expect(await vault.dividends.ofPerson('ben')).toMatchObject({ pending: 0n, deferred: 0n });
});

test('K6: the API takes a receipt only once its person has a wallet, and still corrects a stored one', async () => {
  const vault = await aPayingVault();
  const { as } = await apiOf(vault);
  await vault.join('ann');
  const [stored, fresh] = [await vault.keep('ann'), await vault.add('ann')];
  const keep = ({ document }: { document: string }, total: number) => {
    const body = JSON.stringify({ date: '2025-12-31', total, items: [] });
    return as('ann', { method: 'PUT', path: `/v1/receipts/${document}`, body });
  };
  expect(await keep(fresh, 7)).toMatchObject({ status: 409, code: 'AccountMissing' });
  expect(await keep(stored, 8)).toMatchObject({ state: 'kept' });
  await as('ann', { method: 'PUT', path: '/v1/account', body: JSON.stringify({ publicKey: ANN.publicKey }) }, ANN.seed);
  expect(await keep(fresh, 7)).toMatchObject({ state: 'kept' });
});

test('K6, C4: she proves an account after she has earned, erases, and is still paid', async () => {
  const vault = await aPayingVault({ payoutEpochs: 2 });
  const { as, byKey } = await apiOf(vault);
  const earned = `${SHARE + CAP}`;
  await vault.join('ann', 'ben');
  await vault.keep('ann');
  await vault.closeEpoch();
  const terms = { nextPayoutAt: '2026-01-01T02:00:00.000Z', stake: '0', claimSeconds: 31_536_000 };
  expect(await as('ann', { path: '/v1/earnings' })).toEqual({ ...NOTHING, pending: earned, terms });

  const naming = { method: 'PUT', path: '/v1/account', body: JSON.stringify({ publicKey: ANN.publicKey }) };
  expect(await as('ann', naming, OTHER.seed)).toMatchObject({ code: 'KeyNotProved' });
  expect(await as('ann', naming, ANN.seed)).toMatchObject({
    account: { address: ANN.address, proved: true },
    pending: earned,
    published: '0',
  });
  const exported = async (subject: string) => Export.parse(await as(subject, { path: '/v1/export' })).earnings;
  expect(await exported('ann')).toMatchObject({
    account: { address: ANN.address, proved: true },
    pending: earned,
    lapsed: '0',
  });
  expect(await exported('ben')).toEqual(NOTHING);
  expect(await as('ann', { method: 'POST', path: '/v1/erase', body: '{"confirm":"erase"}' })).toEqual({
    erased: true,
    owedTo: ANN.address,
  });
  expect(await byKey(ANN.seed, '/v1/dividends')).toMatchObject({ pending: earned, published: '0' });
  for (const rows of ['payout_accounts', 'accruals'])
    expect(await vault.store.database.read((sql) => sql.hasRows(`${rows} JOIN accounts ON id = subject`))).toBe(false);

  await vault.closeEpoch();
  expect(await byKey(ANN.seed, '/v1/dividends')).toMatchObject({
    pending: '0',
    proofs: { claims: [{ amount: earned }] },
  });
  await vault.keep('ben', ANN.address);
  expect(await as('ben', { path: '/v1/earnings' })).toEqual({
    ...NOTHING,
    account: { address: ANN.address, proved: false },
    wallets: [{ address: ANN.address, proved: false, state: 'active', since: expect.any(String) }],
    terms: { ...terms, nextPayoutAt: '2026-01-01T04:00:00.000Z' },
  });
});

test('K6: an account that she has not proved is paid, and its payouts are hidden from her', async () => {
  const vault = await aPayingVault({ payoutEpochs: 2 });
  const { as } = await apiOf(vault);
  const shown = async () => [
    await as('ann', { path: '/v1/earnings' }),
    Export.parse(await as('ann', { path: '/v1/export' })).earnings,
  ];
  const earned = SHARE + CAP;
  await vault.join('ann');
  await vault.keep('ann', OTHER.address);
  await vault.closeEpoch();
  expect(await shown()).toMatchObject([{ pending: `${earned}` }, { pending: `${earned}` }]);

  await vault.closeEpoch();
  const paid = earned + SHARE;
  expect(await vault.amountsOf(OTHER.address)).toEqual([paid]);
  const afterPayout = await shown();
  expect(afterPayout).toMatchObject([{ pending: '0' }, { pending: '0' }]);
  expect(JSON.stringify(afterPayout)).not.toContain(`"${paid}"`);
});

test('K6: a change of wallet needs the old key or a week, and holds her payout meanwhile', async () => {
  const vault = await aPayingVault({ payoutEpochs: 2 });
  const { as } = await apiOf(vault);
  const name = ({ publicKey, seed }: typeof ANN, oldSeed?: string, method = 'PUT', path = '/v1/account') =>
    as('ann', { method, path, body: JSON.stringify({ publicKey }) }, seed, oldSeed);
  const paid = () => Promise.all([ANN.address, OTHER.address].map(vault.amountsOf));
  const earned = 2n * SHARE + CAP;
  await vault.join('ann');
  await name(ANN);
  expect(await name(ANN, undefined, 'POST', '/v1/keys')).toMatchObject({ code: 'KeyIsWallet' });
  await vault.keep('ann');
  await vault.closeEpoch();
  // The public pot is 15 % of 3.45 SYM for three Vaults, and the other two's 6,000 for rewards.
  expect(await payoutsReport(vault)).toEqual({ owed: '0.17256', hasProofs: false });
  expect(await name(OTHER, OTHER.seed)).toMatchObject({ wallets: [{ state: 'active' }, { state: 'waiting' }] });
  await vault.closeEpoch();
  expect(await paid()).toEqual([[], []]);
  const debts: string[] = [];
  await showDebts(vault.store, (line) => void debts.push(line));
  expect(debts.map((line) => line.split(/: +/)[1])).toEqual(['0 SYM', '0.00007104 SYM', '0 SYM', '0 SYM']);
  expect(await name(BEN)).toMatchObject({ code: 'PayoutHeld' });
  expect(await as('ann', { path: `/v1/earnings?account=${OTHER.address}` })).toMatchObject({ code: 'NotFound' });

  await as('ann', { method: 'DELETE', path: '/v1/account/change' });
  expect(await name(BEN, ANN.seed)).toMatchObject({ account: { address: BEN.address } });
  const { earnings, uses } = Export.parse(await as('ann', { path: '/v1/export' }));
  expect(earnings!.wallets).toMatchObject([
    { address: ANN.address, state: 'former', published: `${earned}` },
    { address: OTHER.address, state: 'cancelled' },
    { address: BEN.address, state: 'active', collectable: '0' },
  ]);
  expect(uses.accesses.map(({ what }) => what)).toEqual([
    'wallet set',
    'wallet change requested',
    'wallet change cancelled',
    'wallet set',
  ]);

  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  await name(OTHER);
  for (const [ms, { address }] of [
    [7 * DAY_MS - 1, BEN],
    [1, OTHER],
  ] as const) {
    vi.advanceTimersByTime(ms);
    await vault.dividends.runOnce();
    expect((await vault.dividends.ofPerson('ann')).account?.address).toBe(address);
  }
  expect(await paid()).toEqual([[earned], []]);
});

test('C4, K4: an erasure and a restore leave no tie to her wallet, and renew no limit', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: GENESIS_TIME });
  onTestFinished(() => void vi.useRealTimers());
  const vault = await aPayingVault({ payoutEpochs: 2, receiptsPerWeek: 1 });
  const texts = (query: string) => vault.store.database.read((sql) => sql.texts(query));
  vault.manifest.receipts!.perPersonPerDay = 2;
  await vault.join('ann');
  await vault.prove('ann', ANN.address);
  await vault.keep('ann');
  await vault.closeEpoch();
  await vault.store.erase('ann');
  await vault.restore();
  const journal = (await texts('SELECT decode(entry) FROM journal')).join();
  expect(journal).not.toContain(ANN.address);
  // Her amount would lead from her ID to her public payout.
  expect(journal).toMatch(/"amounts":"\d{13,} 6052"/);
  await vault.closeEpoch();
  await vault.dividends.runOnce();
  await vault.store.deleteDiscardedFiles();
  expect(await vault.amountsOf(ANN.address)).toEqual([SHARE + CAP]);
  expect([await texts('SELECT account FROM payout_accounts'), await vault.store.attachmentFiles!.list()]).toEqual([
    [],
    [],
  ]);

  vi.advanceTimersByTime(1);
  await vault.join('ann');
  expect((await vault.keep('ann')).reward.state).toBe('none');
  await expect(vault.keep('ann')).rejects.toThrow('QuotaExceeded');
});

if (LONG_RUN) {
  test('K6: a deferred amount waits for a payout that has room for it', async () => {
    const vault = await aPayingVault();
    await vault.join('ann');
    await vault.keep('ann');
    await vault.closeEpoch();
    await vault.prove('ann', ANN.address);
    const leavesUnder = async (total: bigint) => (await payoutOf(vault.store.database, 1, total)).leaves;
    expect(await leavesUnder(SHARE + CAP - 1n)).toEqual([]);
    expect(await leavesUnder(SHARE + CAP)).toEqual([{ account: ANN.address, amount: SHARE + CAP }]);
  });

  test('K6, B8: a wallet of release 8 changes slowly too, and is paid once after an erasure', async () => {
    const vault = await aPayingVault({ payoutEpochs: 2 });
    await vault.join('ann');
    const entry = { accounts: NO_ACCOUNTS, subject: 1n, address: ANN.address, proved: true };
    await vault.store.write('key', async (sql) => {
      await savePayoutAccount(sql, entry);
      await appendJournal(sql, 'payout-account' as JournalKind, entry);
    });
    await vault.keep('ann');
    await vault.closeEpoch();
    await vault.prove('ann', OTHER.address);
    expect((await vault.dividends.ofPerson('ann')).account?.address).toBe(ANN.address);
    await vault.prove('ann', OTHER.address, ANN.address);
    await vault.store.erase('ann');
    await vault.restore();
    await vault.closeEpoch();
    expect(await Promise.all([ANN.address, OTHER.address].map(vault.amountsOf))).toEqual([[], [SHARE + CAP]]);
  });
}

test("K6: the accounts that a person names share her quota at the sponsor, and nobody else's", async () => {
  const vault = await aPayingVault({ payoutEpochs: 2 });
  const pseudonyms: string[] = [];
  const { as, byKey } = await apiOf(vault, (_call, { person }) => {
    pseudonyms.push(person);
    return Promise.reject(new RequestRefused('SponsorAway'));
  });
  await vault.join('ann', 'ben');
  await vault.keep('ann', OTHER.address);
  await vault.keep('ben', BEN.address);
  await vault.closeEpoch();
  await byKey(OTHER.seed, '/v1/wallet');
  await vault.prove('ann', ANN.address, OTHER.address);
  await byKey(ANN.seed, '/v1/wallet');
  await as('ann', { path: '/v1/wallet' });
  await byKey(BEN.seed, '/v1/wallet');

  await vault.closeEpoch();
  await vault.prove('ann', OTHER.address, ANN.address);
  await vault.join('cem');
  await vault.keep('cem', ANN.address);
  await byKey(ANN.seed, '/v1/wallet');
  expect(pseudonyms.map((one) => pseudonyms.indexOf(one))).toEqual([0, 0, 0, 3, 4]);
});

test('K4: the weekly limit counts a removed receipt, and no other person', async () => {
  const { join, keep, receipts, world } = await aPayingVault({ receiptsPerWeek: 2 });
  const stateOfNext = async (subject: string) => (await keep(subject)).reward.state;
  await join('ann', 'ben');
  const { document } = await keep('ann');
  await receipts.sendDueBatches();
  await receipts.remove('ann', document);
  expect([await stateOfNext('ann'), await stateOfNext('ann'), await stateOfNext('ben')]).toEqual([
    'waiting',
    'none',
    'waiting',
  ]);
  await receipts.sendDueBatches();
  expect(
    world.state
      .must('parse', OURS)
      .last.map(({ verdict }) => verdict)
      .toSorted(),
  ).toEqual(['Scored', 'Scored', 'Unclaimed']);
  world.time += 7 * DAY_MS;
  expect(await stateOfNext('ann')).toBe('waiting');
});

test('K6: the proofs of 66 epochs come in pages, until their roots have rolled over', async () => {
  const vault = await aPayingVault();
  const { store, world, dividends } = vault;
  const trees = new DividendTrees(store, () => new Uint8Array(32));
  const leaves = [{ account: ANN.address, amount: 1n }];
  const bits = 5;
  const tree = await trees.build(0, bits, leaves);
  for (let epoch = 0; epoch < 66; epoch++) {
    await promiseLeaves(store, { epoch, root: tree.root, bits }, leaves);
    await trees.save({ epoch, root: tree.root, bits }, tree);
    await store.database.write((sql) => saveRootNumber(sql, epoch, BigInt(epoch + 1)));
  }
  await vault.prove('ann', ANN.address);
  const { as } = await apiOf(vault);
  const page = async (query: string) => {
    const { proofs, next, published } = PersonEarnings.parse(await as('ann', { path: `/v1/earnings${query}` }));
    return { numbers: proofs!.claims.map(({ number }) => Number(number)), next, published };
  };
  expect(await page('')).toEqual({ numbers: Array.from({ length: 64 }, (_, i) => 66 - i), next: '3', published: '66' });
  expect(await page('?before=3')).toEqual({ numbers: [2, 1], published: '66' });

  world.state = world.state.put('economy', '', { ...economyIn(world.state), rolledOver: { from: 2n, to: 4n } });
  await dividends.runOnce();
  expect(await page('?before=5')).toEqual({ numbers: [4, 1], published: '64' });
  expect(await store.database.read((sql) => sql.hasRows('dividend_pages WHERE epoch IN (1, 2)'))).toBe(false);
});

if (LONG_RUN)
  test('K6: a task that the Vault has lost holds its period back for a week', async () => {
    const { join, keep, closeEpoch, amountsOf, world, dividends } = await aPayingVault({ payoutEpochs: 2 });
    await join('ann');
    await keep('ann', ANN.address);
    await closeEpoch();
    world.state = world.state
      .put('pot', `1/${OURS}`, { epoch: 1, vault: OURS, amount: 1n })
      .put('index', 'pots/1', [OURS]);
    await closeEpoch();
    expect(await amountsOf(ANN.address)).toEqual([]);
    world.advance(7 * DAY_MS);
    await dividends.runOnce();
    expect(await amountsOf(ANN.address)).toEqual([2n * SHARE + CAP]);
  });
