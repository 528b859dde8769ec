/** K6: a change of wallet in the store, with its held payouts. The tests share a store, and each has its own people. */
import { afterAll, describe, expect, test } from 'vitest';
import { aFolder, copiedIn, openStore } from '../../testing/a-store.ts';
import { aRestorableStore } from '../../testing/restorable-store.ts';
import { pendingOfAccount, unpaidOf } from '../dividends/accruals.ts';
import { PAYABLE_LEAVES } from '../dividends/held-payouts.ts';
import { promiseLeaves } from '../dividends/leaves.ts';
import { savePayoutAccount, subjectPaidTo, walletOwner, type WalletOwner } from '../dividends/payout-accounts.ts';
import type { VaultStore } from '../vault-store.ts';
import { subjectId } from './subjects.ts';
import { advanceWallets, cancelWalletChange, requestWallet } from './wallet-changes.ts';

const WEEK_MS = 604_800_000;
let now = Date.UTC(2026, 0, 1);
let lastEpoch = 0;

const { folder, remove } = await aFolder();
const shared = await openStore(folder, { ...copiedIn(folder), now: () => now });
afterAll(async () => {
  await shared.close();
  await remove();
});

const texts = (query: string, store = shared) => store.database.read((sql) => sql.texts(query));
const afterWaiting = (ms: number, store = shared): Promise<void> => {
  now += ms;
  return advanceWallets(store);
};

/** A person's wallets have numbers, and the address of Ann's wallet 1 is 0x616e6e00…01. */
const aPerson = (name: string, volume: { readonly store: VaultStore } = { store: shared }) => {
  const address = (wallet: number): string =>
    `0x${Buffer.from(name).toString('hex').padEnd(62, '0')}${String(wallet).padStart(2, '0')}`;
  // A restored store knows her ID, and her name only once she signs in again.
  let id: bigint | undefined;
  const owner = (): Promise<WalletOwner> =>
    volume.store.database.read(async (sql) => walletOwner(sql, (id ??= await subjectId(sql, name))!));
  const promise = async (wallets: readonly number[], payee?: bigint) => {
    const epoch = ++lastEpoch;
    const leaves = wallets.map((wallet) => ({ account: address(wallet), amount: 5n }));
    const held = payee === undefined ? [] : [{ payee, index: 0n }];
    await promiseLeaves(volume.store, { epoch, root: '00'.repeat(32), bits: 5 }, leaves, { held });
    const query = `SELECT account FROM ${PAYABLE_LEAVES} WHERE epoch = ${epoch} ORDER BY index`;
    return async () => (await texts(query, volume.store)).map((account) => Number(account.slice(-2)));
  };
  return {
    address,
    owner,
    ask: (wallet: number, signers: readonly number[] = [], proved = true): Promise<boolean> =>
      volume.store.write('key', (sql) =>
        requestWallet(sql, volume.store, name, { address: address(wallet), proved }, signers.map(address)),
      ),
    wallets: async () => (await owner()).wallets.map((one) => `${Number(one.address.slice(-2))} ${one.state}`),
    accesses: async () =>
      texts(
        `SELECT what || ' by ' || "by" FROM access WHERE account = ${(await owner()).subject} ORDER BY rowid`,
        volume.store,
      ),
    pay: (wallet: number) => promise([wallet]),
    /** Holds a payout between the wallets 1 and 2, beside one for wallet 9. The result lists the payable ones. */
    hold: async () => promise([1, 2, 9], (await owner()).payee),
  };
};

test('a change waits for exactly a week, and each step is in her access log once', async () => {
  const ann = aPerson('ann');
  for (const wallet of [1, 1, 3, 2]) expect(await ann.ask(wallet, [], false)).toBe(true);
  const { payee } = await ann.owner();
  await afterWaiting(WEEK_MS - 1);
  await ann.ask(2);
  expect(await ann.wallets()).toEqual(['1 active', '3 cancelled', '2 waiting']);
  await afterWaiting(1);
  expect(await ann.wallets()).toEqual(['1 former', '3 cancelled', '2 active']);
  expect(await ann.accesses()).toEqual(
    ['set', 'change requested', 'change requested', 'set'].map((what) => `wallet ${what} by subject`),
  );
  expect((await ann.owner()).payee).toBe(payee);
  expect(payee).toBeGreaterThanOrEqual(2n ** 40n);
});

