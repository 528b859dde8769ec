/** Plants marked values, erases their person, and searches every store (rule C4). */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { Mapping } from '@scs/protocol/resources';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { Export, Words } from '@scs/vault/internal/rights-api/api.ts';
import { operations } from '@scs/vault/internal/rights-api/operations.ts';
import { addDocument } from '@scs/vault/internal/store/subjects/documents.ts';
import { grantForFile } from '@scs/vault/internal/import/import.ts';
import { aLoader, CHANGES_FOLDER, CHANGES_HEADER, LATEST_CHANGES } from '@scs/vault/testing/a-loading-vault.ts';
import { aPayingVault, type PayingVault } from '@scs/vault/testing/a-paying-vault.ts';
import { Issuer, openRights, rightsManifest, send, signed } from '@scs/vault/testing/a-rights.ts';
import { keepAudience } from '@scs/vault/testing/an-audience.ts';
import { anOutput, aRequest } from '@scs/vault/testing/budget/task-requests.ts';
import { everythingIn, type Stored } from './stores.ts';

/** Her account's number is a mark too, so the search finds every row that is about her. */
const ACCOUNT = 765_432;
const NAME = 'Marked-Name';
const [SIGN_IN, WALLET] = [testKey('sign-in'), testKey('wallet')];
const ERASED = {
  name: NAME,
  signInKey: SIGN_IN.publicKey,
  record: 'marked-record',
  replacedRecord: 'marked-replaced',
  oddTime: 'marked-time',
  documentName: 'marked-letter',
  document: 'marked-content',
  pictureName: 'marked-photo',
  picture: 'marked-pixels',
  receipt: 'marked-shop',
  feature: '7a5b3c1d',
};
/** The files have these, and the Vault never stores them. */
const UNREAD = { recordKey: 'marked-key', note: 'marked-note' };

const herPage = async ({ folder, store, dividends, receipts }: PayingVault) => {
  const issuer = await Issuer.make();
  let now = Date.now() - 60_000;
  const server = await openRights(folder, store, rightsManifest(issuer.jwks), { dividends, receipts, now: () => now });
  onTestFinished(() => server.close());
  now += 120_000;
  return async (method: string, path: string, body?: object, seed?: string): Promise<unknown> => {
    const sent = { method, path, ...(body && { body: JSON.stringify(body) }) };
    const proof =
      seed && signed(sent, { seed, vaultKey: store.keys.publicKey, nonce: `nonce-${++now}`, now }, 'new-key');
    const headers = { authorization: `Bearer ${await issuer.token({ sub: NAME })}`, ...proof };
    const { status, json, text } = await send(server.port, { ...sent, headers });
    expect(status, `${path}: ${text}`).toBe(200);
    return json;
  };
};

const plantAsOwner = async ({ store, folder, put }: PayingVault): Promise<void> => {
  const mapping = {
    subject: 'who',
    key: 'id',
    changed: 'replace',
    attributes: [{ attribute: 'receipt.merchant', column: 'shop' }],
  };
  const sales = {
    format: 'csv',
    path: 'sales.csv',
    domain: RECEIPT_DOMAIN,
    mapping,
    grant: ['analytics'],
    basis: 'contract',
  };
  await put(sales.path, ['who,id,shop', `${NAME},${UNREAD.recordKey},${ERASED.replacedRecord}`]);
  await aLoader(store, folder, () => [sales]).readAll(() => undefined);
  const file = { path: join(folder, sales.path), format: 'csv' } as const;
  const ground = { usages: ['analytics'], basis: 'marked-basis', time: Date.now() } as const;
  await grantForFile(store, RECEIPT_DOMAIN, file, ground, { mapping: Mapping.parse(mapping) });
  const loader = aLoader(store, folder, () => [sales, CHANGES_FOLDER]);
  await mkdir(join(folder, CHANGES_FOLDER.path));
  const nights = [
    [ERASED.replacedRecord, `revoked,${ERASED.oddTime},${UNREAD.note}`],
    [ERASED.record, `granted,,"${UNREAD.note}`],
  ];
  for (const [shop, decision] of nights) {
    await put(sales.path, ['who,id,shop', `${NAME},${UNREAD.recordKey},${shop}`]);
    await put(LATEST_CHANGES, [CHANGES_HEADER, `${NAME},${decision}`]);
    await loader.readAll(() => undefined);
  }
  expect(loader.report?.sources.map(({ state, message }) => message ?? state)).toEqual([
    'Current',
    expect.stringContaining('still due'),
  ]);
  await addDocument(store, {
    subject: NAME,
    name: ERASED.documentName,
    content: utf8(ERASED.document),
    time: Date.now(),
  });
  // This catalogue has no linked table, whose import would add such a row.
  await store.write('key', (sql) => sql.append('key_owners', [['orders', -7n, BigInt(ACCOUNT)]]));
};

