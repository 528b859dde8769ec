/**
 * Receipts from the upload to the reward (T1, K1, K4, C4). The "pictures" here are the JSON of what
 * is read in them.
 */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { encodeCanonical, utf8 } from '@scs/protocol/core';
import { ReceiptReading } from '@scs/protocol/task';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { S3Bucket } from '@scs/runtime/cloud';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReader, aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { Dividends } from '../dividends/dividends.ts';
import { openEpochs } from '../store/dividends/tables.ts';
import { Export } from '../rights-api/api.ts';
import { Receipt } from '../rights-api/receipts-api.ts';
import { ENTERPRISE, OURS } from '../testing/a-group.ts';
import { aCannedReader, aReadingVault } from '../testing/a-reading-vault.ts';
import { openRights, send, signed, type Sent } from '../testing/a-rights.ts';
import { access, Moto, REGION } from '../testing/cloud/moto.ts';
import { ReceiptFolders } from './folders.ts';
import { storeTypedAccount } from '../testing/typed-account.ts';

const ANN = testKey('ann');
const BEN = testKey('ben');
const CAT: ReceiptReading = { kind: 'no_receipt', format: 'png', pages: 1, text: '', message: 'It shows no receipt.' };
const TORN: ReceiptReading = { kind: 'unreadable', cause: 'damaged', message: 'The file ends early.' };
const CORRECTION = {
  merchant: 'Luckin coffee',
  date: '2025-12-30',
  total: 700,
  items: [{ name: 'Bubble-Tea "XL"', quantity: 1, cents: 700 }],
};
const at = (time: string): ReceiptReading => aReceipt({ time: sure(time) });

const aScenario = async (manifest: object = {}, genesis = aReadingGenesis()) => {
  const vault = await aReadingVault(genesis, manifest);
  const { receipts } = vault;
  const reader = await aCannedReader(vault, (picture) =>
    ReceiptReading.parse(JSON.parse(Buffer.from(picture).toString())),
  );
  const add = (subject: string, reading: ReceiptReading) =>
    receipts.add({ subject, name: 'a.jpg', content: utf8(JSON.stringify(reading)) });
  const keep = async (subject: string, reading: ReceiptReading, account?: string, correction = CORRECTION) => {
    const { document } = await add(subject, reading);
    if (account) await storeTypedAccount(vault.store, subject, account);
    return receipts.keep(subject, document, correction);
  };
  return { ...vault, reader, add, keep };
};

