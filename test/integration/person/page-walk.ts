/** For tests: what a person does on her two phones. Each step acts on a page, and on the model. */
import { readFile } from 'node:fs/promises';
import { randomOf } from '@scs/executor/testing/made-up-receipts.ts';
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { ROASTERY } from '@scs/vault/testing/a-group.ts';
import { send } from '@scs/vault/testing/a-rights.ts';
import type { Browser } from 'playwright-core';
import { expect } from 'vitest';
import { PageModel, type Photo } from './page-model.ts';
import { gestures, NEWCOMER, onAPhone } from './phone.ts';

/** The first two differ only in their time, and the third has none. */
const PAPERS = [
  { time: '08:15', total: 1050 },
  { time: '15:40', total: 1050 },
  { time: undefined, total: 420 },
  { time: '11:00', total: 2000 },
];
const TOWEL = { name: 'TEA TOWEL', quantity: 1, cents: 420, confidence: 99 };

/** A "photo" is a PDF's header, followed by the JSON of what it shows. */
const HEADER = '%PDF-';
const read = (picture: Uint8Array) => {
  const { shop, time, total } = JSON.parse(Buffer.from(picture).toString().slice(HEADER.length)) as Photo;
  const { time: _, ...reading } = aReceipt({ text: shop, merchant: sure(shop), total: sure(total), items: [TOWEL] });
  return { ...reading, ...(time && { time: sure(time) }) };
};

export const aWalk = async (browser: Browser, seed: number) => {
  const vault = await onAPhone(browser, { genesis: aReadingGenesis(), read, hasPrf: true, subjectKeys: true });
  const random = randomOf(`walk ${seed}`);
  const phones = [vault, await vault.openPhone()].map(({ page }) => {
    // `agrees` is her answer to the browser's next questions.
    const phone = { ...gestures(page), page, agrees: true, questions: 0 };
    page.on('dialog', (dialog) => {
      phone.questions++;
      void (phone.agrees ? dialog.accept() : dialog.dismiss());
    });
    return phone;
  });
  let count = 0;
  return {
    vault,
    phones,
    random,
    model: new PageModel(),
    /** The key files that she has saved, by their wallets. */
    keyFiles: new Map<string, string>(),
    pick: <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!,
    nameOf: (kind: string): string => `${kind} ${100 + count++}`,
  };
};
export type Walk = Awaited<ReturnType<typeof aWalk>>;
export type Phone = Walk['phones'][number];
type Step = (walk: Walk, phone: Phone) => Promise<void>;

const HOME = /You have earned/;
const otherPhone = ({ phones }: Walk, phone: Phone): Phone => phones.find((other) => other !== phone)!;
const button = ({ page }: Phone, name: string) => page.getByRole('button', { name, exact: true });

/** Expects the browser to ask once during `act`, and gives this answer. */
const answering = async (phone: Phone, agrees: boolean, act: () => Promise<unknown>): Promise<void> => {
  const before = phone.questions;
  phone.agrees = agrees;
  await act();
  await expect.poll(() => phone.questions - before, { message: 'the page asks first', timeout: 15_000 }).toBe(1);
  phone.agrees = true;
};

const signIn = async (phone: Phone, key: string | undefined): Promise<void> => {
  if (key === undefined) return phone.press('Sign in');
  await phone.open('Use a key instead');
  await phone.choose('Use my key file', testKey(key).seed);
};

/** Shows the present state on a phone that the other one may have outdated or signed out. */
export const refresh = async (phone: Phone): Promise<void> => {
  await phone.page.reload();
  await phone.shows(/You have earned|Turn your receipts/);
  if (await button(phone, 'Sign in').isVisible()) await signIn(phone, undefined);
  await phone.shows(HOME);
};

/** Taps a button that saves a key file, and returns the wallet that the file opens. */
const saveKey = async ({ keyFiles }: Walk, download: Promise<string>): Promise<string> => {
  const file = await readFile(await download, 'utf8');
  const wallet = addressOf(publicKeyOf(file.trim().slice(-64)));
  keyFiles.set(wallet, file);
  return wallet;
};

export const join: Step = async (walk, phone) => {
  await signIn(phone, undefined);
  for (const name of ['Agree and continue', 'Create my wallet']) await phone.press(name);
  walk.model.wallet = await saveKey(walk, phone.download('Save my key file'));
};

