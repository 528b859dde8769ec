/** K6: the wallets that a person may see and use. The tests share a store, and each has its own people. */
import { afterAll, describe, expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { Dividends } from '../dividends/dividends.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import { Mutex } from '../store/database/mutex.ts';
import type { ListedWallet } from '../store/dividends/wallet-history.ts';
import { requestWallet } from '../store/subjects/wallet-changes.ts';
import { manifestOf, mastersOf } from '../testing/a-group.ts';
import { aFolder, openStore } from '../testing/a-store.ts';
import type { Caller } from './authentication/authenticate.ts';
import { accountOwed, balanceShape, cancelAccountChange, chosenAddress, personEarnings } from './earnings.ts';
import { refuseWalletKey, setAccount } from './earnings.ts';
import type { RightsContext } from './shapes.ts';
import { collectableBy, relayToSponsor } from './wallet.ts';

const now = (): number => Date.UTC(2026, 0, 1);
const { folder, remove } = await aFolder();
const store = await openStore(folder, { now });
afterAll(async () => {
  await store.close();
  await remove();
});
const world = new World(aGenesis());
const { genesis, genesisDigest } = world;
const manifest = manifestOf({});
const dividends = new Dividends({ store, genesis, genesisDigest, manifest, masters: mastersOf(world), log: silent });
const withoutDividends: RightsContext = { store, genesis, manifest, now };
const context: RightsContext = { ...withoutDividends, dividends };

const codeOf = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => undefined,
    (thrown: unknown) => (thrown instanceof RequestRefused ? thrown.code : thrown),
  );
const type = (subject: string, address: string) =>
  store.write('key', (sql) => requestWallet(sql, store, subject, { address, proved: false }));

test.each<[ListedWallet['state'], boolean, boolean]>([
  ['active', true, true],
  ['former', true, true],
  ['waiting', true, false],
  ['cancelled', true, false],
  ['active', false, false],
  ['former', false, false],
])('a wallet that is %s, with the proof %s, shows its payouts: %s', async (state, proved, isOpen) => {
  const wallets = [{ address: '0xa', proved, state, since: 0 }];
  const balance = await balanceShape(context, { wallets, pending: 1n, held: 2n, deferred: 3n, lapsed: 4n });
  expect(balance).toEqual({
    wallets: [
      {
        ...wallets[0],
        since: '1970-01-01T00:00:00.000Z',
        activeAt: state === 'waiting' ? '1970-01-08T00:00:00.000Z' : undefined,
        published: isOpen ? '0' : undefined,
      },
    ],
    pending: '1',
    held: '2',
    deferred: '3',
    lapsed: '4',
  });
  expect(chosenAddress(wallets, undefined)).toBe(isOpen && state === 'active' ? '0xa' : undefined);
  const asking = async (address: string) => chosenAddress(wallets, address);
  expect([await codeOf(asking('0xa')), await codeOf(asking('0xb'))]).toEqual([
    isOpen ? undefined : 'NotFound',
    'NotFound',
  ]);
});

test('her earnings are those of her active wallet, or of a former one that she names', async () => {
  const [first, second] = [testKey('ann 1'), testKey('ann 2')];
  const shownFor = async (query: object) => (await personEarnings(context, 'ann', query)).proofs?.account;
  expect([await shownFor({}), await codeOf(cancelAccountChange(context, 'ann'))]).toEqual([undefined, 'NotFound']);
  await setAccount(context, 'ann', first.publicKey, []);
  await setAccount(context, 'ann', second.publicKey, []);
  expect((await cancelAccountChange(context, 'ann')).wallets).toMatchObject([
    { state: 'active' },
    { state: 'cancelled' },
  ]);
  await setAccount(context, 'ann', second.publicKey, [first.address]);
  expect([await shownFor({}), await shownFor({ account: first.address })]).toEqual([second.address, first.address]);
  expect(await codeOf(personEarnings(withoutDividends, 'ann', {}))).toBe('NotFound');
});

test("a proved wallet's key signs her in only if it did so before", async () => {
  const [signIn, former, active, typed] = [testKey('ben 0'), testKey('ben 1'), testKey('ben 2'), testKey('ben 3')];
  await setAccount(context, 'ben', signIn.publicKey, []);
  await store.addKey({ subject: 'ben', publicKey: signIn.publicKey, by: 'subject' });
  await setAccount(context, 'ben', former.publicKey, [signIn.address]);
  await setAccount(context, 'ben', active.publicKey, [former.address]);
  await type('ben', typed.address);
  const keys = [signIn, former, active, typed, testKey('other')];
  expect(await Promise.all(keys.map(({ publicKey }) => codeOf(refuseWalletKey(context, 'ben', publicKey))))).toEqual([
    undefined,
    'KeyIsWallet',
    'KeyIsWallet',
    undefined,
    undefined,
  ]);
  expect(await codeOf(refuseWalletKey(withoutDividends, 'ben', active.publicKey))).toBeUndefined();
});