describe("the person's way", () => {
  test('T1, C4: upload, check, correct and remove, over HTTPS', async () => {
    const { folder, store, manifest, receipts, recordsOf } = await aScenario({
      rights: { tlsSecret: 'c', subjectKeys: true },
    });
    for (const [subject, { publicKey }] of Object.entries({ ann: ANN, ben: BEN }))
      await store.addKey({ subject, publicKey, by: 'operator' });
    let now = Date.now();
    const server = await openRights(folder, store, manifest, { receipts, now: () => now });
    onTestFinished(() => server.close());
    const ask = (sent: Sent, { seed } = ANN, instead: Partial<Sent> = {}) => {
      now += 10_000;
      const headers = {
        ...signed(sent, { seed, vaultKey: store.keys.publicKey, nonce: `nonce-${now}`, now }),
        ...instead.headers,
      };
      return send(server.port, { ...sent, ...instead, headers });
    };
    const upload = {
      method: 'POST',
      path: '/v1/receipts?name=IMG_1.jpg',
      body: JSON.stringify(aReceipt()).padEnd(100_000),
    };
    expect((await send(server.port, { ...upload, body: 'x' })).status).toBe(401);
    expect((await ask(upload, ANN, { body: JSON.stringify(CAT) })).status).toBe(401);
    const tooLarge = await ask(upload, ANN, { body: '', headers: { 'content-length': '9000000' } });
    expect(tooLarge.json).toMatchObject({ code: 'BodyTooLarge', detail: 'It has more than 8 MiB.' });
    expect((await ask({ ...upload, body: JSON.stringify(TORN) })).json).toMatchObject({
      status: 422,
      detail: 'The file ends early.',
    });

    const read = Receipt.parse((await ask(upload)).json);
    expect(read).toMatchObject({
      state: 'read',
      fields: { total: sure(1050), city: { value: 'Singapore' } },
      reward: { state: 'waiting' },
    });
    expect((await ask(upload)).json).toEqual(read);
    expect(await recordsOf('ann')).toEqual([]);
    expect((await ask({ path: `/v1/documents/${read.document}` })).text).toBe(upload.body);
    const [file] = await readdir(store.folders.documents);
    expect((await readFile(join(store.folders.documents, file!))).includes('LUCKIN')).toBe(false);

    const path = `/v1/receipts/${read.document}`;
    const put = (change: object, who = ANN) =>
      ask({ method: 'PUT', path, body: JSON.stringify({ ...CORRECTION, ...change }) }, who);
    expect((await put({}, BEN)).status).toBe(404);
    expect((await ask({ method: 'DELETE', path }, BEN)).status).toBe(404);
    expect((await put({ items: [{ name: 'x', quantity: 1, cents: 4.5 }] })).text).toContain('items.0.cents');
    expect((await put({ date: '2062-01-01' })).text).toContain('The date must be');
    expect((await put({ items: [] })).json).toMatchObject({ state: 'kept' });
    expect(await recordsOf('ann')).toMatchObject([{ 'receipt.item': null, 'receipt.cents': '700' }]);
    await put({});
    expect(await recordsOf('ann')).toMatchObject([
      {
        'receipt.item': 'bubble tea',
        'receipt.merchant': 'Luckin Coffee',
        'receipt.day': '2025-12-30',
        importedFrom: 'IMG_1.jpg',
      },
    ]);
    expect((await put({ account: ANN.address })).json).toMatchObject({ code: 'RequestInvalid' });
    await storeTypedAccount(store, 'ann', ANN.address);
    await put({});
    expect(Export.parse((await ask({ path: '/v1/export' })).json).receipts).toMatchObject([
      {
        document: read.document,
        state: 'kept',
        reading: aReceipt(),
        fields: { total: { value: 700 } },
        account: ANN.address,
      },
    ]);
    expect((await ask({ path: '/v1/export' }, BEN)).json).toMatchObject({ receipts: [] });
    expect((await ask({ method: 'DELETE', path })).json).toEqual({
      receipts: [],
      total: 0,
      earned: '0',
      account: ANN.address,
    });
    expect([await recordsOf('ann'), await readdir(store.folders.documents)]).toEqual([[], []]);
  });

  test('what is no receipt is a document', async () => {
    const { add } = await aScenario();
    expect(await add('ann', CAT)).toMatchObject({
      state: 'document',
      message: 'It shows no receipt.',
      reward: { state: 'none' },
    });
  });

  test('C4: nothing is left of who erases, even while a picture is read', async () => {
    const { add, keep, reader, store } = await aScenario();
    await expect(add('nobody', CAT)).rejects.toThrow('ConsentMissing');
    await keep('ann', aReceipt(), ANN.address);
    reader.answers = (answer) => store.erase('ann').then(() => answer);
    await expect(add('ann', CAT)).rejects.toThrow('ConsentMissing');
    for (const table of ['receipts', 'parse_tasks', 'documents', '"records/retail.receipt"'])
      expect(await store.database.read((sql) => sql.rows(`FROM ${table}`))).toEqual([]);
  });
});