const store = async ({ model }: Walk, phone: Phone, photo: Photo): Promise<void> => {
  await phone.choose('Choose a file', HEADER + JSON.stringify(photo));
  await phone.shows(/^Is this right.*TEA TOWEL as “tea”/s);
  await phone.look(model.isAskedAbout(photo) ? '21-twin' : '20-differences');
  await phone.press('Store');
  if (model.isAskedAbout(photo)) {
    await expect
      .poll(() => phone.page.getByRole('dialog').count(), { message: 'she is asked about a twin', timeout: 15_000 })
      .toBe(1);
    await phone.look('22-same-purchase');
    if (model.has(photo)) return phone.press('The same one').then(() => phone.says('stays stored once'));
    await phone.press('Another purchase');
  }
  await phone.says('The receipt is stored.');
  model.keep(photo);
};
const photoOf = ({ nameOf, random }: Walk, paper: number): Photo => {
  const { time, total } = PAPERS[paper]!;
  return { paper, shop: nameOf('Shop'), time: random() < 0.5 ? time : undefined, total };
};
const add: Step = (walk, phone) => store(walk, phone, photoOf(walk, walk.pick([...PAPERS.keys()])));

const anyKept = async (walk: Walk, phone: Phone): Promise<Photo> => {
  if (walk.model.kept.length === 0) await add(walk, phone);
  return walk.pick(walk.model.kept);
};
const inRow = async (phone: Phone, { shop }: Photo, name: string): Promise<void> => {
  await phone.open(shop);
  const row = phone.page.locator('details', { hasText: shop });
  await row.getByRole('button', { name, exact: true }).press('Enter');
};
const remove = async ({ model }: Walk, phone: Phone, photo: Photo): Promise<void> => {
  await answering(phone, true, () => inRow(phone, photo, 'Remove'));
  await phone.says('The receipt was removed.');
  model.remove(photo);
};
const typeShop = async ({ nameOf }: Walk, phone: Phone, photo: Photo): Promise<string> => {
  const shop = nameOf('Store');
  await inRow(phone, photo, 'Correct');
  await phone.page.getByLabel('Shop').fill(shop);
  return shop;
};

const requestWallet: Step = async (walk, phone) => {
  await phone.open('Details');
  for (const name of ['Change my wallet', 'I have lost its key', 'Create my wallet']) await phone.press(name);
  await phone.says('takes over in a week');
  const [waiting] = await walk.vault.store.database.read((sql) =>
    sql.texts('SELECT waiting FROM payout_accounts WHERE waiting IS NOT NULL'),
  );
  walk.model.waitingWallet = waiting;
  await phone.look('23-new-key');
};

const openKeys = async (phone: Phone): Promise<void> => {
  await phone.press('Privacy');
  await phone.open('Privacy budgets, rules');
};
const addKey: Step = async ({ model, nameOf }, phone) => {
  const key = nameOf('key');
  await openKeys(phone);
  await phone.choose('Add a key file', testKey(key).seed);
  await phone.says('The key was added.');
  model.keys.push(key);
  await phone.press('Rewards');
};
const signOut = async ({ vault }: Walk, phone: Phone): Promise<void> => {
  const token = await phone.page.evaluate<string>('JSON.parse(sessionStorage.identity).token');
  await phone.press('Sign out');
  await phone.says('You are signed out.');
  const { status } = await send(vault.port, { path: '/v1/keys', headers: { authorization: `Bearer ${token}` } });
  expect(status, 'the answer to the token of an ended session').toBe(401);
};

