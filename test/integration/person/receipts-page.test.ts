/** T1, K4, K6: a newcomer's way from her phone's camera to SYM, on the contracts in the Move VM. */
import { readFile } from 'node:fs/promises';
import { Quotas } from '@scs/operator/internal/sponsor/quotas.ts';
import { serveSponsor } from '@scs/operator/internal/sponsor/server.ts';
import { Sponsor } from '@scs/operator/internal/sponsor/sponsor.ts';
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import { chainOf, type Genesis } from '@scs/protocol/governance';
import type { ReceiptReading } from '@scs/protocol/task';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aReadingGenesis, aReceipt } from '@scs/protocol/testing/parse.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { showOffer } from '@scs/vault/internal/activation/offers.ts';
import { Export } from '@scs/vault/internal/rights-api/api.ts';
import { sponsorClient } from '@scs/vault/internal/rights/sponsor-client.ts';
import { pruneLeaves } from '@scs/vault/internal/store/dividends/leaves.ts';
import { readSubjectConsents } from '@scs/vault/internal/store/subjects/subject-view.ts';
import { keepAudience } from '@scs/vault/testing/an-audience.ts';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { advanceTime } from '../../../contracts/devnet/testing/devnet.ts';
import { openBrowser } from '../browser/chromium.ts';
import { aChain, enterpriseTls, SPONSOR } from './chain.ts';
import { NEWCOMER, onAPhone, PHONE } from './phone.ts';

// Chromium drops requests whenever an interface of the machine comes or goes.
const again = { retry: 3 };
let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
});
afterAll(() => browser.close());

const aSponsoredChain = async (genesis: Genesis) => {
  const [chain, tls] = await Promise.all([aChain(genesis), enterpriseTls()]);
  await chain.fund(SPONSOR.address);
  const quotas = new Quotas(':memory:', { transactionsPerYear: 12, octasPerDay: 10n ** 8n }, Date.now);
  const sponsor = new Sponsor({ ledger: chain.ledger, seed: SPONSOR.seed, quotas, minimum: 1000n });
  const server = await serveSponsor(
    sponsor,
    { ...tls, vaultsPem: tls.certificatePem },
    { host: '127.0.0.1', port: 0 },
    silent,
  );
  onTestFinished(server.close);
  return { chain, sponsor: sponsorClient(`127.0.0.1:${server.port}`, tls, '/no-certificate', silent) };
};
const seedIn = (keyFile: string): string => keyFile.trim().replace('ed25519-priv-0x', '');

/** Adds an Exif segment whose GPS directory has the map datum WGS-84. */
const withLocation = (jpeg: Buffer): Buffer => {
  const directories =
    '4d4d002a00000008' + '000188250004000000010000001a00000000' + '000100120002000000070000002c00000000';
  const exif = Buffer.concat([Buffer.from('Exif\0\0'), Buffer.from(directories, 'hex'), Buffer.from('WGS-84\0')]);
  return Buffer.concat([jpeg.subarray(0, 2), Buffer.of(0xff, 0xe1, 0, exif.length + 2), exif, jpeg.subarray(2)]);
};