test('only a waiting change can be cancelled, and it then never comes', async () => {
  const ben = aPerson('ben');
  expect(await cancelWalletChange(shared, 'ben')).toBe(false);
  await ben.ask(1);
  expect(await cancelWalletChange(shared, 'ben')).toBe(false);
  await ben.ask(2);
  expect(await cancelWalletChange(shared, 'ben')).toBe(true);
  await afterWaiting(WEEK_MS);
  expect(await ben.wallets()).toEqual(['1 active', '2 cancelled']);
  expect((await ben.accesses()).at(-1)).toBe('wallet change cancelled by subject');
});

describe('a held payout', () => {
  type End = (person: ReturnType<typeof aPerson>, name: string) => Promise<unknown>;
  const erasing: End = async (_, name) => {
    await shared.erase(name);
    await afterWaiting(WEEK_MS);
  };

  test.each<[string, End, number]>([
    ['the week has passed', () => afterWaiting(WEEK_MS), 2],
    ['the old key has agreed', ({ ask }) => ask(2, [1]), 2],
    ['she has cancelled', (_, name) => cancelWalletChange(shared, name), 1],
    ['she has proved the old wallet', ({ ask }) => ask(1), 1],
    ['the old key chose a third', ({ ask }) => ask(3, [1]), 1],
    ['she has erased herself', erasing, 1],
  ])('goes to one wallet when %s', async (name, end, winner) => {
    const person = aPerson(name);
    for (const wallet of [1, 2]) await person.ask(wallet);
    const payable = await person.hold();
    await afterWaiting(1);
    expect(await payable()).toEqual([9]);
    await end(person, name);
    expect(await payable()).toEqual([winner, 9]);
  });

  test("keeps a third wallet from replacing her change, and nobody else's", async () => {
    const [cem, dora] = [aPerson('cem'), aPerson('dora')];
    for (const wallet of [1, 2]) for (const person of [cem, dora]) await person.ask(wallet);
    const payable = await cem.hold();
    expect([await cem.ask(3), await cem.ask(2), await dora.ask(3)]).toEqual([false, true, true]);
    expect([await cem.wallets(), await payable()]).toEqual([['1 active', '2 waiting'], [9]]);
    const owner = await cem.owner();
    expect(await shared.database.read((sql) => unpaidOf(sql, owner))).toMatchObject({ held: 5n, pending: 5n });
    const pendingAt = (wallet: number) => shared.database.read((sql) => pendingOfAccount(sql, cem.address(wallet)));
    expect([await pendingAt(1), await pendingAt(2)]).toEqual([5n, 0n]);
    await cancelWalletChange(shared, 'cem');
    expect([await cem.ask(3), await cem.ask(2, [1]), await payable()]).toEqual([true, true, [1, 9]]);
  });
});

test('beyond the last sixteen, a wallet stays listed only if it is active or has a payout', async () => {
  const eve = aPerson('eve');
  await eve.ask(1);
  await eve.pay(1);
  await eve.ask(2, [1]);
  await eve.ask(3, [2]);
  for (let wallet = 4; wallet <= 20; wallet++) await eve.ask(wallet);
  const wallets = await eve.wallets();
  expect([...wallets.slice(0, 3), wallets.length]).toEqual(['1 former', '3 active', '5 cancelled', 18]);
});