describe('as a task', () => {
  test("K1: a person's quota comes back after a day, and the Vault's with the epoch", async () => {
    const { add, clock, receipts, world, genesis } = await aScenario(
      { receipts: { perPersonPerDay: 1 } },
      aReadingGenesis(2),
    );
    await receipts.remove('ann', (await add('ann', CAT)).document);
    await expect(add('ann', CAT)).rejects.toHaveProperty('detail', expect.stringContaining('24 hours'));
    clock.now += 86_400_000;
    await add('ann', CAT);
    await expect(add('ben', CAT)).rejects.toHaveProperty('detail', expect.stringContaining('reward period'));
    await receipts.sendDueBatches();
    await expect(add('ben', CAT)).rejects.toThrow('QuotaExceeded');
    world.advance(genesis.policy.epoch.lengthMs);
    await receipts.sendDueBatches();
    await add('ben', CAT);
  });

  test.each([
    ["another Vault's", 'birch/shoppers', {}, []],
    ['not in the policy', OURS, { measurement: 'a'.repeat(96) }, []],
    ['not in the manifest', OURS, {}, ['a'.repeat(96)]],
  ])('A2: a reader that is %s gets no picture', async (_, vault, change, measurements) => {
    const { receipts, genesisDigest } = await aReadingVault(aReadingGenesis(), { measurements });
    const asked = receipts.desk.next(
      encodeCanonical(aReader(genesisDigest, vault, change).enclave),
      AbortSignal.abort(),
    );
    await expect(asked).rejects.toHaveProperty('detail', expect.stringContaining('AttestationInvalid'));
    await expect(receipts.add({ subject: 'ann', name: 'a', content: utf8('a') })).rejects.toThrow('ReaderAway');
  });

  test('A3: a reading that the evidence does not commit to is not stored', async () => {
    const { add, reader } = await aScenario();
    reader.answers = (answer) => ({ ...answer, reading: aReceipt() });
    await expect(add('ann', CAT)).rejects.toThrow('ReaderFailed');
  });

  test('K4: one batch whose reply is lost, then rewards by score and cap, under the root of dividends', async () => {
    const scenario = await aScenario();
    const { keep, receipts, masters, world, genesis, clock } = scenario;
    for (const time of ['08:00', '09:00']) await keep('ann', at(time), ANN.address);
    for (const time of ['09:00', '10:00']) await keep('ben', at(time), BEN.address);
    await scenario.add('ben', at('11:00'));
    clock.now += 86_400_000;
    masters.after = () => {
      throw new Error('the reply was lost');
    };
    await expect(receipts.sendDueBatches()).rejects.toThrow('lost');
    masters.after = () => undefined;
    await receipts.sendDueBatches();
    expect(masters.submitted).toHaveLength(1);
    expect(JSON.stringify(masters.submitted)).not.toMatch(
      new RegExp(`luckin|latte|"ann"|2025-|${ANN.address.slice(2)}`, 'i'),
    );
    expect(world.state.must('parse', OURS).last.map(({ verdict }) => verdict)).toEqual([
      'Scored',
      'Scored',
      'Duplicate',
      'Scored',
      'Unclaimed',
    ]);

    world.leaveOver(10_000n);
    world.mint(1n);
    world.observe();
    world.advance(genesis.policy.epoch.lengthMs);
    const dividends = new Dividends(scenario);
    await dividends.runOnce();
    // Ben can't tell that Ann had one of his receipts first.
    expect((await dividends.earnedBy(ANN.address)).claims).toMatchObject([{ amount: 4_500n }]);
    expect((await dividends.earnedBy(BEN.address)).claims).toMatchObject([{ amount: 4_500n }]);
    expect(await receipts.list('ann')).toMatchObject({ earned: '4500', account: ANN.address });
    expect((await receipts.list('ben')).receipts.map(({ reward }) => reward.amount ?? reward.state)).toEqual([
      'none',
      '2250',
      '2250',
    ]);
  });
});