test('T1, K4, K6: from a first sign-in to SYM in an account that never had APT', again, async () => {
  const genesis = aReadingGenesis();
  const { chain, sponsor } = await aSponsoredChain(genesis);
  let uploaded = '';
  const read = (picture: Uint8Array) => {
    uploaded = Buffer.from(picture).toString('latin1');
    return aReceipt({ total: { value: 1650, confidence: 61 } });
  };
  const phone = await onAPhone(browser, { genesis, read, sponsor, hasPrf: true });
  const { page, store, press, open, says, shows, look } = phone;
  const offersSwitch = page.getByRole('switch', { name: 'Offers and campaigns' });

  await shows(/^Turn your receipts into rewards/);
  await look('01-welcome');
  const welcome = await page.locator('main').innerText();
  await press('Sign in');
  await shows(/^Before you add a receipt/);
  await look('02-consent');
  const seen = await page.locator('main').innerText();
  expect(welcome + seen).not.toMatch(/Take a picture|SYM|Vault|wallet|token|noise|epoch|stake/);
  await offersSwitch.press('Space');
  await says('Offers and campaigns: on.');
  await press('Agree and continue');
  await shows(/^First, a wallet(?!.*Take a picture)/s);
  await look('03-home');
  const { history } = await readSubjectConsents(store, NEWCOMER);
  expect(history.map(({ usage }) => usage)).toEqual(['marketing', 'personal']);
  for (const { notice } of history) expect(seen.split('\n')).toContain(notice);

  await press('Create my wallet');
  await says('Your wallet is ready.');
  await look('04-wallet');
  const seed = seedIn(await readFile(await phone.download('Save my key file'), 'utf8'));
  const account = addressOf(publicKeyOf(seed));
  expect(await page.evaluate<string>('JSON.stringify([sessionStorage, localStorage])')).not.toContain(seed);

  await phone.choose('Take a picture', withLocation(phone.photo));
  await shows(/Total\s+please check.*add up to 10.50, and the total is 16.50/s);
  expect(uploaded).toContain('JFIF');
  expect(uploaded).not.toMatch(/Exif|WGS-84/);
  await look('05-receipt');
  await page.getByLabel('Total').fill('10,55');
  await page.getByLabel('Price of all').last().fill('4.05');
  await shows(/^(?!.*The lines add up).*ICED LATTE L as “latte”/s);
  await press('Store');
  await says('The receipt is stored.');
  expect(new Set((await phone.recordsOf(NEWCOMER)).map((record) => record['receipt.cents']))).toEqual(
    new Set(['650', '405']),
  );

  await chain.publish(1n, await phone.payOut());
  await keepAudience(store, 'coupon', [NEWCOMER], actorKey('roastery').address);
  await showOffer('coupon', { text: 'Your next latte is on us', code: 'LATTE26' }, { store, now: Date.now });
  await page.reload();
  await shows(
    /LATTE26.*reveals that you were chosen.*You have earned\s+0.00005 SYM\s+Ready to collect\s+0.00005 SYM.*Earned 0.00005 SYM/s,
  );
  await look('06-earned');
  const home = await page.locator('main').innerText();
  await press('Privacy');
  await shows(/Latte, 6.50, 31 December 2025, at Luckin Coffee/);
  await look('07-privacy');
  expect(seen + home + (await page.locator('main').innerText())).not.toMatch(/epsilon|Vault|[0-9a-f]{16}/);
  await offersSwitch.press('Space');
  await says('Offers and campaigns: off.');
  await press('Erase my data');
  await shows(/You have 0.00005 SYM that you have not collected. It stays yours/);
  await look('08-erase');
  await press('Keep it');
  await press('Rewards');

  await press('Collect');
  expect(await page.locator('main').innerText()).not.toContain('LATTE26');
  await phone.choose('Use my key file', testKey('another').seed);
  await says('This key belongs to another wallet.');
  await look('09-unlock');
  await press('Use my passkey');
  await says('Collected.');
  await shows(/0.00005 SYM\s+In your wallet\s+0.00005 SYM/);
  expect(await chain.symOf(account)).toBe(5000n);
  await page.emulateMedia({ colorScheme: 'dark' });
  await open('Details');
  await look('10-collected');

  await press('Privacy');
  await press('Erase my data');
  await shows(/Your wallet holds 0.00005 SYM/);
  await page.getByLabel('Type “erase”').fill('Erase ');
  await press('Erase for good');
  await says('Your data was erased.');
  expect(await phone.recordsOf(NEWCOMER)).toEqual([]);
  await open('Use a key instead');
  await press('Use my passkey');
  await press('Send');
  await page.getByLabel('Paste its Aptos address').fill(`0x${seed}`);
  await press('Send 0.00005 SYM');
  await says('This is your own wallet or its key.');
  await look('11-send');
  const { address: outside } = testKey('her wallet app');
  await page.getByLabel('Paste its Aptos address').fill(outside);
  await press('Send 0.00005 SYM');
  await says('0.00005 SYM was sent.');
  expect([await chain.symOf(outside), await chain.ledger.gasBalance(account)]).toEqual([5000n, 0n]);

  await store.database.write((sql) => pruneLeaves(sql, 0));
  await press('Sign out');
  await open('Use a key instead');
  await press('Use my passkey');
  await shows(/Any SYM in this wallet is still yours/);
  await look('12-forgotten-wallet');
  expect(await readFile(await phone.download('Save my key file'), 'utf8')).toContain(seed);
  expect(phone.errors).toEqual([]);
});

type Phone = Awaited<ReturnType<typeof onAPhone>>;
const join = async ({ press }: Phone) => {
  for (const button of ['Sign in', 'Agree and continue', 'Create my wallet']) await press(button);
};
const storeReceipt = async ({ press, choose, says, photo }: Phone) => {
  await choose('Take a picture', photo);
  await press('Store');
  await says('The receipt is stored.');
};