test('an account belongs to its prover, or until its first payout to the first who typed it', async () => {
  const { address, pay } = aPerson('account');
  const name = (subject: string, wallet: number, proved: boolean) =>
    shared.write('key', async (sql) => {
      await requestWallet(sql, shared, subject, { address: address(wallet), proved });
      return subjectId(sql, subject);
    });
  const owners = () =>
    Promise.all([1, 2].map((one) => shared.database.read((sql) => subjectPaidTo(sql, address(one)))));
  const typist = await name('typist', 1, false);
  await name('second typist', 1, false);
  await name('thief', 2, false);
  const prover = await name('prover', 2, true);
  expect(await owners()).toEqual([typist, prover]);
  for (const wallet of [1, 2]) await pay(wallet);
  expect(await owners()).toEqual([undefined, prover]);
});

describe('an erasure', () => {
  const owe = (table: string, id: bigint, store = shared) =>
    store.database.write((sql) => sql.run(`INSERT INTO ${table} (epoch, subject, amount) VALUES (900, ${id}, 5)`));

  test.each(['accruals', 'deferred_earnings'])(
    'keeps her active account alone, until her %s are paid',
    async (table) => {
      const person = aPerson(table);
      for (const wallet of [1, 2]) await person.ask(wallet);
      const { subject, payee } = await person.owner();
      await owe(table, subject);
      await shared.erase(table);
      await afterWaiting(WEEK_MS);
      const kept = () => texts(`SELECT subject || ' ' || wallets FROM payout_accounts WHERE payee = ${payee}`);
      expect(await kept()).toEqual([`-1 [{"address":"${person.address(1)}","proved":false,"state":"active"}]`]);
      expect(await texts(`SELECT amount FROM ${table} WHERE subject = ${payee}`)).toEqual(['5']);
      expect(await texts(`SELECT what FROM access WHERE account = ${subject} AND what LIKE 'wallet%'`)).toEqual([]);
      expect(await shared.database.read((sql) => subjectPaidTo(sql, person.address(1)))).toBeUndefined();

      await shared.database.write((sql) => sql.deleteRows(`${table} WHERE subject = ${payee}`));
      await afterWaiting(0);
      expect([await kept(), await texts(`SELECT id FROM attachments WHERE account = ${payee}`)]).toEqual([[], []]);
    },
  );

  test('leaves the earnings of an account of release 8 under its address', async () => {
    const { ask, owner, address } = aPerson('fay');
    await ask(1);
    const { subject } = await owner();
    await shared.database.write((sql) => savePayoutAccount(sql, { subject, address: address(2), proved: true }));
    expect(await owner()).toEqual({ subject, wallets: [{ address: address(2), proved: true, state: 'active' }] });
    await owe('accruals', subject);
    await shared.erase('fay');
    expect(await texts(`SELECT amount FROM accruals WHERE account = '${address(2)}'`)).toEqual(['5']);
  });

  test('and a waiting change, and the end of a hold, outlast a lost volume', async () => {
    const volume = await aRestorableStore({ now: () => now });
    const [gil, hal] = [aPerson('Gil', volume), aPerson('hal', volume)];
    for (const wallet of [1, 2]) await gil.ask(wallet);
    const payable = await gil.hold();
    await cancelWalletChange(volume.store, 'Gil');
    await gil.ask(2);
    await hal.ask(1);
    const erased = await hal.owner();
    await owe('deferred_earnings', erased.subject, volume.store);
    await volume.store.erase('hal');
    await hal.ask(2);
    const owners = [await gil.owner(), await hal.owner()];

    await volume.restore();
    expect([await gil.owner(), await hal.owner()]).toEqual(owners);
    // A name in mixed case needs an alias to be found again, and so does one that came back after an erasure.
    expect(await texts('SELECT id FROM aliases ORDER BY id', volume.store)).toEqual([
      `${owners[0]!.subject}`,
      `${erased.subject}`,
    ]);
    expect(await texts('SELECT subject FROM deferred_earnings', volume.store)).toEqual([`${erased.payee}`]);
    await afterWaiting(WEEK_MS, volume.store);
    expect([await gil.wallets(), await payable()]).toEqual([
      ['1 former', '2 active'],
      [1, 9],
    ]);
  });
});
