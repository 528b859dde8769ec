import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { pdfOf, pictureOf } from '@scs/executor/testing/receipt-pictures.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { Service } from '@scs/vault/internal/rights-api/api.ts';
import { Receipt, ReceiptList } from '@scs/vault/internal/rights-api/receipts-api.ts';
import { signed } from '@scs/vault/testing/a-rights.ts';
import { decide } from '../../../tools/demo/joining.ts';
import { until } from '../../../tools/demo/system.ts';
import { activatedFor, requestFromCluster } from '../installation/coupons.ts';
import { scenario } from '../installation/scenario.ts';
import { issuer, READERS } from '../installation/script.ts';
import { inVault, PATIENCE_MS, system } from '../installation/system.ts';
import { luckinAudience } from '../installation/tasks.ts';

/** Returns a function by which a signed-in person calls their Vault. */
const personAt =
  (name: string, subject: string) =>
  async (method: string, path: string, body?: string | Buffer, signature = {}): Promise<unknown> => {
    const { status, text } = await requestFromCluster(system.kubectl, {
      url: `https://vault-shoppers-rights.${name}.svc/v1/${path}`,
      method,
      // A token may expire during a long wait, so each request has a new one.
      headers: {
        authorization: `Bearer ${await issuer.token({ sub: subject })}`,
        'content-type': 'application/json',
        ...signature,
      },
      ...(body !== undefined && { body: Buffer.from(body).toString('base64'), encoding: 'base64' }),
    });
    expect(status, text).toBe(200);
    return JSON.parse(text);
  };

const createWallet = async (asks: ReturnType<typeof personAt>, { seed, publicKey }: ReturnType<typeof testKey>) => {
  const { publicKey: vaultKey } = Service.parse(await asks('GET', 'service'));
  const body = JSON.stringify({ publicKey });
  const signing = { seed, vaultKey, nonce: randomUUID(), now: Date.now() };
  await asks('PUT', 'account', body, signed({ method: 'PUT', path: '/v1/account', body }, signing, 'new-key'));
};

/** Waits until the Vault can read what the person uploads, and gives her a wallet. */
const uploaderAt = async (name: string, subject: string) => {
  const { kubectl } = system;
  const asks = personAt(name, subject);
  await kubectl('wait', '-n', name, 'pod/reader-shoppers-0', '--for=create', '--timeout=60s');
  await kubectl('wait', '-n', name, 'pod/reader-shoppers-0', '--for=condition=Ready', '--timeout=180s');
  await until(`the subjects' service of ${name}`, PATIENCE_MS, () => asks('GET', 'receipts').catch(() => undefined));
  await asks('PUT', 'consents/personal', '{"state":"granted"}');
  await createWallet(asks, testKey(`${subject} at ${name}`));
  return asks;
};

const expectReceiptsRead = async (): Promise<void> => {
  const { kubectl } = system;
  const date = new Date().toISOString().slice(0, 10);
  const rows = [
    ['LUCKIN COFFEE'],
    [`${date} 08:15`],
    ['Iced Latte', '6.50'],
    ['Green Tea', '4.00'],
    ['TOTAL', '10.50'],
  ] as const;

  const handIn = async (name: string, font: number): Promise<Receipt['reward']> => {
    const asks = await uploaderAt(name, 'dora');
    const { document, fields } = Receipt.parse(
      await asks('POST', 'receipts?name=coffee.pdf', pdfOf([rows], font).toString()),
    );
    expect([fields.date?.value, fields.total?.value]).toEqual([date, 1050]);
    const items = fields.items.map(({ confidence: _confidence, ...item }) => item);
    await asks('PUT', `receipts/${document}`, JSON.stringify({ date, total: 1050, items }));
    expect(await asks('GET', 'held')).toMatchObject({
      domains: expect.arrayContaining([expect.objectContaining({ total: '2' })]) as unknown,
      documents: [{ name: 'coffee.pdf' }],
    });
    return until(`the masters' verdict at ${name}`, PATIENCE_MS, async () => {
      const [receipt] = ReceiptList.parse(await asks('GET', 'receipts')).receipts;
      return receipt?.task.height === undefined ? undefined : receipt.reward;
    });
  };
  const rewards = await Promise.all(READERS.map(handIn));
  // Neither enterprise learns that the other has the same receipt.
  expect(rewards.filter(({ score = 0 }) => score >= 8_000)).toHaveLength(2);
  expect(await kubectl('get', 'tasks', '-A', '-o', 'jsonpath={.items[*].spec.class}')).not.toContain('parse');
  for (const name of READERS)
    for (const pod of ['reader-shoppers-0', 'vault-shoppers-0'])
      expect(await kubectl('logs', '-n', name, pod, '--all-containers')).not.toMatch(/latte|dora/i);
};