test.each([
  [1n, false, false, '0xa'],
  [0n, true, true, '0xa'],
  [0n, true, false, undefined],
  [0n, false, true, undefined],
])('with %s pending, the proof %s and payouts %s, an erasure names %s', async (pending, proved, isPaid, owedTo) => {
  const balance = { account: { address: '0xa', proved }, wallets: [], pending, held: 0n, deferred: 0n, lapsed: 0n };
  const told = {
    ofPerson: async () => balance,
    hasEarnings: async () => isPaid,
    earnedBy: dividends.earnedBy.bind(dividends),
    terms: dividends.terms.bind(dividends),
  };
  expect(await accountOwed({ ...context, dividends: told }, 'cem')).toBe(owedTo);
  expect(await accountOwed(withoutDividends, 'cem')).toBeUndefined();
});

describe('the sponsor', async () => {
  const [former, active, waiting] = [testKey('dora 1'), testKey('dora 2'), testKey('dora 3')];
  await setAccount(context, 'dora', former.publicKey, []);
  await setAccount(context, 'dora', active.publicKey, [former.address]);
  await setAccount(context, 'dora', waiting.publicKey, []);
  await type('eve', testKey('eve').address);
  const DORA: Caller = { kind: 'subject', subject: 'dora' };
  const BY_KEY: Caller = { kind: 'producer', account: active.address };

  /** Returns the request that reaches the sponsor, or the code of the Vault's refusal. */
  const relayed = async (call: Parameters<typeof relayToSponsor>[0], caller: Caller, query: object, body?: object) => {
    let request: unknown;
    const sponsor = (name: string, asked: object): Promise<never> => {
      request = { call: name, ...asked };
      return Promise.reject(new RequestRefused('SponsorAway'));
    };
    const code = await codeOf(relayToSponsor(call, { ...context, sponsor }, caller, { query, body }, new Mutex()));
    return request ?? code;
  };
  const person = expect.stringMatching(/^[0-9a-f]{64}$/);
  const about = (account: string) => ({
    person,
    proofs: expect.objectContaining({ account }),
    requiredStake: '0',
  });

  test.each<[Caller, string | undefined, unknown]>([
    [DORA, undefined, { call: 'wallet', ...about(active.address) }],
    [DORA, former.address, { call: 'wallet', ...about(former.address) }],
    [DORA, waiting.address, 'NotFound'],
    [{ kind: 'subject', subject: 'eve' }, undefined, 'NotFound'],
    [BY_KEY, undefined, { call: 'wallet', ...about(active.address) }],
    [BY_KEY, active.address, { call: 'wallet', ...about(active.address) }],
    [BY_KEY, former.address, 'NotPermitted'],
    [{ kind: 'auditor', publicKey: active.publicKey }, undefined, 'NotPermitted'],
  ])("hears only of the caller's own wallets (%#)", async (caller, account, expected) =>
    expect(await relayed('wallet', caller, { account })).toEqual(expected),
  );

  test('gets her action with her proofs, and her signature without them', async () => {
    const asked = { action: 'collect' };
    expect(await relayed('prepare', DORA, {}, asked)).toEqual({ call: 'prepare', asked, ...about(active.address) });
    const signed = { publicKey: active.publicKey, signature: '0'.repeat(128) };
    expect(await relayed('submit', DORA, {}, signed)).toEqual({ call: 'submit', person, ...signed });
  });

  test('may be absent or away, but no other error is hidden', async () => {
    const failing = (error: Error): RightsContext => ({ ...context, sponsor: () => Promise.reject(error) });
    for (const one of [context, { ...withoutDividends, sponsor: failing(new Error()).sponsor }])
      expect(await codeOf(relayToSponsor('wallet', one, DORA, { query: {}, body: {} }, new Mutex()))).toBe('NotFound');
    for (const one of [context, failing(new RequestRefused('SponsorAway'))])
      expect(await collectableBy(one, 'dora', former.address)).toBeUndefined();
    await expect(collectableBy(failing(new Error('broken')), 'dora', former.address)).rejects.toThrow('broken');
  });
});
