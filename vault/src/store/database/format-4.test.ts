/** The Vaults that the fourth release left in `testing/release-7f3db1ca` open whole, and go on. */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { activate } from '../../activation/activate.ts';
import type { WebhookBatch } from '../../activation/webhook.ts';
import { undoImport } from '../../import/delivery/undo.ts';
import { aFolder, bought, DOMAIN, fill, granted } from '../../testing/a-store.ts';
import { EMAIL_STORE, FORMAT_4, PHONE_STORE } from '../../testing/releases/format-4.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownBy, snapshotRows } from '../../testing/store-contents.ts';
import { firstBrokenSequence } from '../journaling/table.ts';
import { listDocuments, openDocument } from '../subjects/documents.ts';
import { readSubjectRecords, readSubjectUses } from '../subjects/subject-view.ts';
import type { VaultStore } from '../vault-store.ts';

// A Vault deletes some of its history after a time, so the calendar stands at the day of writing.
beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: Date.parse('2026-12-27T00:00:00Z') }));
afterAll(() => void vi.useRealTimers());

interface Shown {
  readonly subjects: Record<string, { consents: { usage: string; granted: boolean }[] }>;
}
const opened = async (
  open: (folder: string) => Promise<VaultStore>,
  shown: string,
  fix?: (before: Shown) => void,
): Promise<VaultStore> => {
  const { folder, remove } = await aFolder();
  const store = await open(folder);
  onTestFinished(() => store.close().then(remove));
  const before = JSON.parse(await readFile(join(FORMAT_4, shown), 'utf8')) as Shown;
  fix?.(before);
  expect(await shownBy(store)).toMatchObject(before);
  expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
  return store;
};
const reserve = (store: VaultStore, ask: bigint) =>
  store.reserve({
    task: 'next',
    submitter: '0x01',
    nonce: 'next',
    domain: DOMAIN,
    usage: 'marketing',
    ask,
    limit: 100n,
  });
const recordsOf = async (store: VaultStore, subject: string, column: string): Promise<readonly unknown[]> => {
  const [held] = await readSubjectRecords(store, subject, 10);
  return held!.records.map((record) => record[column]);
};
const tasksOf = async (store: VaultStore, subject: string): Promise<readonly string[]> =>
  (await readSubjectUses(store, subject)).uses.map(({ task }) => task);
const marketingSpentBy = async (store: VaultStore, subject: string) =>
  (await readSubjectUses(store, subject)).spendings.find(({ usage }) => usage === 'marketing');
const digestOf = (normal: string): string => hash('sha256', normal).slice(0, 32);

const ANN = 'ann@example.net';
const BOB = 'bob@example.net';
const CEM = 'cem@example.net';

test.each([
  ['volume', (folder: string) => openVolume(EMAIL_STORE, folder), 'email/shown.json'],
  ['backup', (folder: string) => openBackup(EMAIL_STORE, folder), 'email/shown-restored.json'],
])('the %s of a Vault of addresses shows all that it showed, and goes on', async (_, open, shown) => {
  const store = await opened(open, shown);
  expect(await recordsOf(store, 'eva@example.net', 'person.phone')).toEqual(
    expect.arrayContaining(['+14155550132', '+141555501320', '+15550132'].map(digestOf)),
  );
  const [warranty] = await listDocuments(store, ANN);
  const document = await openDocument(store, ANN, warranty!.document);
  expect(await text(document!.content)).toBe('Two years.');

  // C4: Bob's own word counts more than a later file, and Cem's own grant brings back the old charge.
  await store.consent({ subject: CEM, usage: 'marketing', state: 'granted', time: Date.now() });
  const again = [BOB, CEM].map((subject) => ({ ...granted(subject), time: new Date().toISOString() }));
  await fill(store, [bought(CEM)], again);
  expect(await marketingSpentBy(store, CEM)).toMatchObject({ spent: 12n });

  // B5: three tasks have spent 15, and the running one has reserved 20.
  expect(await reserve(store, 66n)).toMatchObject({ ok: false, code: 'BudgetExhausted', left: 65n });
  expect(await reserve(store, 65n)).toMatchObject({ ok: true });
  expect(await tasksOf(store, ANN)).toContain('next');
  expect(await tasksOf(store, BOB)).not.toContain('next');
  expect(await snapshotRows(store, (await store.reservation('next'))!.snapshot)).toHaveLength(15);

  const sent: string[] = [];
  const webhook = { send: async (batch: WebhookBatch) => void sent.push(...batch.subjects) };
  await activate('audience', 'A coupon', { store, webhook, log: silent, now: Date.now });
  expect(sent).toEqual([ANN]);

  // Import 4 corrected Ann's coffee from 350 cents.
  await undoImport(store, 4n, () => undefined);
  expect(await recordsOf(store, ANN, 'purchase.cents')).toContain('350');
});

test('a Vault of phone numbers shows all that it showed, and finds each subject as its files spell it', async () => {
  // C4: the revocation that was written with a trunk zero takes effect.
  const revoke = ({ subjects }: Shown): void => {
    subjects['07700 900123']!.consents = subjects['+4407700900123']!.consents;
  };
  const store = await opened((folder) => openVolume(PHONE_STORE, folder), 'phone/shown.json', revoke);
  const goodsOf = (subject: string) => recordsOf(store, subject, 'purchase.commodity');
  expect(await goodsOf('+44 07700 900456')).toEqual(['jam']);
  expect(await goodsOf('07700\u200b900321')).toEqual(['rum']);
  expect(await goodsOf('07700 900456')).toEqual(['jam']);
  expect(await goodsOf('+44 1234 567')).toEqual(['oil']);

  const erased = '7700900789.0';
  await store.consent({ subject: erased, usage: 'marketing', state: 'granted', time: Date.now() });
  await fill(store, [bought(erased), bought('01234 567')], []);
  for (const name of [erased, '07700 900789']) expect(await marketingSpentBy(store, name)).toMatchObject({ spent: 7n });
  expect(await goodsOf('+441234567')).toHaveLength(2);

  await store.consent({ subject: '+44 07700 900456', usage: 'marketing', state: 'revoked', time: Date.now() });
  expect(await reserve(store, 73n)).toMatchObject({ ok: true });
  expect(await tasksOf(store, '07700\u200b900321')).toContain('next');
  for (const revoked of ['+44 07700 900123', '+44 07700 900456'])
    expect(await tasksOf(store, revoked)).not.toContain('next');
});