/** The protocol's own example, from a photo to the coupon. It needs alder's reader to run. */
const expectCouponFromPhoto = async (): Promise<void> => {
  for (const [subject, shop] of [
    ['emil', 'luckincoffee'],
    ['fay', 'Juniper Coffee'],
  ] as const) {
    const asks = personAt('alder', subject);
    for (const usage of ['personal', 'marketing']) await asks('PUT', `consents/${usage}`, '{"state":"granted"}');
    await createWallet(asks, testKey(`${subject} at alder`));
    const photo = await pictureOf(
      [[shop], ['Operated by Orchard Foods Pte Ltd'], ['2026-10-21 09:12'], ['Americano', '5.00'], ['TOTAL', '5.00']],
      1,
      true,
    );
    const { document, fields } = Receipt.parse(await asks('POST', 'receipts?name=photo.jpg', photo));
    const confirmed = {
      merchant: fields.merchant?.value,
      date: fields.date?.value,
      total: fields.total?.value,
      items: fields.items.map(({ confidence: _confidence, ...item }) => item),
    };
    await asks('PUT', `receipts/${document}`, JSON.stringify(confirmed));
  }

  const uid = await luckinAudience('photo-coupon');
  await until(
    'the audience',
    PATIENCE_MS,
    async () => (await inVault('alder', 'audiences')).stdout.includes(uid) || undefined,
  );
  expect((await inVault('alder', 'activate', '--task', uid, '--message', 'A coupon for coffee')).stderr).toBe('');
  const reached = await activatedFor(system.kubectl, uid);
  expect(reached).toContain('emil');
  expect(reached).not.toContain('fay');
};

export const receipts = scenario('receipts', () => {
  test('T1, K4: readers read what people upload, and a receipt scores at each enterprise', () => expectReceiptsRead());
  test('T1: the photo of a Luckin receipt brings its person a coupon', () => expectCouponFromPhoto());
});

export const oneReceipt = scenario('T1, K4: a parse task', () => {
  let asks: ReturnType<typeof personAt>;
  const untilReward = (state: Receipt['reward']['state']): Promise<Receipt> =>
    until(
      `the receipt to have ${state}`,
      PATIENCE_MS,
      async () => {
        const [receipt] = ReceiptList.parse(await asks('GET', 'receipts')).receipts;
        return receipt?.reward.state === state ? receipt : undefined;
      },
      undefined,
      2_000,
    );

  test('the reader reads a picture, and the masters verify its evidence', async () => {
    const date = new Date().toISOString().slice(0, 10);
    // The date changes daily, so the picture has none of a photo's blur.
    const scan = await pictureOf(
      [['LUCKIN COFFEE'], [`${date} 09:12`], ['Americano', '5.00'], ['TOTAL', '5.00']],
      1,
      false,
    );
    asks = await uploaderAt('alder', 'dora');
    const { document, fields } = Receipt.parse(await asks('POST', 'receipts?name=scan.jpg', scan));
    expect([fields.date?.value, fields.total?.value]).toEqual([date, 500]);
    const items = fields.items.map(({ confidence: _confidence, ...item }) => item);
    expect(items).toEqual([{ name: 'Americano', quantity: 1, cents: 500 }]);
    await asks('PUT', `receipts/${document}`, JSON.stringify({ date, total: 500, items }));
    expect((await untilReward('scored')).task.height).toBeDefined();
    for (const pod of ['reader-shoppers-0', 'vault-shoppers-0'])
      expect(await system.kubectl('logs', '-n', 'alder', pod, '--all-containers')).not.toMatch(/americano|dora/i);
  });

  test('the end of the epoch fixes its reward', async () => {
    await decide(system, 'rewards-now', 'The reward need not wait.', '--close-epoch');
    expect((await untilReward('earned')).reward.amount).toMatch(/^\d+$/);
  });
});