export const STEPS: Readonly<Record<string, Step>> = {
  'adds a receipt': add,
  'adds another photo of a stored receipt': async (walk, phone) => {
    await store(walk, phone, photoOf(walk, (await anyKept(walk, phone)).paper));
  },
  'removes a receipt': async (walk, phone) => remove(walk, phone, await anyKept(walk, phone)),
  'removes a receipt, and adds it again': async (walk, phone) => {
    const photo = await anyKept(walk, phone);
    await remove(walk, phone, photo);
    await store(walk, phone, photoOf(walk, photo.paper));
  },
  'waits for the epoch to end': async ({ vault, model }, phone) => {
    await vault.payOut();
    model.closeEpoch();
    await refresh(phone);
  },
  'types a correction, and goes back': async (walk, phone) => {
    const photo = await anyKept(walk, phone);
    const shop = await typeShop(walk, phone, photo);
    await answering(phone, false, () => phone.page.evaluate('history.back()'));
    expect(await phone.page.getByLabel('Shop').inputValue()).toBe(shop);
    if (walk.random() < 0.5) return answering(phone, true, () => phone.page.evaluate('history.back()'));
    await phone.press('Store');
    await phone.says('The receipt is stored.');
    walk.model.rename(photo, shop);
  },
  'corrects one receipt on both phones': async (walk, phone) => {
    const photo = await anyKept(walk, phone);
    const other = otherPhone(walk, phone);
    await refresh(other);
    const [late, early] = [await typeShop(walk, phone, photo), await typeShop(walk, other, photo)];
    await other.press('Store');
    await other.says('The receipt is stored.');
    const replaces = walk.random() < 0.5;
    await answering(phone, replaces, () => phone.press('Store'));
    if (!replaces) await answering(phone, true, () => phone.press('Not now'));
    walk.model.rename(photo, replaces ? late : early);
  },
  'asks for a new wallet': requestWallet,
  'asks for a new wallet, and cancels': async (walk, phone) => {
    await requestWallet(walk, phone);
    await phone.press('Cancel the change');
    await phone.says('The change was cancelled.');
    walk.model.waitingWallet = undefined;
    const first = button(phone, 'Save my key file').first();
    const download = phone.page.waitForEvent('download').then((file) => file.path());
    await first.press('Enter');
    const unlock = phone.page.getByRole('dialog');
    // The page asks for the wallet's key unless it still has it.
    if (await Promise.race([unlock.waitFor().then(() => true), download.then(() => false)]))
      await phone.choose('Use my key file', walk.keyFiles.get(walk.model.wallet)!);
    expect(await saveKey(walk, download), 'the wallet of the saved key').toBe(walk.model.wallet);
  },
  'adds a key': addKey,
  'signs out and in': async (walk, phone) => {
    await signOut(walk, phone);
    await signIn(phone, walk.pick([undefined, ...walk.model.keys]));
  },
  'signs in by a key, and removes all keys': async (walk, phone) => {
    const { model } = walk;
    if (model.keys.length === 0) await addKey(walk, phone);
    const own = walk.pick(model.keys);
    await phone.press('Sign out');
    await signIn(phone, own);
    await openKeys(phone);
    for (const key of [...model.keys.filter((other) => other !== own), own]) {
      const label = `Remove key ${testKey(key).publicKey.slice(0, 8)}`;
      await answering(phone, true, () => phone.press(label));
      if (key !== own) await button(phone, label).waitFor({ state: 'detached' });
    }
    await phone.says('This is your last key');
    await phone.look('24-last-key');
    model.keys = [own];
    await phone.press('Rewards');
  },
  'is counted by a Task': async (walk, phone) => {
    const { vault, model, nameOf } = walk;
    await anyKept(walk, phone);
    const task = { task: nameOf('task'), nonce: 'n', submitter: ROASTERY, domain: RECEIPT_DOMAIN };
    await vault.store.reserve({ ...task, usage: 'personal', ask: 1n, limit: 100n });
    model.uses++;
  },
  'corrects a receipt without her consent': async (walk, phone) => {
    await typeShop(walk, phone, await anyKept(walk, phone));
    const decide = (state: 'granted' | 'revoked') =>
      walk.vault.store.consent({ subject: NEWCOMER, usage: 'personal', state, time: Date.now() });
    await decide('revoked');
    await phone.press('Store');
    await phone.says('Turn on “Services for you”');
    await decide('granted');
    await answering(phone, true, () => phone.press('Not now'));
  },
};

/** A walk takes it late and once, because none of its receipts earns afterwards. */
export const eraseAndReturn: Step = async (walk, phone) => {
  for (const name of ['Privacy', 'Erase my data']) await phone.press(name);
  await phone.page.getByLabel('Type “erase”').fill('erase');
  await phone.press('Erase for good');
  await phone.shows(/^Turn your receipts/);
  walk.model.erase();
  await join(walk, phone);
};