const plantByTasks = async ({ store }: PayingVault): Promise<void> => {
  await keepAudience(store, 'marked-audience', [NAME]);
  await store.reserve(aRequest('scores', { domain: RECEIPT_DOMAIN }));
  const values = Buffer.from(ERASED.feature, 'hex').swap32();
  const features = { name: 'scores', names: ['score'], expiresSeconds: 86_400, bitmap: Uint8Array.of(1), values };
  await store.storeOutput({ ...(await anOutput(store, 'scores')), features });
  await store.commit('scores', 1n, 1n);
};

const having = (stored: readonly Stored[], mark: string): Stored[] => {
  const pattern = new RegExp(`(?<![0-9a-f])${mark}(?![0-9a-f])`, 'i');
  return stored.filter(({ text }) => pattern.test(text));
};
/** Names the declared remnant of each finding, or else its place. */
const remnantsOf = (found: readonly Stored[]): string[] => {
  const names = found.map(({ place, erasure }) =>
    typeof erasure === 'object' && 'keeps' in erasure ? erasure.keeps : place,
  );
  return [...new Set(names)].toSorted();
};
const listedInManual = async (): Promise<string[]> => {
  const page = await readFile(join(import.meta.dirname, '../../../docs/reference/subject-rights.md'), 'utf8');
  const [, table] = /^\| remnant \|.*\n.*\n((?:\|.*\n)+)/m.exec(page)!;
  return Array.from(table!.matchAll(/^\| (.*?) \|/gm), ([, remnant]) => remnant!).toSorted();
};

test('the test below knows every route on which a person sends values', () => {
  const planted = ['consent', 'addReceipt', 'keepReceipt', 'addKey', 'setAccount'];
  const storingNothing = ['signIn', 'erase'];
  const routes = Object.entries(operations).filter(([, operation]) => 'body' in operation && !('relays' in operation));
  expect(routes.map(([name]) => name).toSorted()).toEqual([...planted, ...storingNothing].toSorted());
});

test('an erasure leaves exactly what the manual lists, and a restore adds nothing', { timeout: 180_000 }, async () => {
  const vault = await aPayingVault({ payoutEpochs: 2 });
  const { store, receipts } = vault;
  const search = () => everythingIn(vault.store, dirname(vault.folder));
  await store.write('key', (sql) => sql.append('accounts', [[BigInt(ACCOUNT - 1), '']]));

  await plantAsOwner(vault);
  const page = await herPage(vault);
  const notice = Words.parse(await page('GET', '/v1/words')).notices.find(({ usage }) => usage === 'marketing')!;
  await page('PUT', '/v1/consents/marketing', { state: 'granted', notice: notice.digest });
  await page('PUT', '/v1/consents/personal', { state: 'granted' });
  await page('PUT', '/v1/consents/training', { state: 'revoked' });
  await page('POST', '/v1/keys', { publicKey: SIGN_IN.publicKey }, SIGN_IN.seed);
  const { document } = await receipts.add({ subject: NAME, name: ERASED.pictureName, content: utf8(ERASED.picture) });
  const correction = { merchant: ERASED.receipt, date: '2025-12-31', total: 1000, items: [] };
  // Stored receipts may lack a wallet, and then earn under her ID. The API only corrects those.
  await receipts.keep(NAME, document, correction);
  await page('PUT', `/v1/receipts/${document}`, correction);
  await vault.closeEpoch();
  await page('PUT', '/v1/account', { publicKey: WALLET.publicKey }, WALLET.seed);
  await plantByTasks(vault);
  await vault.closeEpoch();
  expect(Export.parse(await page('GET', '/v1/export')).other).toMatchObject({
    own_revocations: [{ usage: 'training' }],
    audience_members: [{ task: 'marked-audience' }],
  });

  const before = await search();
  expect(Object.values(ERASED).filter((mark) => having(before, mark).length === 0)).toEqual([]);

  await page('POST', '/v1/erase', { confirm: 'erase' });
  expect(remnantsOf(having(await search(), ERASED.record))).toEqual(['file in snapshots']);
  for (const { task } of await store.unfinished()) await store.end(task);
  await store.compact();
  await store.cleanUp();

  const remnants = async (): Promise<string[]> => {
    const stored = await search();
    for (const mark of Object.values({ ...ERASED, ...UNREAD }))
      expect.soft(remnantsOf(having(stored, mark)), mark).toEqual([]);
    const hers = having(stored, String(ACCOUNT));
    const paid = having(stored, WALLET.address.slice(2));
    expect.soft(remnantsOf(paid)).toEqual(['payouts']);
    expect.soft(hers.filter((found) => paid.includes(found))).toEqual([]);
    expect.soft(remnantsOf(having(stored, document))).toEqual(['file traces']);
    for (const mark of ['marked-basis', notice.text])
      expect.soft(remnantsOf(having(hers, mark))).toEqual(['decisions']);
    // She is the only person here, so every bit of an audience and every refused row is hers.
    const unnumbered = stored.filter(({ place }) => place === 'entry output' || place === 'refused_rows');
    return remnantsOf([...hers, ...paid, ...unnumbered]);
  };
  const listed = await listedInManual();
  expect.soft(await remnants()).toEqual(listed);
  await vault.restore();
  expect(listed).toEqual(expect.arrayContaining(await remnants()));
});