if (LONG_RUN)
  describe('an epoch in which a Vault has scores and no paid task', () => {
    const aClosedEpoch = async (surplus: bigint) => {
      const scenario = await aScenario();
      const { keep, receipts, world, genesis } = scenario;
      await keep('ann', aReceipt(), ANN.address);
      await receipts.sendDueBatches();
      const { epoch } = world.state.must('meta');
      world.leaveOver(surplus);
      world.mint(1n);
      world.observe();
      world.advance(genesis.policy.epoch.lengthMs);
      return {
        ...scenario,
        dividends: new Dividends(scenario),
        pot: () => world.state.must('pot', `${epoch}/${OURS}`),
      };
    };

    test.each([0n, 10_000n])(
      'K4: is settled with a surplus of %s, though its only producer is erased',
      async (surplus) => {
        const { store, receipts, dividends, pot } = await aClosedEpoch(surplus);
        await store.erase('ann');
        await dividends.runOnce();
        await receipts.sendDueBatches();
        expect(pot().root !== undefined).toBe(surplus > 0n);
        expect(await store.database.read(openEpochs)).toEqual([]);
      },
    );

    test('B8: can be claimed from a Vault that has only what the journal tells', async () => {
      const { store, dividends } = await aClosedEpoch(10_000n);
      await dividends.runOnce();
      for (const loss of [
        'DELETE FROM parse_tasks',
        'DELETE FROM dividend_tasks',
        'UPDATE dividend_roots SET number = NULL',
      ])
        await store.database.write((sql) => sql.run(loss));
      await dividends.runOnce();
      expect((await dividends.earnedBy(ANN.address)).claims).toMatchObject([{ amount: 5_000n }]);
    });
  });

if (LONG_RUN)
  test.each(['volume', 'bucket'])(
    "T1: an enterprise's folder on a %s is read once, and says what it left out",
    { timeout: 120_000 },
    async (kind) => {
      const moto = kind === 'bucket' ? await Moto.start() : undefined;
      onTestFinished(() => moto?.stop());
      await moto?.bucket('scans');
      const s3 = moto && { bucket: 'scans', prefix: 'p/', region: REGION, endpoint: moto.endpoint };
      const scenario = await aScenario({ receipts: { perPersonPerDay: 0, folders: [{ path: 'in', s3 }] } });
      const { folder, store, manifest, recordsOf } = scenario;
      const blurred = aReceipt({ total: { value: 1, confidence: 30 } });
      const files = {
        'ann/2025/a.jpg': aReceipt(),
        'ben/b.jpg': blurred,
        'ben/c.png': CAT,
        'ben/d.jpg': TORN,
        'cleo/e.jpg': CAT,
        'f.jpg': CAT,
        'ann/.DS_Store': TORN,
      };
      for (const [name, reading] of Object.entries(files)) {
        const path = join(folder, 'in', name);
        const content = utf8(JSON.stringify(reading));
        if (s3) await new S3Bucket(s3, access).putNew(`in/${name}`, content);
        else await mkdir(dirname(path), { recursive: true }).then(() => writeFile(path, content));
      }
      const pass = async (): Promise<string> => {
        const lines: string[] = [];
        const places = { folder, bucket: () => new S3Bucket(s3!, access) };
        await new ReceiptFolders({ ...scenario, spec: manifest.receipts!, enterprise: ENTERPRISE, places }).read(
          (line) => lines.push(line),
        );
        return lines.join('\n');
      };
      const first = await pass();
      for (const part of [
        'done: 6 of 6',
        '1 kept,',
        '1 to be checked',
        '1 kept as documents',
        '3 left out',
        '"ben/d.jpg": The file ends early',
        '"f.jpg": It belongs to nobody',
      ])
        expect(`${first},`).toContain(part);
      expect((await recordsOf('ann')).map((record) => record['receipt.item'])).toEqual(
        expect.arrayContaining(['latte', 'Steamed bun']),
      );
      expect(await recordsOf('ben')).toEqual([]);
      // A person earns by a receipt that waited for them, and not by one that the enterprise has
      // claimed.
      expect((await scenario.keep('ann', aReceipt(), ANN.address)).reward.message).toContain('not yours');
      await scenario.keep('ben', blurred, BEN.address);
      expect((await scenario.receipts.list('ben')).account).toBe(BEN.address);
      await store.erase('ann');
      for (const subject of ['ann', 'cleo'])
        await store.consent({ subject, usage: 'personal', state: 'granted', time: 2 });
      expect(await pass()).toMatch(/6 files, 3 of them read before[^]*done: 3 of 3.*1 kept as documents/);
      expect(await recordsOf('ann')).toEqual([]);
      // A restored Vault has the journal, and not the list of files that were read since its
      // backup.
      await scenario.receipts.remove('ben', (await scenario.add('ben', blurred)).document);
      await store.database.write((sql) => sql.run('DELETE FROM receipt_files'));
      expect(await pass()).toMatch(/done: 6 of 6.*2 kept as documents/);
      expect([await recordsOf('ann'), (await scenario.receipts.list('ben')).total]).toEqual([[], 1]);
    },
  );