if (LONG_RUN) {
  test('Back works, a success fades, and a good reading fits one screen', again, async () => {
    const phone = await onAPhone(browser, { genesis: aReadingGenesis(), read: () => aReceipt(), hasPrf: true });
    const { page, press, says, shows } = phone;
    await join(phone);
    await says('Your wallet is ready.');
    await page.locator('.status').waitFor({ state: 'detached' });
    await phone.choose('Take a picture', phone.photo);
    await shows(/^Is this right.*Total\s+10.50\s+2 lines\s+Common names.*“Luckin Coffee”.*“latte”\.\s+Store/s);
    await phone.look('14-read-well');
    expect(await page.evaluate<number>('document.documentElement.scrollHeight')).toBe(PHONE.height);
    await press('Edit');
    await shows(/Add a line/);
    await page.goBack();
    await shows(/Waits for you to check it/);

    await press('Privacy');
    await page.reload();
    await press('Erase my data');
    await shows(/Erase all of it/);
    await page.goBack();
    await shows(/^Your choices(?!.*Erase all of it)/s);
    await page.goBack();
    await shows(/^You have earned/);
    await page.goForward();
    await shows(/^Your choices/);
    expect(phone.errors).toEqual([]);
  });

  test('K6: she cancels one change of wallet, signs another, and collects with her old key', again, async () => {
    const genesis = aReadingGenesis();
    const { chain, sponsor } = await aSponsoredChain(genesis);
    const phone = await onAPhone(browser, { genesis, read: () => aReceipt(), sponsor, hasPrf: true });
    const { page, press, open, says, shows, look } = phone;
    const changeTo = async (name: string, oldKey: string) => {
      await open('Details');
      await press('Change my wallet');
      await look('15-change');
      await press(oldKey);
      await open('No passkey');
      await look('16-new-wallet');
      await phone.choose('Use my key file', testKey(name).seed);
    };
    await join(phone);
    await storeReceipt(phone);
    await changeTo('intruder', 'I have lost its key');
    await says('takes over in a week');
    await chain.publish(1n, await phone.payOut());
    await page.reload();
    await shows(/^Your wallet is being changed.*Held until your wallet has changed\s+0.00005 SYM/s);
    await look('17-waiting');
    await press('Cancel the change');
    await shows(/Ready to collect\s+0.00005 SYM.*A change to it was cancelled/s);

    await changeTo('new phone', 'Use my passkey');
    await says('Your wallet is ready.');
    phone.manifest.retired = true;
    await page.reload();
    await shows(/^This service is closing(?!.*Take a picture).*Replaced on.*Ready to collect\s+0.00005 SYM/s);
    await look('18-closing');
    await press('Privacy');
    const exported = await readFile(await phone.download('Download all (JSON)'), 'utf8');
    const [former] = Export.parse(JSON.parse(exported)).earnings!.wallets;
    expect(former).toMatchObject({ state: 'former', collectable: '5000' });
    await press('Rewards');
    await press('Collect');
    await press('Use my passkey');
    await says('Collected.');
    expect([await chain.symOf(former!.address), phone.errors]).toEqual([5000n, []]);
  });

  test('K6: a second phone says that the amount has changed since it showed it', again, async () => {
    const genesis = aReadingGenesis();
    const { chain, sponsor } = await aSponsoredChain(genesis);
    const first = await onAPhone(browser, { genesis, read: () => aReceipt(), sponsor, hasPrf: true });
    await join(first);
    const keyFile = await readFile(await first.download('Save my key file'));
    await storeReceipt(first);
    await chain.publish(1n, await first.payOut());
    const second = await first.openPhone();
    await second.press('Sign in');
    await first.page.reload();
    for (const phone of [first, second]) await phone.press('Collect');
    await first.press('Use my passkey');
    await first.says('Collected.');
    await second.choose('Use my key file', keyFile);
    await second.says('The amount has changed, perhaps on another device.');
    await second.shows(/In your wallet\s+0.00005 SYM/);
    expect(first.errors).toEqual([]);
  });

  test('K6: without a passkey or a sponsor, her key file and proofs collect by the plugin', again, async () => {
    const genesis = aReadingGenesis();
    const chain = await aChain(genesis);
    const phone = await onAPhone(browser, { genesis, read: () => aReceipt(), hasPrf: false });
    const { page, press, open, says, download } = phone;
    await join(phone);
    await says('Use a key file instead.');
    await open('No passkey');
    const keyFile = await readFile(await download('Download a new key file'), 'utf8');
    await phone.look('12-key-file');
    await phone.choose('Use my key file', keyFile);
    await says('Your wallet is ready.');
    await storeReceipt(phone);
    await chain.publish(1n, await phone.payOut());
    await page.reload();
    await phone.shows(/Paid out, collected or not\s+0.00005 SYM\s+You can’t collect on this page/);
    await open('Details');
    const account = addressOf(publicKeyOf(seedIn(keyFile)));
    await chain.fund(account);
    const environment = {
      SCS_WALLET_KEY: keyFile,
      SCS_CHAIN_URL: `${chain.url}/v1`,
      SCS_CONTRACT: chainOf(genesis).contract,
    };
    await symphony(['account', 'claim', '--dividends', await download('Download my proofs')], { environment });
    expect(await chain.symOf(account)).toBe(5000n);

    await open('Earned 0.00005 SYM');
    await page.getByRole('img', { name: 'Picture of the receipt' }).waitFor();
    page.once('dialog', (dialog) => void dialog.accept());
    await press('Remove');
    await says('The receipt was removed.');
    expect(await phone.recordsOf(NEWCOMER)).toEqual([]);
  });

  test(
    'K5: where the policy rewards a stake, she stakes what she has collected, and takes it back',
    again,
    async () => {
      const usual = aReadingGenesis();
      const economy = usual.policy.economy!;
      const genesis = {
        ...usual,
        policy: { ...usual.policy, economy: { ...economy, stakes: { ...economy.stakes, producer: 2000n } } },
      };
      const { chain, sponsor } = await aSponsoredChain(genesis);
      const phone = await onAPhone(browser, { genesis, read: () => aReceipt(), sponsor, hasPrf: true });
      const { page, press, says, shows } = phone;
      await join(phone);
      await storeReceipt(phone);
      await chain.publish(1n, await phone.payOut());
      await page.reload();
      await shows(
        /earned at least\s+0.000025 SYM\s+Ready to collect\s+0.000025 SYM\s+Withheld without a stake\s+0.000025 SYM/,
      );
      await press('Collect');
      await press('Use my passkey');
      await says('Collected.');
      await press('Stake 0.00002 SYM');
      await shows(/In your wallet\s+0.000005 SYM\s+Staked\s+0.00002 SYM/);
      await phone.look('13-stake');
      await press('End my stake');
      await says('Your stake has ended.');
      await advanceTime(chain.url, Number((await chain.ledger.view('staking::unbond_seconds', []))[0]));
      await page.reload();
      await press('Take my stake back');
      await press('Use my passkey');
      await shows(/In your wallet\s+0.000025 SYM/);
      expect(await chain.ledger.view('staking::total', [])).toEqual(['0']);
    },
  );
}

test('no network, a damaged file, a huge photo and an ended sign-in each have a way on', again, async () => {
  const readings: ReceiptReading[] = [
    { kind: 'unreadable', cause: 'damaged', message: 'The file ends early.' },
    { kind: 'no_receipt', format: 'jpeg', pages: 1, text: '', message: 'It shows no receipt.' },
  ];
  const { page, photo, press, says, shows, choose } = await onAPhone(browser, {
    genesis: aReadingGenesis(),
    read: () => readings.shift()!,
    hasPrf: true,
  });
  await press('Sign in');
  await press('Agree and continue');
  await press('Create my wallet');
  await says('Your wallet is ready.');
  await page.context().setOffline(true);
  await choose('Choose a file', '%PDF-1.7');
  await says('There is no connection.');
  await page.context().setOffline(false);
  await press('Try again');
  await says('The file ends early.');
  await press('Back');
  await choose('Choose a file', 'a format that the browser lacks');
  await says('to remove its location');
  await choose('Choose a file', '%PDF-1.7'.padEnd(9_000_000));
  await says('is larger than 8 MB.');
  await choose('Take a picture', Buffer.concat([photo, Buffer.alloc(9_000_000)]));
  await says('It shows no receipt.');
  expect(readings).toEqual([]);
  await shows(/kept as a document/);
  await page.evaluate(`sessionStorage.identity = JSON.stringify({ token: 'ended', role: 'subject' })`);
  await page.reload();
  await says('Your sign-in has ended.');
  await press('Sign in');
  await shows(/kept as a document/);
});