test('K1: a full size band takes no further person, and an erasure frees no place that anybody could probe', async () => {
  const sizes = [1, 8];
  const vault = await aReadingVault(aReadingGenesis(), {}, () => ({ sizeBand: { band: 0, sizes } }));
  const startReader = () =>
    aCannedReader(vault, (picture) => ReceiptReading.parse(JSON.parse(Buffer.from(picture).toString())));
  const add = (subject: string, time: string) =>
    vault.receipts.add({ subject, name: 'a.jpg', content: utf8(JSON.stringify(at(time))) });
  const keep = (subject: string, { document }: Receipt) =>
    vault.receipts.keep(subject, document, { ...CORRECTION, isAnotherPurchase: true });
  const full = { code: 'QuotaExceeded', detail: expect.stringContaining('no further people') };

  const reader = await startReader();
  const [anns, bens] = [await add('ann', '10:00'), await add('ben', '11:00')];
  await keep('ann', anns);
  await expect(keep('ben', bens)).rejects.toMatchObject(full);
  await expect(add('ben', '12:00')).rejects.toMatchObject(full);
  expect(await keep('ann', await add('ann', '13:00'))).toMatchObject({ state: 'kept' });

  await vault.store.erase('ann');
  expect(await vault.recordsOf('ann')).toEqual([]);
  await expect(keep('ben', bens)).rejects.toMatchObject(full);

  reader.stop();
  await vault.restart(async () => undefined, { sizeBand: { band: 1, sizes } });
  expect(await keep('ben', bens)).toMatchObject({ state: 'kept' });
});

test('K4: where people are paid, keeping a receipt needs a wallet, and correcting one does not', async () => {
  const { receipts, store, add } = await aScenario();
  await storeTypedAccount(store, 'ann', ANN.address);
  const [anns, bens] = [await add('ann', aReceipt()), await add('ben', aReceipt())];
  const keep = (subject: string, { document }: Receipt, needsWallet = true) =>
    receipts.keep(subject, document, CORRECTION, { needsWallet });
  expect((await keep('ann', anns)).state).toBe('kept');
  await expect(keep('ben', bens)).rejects.toThrow('AccountMissing');
  await keep('ben', bens, false);
  expect((await keep('ben', bens)).state).toBe('kept');
});

test('a date before 1970, and a receipt beyond the limit of the service, are refused in plain words', async () => {
  const { add, keep } = await aScenario({ receipts: { perPersonPerDay: 5, limit: 1 } });
  await expect(keep('ann', aReceipt(), undefined, { ...CORRECTION, date: '1969-12-31' })).rejects.toMatchObject({
    code: 'RequestInvalid',
    detail: 'The date must be between 1970 and today.',
  });
  await expect(add('ben', aReceipt())).rejects.toMatchObject({
    code: 'QuotaExceeded',
    detail: 'This service has reached its limit of 1 receipts. The company can raise it.',
  });
});
